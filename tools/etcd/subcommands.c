// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * subcommands.c - the command lines of "raft-etcd import", "history" and "undo".
 *
 * The options for a connection follow those of "etcdctl make-mirror".
 */
#include <ctype.h>
#include <err.h>
#include <getopt.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "history/history.h"
#include "import/import.h"
#include "options.h"
#include "text.h"

#define DEFAULT_ENDPOINT	"127.0.0.1:2379"

#define CONNECTION_USAGE \
	"      --endpoints URL,...   default " DEFAULT_ENDPOINT "\n" \
	"      --cacert FILE, --cert FILE, --key FILE\n" \
	"      --user NAME[:PASSWORD], --password PASSWORD\n" \
	"      --insecure-transport=false, --insecure-skip-tls-verify\n"
#define TIMEOUT_USAGE \
	"      --dial-timeout TIME     default 5s\n" \
	"      --command-timeout TIME  for each response; default 1m\n"
#define BACKUP_USAGE \
	"BACKUP is the folder of a group's or a day's backups, or a full backup.\n" \
	"A PATTERN matches whole keys, and * stands for any text, as in '/shop/*'.\n"

static const char import_usage[] =
	"Usage: raft-etcd import [OPTION]... DESTINATION\n"
	"Copy a running etcd, with revisions and leases, into an empty group. Stop its clients first.\n"
	"The import watches etcd for at least 25 seconds, and fails if a client still runs.\n"
	"It takes no snapshot file: restore the file into an etcd, and import from that etcd.\n"
	"DESTINATION is the client URL of any raft-etcd of the group.\n"
	"\n"
	"The source, as for etcdctl; variables such as ETCDCTL_ENDPOINTS work, too:\n"
	CONNECTION_USAGE
	"\n"
	"The destination:\n"
	"      --dest-cacert FILE, --dest-cert FILE, --dest-key FILE\n"
	"      --dest-user NAME[:PASSWORD], --dest-password PASSWORD\n"
	"      --dest-insecure-transport=false, --dest-insecure-skip-tls-verify\n"
	"\n"
	TIMEOUT_USAGE
	"      --cancel              discard an unfinished import, and serve an empty store\n"
	"  -h, --help\n";

static const char history_usage[] =
	"Usage: raft-etcd history BACKUP [PATTERN]... [--values]\n"
	"List each change of a key, with its time, revision, node and kind.\n"
	BACKUP_USAGE
	"\n"
	"      --values              also print the values, which may be secrets\n"
	"  -h, --help\n";

static const char undo_usage[] =
	"Usage: raft-etcd undo BACKUP REVISION[..LAST] [PATTERN]... [OPTION]...\n"
	"List the keys that these revisions have changed. With --write, put their earlier values back.\n"
	"Keys that were changed later, and keys with a lease, are skipped.\n"
	BACKUP_USAGE
	"\n"
	"      --values              also print the earlier values, which may be secrets\n"
	"      --write               write to the running store\n"
	"\n"
	"The running store, as for etcdctl; variables such as ETCDCTL_ENDPOINTS work, too:\n"
	CONNECTION_USAGE
	TIMEOUT_USAGE
	"  -h, --help\n";

/* Indices in long_options. Add DEST to a source option to get its --dest-* counterpart. */
enum {
	DEST = 1,
	CACERT = 0, CERT = 2, KEY = 4, USER = 6, PASSWORD = 8, PLAINTEXT = 10, SKIP_VERIFY = 12,
	ENDPOINTS = 14, DISCOVERY, DIAL_TIMEOUT, COMMAND_TIMEOUT, CANCEL, VALUES, WRITE, HELP,
};

/* Sets of options have a bit for each index. */
#define SERVER_OPTIONS	(1 << CACERT | 1 << CERT | 1 << KEY | 1 << USER | 1 << PASSWORD | \
			 1 << PLAINTEXT | 1 << SKIP_VERIFY)
#define CLIENT_OPTIONS	(SERVER_OPTIONS | 1 << ENDPOINTS | 1 << DIAL_TIMEOUT | 1 << COMMAND_TIMEOUT)

#define OPTION(id, name, has)	{ name, has##_argument, NULL, id }
#define BOTH(id, name, has)	OPTION(id, name, has), OPTION((id) + DEST, "dest-" name, has)

static const struct option long_options[] = {
	BOTH(CACERT, "cacert", required),
	BOTH(CERT, "cert", required),
	BOTH(KEY, "key", required),
	BOTH(USER, "user", required),
	BOTH(PASSWORD, "password", required),
	BOTH(PLAINTEXT, "insecure-transport", optional),
	BOTH(SKIP_VERIFY, "insecure-skip-tls-verify", optional),
	OPTION(ENDPOINTS, "endpoints", required),
	OPTION(DISCOVERY, "discovery-srv", required),
	OPTION(DIAL_TIMEOUT, "dial-timeout", required),
	OPTION(COMMAND_TIMEOUT, "command-timeout", required),
	OPTION(CANCEL, "cancel", no),
	OPTION(VALUES, "values", no),
	OPTION(WRITE, "write", no),
	OPTION(HELP, "help", no),
	{}
};

static const char *given[HELP];
static struct arena memory;

/* Returns the value of an option, or else of its environment variable, or NULL. */
static const char *value_of(int id)
{
	char *variable = arena_print(&memory, "ETCDCTL_%s", long_options[id].name);
	const char *value;

	for (char *c = variable; *c; c++)
		*c = *c == '-' ? '_' : toupper(*c);
	value = given[id] ?: getenv(variable);
	return value && *value ? value : NULL;
}

static bool is_true(int id, const char *by_default)
{
	static const char *const words[] = { "false", "true", "f", "t", "0", "1" };
	const char *value = value_of(id) ?: by_default;

	for (size_t i = 0; i < ARRAY_SIZE(words); i++)
		if (!strcasecmp(value, words[i]))
			return i % 2;
	errx(2, "--%s=%s: true or false is expected", long_options[id].name, value);
}

static void password_complete(struct remote *r)
{
	char *rest;

	if (r->password && !r->user)
		errx(2, "--%spassword needs --%suser", r->prefix, r->prefix);
	if (r->password || !r->user)
		return;
	rest = arena_print(&memory, "%s", r->user);
	r->user = strsep(&rest, ":");
	rest = rest ?: getpass(arena_print(&memory, "Password for %s: ", r->role));
	if (!rest)
		errx(2, "--%suser %s needs --%spassword", r->prefix, r->user, r->prefix);
	r->password = arena_print(&memory, "%s", rest);
}

/* @base selects the options to read: 0 for the source, DEST for the destination. */
static void remote_configure(struct remote *r, int base, const char *endpoints)
{
	r->cacert = value_of(base + CACERT);
	r->cert = value_of(base + CERT);
	r->key = value_of(base + KEY);
	r->user = value_of(base + USER);
	r->password = value_of(base + PASSWORD);
	r->skips_verify = is_true(base + SKIP_VERIFY, "false");
	r->wants_tls = !is_true(base + PLAINTEXT, "true") || r->cacert || r->cert || r->key ||
		       r->skips_verify;
	r->dial_ms = duration_parse("--dial-timeout", value_of(DIAL_TIMEOUT) ?: "5s");
	r->command_ms = duration_parse("--command-timeout", value_of(COMMAND_TIMEOUT) ?: "1m");
	endpoints_parse(r, endpoints);
	password_complete(r);
}

/*
 * Exits with advice if the argument @word names a file, which is probably an etcd snapshot. An
 * argument with a colon is never treated as a file, because it may be the destination's HOST:PORT.
 */
static void snapshot_file_refuse(const char *word)
{
	struct stat file;

	if (!strchr(word, ':') && !stat(word, &file) && S_ISREG(file.st_mode))
		errx(2,
		     "%s: import takes no snapshot file: restore it into an etcd, and name that etcd with --endpoints",
		     word);
}

static void endpoints_configure(struct remote *r)
{
	if (value_of(DISCOVERY))
		errx(2, "--discovery-srv is not supported: use --endpoints");
	remote_configure(r, 0, value_of(ENDPOINTS) ?: DEFAULT_ENDPOINT);
}

static int import_main(char **words)
{
	static struct remote from = { "the source", "" }, to = { "the destination", "dest-" };

	for (char **word = words; *word; word++)
		snapshot_file_refuse(*word);
	if (!words[0] || words[1])
		errx(2, "import needs one destination, the URL of a raft-etcd: see import --help");
	remote_configure(&to, DEST, words[0]);
	if (given[CANCEL]) {
		import_cancel(&to);
		return 0;
	}
	endpoints_configure(&from);
	import_run(&from, &to);
	return 0;
}

static int history_main(char **words)
{
	if (!words[0])
		errx(2, "history needs a backup, or a folder of backups: see history --help");
	/* End silently when a reader such as head has enough. */
	signal(SIGPIPE, SIG_DFL);
	return history_print(words[0], words + 1, given[VALUES]);
}

static void revisions_parse(const char *text, struct undo *u)
{
	char *from = arena_print(&memory, "%s", text), *dots = strstr(from, "..");
	uint64_t first, last;

	if (dots)
		*dots = '\0';
	if (raft_u64_parse(from, &first) || raft_u64_parse(dots ? dots + 2 : from, &last) ||
	    !first || first > last || last > LIMIT_REVISION)
		errx(2,
		     "\"%s\": a revision or FIRST..LAST is expected, as raft-etcd history prints them",
		     text);
	u->first = first;
	u->last = last;
}

static int undo_main(char **words)
{
	static struct remote store = { "the store", "" };
	struct undo u = { .store = &store, .shows_values = given[VALUES], .writes = given[WRITE] };

	if (!words[0] || !words[1])
		errx(2, "undo needs a backup and a revision: see undo --help");
	revisions_parse(words[1], &u);
	if (u.first < u.last && !words[2])
		errx(2,
		     "a range also has the writes of other clients: add a pattern, or '*' for all keys");
	endpoints_configure(&store);
	return undo_run(words[0], words + 2, &u);
}

static const struct subcommand {
	const char *name, *usage;
	unsigned int options;
	int (*run)(char **words);
} subcommands[] = {
	{ "import", import_usage,
	  CLIENT_OPTIONS | SERVER_OPTIONS << DEST | 1 << DISCOVERY | 1 << CANCEL, import_main },
	{ "history", history_usage, 1 << VALUES, history_main },
	{ "undo", undo_usage, CLIENT_OPTIONS | 1 << VALUES | 1 << WRITE, undo_main },
};

static void given_read(const struct subcommand *command, int argc, char **argv)
{
	int id;

	optind = 2;
	while ((id = getopt_long(argc, argv, "h", long_options, NULL)) != -1) {
		if (id == HELP || id == 'h')
			exit(fputs(command->usage, stdout) < 0);
		if (id > HELP)
			errx(2, "see raft-etcd %s --help", command->name);
		if (!(command->options & 1 << id))
			errx(2, "%s has no option --%s: see raft-etcd %s --help", command->name,
			     long_options[id].name, command->name);
		if (id == ENDPOINTS && given[id])
			optarg = arena_print(&memory, "%s,%s", given[id], optarg);
		given[id] = optarg ?: "true";
	}
}

/* If @argv[1] names a subcommand, runs it and exits. */
void subcommand_run(int argc, char **argv)
{
	for (size_t i = 0; argc > 1 && i < ARRAY_SIZE(subcommands); i++) {
		if (strcmp(argv[1], subcommands[i].name))
			continue;
		given_read(&subcommands[i], argc, argv);
		exit(subcommands[i].run(argv + optind));
	}
}

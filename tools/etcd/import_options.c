// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * import_options.c - the command line of "raft-etcd import".  It follows "etcdctl make-mirror".
 */
#include <ctype.h>
#include <err.h>
#include <getopt.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "import/import.h"
#include "options.h"

static const char usage[] =
	"Usage: raft-etcd import [OPTION]... DESTINATION\n"
	"Copy a running etcd, with revisions and leases, into an empty group. Stop its clients first.\n"
	"The import watches etcd for at least 25 seconds, and fails if a client still runs.\n"
	"It takes no snapshot file: restore the file into an etcd, and import from that etcd.\n"
	"DESTINATION is the client URL of any raft-etcd of the group.\n"
	"\n"
	"The source, as for etcdctl; variables such as ETCDCTL_ENDPOINTS work, too:\n"
	"      --endpoints URL,...   default 127.0.0.1:2379\n"
	"      --cacert FILE, --cert FILE, --key FILE\n"
	"      --user NAME[:PASSWORD], --password PASSWORD\n"
	"      --insecure-transport=false, --insecure-skip-tls-verify\n"
	"\n"
	"The destination:\n"
	"      --dest-cacert FILE, --dest-cert FILE, --dest-key FILE\n"
	"      --dest-user NAME[:PASSWORD], --dest-password PASSWORD\n"
	"      --dest-insecure-transport=false, --dest-insecure-skip-tls-verify\n"
	"\n"
	"      --dial-timeout TIME     default 5s\n"
	"      --command-timeout TIME  for each response; default 1m\n"
	"      --cancel              discard an unfinished import, and serve an empty store\n"
	"  -h, --help\n";

/* Indices in long_options. Add DEST to a source option to get its --dest-* counterpart. */
enum {
	DEST = 1,
	CACERT = 0, CERT = 2, KEY = 4, USER = 6, PASSWORD = 8, PLAINTEXT = 10, SKIP_VERIFY = 12,
	ENDPOINTS = 14, DISCOVERY, DIAL_TIMEOUT, COMMAND_TIMEOUT, CANCEL, HELP,
};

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

/* @argv[1] is "import". */
int import_main(int argc, char **argv)
{
	static struct remote from = { "the source", "" }, to = { "the destination", "dest-" };
	int id;

	optind = 2;
	while ((id = getopt_long(argc, argv, "h", long_options, NULL)) != -1) {
		if (id == HELP || id == 'h')
			return fputs(usage, stdout) < 0;
		if (id > HELP)
			errx(2, "see raft-etcd import --help");
		if (id == ENDPOINTS && given[id])
			optarg = arena_print(&memory, "%s,%s", given[id], optarg);
		given[id] = optarg ?: "true";
	}
	for (int i = optind; i < argc; i++)
		snapshot_file_refuse(argv[i]);
	if (optind != argc - 1)
		errx(2, "import needs one destination, the URL of a raft-etcd: see import --help");
	remote_configure(&to, DEST, argv[optind]);
	if (given[CANCEL]) {
		import_cancel(&to);
		return 0;
	}
	if (value_of(DISCOVERY))
		errx(2, "--discovery-srv is not supported: use --endpoints");
	remote_configure(&from, 0, value_of(ENDPOINTS) ?: "127.0.0.1:2379");
	import_run(&from, &to);
	return 0;
}

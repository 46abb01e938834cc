// SPDX-License-Identifier: GPL-2.0
/*
 * recover.c - raftctl recover: a new group from a stopped node, after a majority is lost for good.
 *
 * Only the operator can know that the other nodes are gone, so nothing happens without consent.
 * With --create, the new group takes the place of the old node.  Without it, the new files are
 * written beside the old ones, and their configuration is printed.
 */
#include "restore.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/**
 * struct recovery - the command line, and the node that it names
 * @log: --log, or NULL
 * @to: --to, or NULL
 * @id: id of the new group, or 0
 * @listens: refuse if an old node still sends to this one
 * @asks: query the old members, and refuse if they have a leader
 * @opt: the options shared with raftctl create
 * @conf: the old configuration
 * @self: this node's id and address
 * @old: the paths of the old files
 * @foreign_snapshots: --log names a copy, but @old has the snapshots of the original
 */
struct recovery {
	const char *log, *to;
	uint64_t node, id;
	bool create, consent, listens, asks;
	struct create_options opt;
	struct raft_conf conf;
	struct raft_ioc_member self;
	struct node_storage old;
	bool foreign_snapshots;
	struct salvage salvage;
};

static void warning_print(const struct recovery *r)
{
	const struct salvage *s = &r->salvage;
	char id[40] = "";

	if (r->id)
		snprintf(id, sizeof(id), " with the Id 0x%016jx", (uintmax_t)r->id);
	fprintf(stderr,
		"%s: node %u, %s:\n"
		"  the last entry is %llu, of term %llu; entries up to %llu are known to be committed\n"
		"%s%sThis creates a NEW group%s from these entries.\n"
		"This node is its only voter.  Go on only if a majority of the old group is\n"
		"lost for good, or went back to an earlier state.\n"
		"  LOST     Acknowledged commands that never reached this node.  There is no\n"
		"           way to tell whether there are any.\n"
		"  KEPT     Entries above index %llu become committed, although they may never\n"
		"           have been acknowledged.\n"
		"  FENCED   The other members of the old group do not belong to the new one.\n"
		"           Stop any that still run, and discard their configurations and logs.\n"
		"Recover only ONE survivor, and join the other machines: each recovery creates\n"
		"another group.  Choose the survivor whose last entry has the highest term, and\n"
		"among those the highest index.  raftdump --check shows both.\n",
		r->conf.name, r->conf.node, s->source.name,
		(unsigned long long)s->source.info.last, (unsigned long long)s->last_term,
		(unsigned long long)s->commit,
		s->scan.torn ? "  its last write was torn, and so was never acknowledged\n" : "",
		s->snapshot < 0 ? "" : "  the older entries are in its snapshot, which is kept\n",
		id, (unsigned long long)s->commit);
	if (s->members.n && !raft_member_of(&s->members, r->conf.node))
		ctl_warn("%s: warning: node %u was removed from the group, or had not finished joining, and lacks all later commands: prefer a member or a backup",
			 r->conf.name, r->conf.node);
}

/* Ask on the terminal, because stdin may belong to a script. */
static bool consent_ask(const char *name)
{
	char line[RAFT_NAME_LEN + 2] = "";
	FILE *tty;

	tty = fopen("/dev/tty", "r+");
	if (!tty) {
		ctl_warn("there is no terminal to ask for consent: add --yes-i-lost-the-majority");
		return false;
	}
	fprintf(tty, "Type the name of the group, %s, to go on: ", name);
	fflush(tty);
	if (!fgets(line, sizeof(line), tty))
		*line = '\0';
	fclose(tty);
	line[strcspn(line, "\n")] = '\0';
	if (!strcmp(line, name))
		return true;
	ctl_warn("nothing was done");
	return false;
}

/*
 * Fail if the old group is still alive. A node that still sends to this machine may have a quorum,
 * or a longer log.
 */
static int alone_check(const struct recovery *r)
{
	return setup_vacancy_check(&r->conf, r->listens ? r->self.port : 0,
				   r->asks ? &r->salvage.members : NULL);
}

/* Open the old files and ask for consent. Check again afterwards: old nodes may have returned. */
static int consent_get(struct recovery *r)
{
	if (salvage_open(&r->salvage, &r->conf, &r->old, r->foreign_snapshots) || alone_check(r))
		return CTL_FAILED;
	warning_print(r);
	if (r->consent)
		return CTL_OK;
	return consent_ask(r->conf.name) ? alone_check(r) : CTL_FAILED;
}

static int source_check(const struct recovery *r)
{
	if (!ctl_group_runs(r->conf.name))
		return r->log ? CTL_OK : last_log_check(&r->conf, r->old.path[0], LAST_LOG_READ);
	ctl_warn("%s: the node still runs here: run raftctl down first", r->conf.name);
	return CTL_FAILED;
}

/* Turn @path and @suffix into a value for the configuration, where '%' is special. */
static int path_set(char value[PATH_MAX], const char *path, const char *suffix)
{
	char folder[PATH_MAX] = "", full[3 * PATH_MAX];
	size_t len = 0;

	if (*path != '/' && !getcwd(folder, sizeof(folder)))
		return setup_error(".", errno);
	snprintf(full, sizeof(full), "%s%s%s%s", folder, *folder ? "/" : "", path, suffix);
	for (const char *c = full; *c; c++) {
		if (len + 3 > PATH_MAX)
			return ctl_usage("recover: the path of a log is too long");
		if (*c == '%')
			value[len++] = '%';
		value[len++] = *c;
	}
	value[len] = '\0';
	return CTL_OK;
}

/*
 * Find the snapshots for --log, which may name a copy of the log. Look in the copy's folder, first
 * for the file name in the Snapshots setting, and then for the default name.
 */
static int copy_find(struct recovery *r)
{
	char path[2 * PATH_MAX], own[PATH_MAX], *name = strrchr(r->conf.snapshots, '/');
	struct raft_conf copy = r->conf;
	struct node_storage beside;

	strcpy(own, r->old.path[0]);
	if (path_set(copy.log, r->log, "") || storage_find(&copy, &r->old))
		return CTL_USAGE;
	r->foreign_snapshots = name && !ctl_is_same_file(own, r->log);
	for (int i = 0; r->foreign_snapshots && i < 2; i++) {
		snprintf(path, sizeof(path), "%.*s%s", (int)(strrchr(copy.log, '/') - copy.log),
			 copy.log, name);
		snprintf(copy.snapshots, PATH_MAX, "%.*s", i ? 0 : PATH_MAX - 1, path);
		if (storage_find(&copy, &beside) ||
		    (access(beside.path[1], F_OK) && access(beside.path[2], F_OK)))
			continue;
		r->foreign_snapshots = ctl_is_same_file(beside.path[1], r->old.path[1]);
		r->old = beside;
	}
	return CTL_OK;
}

/* Find the address and the files of the node in the old configuration. */
static int node_find(struct recovery *r)
{
	struct raft_ioc_member members[RAFT_NODES_MAX];
	struct raft_ioc_start start;

	if (raft_conf_node(&r->conf, stderr) ||
	    raft_conf_to_start(&r->conf, &start, members, stderr))
		return CTL_USAGE;
	r->self = start.listen;
	for (uint32_t i = 0; i < start.n_members; i++)
		if (members[i].id == r->conf.node)
			r->self = members[i];
	r->self.id = r->conf.node;
	r->self.flags = 0;
	if (storage_find(&r->conf, &r->old) || (r->log && copy_find(r)))
		return CTL_USAGE;
	if (!r->to && device_is_at(r->old.path[0]))
		return ctl_usage("recover: %s is a device, expected --to PATH for the new log",
				 r->old.path[0]);
	return CTL_OK;
}

/* --- Printing a configuration --------------------------------------------- */

/*
 * Print the new configuration, and sync stdout. The group cannot start without this text, so it
 * must be as durable as the log.
 */
static int conf_print(const struct create_files *files)
{
	const struct raft_conf *conf = files->conf;
	char address[RAFT_ADDR_STRLEN];

	printf("[Group]\nId = 0x%016jx\nNode = %u\nListen = %s\nLog = %s\nLogSize = %ju\n",
	       (uintmax_t)conf->group_id, conf->node, ctl_address_text(&files->self, address),
	       conf->log, (uintmax_t)conf->log_size);
	if (*conf->snapshots)
		printf("Snapshots = %s\n", conf->snapshots);
	if (*conf->keys)
		printf("Keys = %s\n", conf->keys);
	raft_conf_write(stdout, conf, conf->set);
	if (!ctl_written() || (fsync(STDOUT_FILENO) && errno != EINVAL && errno != EROFS))
		return errno ?: EIO;
	return 0;
}

static int write_beside(struct recovery *r, struct raft_conf *conf, const struct node_storage *to)
{
	const struct create_files files = { conf, r->self, to->path[0], { to->path[1] } };
	struct restore_source *source = &r->salvage.source;
	u64 size = max(source->info.log_size, restore_size_needed(source));
	bool has_snapshot = source->info.snapshot_index;
	struct raft_logfile log;
	int code, error;

	if (ctl_unit_is_enabled(conf->name) && mounts_check(conf, files.log))
		return CTL_FAILED;
	error = raft_logfile_open(&log, files.log, r->opt.log_size ?: size);
	if (error)
		return ctl_fail(RAFT_OP_LOG, error, NULL, files.log);
	conf->log_size = log.size;
	code = restore_files(source, &files, &log);
	if (code)
		return code;
	error = conf_print(&files);
	if (!error && !raft_addr_is_local(&r->self))
		ctl_warn("%s: warning: this machine lacks the address in Listen", conf->name);
	if (!error) {
		ctl_warn("%s: made %s%s%s; index %ju is the new configuration.  The output is its raft.conf(5)",
			 conf->name, files.log, has_snapshot ? " and " : "",
			 has_snapshot ? files.snapshot[0] : "", (uintmax_t)source->info.last + 1);
		return CTL_OK;
	}
	if (has_snapshot)
		unlink(files.snapshot[0]);
	if (log.made)
		unlink(files.log);
	else
		log_erase(&log, conf->group_id);
	ctl_warn("the configuration cannot be written: stdout: %s; nothing was made",
		 strerror(error));
	return CTL_FAILED;
}

static int recover_beside(struct recovery *r, const char *file)
{
	struct node_storage to;
	struct raft_conf conf;
	char base[PATH_MAX];

	if (raft_conf_load(&r->conf, file, r->node, stderr) || node_find(r))
		return CTL_USAGE;
	if (r->id == r->conf.group_id) {
		ctl_warn("--id names the old group: choose a new Id, which keeps the old members out");
		return CTL_USAGE;
	}
	while (!r->id)
		randombytes_buf(&r->id, sizeof(r->id));
	conf = r->conf;
	conf.group_id = r->id;
	r->asks = !r->log && ctl_place_is_own_conf(conf.name, file);
	*strrchr(strcpy(base, r->old.path[1]), '.') = '\0';
	if (r->to && device_snapshots_default(&conf, r->to))
		snprintf(base, sizeof(base), RAFT_CONF_LOG_DIR "/%s.snap", conf.name);
	return path_set(conf.log, r->to ?: r->old.path[0], r->to ? "" : ".recovered") ?:
	       (*conf.snapshots ? path_set(conf.snapshots, base, ".recovered") : CTL_OK) ?:
	       storage_find(&conf, &to) ?: source_check(r) ?: consent_get(r) ?:
	       write_beside(r, &conf, &to);
}

/* --- Creating a group ----------------------------------------------------- */

/* The new node keeps the old settings.  It also keeps the paths, unless the source is a copy. */
static int group_create(struct recovery *r, bool in_place)
{
	struct raft_conf inherited = r->conf, defaults;
	struct create_options opt = r->opt;
	char address[RAFT_ADDR_STRLEN];

	raft_conf_init(&defaults, r->conf.name);
	if (!in_place || !strcmp(inherited.log, defaults.log))
		*inherited.log = '\0';
	if (!in_place)
		*inherited.snapshots = '\0';
	if (r->to && path_set(inherited.log, r->to, ""))
		return CTL_USAGE;
	if (!opt.address && raft_addr_is_local(&r->self))
		opt.address = ctl_address_text(&r->self, address);
	opt.name = r->conf.name;
	opt.node = r->conf.node;
	opt.inherited = &inherited;
	rivals_note(&opt.rivals, &r->conf, &r->salvage.members);
	/* For an in-place recovery, alone_check() has already listened for other nodes. */
	opt.force |= in_place;
	return restore_group(&r->salvage.source, opt);
}

static int recover_create(struct recovery *r, const char *file)
{
	struct retirement t;
	sigset_t before;
	int code = setup_lock() ?: retire_load(&t, &r->conf, file, r->node) ?: node_find(r);

	if (code)
		return code;
	/*
	 * Listen for old members even when resuming an interrupted recovery, because they may have
	 * returned since. Skip this if the new group already runs.
	 */
	r->listens = t.in_place && !r->opt.force && !(t.resumed && ctl_group_runs(r->conf.name));
	r->asks = r->listens;
	/*
	 * source_check() refuses a running node. Skip it after an interrupted attempt, which may
	 * have started the new node. create_group() handles that case.
	 */
	if (t.in_place ? !t.resumed : access(t.draft, F_OK))
		code = source_check(r);
	code = code ?: retire_plan(&t, &r->old) ?: consent_get(r);
	if (code || !t.in_place)
		return code ?: group_create(r, false);
	/* Ctrl-C aborts the copy, but kills the process only after the old files are restored. */
	before = setup_signals_block();
	code = retire_end(&t, retire_begin(&t) ?: group_create(r, true));
	sigprocmask(SIG_SETMASK, &before, NULL);
	return code;
}

/* --- The command line ----------------------------------------------------- */

/* Require the full option name, although getopt(3) accepts abbreviations. */
static int consent_option(const char *word)
{
	if (!strcmp(word, "--yes-i-lost-the-majority"))
		return CTL_OK;
	return ctl_usage("%s, expected --yes-i-lost-the-majority", word);
}

enum { OPT_TO = 256, OPT_ID, OPT_LOG_SIZE, OPT_YES };

static int ctl_recover(int argc, char **argv)
{
	struct recovery r = { };
	char path[PATH_MAX];
	int c, bad = 0;

	while ((c = ctl_getopt(argc, argv)) != -1) {
		if (c == 'n')
			bad = ctl_u64_parse("--node", optarg, 1, UINT32_MAX, &r.node);
		else if (c == 'l')
			r.log = optarg;
		else if (c == OPT_TO)
			r.to = optarg;
		else if (c == OPT_ID)
			bad = ctl_u64_parse("--id", optarg, 1, UINT64_MAX, &r.id);
		else if (c == OPT_LOG_SIZE)
			bad = log_size_parse(optarg, &r.opt.log_size);
		else if (c == OPT_YES)
			bad = consent_option(argv[optind - 1]);
		else if (c == 'c')
			r.create = true;
		else if (c == 'a')
			r.opt.address = optarg;
		else if (c == 'm')
			r.opt.module = optarg;
		else if (c == 'f')
			r.opt.force = true;
		else
			bad = 1;
		if (bad)
			return CTL_USAGE;
		r.consent |= c == OPT_YES;
	}
	if (optind + 1 != argc)
		return ctl_usage("recover: expected one NAME or FILE");
	if (raft_conf_path(argv[optind], path, sizeof(path)))
		return ctl_usage("recover: \"%s\" is neither a name of a group nor a path",
				 argv[optind]);
	if (r.create && r.id)
		return ctl_usage("recover: --create takes no --id");
	if (!r.create && (r.opt.address || r.opt.module || r.opt.force))
		return ctl_usage("recover: --address, --module and --force need --create");
	return r.create ? recover_create(&r, path) : recover_beside(&r, path);
}

const struct ctl_command ctl_recover_command = {
	.name = "recover",
	.run = ctl_recover,
	.args = "NAME|FILE [OPTION...]",
	.help = "make a new group from a survivor, after the quorum is lost",
	.options = (const struct ctl_option[]) {
		{ 'c', "--create", NULL,
		  "replace this node by the new group, and print its token;\n"
		  "otherwise write a new log, and print its configuration" },
		{ 'a', "--address", "ADDRESS[:PORT]",
		  "with --create; default: the node's old address" },
		{ 'm', "--module", "FILE", "with --create: raft.ko, if modprobe does not find it" },
		{ 'f', "--force", NULL, "with --create: even if an old node still calls this one" },
		{ 'n', "-n, --node", "N", "this node, instead of Node in the file" },
		{ 'l', "-l, --log", "PATH", "its log, instead of Log in the file" },
		{ OPT_TO, "--to", "PATH",
		  "the new log; default: the old path, plus .recovered\n"
		  "without --create" },
		{ OPT_ID, "--id", "ID", "of the new group, default a random one" },
		{ OPT_LOG_SIZE, "--log-size", "SIZE", "of the new log, default as the old one" },
		{ OPT_YES, "--yes-i-lost-the-majority", NULL, "do not ask on the terminal" },
		{ }
	},
};

// SPDX-License-Identifier: GPL-2.0
/*
 * create.c - create a group whose only member is this machine.
 *
 * Only the first start is given a member list, and that list is never written to the configuration.
 * The configuration is called NAME.creating until the list is durable in the log.  So an unfinished
 * group never starts at boot, and the next attempt recognizes its files and discards them.
 */
#include "setup.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "format/snapshot_head.h"

#define COMMIT_TIMEOUT_MS	120000

struct creation {
	const struct create_options *opt;
	char conf_path[PATH_MAX];
	char draft_path[PATH_MAX];
	struct raft_conf conf;
	struct raft_ioc_member self;
	struct setup_storage storage;
	struct setup_token token;
	bool new_key;
};

/* Is the file missing, still without a header, or a snapshot of this group? */
static bool snapshot_is_of(const char *path, uint64_t group_id)
{
	struct raft_snapshot_head_le head = { };
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	ssize_t len;

	if (fd < 0)
		return errno == ENOENT;
	len = read(fd, &head, sizeof(head));
	close(fd);
	return len >= 0 && (!head.group_id || le64_to_cpu(head.group_id) == group_id);
}

/* Remove the storage of an interrupted attempt, unless another group has used it since. */
static void draft_discard(const struct creation *c)
{
	char text[1024] = "";
	struct raft_conf draft;
	FILE *in = fopen(c->draft_path, "re");
	size_t len;
	int fd;

	if (!in)
		return;
	len = fread(text, 1, sizeof(text), in);
	fclose(in);
	raft_conf_init(&draft, c->conf.name);
	if (raft_conf_parse(&draft, c->draft_path, text, len, 0, stderr) ||
	    !snapshot_is_of(c->storage.path[1], draft.group_id) ||
	    !snapshot_is_of(c->storage.path[2], draft.group_id))
		return;
	fd = open(c->storage.path[0], O_RDONLY | O_CLOEXEC);
	if (fd < 0 ? errno == ENOENT :
	    !lseek(fd, 0, SEEK_END) || ctl_identity_is(fd, 0, 0) ||
	    ctl_identity_is(fd, draft.group_id, draft.node))
		setup_storage_remove(&c->storage);
	if (fd >= 0)
		close(fd);
}

static int name_claim(const struct creation *c)
{
	const char *name = c->conf.name;

	if (!access(c->conf_path, F_OK)) {
		ctl_warn("%s: %s already exists.  To start that group: raftctl up %s.  For a new group, choose another name, or move the file away",
			 name, c->conf_path, name);
		return CTL_FAILED;
	}
	if (ctl_group_runs(name)) {
		ctl_warn("%s: already running: choose another name, or run raftctl down %s first",
			 name, name);
		if (!access(c->draft_path, F_OK))
			ctl_warn("%s: an earlier attempt was interrupted, and the next one deletes its log.  If clients have written since, run raftctl backup first",
				 name);
		return CTL_FAILED;
	}
	draft_discard(c);
	return setup_storage_check(name, &c->storage);
}

/* An existing key file is from an interrupted attempt, or the operator has provided it. */
static int key_provide(struct creation *c)
{
	struct raft_keyring *ring = &c->token.ring;

	if (!access(c->conf.keys, F_OK)) {
		ctl_warn("%s: using the existing key file %s", c->conf.name, c->conf.keys);
		return ctl_keys_read(&c->conf, c->conf.node, ring);
	}
	ring->n = 1;
	while (!ring->id[0]) {
		randombytes_buf(ring->key[0].key, RAFT_KEY_BYTES);
		ring->id[0] = raft_key_id(ring->key[0].key);
	}
	c->new_key = true;
	return setup_keys_write(c->conf.keys, ring);
}

static int storage_fill(const struct creation *c)
{
	const struct create_files files = {
		.conf = &c->conf,
		.self = c->self,
		.log = c->storage.path[0],
		.snapshot = { c->storage.path[1], c->storage.path[2] },
	};
	int ret = raft_logfile_dir_make(files.log);

	return ret ? setup_error(RAFT_CONF_LOG_DIR, -ret) : c->opt->fill(&files, c->opt->arg);
}

/* Any membership change logs the whole list, even one that confirms this node's address. */
static int members_commit(const struct creation *c, int fd)
{
	const struct raft_ioc_change change = { .op = RAFT_MEMBERS_ADDRESS, .member = c->self };
	struct raft_ioc_members result;
	uint64_t index;
	int ret;

	/* A leader accepts changes only after it has committed an entry of its own term. */
	ret = raft_ioc_read(fd, 0, COMMIT_TIMEOUT_MS, &index) ?:
	      raft_ioc_members(fd, &change, 1, false, COMMIT_TIMEOUT_MS, &result);
	if (!ret)
		return CTL_OK;
	ctl_warn("%s: cannot write the member list to %s: %s", c->conf.name, c->storage.path[0],
		 strerror(-ret));
	return CTL_FAILED;
}

static int draft_publish(const struct creation *c)
{
	int ret;

	if (rename(c->draft_path, c->conf_path))
		return setup_error(c->conf_path, errno);
	ret = raft_logfile_dir_sync(c->conf_path);
	if (!ret)
		return CTL_OK;
	unlink(c->conf_path);
	return setup_error(c->conf_path, -ret);
}

static int group_begin(const struct creation *c)
{
	const struct ctl_up_options up = { .module = c->opt->module };
	struct raft_conf first = c->conf;
	struct ctl_snapshot snap;
	int fd, code;

	first.n_peers = 1;
	first.peers[0] = (struct raft_conf_peer) { .id = first.node, .addr = first.listen };
	first.listen_line = 0;
	code = ctl_up_conf(&first, &up) ?: ctl_attach(first.name, O_RDWR, &fd);
	if (code)
		return code;
	code = members_commit(c, fd) ?: ctl_snapshot(fd, first.name, &snap) ?: draft_publish(c);
	if (code)
		raft_ioc_stop(fd, first.name);
	else
		ctl_place_write(first.name, &snap.st, c->storage.path[0]);
	close(fd);
	return code;
}

static void instructions_print(const struct creation *c, bool enabled)
{
	const char *name = c->conf.name;
	char address[RAFT_ADDR_STRLEN];

	ctl_address_text(&c->self, address);
	if (setup_address_is_loopback(&c->self))
		ctl_warn("%s: other machines cannot reach %s", name, address);
	printf("Created group %s as node %u at %s.\n", name, c->self.id, address);
	setup_unit_finish(name, enabled);
	/* The token has the port.  Brackets would be a pattern to the shell. */
	*strrchr(address, c->self.family == AF_INET ? ':' : ']') = '\0';
	printf("To add a machine, open UDP port %u and run this command there:\n", c->self.port);
	printf("    raftctl join %s%s %s\n", *name == '-' ? "-- " : "", name,
	       address + (*address == '['));
	printf("It asks for this secret token:\n    ");
	setup_token_print(&c->token);
}

static int group_create(struct creation *c, const char *text)
{
	sigset_t all, before;
	bool enabled = false;
	int code;

	code = setup_file_write(c->draft_path, text, 0644) ?: key_provide(c);
	if (!code && c->opt->fill)
		code = storage_fill(c);
	/* An interruption from here on would leave a running group that no reboot brings back. */
	sigfillset(&all);
	sigprocmask(SIG_BLOCK, &all, &before);
	code = code ?: group_begin(c);
	if (!code) {
		enabled = setup_unit("enable", c->conf.name);
	} else if (!ctl_group_runs(c->conf.name)) {
		setup_storage_remove(&c->storage);
		if (c->new_key)
			unlink(c->conf.keys);
		unlink(c->draft_path);
	}
	sigprocmask(SIG_SETMASK, &before, NULL);
	if (code)
		return code;
	ctl_changed();
	instructions_print(c, enabled);
	return CTL_OK;
}

int create_group(const struct create_options *opt)
{
	struct setup_conf contents = {
		.name = opt->name,
		.log_size = opt->log_size,
		.settings.retain_entries = opt->retain_entries,
		.settings.retain_bytes = opt->retain_bytes,
	};
	struct creation c = { .opt = opt };
	char name[RAFT_NAME_LEN], *text;
	int code;

	if (raft_conf_name(opt->name, name) || strcmp(name, opt->name)) {
		ctl_warn("invalid group name \"%s\": use up to %d letters, digits, '-', '_' or '.', without \".conf\"",
			 opt->name, RAFT_NAME_LEN - 1);
		return CTL_USAGE;
	}
	code = opt->address ? setup_address_parse(opt->address, SETUP_PORT, &c.self) :
			      setup_address_detect(&c.self);
	if (code)
		return code;
	c.self.id = opt->node ?: 1;
	c.token.port = c.self.port;
	while (!c.token.group_id)
		randombytes_buf(&c.token.group_id, sizeof(c.token.group_id));
	contents.self = c.self;
	contents.group_id = c.token.group_id;
	setup_path(name, ".conf", c.conf_path);
	setup_path(name, ".creating", c.draft_path);
	code = setup_conf_build(&contents, c.conf_path, &c.conf, &text) ?:
	       setup_storage_find(&c.conf, &c.storage) ?: setup_lock() ?: name_claim(&c) ?:
	       group_create(&c, text);
	raft_keyring_wipe(&c.token.ring);
	free(text);
	return code;
}

/* raftctl create NAME [OPTION...] */
static int ctl_create(int argc, char **argv)
{
	static const struct option options[] = {
		{ "address", required_argument, NULL, 'a' },
		{ "log-size", required_argument, NULL, 's' },
		{ "module", required_argument, NULL, 'm' },
		{ }
	};
	struct create_options opt = { };
	int c;

	while ((c = getopt_long(argc, argv, "", options, NULL)) != -1) {
		if (c == 'a')
			opt.address = optarg;
		else if (c == 'm')
			opt.module = optarg;
		else if (c != 's' || setup_log_size_parse(optarg, &opt.log_size))
			return CTL_USAGE;
	}
	if (optind + 1 != argc)
		return ctl_usage("create: expected one NAME");
	opt.name = argv[optind];
	return create_group(&opt);
}

const struct ctl_command ctl_create_command = {
	.name = "create",
	.run = ctl_create,
	.args = "NAME [OPTION...]",
	.help = "create a group with this machine as its first node",
	.options =
		"--address ADDRESS[:PORT]\n"
		"                    default: that of the default route, port 7000\n"
		"--log-size SIZE     default: 64M\n"
		"--module FILE       raft.ko, if modprobe does not find it\n",
};

// SPDX-License-Identifier: GPL-2.0
/*
 * resize.c - raftctl resize: replaces this node's log with a copy of another size.
 *
 * All checks, and the allocation of the new file, come before the node stops.  The old log is never
 * written, and one rename replaces it.  Documentation/internals/disk.rst explains the syncs.
 */
#include "resize.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define LOCK_TRIES	500
#define LOCK_US		10000

static int refuse(const struct resize *r, const char *why)
{
	ctl_warn("%s: %s %s", r->conf.name, r->log, why);
	return CTL_FAILED;
}

static int fail(const struct resize *r, int error)
{
	const struct raft_disk_bad *bad = &r->copy.scan.bad;
	const char *name = r->conf.name;

	if (error == -EILSEQ)
		ctl_warn("%s: %s is damaged at index %ju (%s), and was not resized.  Take a backup; raftdump --check tells whether a restart repairs the log",
			 name, r->log, (uintmax_t)bad->index, raft_disk_reason_name(bad->reason));
	else if (error == -E2BIG && r->copy.for_retention)
		ctl_warn("%s: the entries need a log of at least %juM, or the node would drop retained ones: choose that size, or first lower the retention limit with raftctl set",
			 name, (uintmax_t)raft_disk_round_up(r->copy.needed, 1 << 20) >> 20);
	else if (error == -E2BIG)
		ctl_warn("%s: the entries need a log of at least %juM: choose that size, or take a snapshot first",
			 name, (uintmax_t)r->copy.needed >> 20);
	else if (error == -ENOSPC || error == -EDQUOT)
		ctl_warn("%s: %s: %s: the new log needs %s beside the old one", name, r->log,
			 strerror(-error), r->size_text);
	else if (error == -EMEDIUMTYPE || error == -EPROTO || error == -ESTALE)
		ctl_fail(RAFT_OP_START, error, name, r->log);
	else
		ctl_warn("%s: %s was not resized: %s", name, r->log, strerror(-error));
	return CTL_FAILED;
}

/* Set @resized if the log has the new size already. */
static int log_check(struct resize *r, bool *resized)
{
	struct stat st;
	int fd, err;

	if (!r->ran && !r->named_log && last_log_check(&r->conf, r->log, LAST_LOG_READ))
		return CTL_FAILED;
	if (stat(r->log, &st) || access(r->log, W_OK))
		return setup_error(r->log, errno);
	if (S_ISBLK(st.st_mode))
		return refuse(r, "is a block device of fixed size: compact it, or replace it");
	if (!S_ISREG(st.st_mode))
		return refuse(r, "is not a regular file");
	if (st.st_nlink > 1)
		return refuse(r, "has another hard link, which would keep the old log: remove it");
	if (r->ran && !ctl_place_is_in_use(&r->snap.st, r->log))
		return refuse(r, "is not the log of the running node: name that with --log");
	/* The scan below would fail too, but without the advice to keep the nodes running. */
	if (r->ran && r->snap.st.state & RAFT_STATUS_LOG_DAMAGED)
		return ctl_deleted_check(&r->snap.st, &r->conf, r->log);
	fd = open(r->log, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return setup_error(r->log, errno);
	r->copy.scan.group_id = r->conf.group_id;
	r->copy.scan.node_id = r->conf.node;
	/*
	 * Size the log for the running node's retention limits, with which it will restart. If it
	 * has none, use the limits in the file, which apply at the next boot.
	 */
	raft_conf_from_status(&r->current, &r->snap.st);
	r->copy.settings = r->snap.st.retain_entries || r->snap.st.retain_bytes ?
			   &r->current.settings : &r->conf.settings;
	err = log_copy_measure(&r->copy, fd, r->ran);
	close(fd);
	*resized = r->copy.scan.super.data_end == r->size && (u64)st.st_size == r->size;
	if (!err && !*resized && r->copy.needed > r->size)
		err = -E2BIG;
	return err ? fail(r, err) : CTL_OK;
}

/*
 * Check that LogSize can be updated in the group's configuration file. If LogSize already has the
 * new value, no write is needed, so a read-only configuration file is accepted.
 */
static int conf_check(const struct resize *r)
{
	struct replacement trial;
	int code;

	if (r->conf.log_size == r->size)
		return CTL_OK;
	code = conf_change_begin(&trial, &r->conf, 0, "LogSize", r->size_text);
	replace_end(&trial);
	return code;
}

static int allocate(struct resize *r)
{
	struct statvfs fs;
	int err = replace_begin(&r->file, r->log, 0600, REPLACE_INHERIT);

	/* A mistyped size must not fill the disk, not even for a moment. */
	if (!err && !fstatvfs(r->file.fd, &fs) && fs.f_blocks &&
	    (u64)fs.f_bfree * fs.f_frsize < r->size)
		err = -ENOSPC;
	/* Lock the new log, so that no node starts with it before the rename is durable. */
	if (!err && flock(r->file.fd, LOCK_EX | LOCK_NB))
		err = -errno;
	err = err ?: raft_logfile_allocate(r->file.fd, r->size);
	return err ? fail(r, err) : CTL_OK;
}

static int replace_log(struct resize *r)
{
	const struct raft_logfile new = { .fd = r->file.fd, .size = r->size };
	struct raft_logfile old;
	int err, tries = r->stopped ? LOCK_TRIES : 0;

	/* The kernel may release the file a moment after the stop. */
	while ((err = raft_logfile_read(&old, r->log)) == -EBUSY && tries--)
		usleep(LOCK_US);
	if (err)
		return ctl_fail(RAFT_OP_LOG, err, r->conf.name, r->log);
	err = log_copy_write(&r->copy, old.fd, &new) ?: replace_commit(&r->file);
	replace_end(&r->file);
	close(old.fd);
	if (!err)
		return CTL_OK;
	return r->file.done ? setup_error(r->log, -err) : fail(r, err);
}

static int finish(const struct resize *r)
{
	char from[32], to[32];

	if (r->conf.log_size != r->size && conf_change(&r->conf, 0, "LogSize", r->size_text))
		return CTL_FAILED;
	ctl_changed();
	raft_size_format(r->copy.scan.super.data_end, from, sizeof(from));
	raft_size_format(r->size, to, sizeof(to));
	if (r->file.done)
		printf("Resized %s from %s to %s.\n", r->log, from, to);
	else
		printf("%s already has %s.\n", r->log, to);
	return CTL_OK;
}

static int resize(struct resize *r)
{
	bool resized = false;
	sigset_t before;
	int code = log_check(r, &resized);

	if (!code && !resized)
		code = conf_check(r) ?: (r->ran ? resize_node_check(r) : CTL_OK) ?: allocate(r);
	/* Neither Ctrl-C nor a lost terminal may leave the node stopped. */
	before = setup_signals_block();
	if (!code && !resized)
		code = (r->ran ? resize_node_stop(r) : CTL_OK) ?: replace_log(r);
	replace_end(&r->file);
	code = code ?: finish(r);
	if (code && r->file.done) {
		ctl_warn("%s: the log has its new size: fix the cause, and repeat the command",
			 r->conf.name);
		code = CTL_UNKNOWN;
	}
	code = resize_node_start(r) ?: code;
	fflush(stdout);
	sigprocmask(SIG_SETMASK, &before, NULL);
	if (!code)
		resize_node_wait(r);
	return code;
}

static int find_node(struct resize *r, const char *file, uint32_t node, const char *log)
{
	struct raft_conf *conf = &r->conf;

	setup_lock_directory(file);
	if (raft_conf_load(conf, file, node, stderr))
		return CTL_USAGE;
	r->named_log = log;
	r->ran = ctl_group_runs(conf->name);
	if (r->ran && ctl_look(conf->name, &r->snap))
		return CTL_FAILED;
	conf->node = conf->node ?: r->snap.st.node_id;
	if (raft_conf_node(conf, stderr))
		return CTL_USAGE;
	if (log ? snprintf(r->log, PATH_MAX, "%s", log) >= PATH_MAX :
		  raft_conf_log(conf, conf->node, r->log, PATH_MAX))
		return ctl_usage("%s: the path of the log is too long", conf->name);
	return CTL_OK;
}

static int size_parse(struct resize *r, const char *text)
{
	const char *unit = "KMG";
	uint64_t n;

	if (raft_size_parse(text, &r->size) || r->size < RAFT_LOG_MIN || r->size % 4096)
		return ctl_usage("resize: SIZE is \"%s\", expected a multiple of 4K from 1M up",
				 text);
	for (n = r->size >> 10; unit[1] && !(n % 1024); n >>= 10)
		unit++;
	snprintf(r->size_text, sizeof(r->size_text), "%ju%c", (uintmax_t)n, *unit);
	return CTL_OK;
}

static int ctl_resize(int argc, char **argv)
{
	struct resize r = { .file.fd = -1 };
	const char *log = NULL;
	char file[PATH_MAX];
	uint64_t node = 0;
	int c;

	while ((c = ctl_getopt(argc, argv)) != -1) {
		if (c == 'f')
			r.force = true;
		else if (c == 'l')
			log = optarg;
		else if (c != 'n' || ctl_u64_parse("--node", optarg, 1, UINT32_MAX, &node))
			return CTL_USAGE;
	}
	if (argc - optind != 2 || raft_conf_path(argv[optind], file, sizeof(file)))
		return ctl_usage("resize: expected NAME and SIZE, such as: raftctl resize demo 1G");
	return size_parse(&r, argv[optind + 1]) ?: find_node(&r, file, node, log) ?: resize(&r);
}

const struct ctl_command ctl_resize_command = {
	.name = "resize",
	.run = ctl_resize,
	.args = "NAME|FILE SIZE [OPTION...]",
	.help = "grow or shrink this node's log; restarts the node",
	.options = (const struct ctl_option[]) {
		{ 'f', "--force", NULL, "even if the group has no quorum without this node" },
		{ 'n', "-n, --node", "N", "this node, instead of Node in the file" },
		{ 'l', "-l, --log", "PATH", "its log, instead of Log in the file" },
		{ }
	},
};

// SPDX-License-Identifier: GPL-2.0
/*
 * snapshot.c - raftctl snapshot: stores a state machine's snapshot, or copies the current one.
 */
#include "log.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "retry.h"
#include "spool.h"

#define BUFFER	(256u << 10)

struct snapshot_args {
	const char *group;
	const char *file;
	const char *save;
	bool empty;
	bool no_compact;
	bool force;
	uint64_t index;
	uint64_t keep;
};

/* Copy the rest of @from to a spool file.  Returns that file, or -1 after a message. */
static int spool(int from)
{
	int fd = spool_open(), err = fd < 0 ? fd : 0;
	static char buf[BUFFER];
	uint64_t pos = 0;
	ssize_t n;

	while (!err && (n = RETRY_EINTR(read(from, buf, sizeof(buf))))) {
		err = n < 0 ? -errno : raft_pwrite(fd, pos, buf, n);
		pos += n;
	}
	if (!err)
		return fd;
	ctl_warn("a copy of stdin in %s: %s", spool_dir(), strerror(-err));
	if (fd >= 0)
		close(fd);
	return -1;
}

/*
 * The kernel reads a snapshot only from a whole regular file. If stdin is anything else, copy it to
 * a temporary file.
 */
static int stdin_open(void)
{
	struct stat st;

	if (!fstat(STDIN_FILENO, &st) && S_ISREG(st.st_mode) &&
	    !lseek(STDIN_FILENO, 0, SEEK_CUR))
		return STDIN_FILENO;
	return spool(STDIN_FILENO);
}

static int source_open(const struct snapshot_args *args)
{
	int fd;

	if (!args->empty && !strcmp(args->file, "-"))
		return stdin_open();
	if (args->empty)
		fd = memfd_create("empty", MFD_CLOEXEC);
	else
		fd = open(args->file, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		ctl_warn("%s: %s", args->empty ? "an empty file" : args->file,
			 strerror(errno));
	return fd;
}

/*
 * Other nodes accept an empty snapshot only if it comes from a state machine. The kernel treats a
 * program as a state machine once it polls for snapshot requests. So poll once if @from is empty.
 */
static int confirm_empty_state(int fd, int from)
{
	struct pollfd request = { .fd = fd, .events = POLLPRI };
	struct stat st;

	if (fstat(from, &st) || !S_ISREG(st.st_mode) || st.st_size)
		return 0;
	return RETRY_EINTR(poll(&request, 1, 0)) < 0 ? -errno : 0;
}

/* A state for a log without any command comes from elsewhere, so the other members lack it. */
static bool is_foreign(int fd, int from, const struct raft_ioc_status *st)
{
	struct raft_record record;
	struct stat file;

	if (st->snapshot || st->n_peers < 2 || fstat(from, &file) || !file.st_size ||
	    fcntl(fd, F_SETFL, O_NONBLOCK))
		return false;
	return read(fd, &record, sizeof(record)) < 0 && errno == EAGAIN;
}

/* Returns true, after a message, if the snapshot is most likely a mistake. */
static bool is_refused(const struct snapshot_args *args, int fd, int from,
		       const struct raft_ioc_status *st)
{
	/*
	 * This node was configured as a new one-node group, but has rejoined its old group. Refuse
	 * the file, which is probably a backup that was meant for the new group.
	 */
	if (args->file && st->state & RAFT_STATUS_REJOINED)
		ctl_warn("%s: this node lists only itself, but has rejoined a running group. To restore a backup, start with a new Id and a new log. To take a snapshot, restart the node first",
			 st->name);
	else if (args->file && !args->force && is_foreign(fd, from, st))
		ctl_warn("%s: the log has no command, so the other members would never get this state.  Load it before they join, or on every member with --force",
			 st->name);
	else if (args->empty && !args->force && st->snapshot_flags & RAFT_SNAPSHOT_STATE_MACHINE)
		ctl_warn("%s: --empty would discard a state machine's state.  Let that program take the snapshot.  To give up the state, stop the program, and add --force",
			 st->name);
	else
		return false;
	return true;
}

static int take(const struct snapshot_args *args)
{
	uint64_t index = args->index, bytes = 0;
	struct raft_ioc_peer peers[RAFT_NODES_MAX];
	struct raft_ioc_status st;
	int fd, from, code, ret = 0;

	from = source_open(args);
	if (from < 0)
		return CTL_FAILED;
	code = ctl_attach(args->group, O_RDWR, &fd);
	if (code)
		return code;
	ret = raft_ioc_status(fd, &st, peers);
	if (!ret && is_refused(args, fd, from, &st)) {
		close(fd);
		return CTL_FAILED;
	}
	/* With --empty, the index defaults to the applied index. */
	if (!index)
		index = st.applied;
	if (!ret && args->file && index > st.snapshot && index <= st.applied)
		ret = confirm_empty_state(fd, from);
	if (!ret)
		ret = raft_ioc_snapshot(fd, from, index, args->keep, &bytes);
	close(fd);
	if (ret)
		return ctl_fail(RAFT_OP_SNAPSHOT, ret, args->group, NULL);
	ctl_changed();
	printf("%" PRIu64 "\n", index);
	return CTL_OK;
}

static int copy(int from, const struct output *out, uint64_t bytes)
{
	static char buf[BUFFER];
	ssize_t n;

	for (; bytes; bytes -= n) {
		n = read(from, buf, sizeof(buf));
		if (n < 0 && errno == EILSEQ) {
			ctl_warn("the snapshot is damaged, nothing of it is to be used");
			return CTL_FAILED;
		}
		if (n <= 0)
			return ctl_fail(RAFT_OP_SNAPSHOT, n ? -errno : -EIO, NULL, NULL);
		if (output_write(out, buf, n))
			return CTL_FAILED;
	}
	return CTL_OK;
}

static void tell_age(int fd, uint64_t index)
{
	struct raft_ioc_status st;

	if (!raft_ioc_status(fd, &st, NULL) && st.commit > index)
		ctl_warn("%llu later %s not in this copy; for all data, use: raftctl backup %s FILE",
			 (unsigned long long)(st.commit - index),
			 st.commit - index == 1 ? "entry is" : "entries are", st.name);
}

static int save(const struct snapshot_args *args)
{
	bool to_stdout = !strcmp(args->save, "-");
	struct raft_ioc_snapshot_open from;
	struct output out;
	int fd, code, ret;

	code = ctl_attach(args->group, O_RDONLY, &fd);
	if (code)
		return code;
	ret = raft_ioc_snapshot_open(fd, &from);
	if (ret == -ENODATA) {
		ctl_warn("there is no snapshot yet: the log has all commands; raftctl backup saves them");
		return CTL_FAILED;
	}
	if (ret)
		return ctl_fail(RAFT_OP_SNAPSHOT, ret, args->group, NULL);
	code = output_open(&out, args->save, false) ?:
	       output_close(&out, copy(from.fd, &out, from.bytes));
	close(from.fd);
	if (code)
		return code;
	fprintf(to_stdout ? stderr : stdout, "%" PRIu64 "\n", (uint64_t)from.index);
	/*
	 * Print this hint only on a terminal. Scripts may read the index from stderr, and cron
	 * would mail the hint after every run.
	 */
	if (isatty(STDERR_FILENO))
		tell_age(fd, from.index);
	return CTL_OK;
}

enum { OPT_FILE = 256, OPT_EMPTY, OPT_INDEX, OPT_KEEP, OPT_NO_COMPACT, OPT_SAVE, OPT_FORCE };

static int options_read(int argc, char **argv, struct snapshot_args *args)
{
	int c, bad = 0;

	while ((c = ctl_getopt(argc, argv)) != -1) {
		if (c == 'g')
			args->group = optarg;
		else if (c == OPT_FILE)
			args->file = optarg;
		else if (c == OPT_EMPTY)
			args->empty = true;
		else if (c == OPT_INDEX)
			bad |= ctl_u64_parse("--index", optarg, 1, UINT64_MAX,
					     &args->index);
		else if (c == OPT_KEEP)
			bad |= ctl_u64_parse("--keep", optarg, 0,
					     UINT64_MAX - 1, &args->keep);
		else if (c == OPT_NO_COMPACT)
			args->no_compact = true;
		else if (c == OPT_FORCE)
			args->force = true;
		else if (c == OPT_SAVE)
			args->save = optarg;
		else
			bad = CTL_USAGE;
		if (bad)
			return CTL_USAGE;
	}
	return CTL_OK;
}

static int ctl_snap(int argc, char **argv)
{
	struct snapshot_args args = { };

	if (options_read(argc, argv, &args) ||
	    ctl_group_arg(argc, argv, &args.group))
		return CTL_USAGE;
	if (!!args.file + args.empty + !!args.save != 1) {
		ctl_warn("snapshot: expected one of --file, --empty and --save; --empty discards the commands and any state");
		return CTL_USAGE;
	}
	/*
	 * Do not default to the applied index. The file may be older than that index, and
	 * compaction would then drop commands that the file lacks.
	 */
	if (args.file && !args.index)
		return ctl_usage("snapshot: --file needs --index N, the last in that state");
	if (args.no_compact && args.keep)
		return ctl_usage("snapshot: expected one of --keep and --no-compact");
	if (args.save && (args.index || args.keep || args.no_compact))
		ctl_warn("snapshot: --index, --keep and --no-compact mean nothing with --save: it copies what there is");
	if (args.no_compact)
		args.keep = UINT64_MAX;
	return args.save ? save(&args) : take(&args);
}

const struct ctl_command ctl_snapshot_command = {
	.name = "snapshot",
	.run = ctl_snap,
	.args = "[NAME] --file FILE|- --index N [OPTION...]",
	.help = "take a snapshot and drop log entries, or copy the current one",
	.options = (const struct ctl_option[]) {
		CTL_GROUP_OPTION,
		{ OPT_FILE, "--file", "FILE", "the state of the state machine; -: stdin" },
		{ OPT_EMPTY, "--empty", NULL,
		  "an empty state: nodes that join later do not get\n"
		  "the earlier commands" },
		{ OPT_INDEX, "--index", "N",
		  "last index whose command is in it; with --empty the\n"
		  "default is what is applied" },
		{ OPT_KEEP, "--keep", "N", "leave the last N of these entries in the log" },
		{ OPT_NO_COMPACT, "--no-compact", NULL, "leave all of them" },
		{ OPT_FORCE, "--force", NULL,
		  "even if that discards a state machine's state, or\n"
		  "gives this node a state that the others lack" },
		{ OPT_SAVE, "--save", "FILE",
		  "copy the current one to FILE, -: stdout; print its\n"
		  "index" },
		{ }
	},
};

// SPDX-License-Identifier: GPL-2.0
/*
 * identity.c - the identity of a log: its group, its node and its last start.
 *
 * Reads only the beginning of the file, so the size of the log does not matter.
 */
#include "disk.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

/**
 * ctl_identity_is() - is a file the log of a node?
 * @fd: the file, which a group may be using
 * @group: identity of the group
 * @node: id of the node
 *
 * Return: true if so.
 */
bool ctl_identity_is(int fd, uint64_t group, uint32_t node)
{
	struct raft_disk_super_le super;

	return pread(fd, &super, sizeof(super), 0) == sizeof(super) &&
	       le64_to_cpu(super.group_id) == group && le32_to_cpu(super.node_id) == node;
}

/* The same for the file or device at @path. */
bool ctl_identity_at(const char *path, uint64_t group, uint32_t node)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
	bool found = fd >= 0 && ctl_identity_is(fd, group, node);

	if (fd >= 0)
		close(fd);
	return found;
}

/* The hard state is read before the first entry. */
static int scan_end(void *ctx, const struct raft_disk_record *rec, const u8 *data)
{
	(void)ctx;
	(void)rec;
	(void)data;
	return -ECANCELED;
}

/**
 * ctl_identity_is_older() - was a log last started before an incarnation?
 * @log: the log, which no group uses
 * @group: identity of its group
 * @node: id of its node
 * @incarnation: of a start of that node
 *
 * Each start raises the incarnation in a log, at least to the time of day.
 *
 * Return: true if so.  False, too, for a log that cannot tell: the kernel judges damage.
 */
bool ctl_identity_is_older(const struct raft_logfile *log, uint64_t group, uint32_t node,
			   uint64_t incarnation)
{
	struct raft_disk_scan scan = { .entry = scan_end, .group_id = group, .node_id = node };
	int err = offline_log_scan(log->fd, &scan, NULL);

	return (!err || err == -ECANCELED) && !scan.forgot && scan.state.incarnation < incarnation;
}

/* Is the log at @path one of this node that raftctl has written, and that was never started? */
bool ctl_identity_is_unused(const char *path, uint64_t group, uint32_t node)
{
	struct raft_disk_scan scan = { .entry = scan_end, .group_id = group, .node_id = node };
	int err, fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);

	if (fd < 0)
		return false;
	err = offline_log_scan(fd, &scan, NULL);
	close(fd);
	return err == -ECANCELED && !scan.forgot && scan.state.flags & RAFT_DISK_CLEAN &&
	       scan.state.generation == LOG_WRITER_GENERATION;
}

/* Is the log at @path missing, unformatted, or an intact log of this node without any entry? */
bool ctl_identity_is_empty(const char *path, uint64_t group, uint32_t node)
{
	struct raft_disk_scan scan = { .entry = scan_end, .group_id = group, .node_id = node };
	int err, fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	bool blank;

	if (fd < 0)
		return errno == ENOENT;
	err = offline_log_scan(fd, &scan, NULL);
	raft_logfile_is_blank(fd, UINT64_MAX, &blank);
	close(fd);
	return blank || (!err && !scan.blank && !scan.tail.index);
}

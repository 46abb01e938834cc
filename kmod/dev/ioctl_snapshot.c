// SPDX-License-Identifier: GPL-2.0
/*
 * ioctl_snapshot.c - RAFT_IOC_SNAPSHOT: a process submits a snapshot of its state machine.
 *
 * Checks the arguments and the file.  group/snapshot_take.c does the work.
 *
 * Context: process, may sleep.  Several threads may use one file concurrently.
 */
#include <linux/err.h>
#include <linux/file.h>
#include <linux/fs.h>
#include <linux/stddef.h>

#include "group/raft_group.h"
#include "raft_dev.h"

/* Minimum valid size: the size in API version 3, which introduced this ioctl. */
#define RAFT_SNAPSHOT_V3	offsetofend(struct raft_ioc_snapshot, bytes)

/* Accept only regular files: EOF on a pipe or socket does not prove that the state is complete. */
static bool readable(const struct file *file)
{
	return S_ISREG(file_inode(file)->i_mode) && file->f_mode & FMODE_READ &&
	       file->f_op->read_iter && !file->f_op->read;
}

static bool erases_state(struct file *file, struct raft_group *g, const struct file *from)
{
	return !raft_file_is_machine(file) &&
	       raft_state_machine_forbids(g, !i_size_read(raft_file_host(from)));
}

/*
 * Is this an empty snapshot from a program that is not a state machine?  Like retention, it only
 * discards commands, so it must not replace another node's state.
 */
static bool is_stateless(struct file *file, const struct file *from)
{
	return !i_size_read(raft_file_host(from)) && !raft_file_acts_as_machine(file);
}

/**
 * raft_ioctl_snapshot() - handle RAFT_IOC_SNAPSHOT
 * @file: an open /dev/raft
 * @arg: user pointer to a struct raft_ioc_snapshot
 *
 * Context: process.  Sleeps killably while the snapshot is copied.
 * Return: 0, or a negative errno as documented in uapi/linux/raft.h.
 */
long raft_ioctl_snapshot(struct file *file, void __user *arg)
{
	struct raft_ioc_snapshot ioc;
	struct raft_group *g;
	struct file *from;
	int err;

	if (!(file->f_mode & FMODE_WRITE))
		return -EBADF;
	err = raft_args_in(&ioc, sizeof(ioc), RAFT_SNAPSHOT_V3, arg);
	if (err)
		return err;
	if (ioc.flags & ~RAFT_SNAPSHOT_NO_COMPACT || ioc.reserved ||
	    !ioc.index || ioc.index > RAFT_MAX_INDEX ||
	    (ioc.flags & RAFT_SNAPSHOT_NO_COMPACT && ioc.keep))
		return -EINVAL;
	g = raft_file_group(file);
	if (IS_ERR(g))
		return PTR_ERR(g);
	err = raft_may_apply(g);
	if (err)
		return err;
	from = fget(ioc.fd);
	if (!from)
		return -EBADF;
	if (!readable(from)) {
		fput(from);
		return -EINVAL;
	}
	ioc.bytes = 0;
	/* Test @arg for writing now.  A later -EFAULT would imply that no snapshot was taken. */
	err = raft_args_out(arg, &ioc, sizeof(ioc));
	if (!err && erases_state(file, g, from))
		err = -ENOTEMPTY;
	if (!err)
		err = raft_snapshot_take(g, from, is_stateless(file, from), ioc.index,
					 ioc.flags & RAFT_SNAPSHOT_NO_COMPACT ?
					 U64_MAX : ioc.keep, &ioc.bytes);
	fput(from);
	if (!err && !ioc.bytes)
		raft_state_machine_forget(g);
	if (!err)
		raft_args_tell(arg, &ioc, sizeof(ioc));
	return err;
}

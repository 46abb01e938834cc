// SPDX-License-Identifier: GPL-2.0
/*
 * ioctl_snapshot.c - RAFT_IOC_SNAPSHOT: a process hands in the state of its state machine.
 *
 * Checks the arguments and the file.  group/snapshot_take.c does the work.
 *
 * Context: any process, many at once on one file; everything may sleep.
 */
#include <linux/err.h>
#include <linux/file.h>
#include <linux/fs.h>
#include <linux/stddef.h>

#include "group/raft_group.h"
#include "raft_dev.h"

/* Size in version 3, which brought this call: a smaller one was never valid. */
#define RAFT_SNAPSHOT_V3	offsetofend(struct raft_ioc_snapshot, bytes)

/* A pipe or a socket ends when its writer says so: its end is no sign of a complete state. */
static bool readable(const struct file *file)
{
	return S_ISREG(file_inode(file)->i_mode) && file->f_mode & FMODE_READ &&
	       file->f_op->read_iter && !file->f_op->read;
}

/* While a state machine runs, only the state machine can know that its state is empty. */
static bool erases_state(struct file *file, const struct raft_group *g, const struct file *from)
{
	return !i_size_read(raft_file_host(from)) && READ_ONCE(g->machine.files) &&
	       !raft_file_is_machine(file);
}

/* Such a snapshot drops commands like retention, so it must not replace another node's state. */
static bool is_stateless(struct file *file, const struct file *from)
{
	return !i_size_read(raft_file_host(from)) && !raft_file_acts_as_machine(file);
}

/**
 * raft_ioctl_snapshot() - RAFT_IOC_SNAPSHOT
 * @file: an open /dev/raft
 * @arg: user pointer to a struct raft_ioc_snapshot
 *
 * Context: process, may sleep as long as copying takes; killable.
 * Return: 0; see uapi/linux/raft.h.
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
	/* Test the address first: -EFAULT would deny a snapshot that is current. */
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

// SPDX-License-Identifier: GPL-2.0
/*
 * ioctl_snapshot.c - RAFT_IOC_SNAPSHOT: a process submits a snapshot of its state machine.
 *
 * Checks the arguments and the file.  group/snapshot_take.c does the work.
 *
 * Context: process, may sleep.  Several threads may use one file concurrently.
 */
#include <linux/file.h>
#include <linux/fs.h>

#include "group/raft_group.h"
#include "raft_dev.h"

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

int raft_ioctl_snapshot_check(const void *ioc)
{
	const struct raft_ioc_snapshot *s = ioc;

	if (s->flags & ~RAFT_SNAPSHOT_NO_COMPACT || s->reserved || !s->index ||
	    s->index > RAFT_MAX_INDEX || (s->flags & RAFT_SNAPSHOT_NO_COMPACT && s->keep))
		return -EINVAL;
	return 0;
}

/* Sleeps killably while the snapshot is copied. */
long raft_ioctl_snapshot(const struct raft_call *call)
{
	struct raft_ioc_snapshot *s = call->ioc;
	struct file *file = call->file, *from = fget(s->fd);
	struct raft_group *g = call->g;
	int err;

	if (!from)
		return -EBADF;
	if (!readable(from)) {
		fput(from);
		return -EINVAL;
	}
	s->bytes = 0;
	/* Test the argument for writing now.  A later -EFAULT would deny the snapshot. */
	err = raft_args_out(call->arg, s, sizeof(*s));
	if (!err && erases_state(file, g, from))
		err = -ENOTEMPTY;
	if (!err)
		err = raft_snapshot_take(g, from, is_stateless(file, from), s->index,
					 s->flags & RAFT_SNAPSHOT_NO_COMPACT ?
					 U64_MAX : s->keep, &s->bytes);
	fput(from);
	if (!err && !s->bytes)
		raft_state_machine_forget(g);
	if (!err)
		raft_args_tell(call->arg, s, sizeof(*s));
	return err;
}

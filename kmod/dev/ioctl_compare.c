// SPDX-License-Identifier: GPL-2.0
/*
 * ioctl_compare.c - RAFT_IOC_COMPARE: a replica exchanges notes with those of the other members.
 */
#include <linux/err.h>
#include <linux/fs.h>
#include <linux/slab.h>
#include <linux/stddef.h>

#include "group/raft_group.h"
#include "raft_dev.h"

/* Minimum valid size: the size in API version 7, which introduced this ioctl. */
#define RAFT_COMPARE_V7		offsetofend(struct raft_ioc_compare, notes)

#define RAFT_COMPARE_FLAGS	(RAFT_COMPARE_RESULTS | RAFT_COMPARE_STATE | \
				 RAFT_COMPARE_HAS_DIGEST | RAFT_COMPARE_POSSIBLE)

static_assert(RAFT_NOTE_MAX <= RAFT_MAX_INDEX);	/* the words travel in fields for indexes */
static_assert(RAFT_NODES_MAX == RAFT_MAX_NODES);

static int compare_check(const struct raft_ioc_compare *call)
{
	if (call->flags & ~RAFT_COMPARE_FLAGS || call->verdict & ~RAFT_STATUS_VERDICTS ||
	    call->reserved || !call->word[0] || call->uncompared > 1)
		return -EINVAL;
	for (int i = 0; i < RAFT_NOTE_WORDS; i++)
		if (call->word[i] > RAFT_NOTE_MAX)
			return -EINVAL;
	return 0;
}

static long compare_run(struct file *file, struct raft_ioc_compare *call, void __user *arg)
{
	struct raft_group *g;
	int err;

	err = raft_args_in(call, sizeof(*call), RAFT_COMPARE_V7, arg) ?: compare_check(call);
	if (err)
		return err;
	if (!(file->f_mode & FMODE_WRITE))
		return -EBADF;
	g = raft_file_group(file);
	if (IS_ERR(g))
		return PTR_ERR(g);
	err = raft_may_apply(g) ?: raft_group_ended(g);
	if (err)
		return err;
	raft_compare_exchange(g, raft_file_verdict(file), call);
	return raft_args_out(arg, call, sizeof(*call));
}

long raft_ioctl_compare(struct file *file, void __user *arg)
{
	struct raft_ioc_compare *call = kmalloc(sizeof(*call), GFP_KERNEL);
	long err = call ? compare_run(file, call, arg) : -ENOMEM;

	kfree(call);
	return err;
}

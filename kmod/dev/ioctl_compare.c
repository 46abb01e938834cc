// SPDX-License-Identifier: GPL-2.0
/*
 * ioctl_compare.c - RAFT_IOC_COMPARE: a replica exchanges notes with those of the other members.
 */
#include <linux/string.h>

#include "group/raft_group.h"
#include "raft_dev.h"

#define RAFT_COMPARE_FLAGS	(RAFT_COMPARE_RESULTS | RAFT_COMPARE_STATE | \
				 RAFT_COMPARE_HAS_DIGEST | RAFT_COMPARE_POSSIBLE)

static_assert(RAFT_NOTE_MAX <= RAFT_MAX_INDEX);	/* the words travel in fields for indexes */
static_assert(RAFT_NODES_MAX == RAFT_MAX_NODES);

int raft_ioctl_compare_check(const void *ioc)
{
	const struct raft_ioc_compare *c = ioc;

	if (c->flags == RAFT_COMPARE_COUNT_STOP)
		return memchr_inv(&c->verdict, 0, sizeof(*c) - offsetof(typeof(*c), verdict)) ?
		       -EINVAL : 0;
	if (c->flags & ~RAFT_COMPARE_FLAGS || c->verdict & ~RAFT_STATUS_VERDICTS ||
	    c->reserved || !c->word[0] || c->uncompared > 1)
		return -EINVAL;
	for (int i = 0; i < RAFT_NOTE_WORDS; i++)
		if (c->word[i] > RAFT_NOTE_MAX)
			return -EINVAL;
	return 0;
}

long raft_ioctl_compare(const struct raft_call *call)
{
	struct raft_ioc_compare *c = call->ioc;
	int err = raft_group_ended(call->g);

	if (err)
		return err;
	if (c->flags == RAFT_COMPARE_COUNT_STOP) {
		raft_compare_count_stop(call->g);
		return 0;
	}
	raft_compare_exchange(call->g, raft_file_verdict(call->file), c);
	return raft_args_out(call->arg, c, sizeof(*c));
}

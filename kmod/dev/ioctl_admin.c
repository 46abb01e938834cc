// SPDX-License-Identifier: GPL-2.0
/*
 * ioctl_admin.c - RAFT_IOC_MEMBERS, RAFT_IOC_TRANSFER, RAFT_IOC_SET: reconfigure a running group.
 *
 * This file copies the arguments in and the outcomes out.  lib/settings.c validates the field
 * values, and request/admin.c executes the requests.  The code runs in process context and waits
 * killably.  Several threads may use one file concurrently.
 */
#include <linux/err.h>
#include <linux/fs.h>
#include <linux/stddef.h>
#include <linux/uaccess.h>

#include "group/raft_group.h"
#include "lib/settings.h"
#include "raft_dev.h"

/* Minimum valid size: the size in API version 2, which introduced the structure. */
#define RAFT_CHANGE_V2		offsetofend(struct raft_ioc_change, member)

int raft_ioctl_members_check(const void *ioc)
{
	const struct raft_ioc_members *m = ioc;

	if (m->flags & ~(RAFT_MEMBERS_JOINT | RAFT_MEMBERS_FORCE))
		return raft_args_refuse("members", "flags: unknown flag");
	if (!m->n_changes || m->n_changes > RAFT_NODES_MAX)
		return raft_args_refuse("members", "n_changes: not in 1..16");
	if (m->n_changes > 1 && !(m->flags & RAFT_MEMBERS_JOINT))
		return raft_args_refuse("members",
					"n_changes: above 1 without RAFT_MEMBERS_JOINT");
	if (m->change_size < RAFT_CHANGE_V2)
		return raft_args_refuse("members", "change_size: too small");
	return m->change_size > PAGE_SIZE ? -E2BIG : 0;
}

static int members_copy(struct raft_change *c, const struct raft_ioc_members *m)
{
	u64 from = m->changes;
	struct raft_ioc_change item;
	const char *why;
	int err;
	u32 i;

	c->joint = m->flags & RAFT_MEMBERS_JOINT;
	c->force = m->flags & RAFT_MEMBERS_FORCE;
	for (i = 0; i < m->n_changes; i++, from += m->change_size) {
		err = copy_struct_from_user(&item, sizeof(item),
					    u64_to_user_ptr(from),
					    m->change_size);
		if (err)
			return err;
		why = raft_settings_check_change(c, &item);
		if (why)
			return raft_args_refuse("members", why);
	}
	if (raft_change_check(c))
		return raft_args_refuse("members",
					"changes: an id twice, or what cannot be joint");
	return 0;
}

static int members_request(const struct raft_call *call, struct raft_admin *req)
{
	struct raft_group *g = raft_file_group(call->file);
	struct raft_ioc_members *m = call->ioc;
	int err = PTR_ERR_OR_ZERO(g) ?: raft_outcome_begin(call, &m->outcome, sizeof(*m));

	if (err)
		return err;
	/* An abort has its own request type, as the change to abort may be pending on this node. */
	if (req->change.item[0].op == RAFT_OP_ABORT)
		req->op = RAFT_ADMIN_ABORT;
	err = raft_admin_wait(g->requests, req, m->timeout_ms, &m->outcome);
	if (m->outcome != RAFT_OUTCOME_UNKNOWN)
		m->index = req->index;
	if (err == -EHOSTDOWN)
		memcpy(m->silent, req->silent, sizeof(m->silent));
	raft_args_tell(call->arg, m, sizeof(*m));
	return err;
}

long raft_ioctl_members(const struct raft_call *call)
{
	struct raft_admin *req = raft_admin_new(RAFT_ADMIN_CHANGE);
	int err;

	if (!req)
		return -ENOMEM;
	err = members_copy(&req->change, call->ioc) ?: members_request(call, req);
	raft_waiter_put(&req->w);
	return err;
}

int raft_ioctl_transfer_check(const void *ioc)
{
	const struct raft_ioc_transfer *t = ioc;

	return t->flags ? raft_args_refuse("transfer", "flags: not 0") : 0;
}

long raft_ioctl_transfer(const struct raft_call *call)
{
	struct raft_admin *req = raft_admin_new(RAFT_ADMIN_TRANSFER);
	struct raft_ioc_transfer *t = call->ioc;
	int err;

	if (!req)
		return -ENOMEM;
	req->target = t->target;
	err = raft_outcome_begin(call, &t->outcome, sizeof(*t));
	if (!err) {
		err = raft_admin_wait(call->g->requests, req, t->timeout_ms, &t->outcome);
		t->leader = READ_ONCE(call->g->pub.st.leader);
		raft_args_tell(call->arg, t, sizeof(*t));
	}
	raft_waiter_put(&req->w);
	return err;
}

static bool sets_retention(const struct raft_ioc_set *set)
{
	return (set->mask & RAFT_SET_RETAIN_ENTRIES && set->retain_entries) ||
	       (set->mask & RAFT_SET_RETAIN_BYTES && set->retain_bytes);
}

long raft_ioctl_set(const struct raft_call *call)
{
	struct raft_admin *req = raft_admin_new(RAFT_ADMIN_SET);
	const struct raft_ioc_set *set = call->ioc;
	struct raft_group *g;
	u32 outcome;
	int err = 0;

	if (!req)
		return -ENOMEM;
	req->set = *set;
	if (set->mask & RAFT_SET_KEYS)
		err = raft_args_keys(&req->keys, "set", set->keys, set->n_keys, set->key_size);
	if (err)
		goto put;
	g = raft_file_group(call->file);
	err = PTR_ERR_OR_ZERO(g);
	if (!err && sets_retention(set) && READ_ONCE(g->machine.known))
		err = -ENOTEMPTY;
	if (err)
		goto put;
	err = raft_admin_wait(g->requests, req, 0, &outcome);
	if (outcome == RAFT_OUTCOME_REFUSED && req->why)
		raft_args_refuse("set", req->why);
put:
	raft_waiter_put(&req->w);
	return err;
}

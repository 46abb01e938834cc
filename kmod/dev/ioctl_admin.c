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

/* Minimum valid sizes: the sizes in API version 2, which introduced these structures. */
#define RAFT_MEMBERS_V2		offsetofend(struct raft_ioc_members, index)
#define RAFT_CHANGE_V2		offsetofend(struct raft_ioc_change, member)
#define RAFT_TRANSFER_V2	offsetofend(struct raft_ioc_transfer, leader)
#define RAFT_SET_V2		offsetofend(struct raft_ioc_set, reserved)

static int members_check(const struct raft_ioc_members *m)
{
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

static int members_prepare(struct raft_admin *req, struct raft_ioc_members *m)
{
	int err = members_check(m);

	if (!err)
		err = members_copy(&req->change, m);
	/* An abort has its own request type, as the change to abort may be pending on this node. */
	if (!err && req->change.item[0].op == RAFT_OP_ABORT)
		req->op = RAFT_ADMIN_ABORT;
	return err;
}

static int members_request(struct file *file, struct raft_admin *req,
			   struct raft_ioc_members *m,
			   const struct raft_outcome *oc)
{
	struct raft_group *g = raft_outcome_begin(oc, file);
	int err;

	if (IS_ERR(g))
		return PTR_ERR(g);
	err = raft_admin_wait(g->requests, req, m->timeout_ms, &m->outcome);
	if (m->outcome != RAFT_OUTCOME_UNKNOWN)
		m->index = req->index;
	if (err == -EHOSTDOWN)
		memcpy(m->silent, req->silent, sizeof(m->silent));
	raft_args_tell(oc->arg, m, sizeof(*m));
	return err;
}

/**
 * raft_ioctl_members() - handle RAFT_IOC_MEMBERS
 * @file: an open /dev/raft
 * @arg: user pointer to a struct raft_ioc_members
 *
 * Return: 0, or a negative errno as documented in uapi/linux/raft.h.
 */
long raft_ioctl_members(struct file *file, void __user *arg)
{
	struct raft_ioc_members m;
	const struct raft_outcome oc = { arg, &m, sizeof(m), &m.outcome };
	struct raft_admin *req;
	int err;

	err = raft_may_admin(file);
	if (!err)
		err = raft_outcome_take(&oc, RAFT_MEMBERS_V2);
	if (err)
		return err;
	req = raft_admin_new(RAFT_ADMIN_CHANGE);
	if (!req)
		return -ENOMEM;
	err = members_prepare(req, &m);
	if (!err)
		err = members_request(file, req, &m, &oc);
	raft_waiter_put(&req->w);
	return err;
}

static int transfer_request(struct file *file, struct raft_admin *req,
			    struct raft_ioc_transfer *t,
			    const struct raft_outcome *oc)
{
	struct raft_group *g = raft_outcome_begin(oc, file);
	int err;

	if (IS_ERR(g))
		return PTR_ERR(g);
	req->target = t->target;
	err = raft_admin_wait(g->requests, req, t->timeout_ms, &t->outcome);
	t->leader = READ_ONCE(g->pub.st.leader);
	raft_args_tell(oc->arg, t, sizeof(*t));
	return err;
}

/**
 * raft_ioctl_transfer() - handle RAFT_IOC_TRANSFER
 * @file: an open /dev/raft
 * @arg: user pointer to a struct raft_ioc_transfer
 *
 * Return: 0, or a negative errno as documented in uapi/linux/raft.h.
 */
long raft_ioctl_transfer(struct file *file, void __user *arg)
{
	struct raft_ioc_transfer t;
	const struct raft_outcome oc = { arg, &t, sizeof(t), &t.outcome };
	struct raft_admin *req;
	int err;

	err = raft_may_admin(file);
	if (!err)
		err = raft_outcome_take(&oc, RAFT_TRANSFER_V2);
	if (err)
		return err;
	if (t.flags)
		return raft_args_refuse("transfer", "flags: not 0");
	req = raft_admin_new(RAFT_ADMIN_TRANSFER);
	if (!req)
		return -ENOMEM;
	err = transfer_request(file, req, &t, &oc);
	raft_waiter_put(&req->w);
	return err;
}

static bool sets_retention(const struct raft_ioc_set *set)
{
	return (set->mask & RAFT_SET_RETAIN_ENTRIES && set->retain_entries) ||
	       (set->mask & RAFT_SET_RETAIN_BYTES && set->retain_bytes);
}

/**
 * raft_ioctl_set() - handle RAFT_IOC_SET
 * @file: an open /dev/raft
 * @arg: user pointer to a struct raft_ioc_set
 *
 * Return: 0, or a negative errno as documented in uapi/linux/raft.h.
 */
long raft_ioctl_set(struct file *file, void __user *arg)
{
	struct raft_group *g;
	struct raft_admin *req;
	u32 outcome;
	int err;

	err = raft_may_admin(file);
	if (err)
		return err;
	req = raft_admin_new(RAFT_ADMIN_SET);
	if (!req)
		return -ENOMEM;
	err = raft_args_in(&req->set, sizeof(req->set), RAFT_SET_V2, arg);
	if (!err && req->set.mask & RAFT_SET_KEYS)
		err = raft_args_keys(&req->keys, "set", req->set.keys, req->set.n_keys,
				     req->set.key_size);
	if (err)
		goto put;
	g = raft_file_group(file);
	err = PTR_ERR_OR_ZERO(g);
	if (!err && sets_retention(&req->set) && READ_ONCE(g->machine.known))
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

// SPDX-License-Identifier: GPL-2.0
/*
 * ioctl_gate.c - RAFT_IOC_GATE: a program ties IP addresses to the leader lease.
 *
 * Checks the arguments and the caller's rights. group/gate.c does the work.
 */
#include <linux/err.h>
#include <linux/socket.h>
#include <linux/stddef.h>
#include <linux/string.h>

#include "group/raft_group.h"
#include "lib/address.h"
#include "raft_dev.h"

/* Minimum valid size: the size in API version 6, which introduced this ioctl. */
#define RAFT_GATE_V6	offsetofend(struct raft_ioc_gate, addresses)

static bool address_is_valid(const struct raft_ioc_address *a)
{
	size_t len = a->family == AF_INET ? 4 : 16;

	return (a->family == AF_INET || a->family == AF_INET6) && a->prefix <= 8 * len &&
	       a->ifindex && a->ifindex <= INT_MAX && memchr_inv(a->addr, 0, len) &&
	       !memchr_inv(a->addr + len, 0, sizeof(a->addr) - len);
}

static bool gate_is_valid(const struct raft_ioc_gate *ioc)
{
	u32 i;

	if (ioc->flags || !ioc->term || !ioc->n_addresses ||
	    ioc->n_addresses > RAFT_GATE_ADDRESSES_MAX)
		return false;
	for (i = 0; i < ioc->n_addresses; i++)
		if (!address_is_valid(&ioc->addresses[i]))
			return false;
	return true;
}

static bool gates_member(const struct raft_ioc_gate *ioc, const struct raft_ioc_member *m)
{
	const struct raft_ioc_address *a;

	for (a = ioc->addresses; a < ioc->addresses + ioc->n_addresses; a++)
		if (a->family == m->family && !memcmp(a->addr, m->addr, sizeof(a->addr)) &&
		    (!m->scope_id || m->scope_id == a->ifindex))
			return true;
	return false;
}

/*
 * Does @ioc list a member's address?  Gating this node's own address would block the messages that
 * renew the lease and open the gate.  Taking another member's address would cut that member off.
 */
static bool has_member_address(struct raft_group *g, const struct raft_ioc_gate *ioc)
{
	bool found;
	u32 i;

	spin_lock(&g->pub_lock);
	found = gates_member(ioc, &g->listen);
	for (i = 0; i < g->pub.conf.n; i++) {
		struct raft_ioc_member m = { .id = g->pub.conf.m[i].id };

		found |= !raft_address_decode(&m, g->pub.conf.m[i].addr) && gates_member(ioc, &m);
	}
	spin_unlock(&g->pub_lock);
	return found;
}

long raft_ioctl_gate(struct file *file, void __user *arg)
{
	struct raft_ioc_gate ioc;
	struct raft_group *g;
	int err;

	err = raft_args_in(&ioc, sizeof(ioc), RAFT_GATE_V6, arg);
	if (err)
		return err;
	if (!gate_is_valid(&ioc))
		return -EINVAL;
	err = raft_may_admin(file);
	if (err)
		return err;
	g = raft_file_group(file);
	if (IS_ERR(g))
		return PTR_ERR(g);
	return has_member_address(g, &ioc) ? -EADDRINUSE : raft_gate_install(g, file, &ioc);
}

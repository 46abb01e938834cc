// SPDX-License-Identifier: GPL-2.0
/*
 * ioctl_gate.c - RAFT_IOC_GATE: a program ties IP addresses to the leader lease.
 *
 * Checks the arguments. group/gate.c does the work.
 */
#include <linux/socket.h>
#include <linux/string.h>

#include "group/raft_group.h"
#include "lib/address.h"
#include "raft_dev.h"

static bool address_is_valid(const struct raft_ioc_address *a)
{
	size_t len = a->family == AF_INET ? 4 : 16;

	return (a->family == AF_INET || a->family == AF_INET6) && a->prefix <= 8 * len &&
	       a->ifindex && a->ifindex <= INT_MAX && memchr_inv(a->addr, 0, len) &&
	       !memchr_inv(a->addr + len, 0, sizeof(a->addr) - len);
}

int raft_ioctl_gate_check(const void *ioc)
{
	const struct raft_ioc_gate *gate = ioc;

	if (gate->flags || !gate->term || !gate->n_addresses ||
	    gate->n_addresses > RAFT_GATE_ADDRESSES_MAX)
		return -EINVAL;
	for (u32 i = 0; i < gate->n_addresses; i++)
		if (!address_is_valid(&gate->addresses[i]))
			return -EINVAL;
	return 0;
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

long raft_ioctl_gate(const struct raft_call *call)
{
	if (has_member_address(call->g, call->ioc))
		return -EADDRINUSE;
	return raft_gate_install(call->g, call->file, call->ioc);
}

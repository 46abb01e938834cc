// SPDX-License-Identifier: GPL-2.0
/*
 * moved.c - reports members whose actual address differs from their address in the Raft log.
 */
#include "common.h"

#include <ifaddrs.h>
#include <string.h>

#include "container.h"

struct raft_ioc_member ctl_peer_address(const struct raft_ioc_peer *p)
{
	struct raft_ioc_member m = {
		.id = p->id, .family = p->family, .port = p->port, .scope_id = p->scope_id,
	};

	memcpy(m.addr, p->addr, sizeof(m.addr));
	return m;
}

bool ctl_same_address(const struct raft_ioc_member *a, const struct raft_ioc_member *b)
{
	return a->family == b->family && a->port == b->port && a->scope_id == b->scope_id &&
	       !memcmp(a->addr, b->addr, sizeof(a->addr));
}

/*
 * Can this process list the addresses of @group's network?  A sandbox may forbid netlink, and a
 * group's device also works from other network namespaces.
 */
static bool sees_addresses(const char *group)
{
	struct ifaddrs *all;

	if (getifaddrs(&all))
		return false;
	freeifaddrs(all);
	return rko_network_is_host() || !raft_ioc_is_confined(group);
}

/*
 * Does this node's actual address differ from the address that the group has for it?  A pending
 * change from raftctl renumber takes precedence over the address in the log.
 */
bool ctl_has_moved(const struct ctl_snapshot *snap)
{
	const struct raft_ioc_peer *self = ctl_peer(snap, snap->st.node_id);
	struct raft_ioc_member logged;

	if (!self || !snap->st.listen.family)
		return false;
	logged = self->moving_to.id ? self->moving_to : ctl_peer_address(self);
	/* The node listens on all addresses, and sends from the logged one if that is local. */
	if (!ctl_same_address(&logged, &snap->st.listen))
		return logged.port != snap->st.listen.port || !raft_addr_is_local(&logged) ||
		       !sees_addresses(snap->st.name);
	return !raft_addr_is_local(&logged) && sees_addresses(snap->st.name);
}

static void moved_print(FILE *out, const struct raft_ioc_status *st, const struct raft_ioc_peer *p)
{
	char old[RAFT_ADDR_STRLEN], new[RAFT_ADDR_STRLEN] = "ADDRESS";
	struct raft_ioc_member logged = ctl_peer_address(p);

	if (raft_addr_is_local(&st->listen))
		ctl_address_text(&st->listen, new);
	fprintf(out, "  MOVED    node %u, this one, is not at its address in the log, %s\n"
		"           If this machine is a copy of node %u, stop it.  Otherwise, unless it is\n"
		"           behind NAT, run on each machine: raftctl renumber %s %u=%s\n",
		p->id, ctl_address_text(&logged, old), p->id, st->name, p->id, new);
}

void ctl_moves_print(FILE *out, const struct ctl_snapshot *snap)
{
	char new[RAFT_ADDR_STRLEN];
	const struct raft_ioc_peer *p;

	for (p = snap->peers; p < snap->peers + snap->st.n_peers; p++) {
		if (p->flags & RAFT_PEER_SELF && ctl_has_moved(snap))
			moved_print(out, &snap->st, p);
		if (!p->moving_to.id)
			continue;
		ctl_address_text(&p->moving_to, new);
		if (p->moving_to.flags & RAFT_OVERRIDE_ANSWERS)
			fprintf(out,
				"  MOVING   node %u answers at %s; no leader has logged that yet\n",
				p->id, new);
		else
			fprintf(out,
				"  MOVING   node %u has not been reached at %s: check the address, and repeat the renumbering on each machine\n",
				p->id, new);
	}
}

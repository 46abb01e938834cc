// SPDX-License-Identifier: GPL-2.0
/*
 * renumber_check.c - rejects new addresses that are invalid, or may belong to a node's clone.
 */
#include "renumber.h"

#include "join.h"

#define QUERIES	2	/* unanswered queries before a node counts as silent */

const struct move *renumber_move(const struct renumber *r, uint32_t id)
{
	for (const struct move *m = r->moves; m < r->moves + r->n; m++)
		if (m->to.id == id)
			return m;
	return NULL;
}

/* Return the address of node @id after the command; all zeros if it is not a member. */
struct raft_ioc_member renumber_address(const struct renumber *r, uint32_t id)
{
	const struct raft_ioc_peer *p = ctl_peer(&r->snap, id);
	const struct move *m = renumber_move(r, id);

	if (m)
		return m->to;
	if (!p)
		return (struct raft_ioc_member) { };
	return p->moving_to.id ? p->moving_to : ctl_peer_address(p);
}

/* Fill in @m->to.  @port is the default. */
int renumber_resolve(struct move *m, uint16_t port)
{
	struct setup_host host;
	int code = setup_host_resolve(m->address, port, &host);

	if (code)
		return code;
	if (host.n != 1)
		return ctl_usage("%s has several addresses: name one of them", m->address);
	host.address[0].id = m->to.id;
	m->to = host.address[0];
	return CTL_OK;
}

static int move_check(const struct renumber *r, struct move *m)
{
	const struct raft_ioc_peer *p = ctl_peer(&r->snap, m->to.id);
	struct raft_ioc_member old = p ? ctl_peer_address(p) : r->snap.st.listen;

	/*
	 * Reject an unknown id, unless this node has a new log and so knows no members. Such a node
	 * answers the leader whatever the leader's address is.
	 */
	if (!p && r->snap.st.n_peers && m->to.id != r->conf.node) {
		ctl_warn("%s: this node knows no member %u: correct the id, or leave it out here",
			 r->conf.name, m->to.id);
		return CTL_FAILED;
	}
	if (renumber_resolve(m, old.port))
		return CTL_USAGE;
	if (setup_address_floats(&m->to))
		return ctl_usage("%s moves with raftctl lead: name a fixed address", m->address);
	if (setup_address_is_loopback(&m->to) && !setup_address_is_loopback(&old))
		return ctl_usage("%s is a loopback address, which other machines cannot reach",
				 m->address);
	return CTL_OK;
}

static int own_check(const struct renumber *r)
{
	const struct move *m = renumber_move(r, r->conf.node);
	const struct raft_ioc_member *own = m ? &m->to : &r->snap.st.listen;
	char address[RAFT_ADDR_STRLEN];

	if (raft_addr_is_local(own) || (!m && r->running))
		return CTL_OK;
	ctl_warn("%s: this machine is node %u, but does not have the address %s: name its address as %u=ADDRESS",
		 r->conf.name, r->conf.node, ctl_address_text(own, address), r->conf.node);
	return CTL_FAILED;
}

static int unique_check(const struct renumber *r, const struct move *m)
{
	char address[RAFT_ADDR_STRLEN];

	for (unsigned int i = 0; i < r->snap.st.n_peers; i++) {
		struct raft_ioc_member other = renumber_address(r, r->snap.peers[i].id);

		if (other.id == m->to.id || !ctl_same_address(&other, &m->to))
			continue;
		ctl_warn("%s: nodes %u and %u would both be at %s: name a different address for each",
			 r->conf.name, m->to.id, other.id, ctl_address_text(&other, address));
		return CTL_FAILED;
	}
	return CTL_OK;
}

static bool answers(const struct join *j, const struct raft_ioc_member *at, int queries,
		    struct join_reply *reply)
{
	do {
		join_send_query(j, at, reply);
	} while (!reply->group.sender && --queries);
	return reply->group.sender == at->id;
}

/*
 * Does the same node answer at both addresses, and not a clone? A clone of a running virtual
 * machine even has the same incarnation. So query the addresses in turn, and require the sequence
 * numbers of the replies to increase, as they do if they come from one counter.
 */
static bool is_one_node(const struct join *j, const struct raft_ioc_member *old,
			const struct raft_ioc_member *new, const struct join_reply *first)
{
	struct join_reply second, third;

	return answers(j, new, QUERIES, &second) && answers(j, old, QUERIES, &third) &&
	       first->incarnation == second.incarnation && first->seq < second.seq &&
	       second.seq < third.seq;
}

static int vacated_check(const struct renumber *r, const struct join *j, const struct move *m,
			 const struct raft_ioc_member *old)
{
	char from[RAFT_ADDR_STRLEN], to[RAFT_ADDR_STRLEN];
	struct join_reply reply;

	if (!old->family || ctl_same_address(old, &m->to) ||
	    (old->id == r->conf.node && raft_addr_is_local(old)))
		return CTL_OK;
	if (!answers(j, old, QUERIES, &reply) || is_one_node(j, old, &m->to, &reply))
		return CTL_OK;
	ctl_warn("%s: node %u still answers at %s, so nothing was changed.  If %s has a copy of that node, do not start it.  If the node itself is moving, renumber or stop it on its own machine first",
		 r->conf.name, old->id, ctl_address_text(old, from), ctl_address_text(&m->to, to));
	return CTL_FAILED;
}

static int move_probe(const struct renumber *r, const struct join *j, struct move *m)
{
	const struct raft_ioc_peer *p = ctl_peer(&r->snap, m->to.id);
	struct raft_ioc_member logged;
	struct join_reply reply;

	if (p) {
		logged = ctl_peer_address(p);
		if (!ctl_same_address(&logged, &m->to) &&
		    (vacated_check(r, j, m, &logged) || vacated_check(r, j, m, &p->moving_to)))
			return CTL_FAILED;
	}
	m->answers = m->to.id == r->conf.node || answers(j, &m->to, 1, &reply);
	return CTL_OK;
}

/* Resolve the new addresses, and check them against the members, this machine and the network. */
int renumber_check(struct renumber *r)
{
	struct join j = { .listen.port = r->snap.st.listen.port };
	struct move *m, *end = r->moves + r->n;
	int code = CTL_OK;

	for (m = r->moves; !code && m < end; m++)
		code = move_check(r, m);
	for (m = r->moves; !code && m < end; m++)
		code = unique_check(r, m);
	code = code ?: own_check(r) ?: setup_token_from_conf(&r->conf, &j.token);
	progress_start("asking the old and the new addresses", PROGRESS_ENTRIES);
	for (m = r->moves; !code && m < end; m++) {
		progress_update(0, 0);
		code = move_probe(r, &j, m);
	}
	progress_finish();
	raft_keyring_wipe(&j.token.ring);
	return code;
}

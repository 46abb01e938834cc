// SPDX-License-Identifier: GPL-2.0
/*
 * join.c - joining a group, given only the address of one member.
 *
 * This file implements both sides: the joining node, and the member that it contacts.  A JOIN has
 * no term, is accepted by whichever node has the destination address, and never reaches the core.
 * The member converts it into a membership change, as if a local operator had requested
 * RAFT_OP_JOIN, RAFT_OP_ADD_LEARNER or RAFT_OP_ADD_WITNESS.  The core forwards the change to the
 * leader.  None of these operations affects an existing member.
 *
 *	the node                     the member
 *	JOIN                   ->
 *	                       <-    refused, with a ticket
 *	JOIN with the ticket   ->    starts a change, unless the node is a member
 *	                       <-    "in progress", or an error
 *	                       <-    an error, if the change fails later
 *
 * The ticket is a timestamp from the member, valid for JOIN_TICKET_NS within the same incarnation.
 * It makes an old JOIN harmless, but is not bound to the node's address.
 * If a message is lost, the node retries (dev/ioctl_join.c).  The node learns from its own log that
 * it has joined.
 *
 * Before it starts the new node, raftctl sends two kinds of JOIN from user space: a query
 * (format/join_info.h), and a RAFT_OP_REMOVE for a dead node that is being replaced.
 *
 * Context: the owner thread.  Allocates nothing.
 */
#include <linux/err.h>
#include <linux/ktime.h>
#include <linux/math64.h>
#include <linux/string.h>

#include "format/join_info.h"
#include "internal.h"
#include "lib/address.h"
#include "lib/printk.h"
#include "net/raft_net.h"

#define JOIN_TICKET_NS	(10 * NSEC_PER_SEC)

static noinline_for_stack void join_change_encode(struct raft_requests *rq, u32 op, u8 *bytes)
{
	struct raft_change c = {
		.n = 1,
		.item[0].op = op,
		.item[0].m.id = rq->link->node_id,
	};

	raft_address_encode(c.item[0].m.addr, rq->listen);
	raft_change_encode(&c, bytes);
}

/* Send JOIN to a member.  @a belongs to a pending admin request. */
void raft_join_ask(struct raft_requests *rq, struct raft_join_ask *a)
{
	u32 id = rq->link->node_id;
	struct raft_entry e = {
		.type = RAFT_ENTRY_CHANGE,
		.origin = id,
		.incarnation = rq->link->incarnation,
		.len = RAFT_CONFIG_BYTES,
	};
	struct raft_msg m = {
		.type = RAFT_MSG_JOIN,
		.to_inc = a->to_inc,
		.ack_seq = a->ticket,
		.index = a->repeat ? RAFT_JOIN_REPEAT : 0,
		.n_entries = 1,
	};
	u8 bytes[RAFT_CONFIG_BYTES];

	join_change_encode(rq, a->op, bytes);
	a->seq = ++rq->join_seq;
	m.seq = a->seq;
	raft_net_send_to(rq->link, &m, &e, bytes, raft_source(a->by_route), &a->to, a->to_len);
}

/**
 * raft_join_answered - handle a JOIN_RESP from a member
 * @rq: the group's requests
 * @m: the message
 */
void raft_join_answered(struct raft_requests *rq, const struct raft_msg *m)
{
	struct raft_waiter *w, *next;
	int result = m->flags & RAFT_MSG_REJECT ? -(int)m->error : 0;

	if (m->to_inc != rq->link->incarnation || m->error > MAX_ERRNO)
		return;
	list_for_each_entry_safe(w, next, &rq->admin_pending, node) {
		struct raft_admin *req = raft_admin_of(w);

		if (req->op != RAFT_ADMIN_JOIN || req->join.seq != m->ack_seq)
			continue;
		if (!req->join.ticket && m->ticket) {
			req->join.ticket = m->ticket;
			req->join.to_inc = m->from_inc;
			raft_join_ask(rq, &req->join);
			continue;
		}
		/* join_judge() reads this field while the request is still pending. */
		WRITE_ONCE(req->join.by, m->from);
		if (result)
			raft_waiter_decide(rq, w, result);
	}
}

static void send_answer(struct raft_requests *rq, struct raft_joiner *joiner, int error,
			const struct raft_join_info *info)
{
	static const struct raft_entry e = { .type = RAFT_ENTRY_COMMAND, .len = sizeof(*info) };
	struct raft_msg m = {
		.type = RAFT_MSG_JOIN_RESP,
		.flags = error ? RAFT_MSG_REJECT : 0,
		.to = joiner->id,
		.to_inc = joiner->incarnation,
		.seq = ++rq->join_seq,
		.ack_seq = joiner->seq,
		.error = (u64)-error,
		.ticket = ktime_get_ns(),
		.n_entries = !!info,
	};

	raft_net_send_to(rq->link, &m, info ? &e : NULL, info, joiner->has_to ? joiner->to : NULL,
			 &joiner->from, joiner->from_len);
}

static void answer_joiner(struct raft_requests *rq, struct raft_joiner *joiner, int error)
{
	send_answer(rq, joiner, error, NULL);
}

/* May this node serve raftctl's join queries and removals?  Returns 0 or a negative errno. */
static int check_open(struct raft_requests *rq)
{
	if (rq->failed)
		return -EIO;
	if (!raft_member_of(raft_membership(rq->core), rq->link->node_id))
		return -ENOTCONN;
	return rq->settings->flags & RAFT_START_NO_JOIN ? -EACCES : 0;
}

/* The answer is only 104 bytes longer than the query, so it is useless for amplification. */
static noinline_for_stack void answer_query(struct raft_requests *rq, struct raft_joiner *joiner)
{
	struct raft_join_info info = {
		.leader = cpu_to_le32(rq->link->st->leader),
		.highest_id = cpu_to_le32(raft_highest_id(rq->core)),
		.election_timeout_ms = cpu_to_le32(rq->settings->election_timeout_ms),
		.heartbeat_ms = cpu_to_le32(rq->settings->heartbeat_ms),
		.log_size = cpu_to_le64(rq->log_size),
		.retain_entries = cpu_to_le64(rq->settings->retain_entries),
		.retain_bytes = cpu_to_le64(rq->settings->retain_bytes),
		.log_used = cpu_to_le64(rq->log_used),
	};
	struct raft_ioc_member source = raft_address_from_sockaddr(&joiner->from);
	int err = check_open(rq);

	if (err) {
		answer_joiner(rq, joiner, err);
		return;
	}
	raft_membership_encode(raft_membership(rq->core), info.members);
	raft_address_encode(info.source, &source);
	strscpy_pad(info.name, rq->link->name, sizeof(info.name));
	send_answer(rq, joiner, -EAGAIN, &info);
}

/*
 * Returns 1 if the removal of node @id should start, or a negative errno.  A mistyped id must not
 * remove a running node.  Only the leader can check that, because only it hears from all nodes.
 */
static int consider_removal(struct raft_requests *rq, u32 id)
{
	const struct raft_net_peer *peer = raft_net_peer_find(&rq->link->peers, id);
	u64 timeout = (u64)rq->settings->election_timeout_ms * NSEC_PER_MSEC;
	int err = check_open(rq);

	if (err)
		return err;
	if (rq->link->st->role != RAFT_LEADER)
		return -EAGAIN;
	if (id == rq->link->node_id ||
	    (peer && peer->heard && ktime_get_ns() - peer->heard < timeout))
		return -EISCONN;
	return rq->joiner.id || raft_admin_is_pending(rq, RAFT_ADMIN_CHANGE) ? -EBUSY : 1;
}

/* Is a member moving to @addr?  If so, a joiner at @addr is that member's reinstalled machine. */
static bool is_awaited_at(struct raft_requests *rq, const u8 *addr)
{
	const struct raft_membership *conf = raft_membership(rq->core);
	const struct raft_override *o;

	for (u32 i = 0; i < conf->n; i++) {
		o = raft_override_find(&rq->link->overrides.table, conf->m[i].id);
		if (o && raft_address_equal(o->to, addr))
			return true;
	}
	return false;
}

/*
 * The initial configuration is in no log, so a reinstalled member cannot learn it by catching up.
 * Only the leader knows for certain that no later configuration exists.
 */
static bool should_log_members(struct raft_requests *rq)
{
	return !raft_membership(rq->core)->index && rq->link->st->role == RAFT_LEADER &&
	       !rq->joiner.id && !raft_admin_is_pending(rq, RAFT_ADMIN_CHANGE);
}

/*
 * Returns 1 if a membership change should start, 0 if the change is in progress or unnecessary, or
 * a negative errno.
 *
 * If a member has the joiner's id and address, the node has already joined.  If only the id
 * matches, two nodes share an id, or the node has moved (pitfall 27).  Only one change runs at a
 * time, whether a joiner or an operator requested it.
 */
static int consider_joiner(struct raft_requests *rq, const struct raft_change *c,
			   const struct raft_joiner *joiner, bool repeat)
{
	bool pending = rq->joiner.id == joiner->id && rq->joiner.incarnation == joiner->incarnation;
	struct raft_join_failure *failure = &rq->join_failure;
	const struct raft_membership *conf = raft_membership(rq->core);
	const struct raft_member *m = raft_member_of(conf, joiner->id);
	struct raft_ioc_member where = { .id = joiner->id };
	u32 self = rq->link->node_id;

	if (rq->failed)
		return -EIO;
	if (joiner->id == self)
		return -EEXIST;
	if (!raft_member_of(conf, self))
		return -ENOTCONN;
	/* The node accepts only an answer to its latest JOIN. */
	if (pending)
		rq->joiner = *joiner;
	if (m)
		return memcmp(m->addr, c->item[0].m.addr, RAFT_ADDR_BYTES) ?
		       -EEXIST : should_log_members(rq);
	if (rq->settings->flags & RAFT_START_NO_JOIN)
		return -EACCES;
	if (raft_address_decode(&where, c->item[0].m.addr))
		return -EINVAL;
	if (pending)
		return 0;
	if (is_awaited_at(rq, c->item[0].m.addr))
		return -EADDRINUSE;
	/* After a failure, refuse automatic retries: they would block other changes forever. */
	if (failure->id == joiner->id && failure->incarnation == joiner->incarnation) {
		if (repeat)
			return failure->error;
		failure->id = 0;
	}
	return rq->joiner.id || raft_admin_is_pending(rq, RAFT_ADMIN_CHANGE) ?
	       -EBUSY : 1;
}

/**
 * raft_join_asked - handle a JOIN from a node that wants to become a member
 * @rq: the group's requests
 * @in: the message
 * @ev: receives the event for the core
 *
 * Return: true if the core must be stepped with @ev, false if the reply has already been sent.
 */
bool raft_join_asked(struct raft_requests *rq, const struct raft_net_in *in,
		     struct raft_event *ev)
{
	const struct raft_msg *m = in->msg;
	struct raft_joiner joiner = {
		.id = m->from,
		.incarnation = m->from_inc,
		.seq = m->seq,
		.from = *in->from,
		.from_len = in->from_len,
		.has_to = in->to,
	};
	struct raft_change_item *item = &in->change->item[0];
	int result = -EAGAIN;

	if (in->to)
		memcpy(joiner.to, in->to, sizeof(joiner.to));
	if (m->index == RAFT_JOIN_QUERY) {
		answer_query(rq, &joiner);
		return false;
	}
	/* A JOIN without a valid ticket is refused, and the reply carries a new ticket. */
	if (m->to_inc == rq->link->incarnation &&
	    ktime_get_ns() - m->ack_seq < JOIN_TICKET_NS)
		result = item->op == RAFT_OP_REMOVE ? consider_removal(rq, item->m.id) :
			 consider_joiner(rq, in->change, &joiner, m->index == RAFT_JOIN_REPEAT);
	if (result <= 0) {
		answer_joiner(rq, &joiner, result);
		return false;
	}
	/* Log the request only once per incarnation of the joiner, however often it retries. */
	if (rq->joiner.incarnation != joiner.incarnation && item->op == RAFT_OP_REMOVE)
		raft_printk_ratelimited(rq->link->printk, LOGLEVEL_INFO,
					"%s: %pISc asks to replace node %u\n",
					rq->link->name, &joiner.from, item->m.id);
	else if (rq->joiner.incarnation != joiner.incarnation)
		raft_printk_ratelimited(rq->link->printk, LOGLEVEL_INFO,
					"%s: node %u at %pISpc asks to be let in\n",
					rq->link->name, joiner.id, &joiner.from);
	/* Setting a member's address to the same value logs the configuration as it is. */
	if (item->op != RAFT_OP_REMOVE && raft_member_of(raft_membership(rq->core), joiner.id))
		item->op = RAFT_OP_ADDRESS;
	rq->joiner = joiner;
	*ev = (struct raft_event) { .type = RAFT_EV_CHANGE, .change = in->change };
	return true;
}

/**
 * raft_join_taken - reply to the joiner after the step for raft_join_asked()
 * @rq: the group's requests
 * @up: the core's output from the step
 */
void raft_join_taken(struct raft_requests *rq, const struct raft_update *up)
{
	/* If this step decided the change, raft_join_decided() has already replied. */
	if (!rq->joiner.id)
		return;
	answer_joiner(rq, &rq->joiner, up->refused);
	if (up->refused)
		rq->joiner.id = 0;
}

/* Report the result of a membership change to the joiner that requested it, if any. */
void raft_join_decided(struct raft_requests *rq, int result)
{
	if (!rq->joiner.id)
		return;
	/* A snapshot hid the outcome.  The joiner's retry is checked against the new members. */
	if (result == -ESTALE)
		result = -EAGAIN;
	/* Unless aborted, the change was lost in a leader change.  The joiner can retry. */
	if (result == -ECANCELED && raft_membership(rq->core)->result != RAFT_CHANGE_ABORTED)
		result = -EAGAIN;
	if (result == -ECANCELED || result == -ETIMEDOUT)
		rq->join_failure = (struct raft_join_failure) {
			.incarnation = rq->joiner.incarnation, .id = rq->joiner.id, .error = result,
		};
	if (result && result != -EBUSY && result != -EAGAIN)
		raft_printk_ratelimited(rq->link->printk, LOGLEVEL_INFO,
					"%s: node %u was not let in (error %d)\n",
					rq->link->name, rq->joiner.id, result);
	/*
	 * The leader already lists the joiner as a member.  Ask for a retry, by which time this
	 * node will have that configuration too.
	 */
	if (result == -EEXIST)
		result = -EAGAIN;
	answer_joiner(rq, &rq->joiner, result);
	rq->joiner.id = 0;
}

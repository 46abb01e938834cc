// SPDX-License-Identifier: GPL-2.0
/*
 * proposal.c - the way of a command from its proposer into the log of the leader.
 *
 * A proposal is (origin, incarnation, serial), and serials have no gaps.  The origin
 * keeps it until it is applied in its own log, so no reply can get lost.  It forwards
 * it to the leader, and again after a loss, or to another leader (go-back-N).
 *
 * Copies do no harm, by one rule: raft_dedup_is_next().  The leader asks it before it
 * appends, and each replica before it applies.  So one slot for each origin is enough,
 * and the commands of a proposer keep their order (trap 60).
 *
 * Owns raft.pending.
 *
 * Runs in the thread that steps the core, unless a function says otherwise.
 */
#include "raft_env.h"
#include "internal.h"
#include "format/wire.h"

static u32 pending_slot(const struct raft *r, u64 serial)
{
	return (r->proposals.head + (u32)(serial - r->proposals.first)) %
	       RAFT_MAX_PENDING;
}

/**
 * raft_proposal_entry() - an own proposal that is not applied yet
 * @r: the core
 * @serial: its number, of one that is pending
 *
 * Return: the proposal.
 */
struct raft_entry *raft_proposal_entry(const struct raft *r, u64 serial)
{
	u32 slot = pending_slot(r, serial);
	struct raft_extent *c = r->proposals.ring[slot / RAFT_EXTENT_ENTRIES];

	return &c->entries[slot % RAFT_EXTENT_ENTRIES];
}

/* Is there memory for one more? */
static bool pending_room(struct raft *r)
{
	u32 slot = pending_slot(r, r->proposals.first + r->proposals.count);
	struct raft_extent **c = &r->proposals.ring[slot / RAFT_EXTENT_ENTRIES];

	if (!*c)
		*c = raft_extent_get(&r->log);
	return *c;
}

/* The oldest one leaves, and with the last one in it its memory. */
static void pending_pop(struct raft *r)
{
	u32 extent = r->proposals.head / RAFT_EXTENT_ENTRIES;

	r->proposals.first++;
	r->proposals.head = (r->proposals.head + 1) % RAFT_MAX_PENDING;
	r->proposals.count--;
	/* The ring may be so full that its end is in there. */
	if (r->proposals.count && (r->proposals.head / RAFT_EXTENT_ENTRIES == extent ||
				   r->proposals.count > RAFT_MAX_PENDING - RAFT_EXTENT_ENTRIES))
		return;
	raft_extent_put(&r->log, r->proposals.ring[extent]);
	r->proposals.ring[extent] = NULL;
}

static u64 pending_end(const struct raft *r)
{
	return r->proposals.first + r->proposals.count;
}

static int proposal_refusal(const struct raft *r, const struct raft_entry *e)
{
	u64 waiting = r->proposals.bytes;

	if (r->failed)
		return -EIO;
	if (!r->self->member)
		return -ENOTCONN;
	if (e->type == RAFT_ENTRY_OPEN ? !!e->len :
	    !e->len || e->len > RAFT_MAX_COMMAND)
		return -EMSGSIZE;
	if (!e->client != !e->client_serial ||
	    (e->client && e->type == RAFT_ENTRY_OPEN))
		return -EINVAL;
	if (raft_entry_disk_bytes(e->len) > r->step.log_room)
		return -ENOSPC;
	if (r->proposals.count == RAFT_MAX_PENDING)
		return -EAGAIN;
	if (r->role == RAFT_LEADER)
		waiting = max(waiting, r->lead.uncommitted_bytes);
	if (waiting && waiting + e->len > r->cfg.max_uncommitted)
		return -EAGAIN;
	return 0;
}

/**
 * raft_propose() - commands proposed at this node
 * @r: the core
 * @ev: a RAFT_EV_PROPOSE
 *
 * Takes them in order up to the first that is refused; a refused one gets no
 * serial, so it can never be applied.
 */
void raft_propose(struct raft *r, const struct raft_event *ev)
{
	struct raft_entry *e;
	u32 i;

	r->up->first_serial = pending_end(r);
	for (i = 0; i < ev->propose.n; i++) {
		const struct raft_entry *in = &ev->propose.entries[i];

		r->up->refused = proposal_refusal(r, in);
		if (!r->up->refused && !pending_room(r))
			r->up->refused = -ENOMEM;
		if (r->up->refused)
			break;
		e = raft_proposal_entry(r, pending_end(r));
		*e = (struct raft_entry) {
			.incarnation = r->cfg.incarnation,
			.serial = pending_end(r),
			.payload = in->payload,
			.len = in->len,
			.origin = r->cfg.id,
			.client = in->client,
			.client_serial = in->client_serial,
			.type = in->type == RAFT_ENTRY_OPEN ?
				RAFT_ENTRY_OPEN : RAFT_ENTRY_COMMAND,
		};
		if (e->payload)
			raft_payload_get(e->payload);
		r->proposals.count++;
		r->proposals.bytes += e->len;
		r->up->accepted++;
		if (r->role == RAFT_LEADER)
			raft_proposal_append_pending(r);
	}
}

static bool leader_has_room(const struct raft *r, const struct raft_entry *e)
{
	/* Proposals wait while another node is to lead (trap 38). */
	return !r->lead.transfer.target &&
	       (!r->lead.uncommitted_bytes ||
		r->lead.uncommitted_bytes + e->len <= r->cfg.max_uncommitted);
}

/* Leader: the entry is the next of its session and there is room for it. */
static bool leader_append(struct raft *r, struct raft_peer *origin,
			  const struct raft_entry *in)
{
	struct raft_entry e = *in;

	if (!leader_has_room(r, in))
		return false;
	if (!raft_dedup_is_next(origin->appended.incarnation, origin->appended.serial, in))
		return false;
	e.term = r->term;
	if (!raft_append_local(r, &e))
		return false;
	r->lead.uncommitted_bytes += e.len;
	origin->appended.incarnation = e.incarnation;
	origin->appended.serial = e.serial;
	return true;
}

/**
 * raft_proposal_append_pending() - a leader appends its own proposals
 * @r: the core, a leader
 */
void raft_proposal_append_pending(struct raft *r)
{
	u64 serial = r->proposals.first;
	u32 taken = 0;

	if (r->renewal.in_doubt)
		return;
	if (r->self->appended.incarnation == r->cfg.incarnation)
		serial = max(serial, r->self->appended.serial + 1);
	for (; serial < pending_end(r); serial++) {
		if (taken++ == RAFT_STEP_TAKE) {
			r->up->flags |= RAFT_UP_AGAIN;
			break;
		}
		if (!leader_append(r, r->self, raft_proposal_entry(r, serial)))
			break;
	}
}

/**
 * raft_proposal_lead() - a new leader learns what its log holds
 * @r: the core, becoming leader
 */
void raft_proposal_lead(struct raft *r)
{
	const struct raft_entry *e;
	struct raft_peer *p;
	u64 i;

	r->lead.uncommitted_bytes = 0;
	raft_for_each_peer(r, p)
		raft_dedup_init_peer(r, p);
	for (i = r->applied + 1; i <= r->log.last; i++) {
		e = raft_log_entry(&r->log, i);
		if (i > r->commit)
			r->lead.uncommitted_bytes += e->len;
		p = e->origin ? raft_peer_find(r, e->origin) : NULL;
		if (p)
			raft_dedup_logged(p, e);
	}
}

/**
 * raft_proposal_truncated() - own proposals are about to leave the log
 * @r: the core
 * @from: first index that is dropped
 */
void raft_proposal_truncated(struct raft *r, u64 from)
{
	const struct raft_entry *e;
	u64 i;

	for (i = from; i <= r->log.last; i++) {
		e = raft_log_entry(&r->log, i);
		if (raft_entry_is_proposal(e) && e->origin == r->cfg.id &&
		    e->incarnation == r->cfg.incarnation && e->serial)
			r->proposals.last_logged = min(r->proposals.last_logged, e->serial - 1);
	}
}

/**
 * raft_proposal_forward_restart() - a leader became known
 * @r: the core
 *
 * It may have none of what is pending: its log decides what is a copy.
 */
void raft_proposal_forward_restart(struct raft *r)
{
	r->forward.next = r->proposals.first;
	r->forward.requested = 0;
	r->forward.probing = false;
	r->forward.progress = r->proposals.first + r->proposals.last_logged;
	r->forward.deadline = r->now + 2 * r->cfg.heartbeat;
}

static u32 forward_batch(struct raft *r, u64 serial)
{
	u32 n = 0, wire = 0;

	while (n < r->cfg.max_batch && serial + n < pending_end(r)) {
		u32 len = raft_proposal_entry(r, serial + n)->len;
		u32 more = (u32)raft_wire_entry_bytes(len);

		if (n && wire + more > r->cfg.max_batch_bytes)
			break;
		wire += more;
		n++;
	}
	return n;
}

static u64 first_unlogged(const struct raft *r)
{
	return max(r->proposals.first, r->proposals.last_logged + 1);
}

/*
 * No sign of progress for a while: what was sent may be lost (trap 39's kin).  It may also wait
 * in the queue of a slow line.  So only one message leaves until there is progress.
 */
static void forward_retry(struct raft *r)
{
	u64 mark = r->proposals.first + r->proposals.last_logged;

	if (r->forward.progress == mark) {
		if (r->now < r->forward.deadline)
			return;
		r->forward.probing |= r->forward.next > first_unlogged(r);
		r->forward.next = first_unlogged(r);
		r->forward.requested = 0;
		raft_incarnation_check(r);
	} else {
		r->forward.probing = false;
	}
	r->forward.progress = mark;
	r->forward.deadline = r->now + 2 * r->cfg.heartbeat;
}

/**
 * raft_proposal_forward_again() - the leader lacks a proposal that was sent, and has later ones
 * @r: the core
 * @serial: the first one that it lacks
 *
 * Each is asked for once: if it is lost again, or the leader has no memory for it, the
 * deadline has it sent.
 */
void raft_proposal_forward_again(struct raft *r, u64 serial)
{
	if (serial <= r->forward.requested || serial < r->proposals.first ||
	    serial >= r->forward.next)
		return;
	r->forward.requested = serial;
	r->forward.next = serial;
}

/**
 * raft_proposal_forward() - pass own proposals on to the leader
 * @r: the core, not a leader
 *
 * Context: at the end of a step.
 */
void raft_proposal_forward(struct raft *r)
{
	struct raft_msg m = {
		.type = RAFT_MSG_FORWARD,
		.to = r->leader,
		.term = r->term,
		.first_unapplied = r->applied + 1,
	};

	if (!r->leader || !r->proposals.count)
		return;
	forward_retry(r);
	if (r->renewal.in_doubt)
		return;
	r->forward.next = max(r->forward.next, r->proposals.first);
	while (r->forward.next < pending_end(r) &&
	       r->forward.next <
		       first_unlogged(r) + (r->forward.probing ? 1 : RAFT_FORWARD_ENTRIES)) {
		if (r->up->n_msgs >= RAFT_STEP_MSGS / 2) {
			r->up->flags |= RAFT_UP_AGAIN;
			break;
		}
		m.serial = r->forward.next;
		m.n_entries = forward_batch(r, r->forward.next);
		raft_outbox_send(r, &m);
		r->forward.next += m.n_entries;
	}
}

/* Was one before it lost?  Its origin need not wait to find that out. */
static void ask_for_missing(struct raft *r, const struct raft_peer *origin,
			    const struct raft_msg *m, const struct raft_entry *e)
{
	struct raft_msg out = raft_reply(r, m, RAFT_MSG_FORWARD_RESP);

	out.flags = RAFT_MSG_REJECT;
	out.serial = e->incarnation == origin->appended.incarnation ?
		     origin->appended.serial + 1 : 1;
	if (e->incarnation >= origin->appended.incarnation && e->serial > out.serial &&
	    leader_has_room(r, e))
		raft_outbox_send(r, &out);
}

/*
 * A session is given away only while its origin is no member.  So all that was in it is before the
 * configuration in force.  An origin that had applied that one sends no copy of it.
 */
static bool may_be_duplicate(struct raft *r, const struct raft_peer *origin,
			     const struct raft_msg *m)
{
	return raft_dedup_forgotten(&r->tables, origin->appended.incarnation) &&
	       m->first_unapplied && m->first_unapplied <= r->members.conf.index;
}

/**
 * raft_handle_forward() - FORWARD: proposals of another member
 * @r: the core
 * @p: the origin
 * @m: entries with consecutive serials
 *
 * Whoever is not the leader drops them, and so does a leader without room: the
 * origin tries again.
 */
void raft_handle_forward(struct raft *r, struct raft_peer *p,
			 const struct raft_msg *m)
{
	u32 i;

	if (r->role != RAFT_LEADER || may_be_duplicate(r, p, m))
		return;
	for (i = 0; i < m->n_entries; i++) {
		const struct raft_entry *e = &m->entries[i];

		if (!raft_entry_is_proposal(e) || e->origin != m->from ||
		    e->incarnation != m->from_inc || e->serial != m->serial + i)
			return;
		if (e->incarnation == p->appended.incarnation && e->serial <= p->appended.serial)
			continue;
		if (!leader_append(r, p, e)) {
			ask_for_missing(r, p, m, e);
			return;
		}
	}
}

/* The first own proposal that waits is decided. */
static void complete_first(struct raft *r)
{
	struct raft_entry *own = raft_proposal_entry(r, r->proposals.first);

	r->renewal.in_doubt = false;
	r->proposals.bytes -= own->len;
	if (own->payload)
		raft_payload_put(own->payload);
	pending_pop(r);
}

/**
 * raft_proposal_drop_all() - forget the proposals of this node
 * @r: the core
 *
 * Context: owner thread, or a thread that has @r alone.
 */
void raft_proposal_drop_all(struct raft *r)
{
	while (r->proposals.count)
		complete_first(r);
}

/**
 * raft_proposal_renewed() - this node goes on as a later boot, and numbers its proposals from 1
 * @r: the core
 */
void raft_proposal_renewed(struct raft *r)
{
	raft_proposal_drop_all(r);
	r->proposals.first = 1;
	r->proposals.last_logged = 0;
	raft_proposal_forward_restart(r);
}

/**
 * raft_proposal_applied() - a proposal is applied: is it the first of those that wait here?
 * @r: the core
 * @e: its entry
 *
 * Context: in the order of the log.
 */
void raft_proposal_applied(struct raft *r, const struct raft_entry *e)
{
	if (e->origin == r->cfg.id && e->incarnation == r->cfg.incarnation &&
	    r->proposals.count && e->serial == r->proposals.first)
		complete_first(r);
}

/**
 * raft_proposal_installed() - a snapshot took the place of the log
 * @r: the core; its tables are those of the snapshot
 *
 * What the session of this boot has is applied; the rest is not in the log.
 */
void raft_proposal_installed(struct raft *r)
{
	const struct raft_dedup_record *s = raft_dedup_find(&r->tables, r->cfg.id);

	r->proposals.last_logged = 0;
	if (r->proposals.count && raft_dedup_forgotten(&r->tables, s ? s->incarnation : 0))
		r->renewal.in_doubt = true;
	raft_incarnation_check(r);
	if (!s || s->incarnation != r->cfg.incarnation)
		return;
	while (r->proposals.count && r->proposals.first <= s->serial)
		complete_first(r);
	r->proposals.last_logged = s->serial;
}

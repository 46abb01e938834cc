// SPDX-License-Identifier: GPL-2.0
/*
 * proposal.c - getting a proposed command into the leader's log.
 *
 * A proposal is identified by its origin (the proposing node), the origin's incarnation (a number
 * for each start of the node), and a serial that counts the incarnation's proposals without gaps.
 * The origin keeps the proposal until the proposal is applied locally, so no acknowledgment is
 * needed. The origin forwards its proposals to the leader, and retransmits them go-back-N style
 * after a loss or a change of leader (forward.c).
 *
 * Duplicates are harmless, because only an origin's next serial is accepted (raft_dedup_is_next()).
 * The leader checks this before appending, and every node checks it before applying. It is
 * therefore enough to remember each origin's last applied proposal, in its dedup record, and each
 * origin's commands stay in order (pitfall 60).
 *
 * max_uncommitted applies to each origin: to its pending proposals, and to its uncommitted entries
 * on the leader. The leader has no queue for forwarded proposals, so under a common limit its own
 * would take all new room. As it is, it appends all proposals in the order of their arrival.
 */
#include "raft_env.h"
#include "internal.h"

static u32 pending_slot(const struct raft *r, u64 serial)
{
	return (r->proposals.head + (u32)(serial - r->proposals.first)) %
	       RAFT_MAX_PENDING;
}

/* Return the local proposal with this @serial, which must be pending. */
struct raft_entry *raft_proposal_entry(const struct raft *r, u64 serial)
{
	u32 slot = pending_slot(r, serial);
	struct raft_extent *c = r->proposals.ring[slot / RAFT_EXTENT_ENTRIES];

	return &c->entries[slot % RAFT_EXTENT_ENTRIES];
}

/* Make sure that the ring has memory for one more proposal. Returns false if it cannot. */
static bool pending_room(struct raft *r)
{
	u32 slot = pending_slot(r, r->proposals.first + r->proposals.count);
	struct raft_extent **c = &r->proposals.ring[slot / RAFT_EXTENT_ENTRIES];

	if (!*c)
		*c = raft_extent_get(&r->log);
	return *c;
}

/* Remove the oldest proposal, and free its block of memory if no other proposal is in it. */
static void pending_pop(struct raft *r)
{
	u32 extent = r->proposals.head / RAFT_EXTENT_ENTRIES;

	r->proposals.first++;
	r->proposals.head = (r->proposals.head + 1) % RAFT_MAX_PENDING;
	r->proposals.count--;
	/* In a nearly full ring, the tail may have wrapped around into the same extent. */
	if (r->proposals.count && (r->proposals.head / RAFT_EXTENT_ENTRIES == extent ||
				   r->proposals.count > RAFT_MAX_PENDING - RAFT_EXTENT_ENTRIES))
		return;
	raft_extent_put(&r->log, r->proposals.ring[extent]);
	r->proposals.ring[extent] = NULL;
}

/* Return the serial that the next local proposal will get. */
u64 raft_proposal_end(const struct raft *r)
{
	return r->proposals.first + r->proposals.count;
}

/*
 * Return the bytes of the pending proposals, and their number in @n. Both are 0 on a node that
 * refuses all proposals, because waiting for room would be in vain.
 */
u64 raft_pending_bytes(const struct raft *r, u32 *n)
{
	bool accepts = !r->failed && r->self->member;

	*n = accepts ? r->proposals.count : 0;
	return accepts ? r->proposals.bytes : 0;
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
	if (!raft_space_accepts(r, e))
		return -ENOSPC;
	if (r->proposals.count == RAFT_MAX_PENDING)
		return -EAGAIN;
	if (waiting && waiting + e->len > r->cfg.max_uncommitted)
		return -EAGAIN;
	return 0;
}

/*
 * Handle RAFT_EV_PROPOSE. Proposals are accepted in order until one is refused. A refused proposal
 * gets no serial, so it can never be applied.
 */
void raft_propose(struct raft *r, const struct raft_event *ev)
{
	struct raft_entry *e;
	u32 i;

	r->up->first_serial = raft_proposal_end(r);
	if (ev->propose.no_room) {
		r->up->refused = proposal_refusal(r, ev->propose.entries) ?: -EAGAIN;
		return;
	}
	for (i = 0; i < ev->propose.n; i++) {
		const struct raft_entry *in = &ev->propose.entries[i];

		r->up->refused = proposal_refusal(r, in);
		if (!r->up->refused && !pending_room(r))
			r->up->refused = -ENOMEM;
		if (r->up->refused)
			break;
		e = raft_proposal_entry(r, raft_proposal_end(r));
		*e = (struct raft_entry) {
			.incarnation = r->cfg.incarnation,
			.serial = raft_proposal_end(r),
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

static bool leader_has_room(const struct raft *r, const struct raft_peer *origin,
			    const struct raft_entry *e)
{
	u64 used = origin->appended.uncommitted_bytes;

	/* Proposals wait during a leadership transfer (pitfall 38). */
	return !r->lead.transfer.target && (!used || used + e->len <= r->cfg.max_uncommitted);
}

/* Append a proposal if it has its origin's next serial and fits. Returns true on success. */
static bool leader_append(struct raft *r, struct raft_peer *origin,
			  const struct raft_entry *in, const struct raft_entry *newest)
{
	struct raft_entry e = *in;

	if (!leader_has_room(r, origin, in))
		return false;
	if (!raft_dedup_is_next(origin->appended.incarnation, origin->appended.serial, in))
		return false;
	/* A failover does not wait for the disk, and so neither do the proposals ahead of it. */
	if (raft_throttle_holds(r, origin) && !raft_may_use_reserve(in) &&
	    !raft_may_use_reserve(newest))
		return false;
	e.term = r->term;
	if (!raft_space_admits(r, in, newest) || !raft_append_local(r, &e))
		return false;
	if (r->step.rationed)
		raft_throttle_charge(r, origin, &e);
	r->lead.uncommitted_bytes += e.len;
	origin->appended.uncommitted_bytes += e.len;
	origin->appended.incarnation = e.incarnation;
	origin->appended.serial = e.serial;
	return true;
}

/* On a leader, append the local proposals that are not in the log yet. */
void raft_proposal_append_pending(struct raft *r)
{
	u64 serial = r->proposals.first;
	u32 taken = 0;

	if (r->renewal.in_doubt)
		return;
	if (r->self->appended.incarnation == r->cfg.incarnation)
		serial = max(serial, r->self->appended.serial + 1);
	for (; serial < raft_proposal_end(r); serial++) {
		if (taken++ == RAFT_STEP_TAKE) {
			r->up->flags |= RAFT_UP_AGAIN;
			break;
		}
		if (!leader_append(r, r->self, raft_proposal_entry(r, serial),
				   raft_proposal_entry(r, raft_proposal_end(r) - 1)))
			break;
	}
}

/* On becoming leader, find each origin's last logged proposal and count uncommitted bytes. */
void raft_proposal_lead(struct raft *r)
{
	const struct raft_entry *e;
	struct raft_peer *p;
	u64 i;

	r->lead.uncommitted_bytes = 0;
	raft_for_each_peer(r, p) {
		raft_dedup_init_peer(r, p);
		p->appended.uncommitted_bytes = 0;
	}
	for (i = r->applied + 1; i <= r->log.last; i++) {
		e = raft_log_entry(&r->log, i);
		if (i > r->commit)
			r->lead.uncommitted_bytes += e->len;
		p = e->origin ? raft_peer_find(r, e->origin) : NULL;
		if (p && i > r->commit)
			p->appended.uncommitted_bytes += e->len;
		if (p)
			raft_dedup_logged(p, e);
	}
}

/* Before the log is truncated at @from, mark the affected local proposals as no longer logged. */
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

/* If a proposal before @e is missing, tell the origin, so that it need not wait for a timeout. */
static void ask_for_missing(struct raft *r, const struct raft_peer *origin,
			    const struct raft_msg *m, const struct raft_entry *e)
{
	struct raft_msg out = raft_reply(r, m, RAFT_MSG_FORWARD_RESP);

	out.flags = RAFT_MSG_REJECT;
	out.serial = e->incarnation == origin->appended.incarnation ?
		     origin->appended.serial + 1 : 1;
	if (e->incarnation >= origin->appended.incarnation && e->serial > out.serial &&
	    leader_has_room(r, origin, e) && !raft_throttle_holds(r, origin))
		raft_outbox_send(r, &out);
}

/*
 * Could @m contain a duplicate that goes undetected because its origin's dedup record was evicted?
 *
 * Only non-members lose their records, so any forgotten proposal precedes the current configuration
 * in the log. An origin that has applied that configuration has also applied those proposals, and
 * does not resend them.
 */
static bool may_be_duplicate(struct raft *r, const struct raft_peer *origin,
			     const struct raft_msg *m)
{
	return raft_dedup_forgotten(&r->tables, origin->appended.incarnation) &&
	       m->first_unapplied && m->first_unapplied <= r->members.conf.index;
}

/*
 * Handle a FORWARD with consecutive proposals from member @p. If this node is not the leader or has
 * no room, it drops the proposals, and the origin retransmits them later.
 */
void raft_handle_forward(struct raft *r, struct raft_peer *p,
			 const struct raft_msg *m)
{
	u32 i;

	if (r->role != RAFT_LEADER || may_be_duplicate(r, p, m))
		return;
	/* The origin is waiting for a commit index that may have been lost (forward.c). */
	if (!m->n_entries)
		p->commit_sent = 0;
	for (i = 0; i < m->n_entries; i++) {
		const struct raft_entry *e = &m->entries[i];

		if (!raft_entry_is_proposal(e) || e->origin != m->from ||
		    e->incarnation != m->from_inc || e->serial != m->serial + i)
			return;
		if (e->incarnation == p->appended.incarnation && e->serial <= p->appended.serial)
			continue;
		if (!leader_append(r, p, e, e)) {
			ask_for_missing(r, p, m, e);
			return;
		}
	}
}

/* Release the oldest pending proposal. */
static void complete_first(struct raft *r)
{
	struct raft_entry *own = raft_proposal_entry(r, r->proposals.first);

	r->renewal.in_doubt = false;
	r->proposals.bytes -= own->len;
	if (own->payload)
		raft_payload_put(own->payload);
	pending_pop(r);
}

/* Discard all pending proposals. */
void raft_proposal_drop_all(struct raft *r)
{
	while (r->proposals.count)
		complete_first(r);
}

/* After a switch to a new incarnation, discard pending proposals and restart from serial 1. */
void raft_proposal_renewed(struct raft *r)
{
	raft_proposal_drop_all(r);
	r->proposals.first = 1;
	r->proposals.last_logged = 0;
	raft_proposal_forward_restart(r);
}

/* If the applied entry @e is the oldest pending proposal, complete it. Called in log order. */
void raft_proposal_applied(struct raft *r, const struct raft_entry *e)
{
	if (e->origin == r->cfg.id && e->incarnation == r->cfg.incarnation &&
	    r->proposals.count && e->serial == r->proposals.first)
		complete_first(r);
}

/*
 * Complete the pending proposals that a newly installed snapshot contains, according to its dedup
 * table. The remaining proposals are treated as not yet logged.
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
	r->proposals.last_logged = min(s->serial, raft_proposal_end(r) - 1);
}

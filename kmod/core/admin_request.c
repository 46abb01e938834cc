// SPDX-License-Identifier: GPL-2.0
/*
 * admin_request.c - membership changes and leadership transfers, requested on any node.
 *
 * The requesting node, called the origin, forwards the request to its leader and retransmits it
 * until it sees a result. The leader recognizes duplicates by their serial number. Unlike a
 * proposal, a request is never resent to the next leader, because an operator will want to check
 * the state of the group before trying again.
 *
 * The leader replies only to refuse a request. Otherwise the origin reads the outcome of a change
 * from its own log, where each configuration entry identifies the request that caused it. If the
 * origin applies an entry of a later term without having seen its change, the change was lost
 * (pitfall 60). A removed node no longer receives the log, so the leader refuses its
 * requests explicitly. The outcome of a transfer is known once the next leader is known.
 *
 * A node has at most one active request of each kind, in raft.admin.
 */
#include "raft_env.h"
#include "internal.h"

#define RAFT_MAX_ERRNO	4095

static struct raft_request *transfer_of(struct raft *r)
{
	return &r->admin.requests[RAFT_REQ_TRANSFER];
}

/* An abort is a separate kind of request, so that it can be issued while a change is active. */
static enum raft_request_kind kind_of(const struct raft_change *c)
{
	return c->item[0].op == RAFT_OP_ABORT ? RAFT_REQ_ABORT :
						RAFT_REQ_CHANGE;
}

static void change_done(struct raft *r, struct raft_request *q, int result)
{
	q->active = false;
	if (q->change.payload)
		raft_payload_put(q->change.payload);
	q->change.payload = NULL;
	if (q == &r->admin.requests[RAFT_REQ_ABORT]) {
		r->up->flags |= RAFT_UP_ABORT;
		r->up->abort_result = result;
	} else {
		r->up->flags |= RAFT_UP_CHANGE;
		r->up->change_result = result;
		r->up->change_silent = r->role == RAFT_LEADER ? raft_live_quorum_silent(r) : 0;
	}
}

static void transfer_done(struct raft *r, int result)
{
	transfer_of(r)->active = false;
	r->up->flags |= RAFT_UP_TRANSFER;
	r->up->transfer_result = result;
}

static int request_refusal(const struct raft *r, const struct raft_request *q)
{
	if (r->failed)
		return -EIO;
	if (!r->self->member)
		return -ENOTCONN;
	if (q->active)
		return -EBUSY;
	if (!r->leader)
		return -ENOLINK;
	return 0;
}

static void request_begin(struct raft *r, struct raft_request *q)
{
	memset(q, 0, sizeof(*q));
	q->active = true;
	q->serial = ++r->admin.serial;
	q->term = r->term;
	q->retry_at = r->now;
}

static void request_pack(struct raft *r, struct raft_request *q,
			 const struct raft_change *c)
{
	void *payload = r->members.spare_payload;

	r->members.spare_payload = NULL;
	raft_change_encode(c, raft_payload_bytes(payload));
	q->change = (struct raft_entry) {
		.type = RAFT_ENTRY_CHANGE,
		.origin = r->cfg.id,
		.incarnation = r->cfg.incarnation,
		.serial = q->serial,
		.payload = payload,
		.len = RAFT_CONFIG_BYTES,
	};
}

/* Handle RAFT_EV_CHANGE: start the change on a leader, or queue it for forwarding. */
void raft_admin_request_change(struct raft *r, const struct raft_change *c)
{
	struct raft_request *q;
	int err;

	r->up->refused = raft_change_check(c);
	if (r->up->refused)
		return;
	q = &r->admin.requests[kind_of(c)];
	r->up->refused = request_refusal(r, q);
	if (!r->up->refused && !r->members.spare_payload)
		r->up->refused = -ENOMEM;
	if (r->up->refused)
		return;
	request_begin(r, q);
	if (r->role != RAFT_LEADER) {
		request_pack(r, q, c);
		return;
	}
	err = raft_change_execute(r, c, r->cfg.id, r->cfg.incarnation,
				  q->serial);
	if (err)
		change_done(r, q, err);
}

/* Handle RAFT_EV_TRANSFER. If @target is 0, the leader picks the best successor. */
void raft_admin_request_transfer(struct raft *r, u32 target)
{
	struct raft_request *q = transfer_of(r);
	int err = request_refusal(r, q);

	r->up->refused = err;
	if (err)
		return;
	request_begin(r, q);
	q->target = target;
	q->old = r->leader;
	q->deadline = r->now + r->cfg.election_timeout;
	if (target == r->leader) {
		transfer_done(r, 0);
		return;
	}
	if (r->role != RAFT_LEADER)
		return;
	err = raft_transfer_begin(r, target);
	if (err)
		transfer_done(r, err);
}

/* Send or resend a request, but only to the leader of the term in which it was made. */
static void forward_request(struct raft *r, struct raft_request *q)
{
	bool transfer = q == transfer_of(r);

	if (q->logged || r->role == RAFT_LEADER || !r->leader ||
	    q->term != r->term || r->now < q->retry_at)
		return;
	raft_outbox_send(r, &(struct raft_msg) {
		.type = RAFT_MSG_FORWARD,
		.flags = transfer ? RAFT_MSG_TRANSFER : RAFT_MSG_CHANGE,
		.to = r->leader,
		.term = r->term,
		.serial = q->serial,
		.target = transfer ? q->target : 0,
		.n_entries = !transfer,
	});
	q->retry_at = r->now + 2 * r->cfg.heartbeat;
}

/* At the end of a step, forward the requests that are due and time out an overdue transfer. */
void raft_admin_request_advance(struct raft *r)
{
	struct raft_request *q;

	for (q = r->admin.requests; q < r->admin.requests + RAFT_REQ_KINDS; q++)
		if (q->active)
			forward_request(r, q);
	if (transfer_of(r)->active && r->now >= transfer_of(r)->deadline)
		transfer_done(r, -ETIMEDOUT);
}

/*
 * This node has switched to a new incarnation, the number that identifies one start of a node
 * (incarnation.c). Fail all active requests with "outcome unknown". The leader may already have
 * executed them under the old incarnation, in which case a retry would get a misleading refusal.
 */
void raft_admin_request_forgotten(struct raft *r)
{
	if (r->admin.requests[RAFT_REQ_CHANGE].active)
		change_done(r, &r->admin.requests[RAFT_REQ_CHANGE], -ESTALE);
	if (r->admin.requests[RAFT_REQ_ABORT].active)
		change_done(r, &r->admin.requests[RAFT_REQ_ABORT], -ESTALE);
	if (transfer_of(r)->active)
		transfer_done(r, -ESTALE);
}

/* The leader is holding a transfer, so restart the timeout of this node's request, if any. */
void raft_admin_request_prolong(struct raft *r)
{
	transfer_of(r)->deadline = r->now + r->cfg.election_timeout;
}

/* Return when raft_admin_request_advance() must run next, or U64_MAX for never. */
u64 raft_admin_request_deadline(const struct raft *r)
{
	const struct raft_request *q;
	u64 at = U64_MAX;
	u32 i;

	for (i = 0; i < RAFT_REQ_KINDS; i++) {
		q = &r->admin.requests[i];
		if (!q->active)
			continue;
		if (i == RAFT_REQ_TRANSFER)
			at = min(at, q->deadline);
		if (r->role != RAFT_LEADER && r->leader &&
		    q->term == r->term && !q->logged)
			at = min(at, q->retry_at);
	}
	return at;
}

/*
 * Complete an active transfer request, now that @leader is known to have won @term. That term may
 * already be over.
 */
void raft_admin_request_leader(struct raft *r, u32 leader, u64 term)
{
	struct raft_request *q = transfer_of(r);

	if (!q->active || term == q->term)
		return;
	if (q->target ? leader == q->target : leader != q->old)
		transfer_done(r, 0);
	else
		transfer_done(r, -ECANCELED);
}

static bool is_own(const struct raft *r, const struct raft_request *q,
		   const struct raft_entry *e)
{
	return q->active && e->type == RAFT_ENTRY_CONFIG &&
	       e->origin == r->cfg.id &&
	       e->incarnation == r->cfg.incarnation && e->serial == q->serial;
}

/* Configuration @e was appended. If it results from a local request, stop retransmitting. */
void raft_admin_request_logged(struct raft *r, const struct raft_entry *e)
{
	u32 i;

	for (i = 0; i < RAFT_REQ_KINDS; i++)
		if (is_own(r, &r->admin.requests[i], e))
			r->admin.requests[i].logged = true;
}

/* A joint configuration or a promotion in progress needs another entry to complete the change. */
static bool is_transitional(const struct raft_membership *c)
{
	u32 i;

	for (i = 0; i < c->n; i++)
		if (c->m[i].flags & (RAFT_MEMBER_OLD | RAFT_MEMBER_PROMOTE))
			return true;
	return false;
}

static void request_applied(struct raft *r, struct raft_request *q,
			    const struct raft_entry *e)
{
	if (is_own(r, q, e)) {
		q->applied = true;
		if (!is_transitional(&r->members.applied))
			change_done(r, q,
				    r->members.applied.result >= RAFT_CHANGE_GIVEN_UP ? -ETIMEDOUT :
											0);
	} else if (q->applied ? e->type == RAFT_ENTRY_CONFIG :
				e->term > q->term) {
		change_done(r, q, -ECANCELED);
	}
}

/*
 * Complete any request whose outcome is decided by applying @e. Called in log order, after
 * r->members.applied has been updated.
 */
void raft_admin_request_applied(struct raft *r, const struct raft_entry *e)
{
	if (r->admin.requests[RAFT_REQ_CHANGE].active)
		request_applied(r, &r->admin.requests[RAFT_REQ_CHANGE], e);
	if (r->admin.requests[RAFT_REQ_ABORT].active)
		request_applied(r, &r->admin.requests[RAFT_REQ_ABORT], e);
}

static void request_installed(struct raft *r, struct raft_request *q,
			      u64 before)
{
	const struct raft_image *img = &r->snap.image;

	if (!q->active)
		return;
	if (img->origin == r->cfg.id && img->serial == q->serial &&
	    img->incarnation == r->cfg.incarnation) {
		q->applied = true;
		q->logged = true;
		if (!is_transitional(&img->conf))
			change_done(r, q, img->conf.result >=
					  RAFT_CHANGE_GIVEN_UP ? -ETIMEDOUT : 0);
	} else if (img->conf.index > before) {
		change_done(r, q, -ESTALE);
	} else if (!q->applied && img->term > q->term) {
		change_done(r, q, -ECANCELED);
	}
}

/*
 * Update the active requests after a snapshot was installed and its metadata was loaded into
 * r->snap.image. @before is the index of the last configuration applied before the installation.
 *
 * A snapshot contains only the latest configuration. If that configuration is newer than @before
 * and was caused by a different request, the outcome of the local request is unknown.
 */
void raft_admin_request_installed(struct raft *r, u64 before)
{
	request_installed(r, &r->admin.requests[RAFT_REQ_CHANGE], before);
	request_installed(r, &r->admin.requests[RAFT_REQ_ABORT], before);
}

static void request_answer(struct raft *r, const struct raft_msg *m, int error)
{
	struct raft_msg out = raft_reply(r, m, RAFT_MSG_FORWARD_RESP);

	out.flags = RAFT_MSG_REJECT | (m->flags & (RAFT_MSG_CHANGE |
						   RAFT_MSG_TRANSFER));
	out.serial = m->serial;
	out.error = (u64)-error;
	if (error == -EHOSTDOWN) {
		out.silent_map = raft_live_quorum_silent(r);
		out.silent_config = r->members.conf.index;
	}
	raft_outbox_send(r, &out);
}

/*
 * Fail a change that this leader accepted earlier but has not appended. A remote origin is still
 * retransmitting the request, and gets @error in reply to its next attempt.
 */
void raft_admin_request_refuse(struct raft *r, u32 origin, u64 incarnation, u64 serial, int error)
{
	struct raft_request *q = &r->admin.requests[RAFT_REQ_CHANGE];
	struct raft_peer *p = raft_peer_find(r, origin);
	struct raft_peer_request *a;

	if (!p)
		return;
	a = &p->last_request[RAFT_REQ_CHANGE];
	if (p == r->self && q->active && q->serial == serial)
		change_done(r, q, error);
	else if (a->incarnation == incarnation && a->serial == serial)
		a->error = error;
}

static int change_asked(struct raft *r, const struct raft_msg *m,
			const struct raft_change *c)
{
	return raft_change_execute(r, c, m->from, m->from_inc, m->serial);
}

/*
 * Handle a FORWARD that carries a membership change or a transfer request. The sender is a member,
 * or a removed node that has not yet learned of its removal.
 */
void raft_handle_request(struct raft *r, struct raft_peer *p,
			 const struct raft_msg *m)
{
	enum raft_request_kind kind = RAFT_REQ_TRANSFER;
	struct raft_peer_request *a;
	struct raft_change c;

	if (r->role != RAFT_LEADER || m->term != r->term)
		return;
	if (m->flags & RAFT_MSG_CHANGE) {
		if (m->n_entries != 1 || !m->entries[0].payload ||
		    raft_change_decode(&c,
				       raft_payload_bytes(m->entries[0].payload),
				       m->entries[0].len))
			return;
		kind = kind_of(&c);
	}
	a = &p->last_request[kind];
	if (a->incarnation == m->from_inc && a->serial >= m->serial) {
		if (a->serial == m->serial && a->error)
			request_answer(r, m, a->error);
		return;
	}
	a->incarnation = m->from_inc;
	a->serial = m->serial;
	if (!p->member)
		a->error = -ENOTCONN;
	else if (m->flags & RAFT_MSG_CHANGE)
		a->error = change_asked(r, m, &c);
	else
		a->error = raft_transfer_begin(r, (u32)m->target);
	if (a->error)
		request_answer(r, m, a->error);
}

/* Handle a FORWARD_RESP with an error: the leader has refused a request. */
void raft_handle_refusal(struct raft *r, const struct raft_msg *m)
{
	struct raft_request *q;
	u32 i;

	if (m->error > RAFT_MAX_ERRNO)
		return;
	for (i = 0; i < RAFT_REQ_KINDS; i++) {
		q = &r->admin.requests[i];
		if (!q->active || q->serial != m->serial || q->logged)
			continue;
		if (i == RAFT_REQ_TRANSFER)
			transfer_done(r, -(int)m->error);
		else
			change_done(r, q, -(int)m->error);
		if (m->silent_config == r->members.conf.index)
			r->up->change_silent = (u32)m->silent_map;
	}
}

/*
 * Return the RAFT_ENTRY_CHANGE of request @serial, for encoding an outgoing FORWARD, or NULL if
 * there is none. The entry is valid until the next step.
 */
const struct raft_entry *raft_admin_request_entry(const struct raft *r, u64 serial)
{
	u32 i;

	for (i = 0; i < RAFT_REQ_KINDS; i++)
		if (r->admin.requests[i].active && r->admin.requests[i].serial == serial &&
		    r->admin.requests[i].change.payload)
			return &r->admin.requests[i].change;
	return NULL;
}

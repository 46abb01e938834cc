// SPDX-License-Identifier: GPL-2.0
/*
 * admin_request.c - membership changes and transfers that are asked at any node.
 *
 * A node passes a request on to its leader, and repeats it until there is an answer.  Datagrams get
 * lost, and the leader knows a copy by its number.  Unlike a proposal, a request never goes to the
 * next leader, because an operator who changes members wants to look first.
 *
 * The leader answers only if it refuses.  The origin sees the outcome of a change in its own log,
 * because each configuration names its request.  If it applies an entry of a later term, and has
 * seen nothing of the change, the change is lost with the term (trap 60).  A node that was removed
 * cannot see in its log whether it will come back, so the leader tells it.  The outcome of a
 * transfer is the next leader.
 *
 * Owns raft.requests: one request of each kind at a time.
 *
 * Runs in the thread that steps the core, unless a function says otherwise.
 */
#include "raft_env.h"
#include "internal.h"

#define RAFT_MAX_ERRNO	4095

static struct raft_request *transfer_of(struct raft *r)
{
	return &r->admin.requests[RAFT_REQ_TRANSFER];
}

/* Taking back must be possible while a change is under way. */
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

/**
 * raft_admin_request_change() - a RAFT_EV_CHANGE
 * @r: the core
 * @c: the change
 */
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

/**
 * raft_admin_request_transfer() - a RAFT_EV_TRANSFER
 * @r: the core
 * @target: node id, 0 for the best
 */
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

/* Only to the leader of the term in which it was asked. */
static void forward_request(struct raft *r, struct raft_request *q, struct raft_msg *m)
{
	if (!q->active || q->logged || r->role == RAFT_LEADER || !r->leader ||
	    q->term != r->term || r->now < q->retry_at)
		return;
	m->type = RAFT_MSG_FORWARD;
	m->to = r->leader;
	m->term = r->term;
	m->serial = q->serial;
	raft_outbox_send(r, m);
	q->retry_at = r->now + 2 * r->cfg.heartbeat;
}

/**
 * raft_admin_request_advance() - pass requests on, and give up on a transfer
 * @r: the core
 *
 * Context: at the end of a step.
 */
void raft_admin_request_advance(struct raft *r)
{
	struct raft_msg change = { .flags = RAFT_MSG_CHANGE, .n_entries = 1 };
	struct raft_msg transfer = {
		.flags = RAFT_MSG_TRANSFER,
		.target = transfer_of(r)->target,
	};

	forward_request(r, &r->admin.requests[RAFT_REQ_CHANGE], &change);
	forward_request(r, &r->admin.requests[RAFT_REQ_ABORT], &change);
	forward_request(r, transfer_of(r), &transfer);
	if (transfer_of(r)->active && r->now >= transfer_of(r)->deadline)
		transfer_done(r, -ETIMEDOUT);
}

/**
 * raft_admin_request_forgotten() - this node goes on as a later boot
 * @r: the core
 *
 * The leader knows what was asked by the boot before.  If that was asked again it would be
 * refused, as there is nothing left to do.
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

/**
 * raft_admin_request_deadline() - when must raft_admin_request_advance() be called again?
 * @r: the core
 *
 * Return: absolute ns, U64_MAX if not.
 */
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

/**
 * raft_admin_request_leader() - a leader became known
 * @r: the core
 * @leader: its id
 * @term: the term in which it leads, which may be over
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

/**
 * raft_admin_request_logged() - a configuration was appended to the own log
 * @r: the core
 * @e: its entry
 */
void raft_admin_request_logged(struct raft *r, const struct raft_entry *e)
{
	u32 i;

	for (i = 0; i < RAFT_REQ_KINDS; i++)
		if (is_own(r, &r->admin.requests[i], e))
			r->admin.requests[i].logged = true;
}

/* Of joint ones and of nodes that catch up another entry tells the end. */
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

/**
 * raft_admin_request_applied() - an entry is applied: is a change decided?
 * @r: the core; r->members.applied is up to date
 * @e: the entry
 *
 * Context: in the order of the log.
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

/**
 * raft_admin_request_installed() - a snapshot has replaced the log
 * @r: the core; r->snap.image is that of the snapshot
 * @before: index of the configuration that was applied last before
 *
 * The snapshot has only the last configuration.  If that one is newer than @before and comes from
 * another request, the outcome of a change of this node is unknown.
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
	raft_outbox_send(r, &out);
}

/**
 * raft_admin_request_refuse() - a change that a leader has taken will not be
 * @r: the core, the leader
 * @origin: node that asked for it
 * @incarnation: its boot
 * @serial: the number of its request
 * @error: why
 *
 * Another node asks again as long as it sees nothing in its log, and hears it then.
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

/**
 * raft_handle_request() - FORWARD of a change or transfer
 * @r: the core
 * @p: the sender: a member, or one that was removed and does not know it yet
 * @m: the message; its entry, if it has one, is a RAFT_ENTRY_CHANGE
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

/**
 * raft_handle_refusal() - FORWARD_RESP with an error: the leader refuses a request
 * @r: the core
 * @m: the message
 */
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
	}
}

/**
 * raft_admin_request_entry() - the change in a FORWARD that was sent
 * @r: the core
 * @serial: number of the request
 *
 * Context: before the next step.
 * Return: its RAFT_ENTRY_CHANGE, NULL if there is none.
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

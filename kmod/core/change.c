// SPDX-License-Identifier: GPL-2.0
/*
 * change.c - membership changes on the leader (Raft 6, thesis 4).
 *
 * A leader makes one change at a time, and only after it has committed an entry of its own term
 * (dissertation errata, pitfalls 20, 21). A single entry can add, remove, promote or
 * demote one node, because every old majority then overlaps every new majority (thesis 4.1). A
 * change to several nodes goes through a joint configuration, which the leader leaves automatically
 * once it is committed (thesis 4.3, pitfall 26). A new voter starts as a learner until it has
 * caught up (thesis 4.2.1, pitfall 29).
 *
 * A leader can abort an uncommitted change of its own term by appending the previous configuration
 * again, even if it cannot reach a majority of the new configuration. This is safe because a leader
 * of a later term also needs a majority of the old configuration, and that majority would keep this
 * leader from committing the abort. A later leader must not abort the change: the entry may be
 * committed without that leader knowing, and further changes may be based on the entry.
 */
#include "raft_env.h"
#include "internal.h"

#define CATCH_UP_ROUNDS		10	/* thesis 4.2.1 */
/* A promotion is given up after this many election timeouts without progress. */
#define CATCH_UP_TIMEOUTS	50
/* A change needs log space for its own entry, the entry that completes it, and one spare. */
#define CHANGE_ENTRIES		3

/* Like raft_member_of(), but the result may be modified. */
static struct raft_member *find_member(struct raft_membership *c, u32 id)
{
	return (struct raft_member *)raft_member_of(c, id);
}

static int insert_member(struct raft_membership *c, const struct raft_member *m,
			 u32 flags)
{
	u32 i;

	if (c->n == RAFT_MAX_NODES)
		return -E2BIG;
	for (i = c->n++; i && c->m[i - 1].id > m->id; i--)
		c->m[i] = c->m[i - 1];
	c->m[i] = *m;
	c->m[i].flags = flags;
	return 0;
}

static void drop_member(struct raft_membership *c, struct raft_member *m)
{
	u32 i = (u32)(m - c->m);

	for (c->n--; i < c->n; i++)
		c->m[i] = c->m[i + 1];
	memset(&c->m[c->n], 0, sizeof(c->m[0]));
}

static bool is_learner(const struct raft_member *m)
{
	return m->flags & RAFT_MEMBER_LEARNER;
}

/* A node that has all committed entries can become a voter without delaying the next commit. */
static bool caught_up(struct raft *r, u32 id)
{
	const struct raft_peer *p = raft_peer_member(r, id);

	return p && (p == r->self || p->match >= r->commit);
}

static int add_voter(struct raft *r, struct raft_membership *c,
		     const struct raft_member *m, bool joint)
{
	struct raft_member *old = find_member(c, m->id);

	if (old && !is_learner(old))
		return -EEXIST;
	if (!old)
		return insert_member(c, m, joint ? 0 : RAFT_MEMBER_LEARNER |
						       RAFT_MEMBER_PROMOTE);
	if (joint || caught_up(r, m->id))
		old->flags = 0;
	else
		old->flags |= RAFT_MEMBER_PROMOTE | RAFT_MEMBER_KEEP;
	return 0;
}

/*
 * A witness is a voter that stores no commands. An existing member already stores commands, so it
 * must be removed before it can become a witness.
 */
static int add_witness(struct raft_membership *c, const struct raft_member *m,
		       bool joint)
{
	if (find_member(c, m->id))
		return -EEXIST;
	return insert_member(c, m, RAFT_MEMBER_WITNESS |
				   (joint ? 0 : RAFT_MEMBER_LEARNER |
						RAFT_MEMBER_PROMOTE));
}

static int promote_member(struct raft *r, struct raft_member *old)
{
	if (!old)
		return -ENOENT;
	if (!is_learner(old))
		return -EINVAL;
	if (!caught_up(r, old->id))
		return -EAGAIN;
	old->flags = 0;
	return 0;
}

/* In a joint change, the demoted node still votes in C_old. */
static int demote_member(struct raft_member *old, bool joint)
{
	if (!old)
		return -ENOENT;
	if (is_learner(old) || old->flags & RAFT_MEMBER_WITNESS)
		return -EINVAL;
	old->flags = RAFT_MEMBER_LEARNER | (joint ? RAFT_MEMBER_OLD : 0);
	return 0;
}

static int remove_member(struct raft_membership *c, struct raft_member *old,
			 bool joint)
{
	if (!old)
		return -ENOENT;
	/* In a joint change, the node stays listed, and a voter still votes in C_old. */
	if (joint)
		old->flags |= RAFT_MEMBER_GONE;
	else
		drop_member(c, old);
	return 0;
}

static int apply_item(struct raft *r, struct raft_membership *c,
		      const struct raft_change_item *item, bool joint)
{
	struct raft_member *old = find_member(c, item->m.id);

	switch (item->op) {
	case RAFT_OP_ADD_LEARNER:
		return old ? -EEXIST :
			     insert_member(c, &item->m, RAFT_MEMBER_LEARNER);
	case RAFT_OP_ADD_VOTER:
		return add_voter(r, c, &item->m, joint);
	case RAFT_OP_JOIN:
		/* A join request may be stale, so it must not change an existing member's role. */
		if (old)
			return -EEXIST;
		return add_voter(r, c, &item->m, joint);
	case RAFT_OP_ADD_WITNESS:
		return add_witness(c, &item->m, joint);
	case RAFT_OP_PROMOTE:
		return promote_member(r, old);
	case RAFT_OP_DEMOTE:
		return demote_member(old, joint);
	case RAFT_OP_REMOVE:
		return remove_member(c, old, joint);
	case RAFT_OP_ADDRESS:
		if (!old)
			return -ENOENT;
		memcpy(old->addr, item->m.addr, sizeof(old->addr));
		return 0;
	case RAFT_OP_ABORT:
		break;
	}
	return -EINVAL;
}

static bool has_voter(const struct raft_membership *c)
{
	u32 i;

	for (i = 0; i < c->n; i++)
		if (!(c->m[i].flags & (RAFT_MEMBER_LEARNER | RAFT_MEMBER_GONE)))
			return true;
	return false;
}

/*
 * Return the node that a non-joint change removes, or 0. The entry records this id for nodes that
 * do not know the previous configuration; see image_apply.c. A joint configuration needs
 * no such record, because it still lists the nodes being removed.
 */
static u32 left_at_once(const struct raft_change *change)
{
	const struct raft_change_item *item = &change->item[0];

	if (change->joint || item->op != RAFT_OP_REMOVE)
		return 0;
	return item->m.id;
}

/*
 * Does the address of an added or moved node belong to another member? The node would then be
 * unreachable. Reusing the address of a departing member is allowed. RAFT_OP_JOIN is not checked,
 * because the joining node has proved that it listens on the address.
 */
static bool address_taken(const struct raft_membership *c, const struct raft_change_item *item)
{
	const struct raft_member *m = raft_member_of(c, item->m.id);
	u32 i;

	switch (item->op) {
	case RAFT_OP_ADD_LEARNER:
	case RAFT_OP_ADD_VOTER:
	case RAFT_OP_ADD_WITNESS:
	case RAFT_OP_ADDRESS:
		break;
	default:
		return false;
	}
	for (i = 0; m && i < c->n; i++)
		if (&c->m[i] != m && !(c->m[i].flags & RAFT_MEMBER_GONE) &&
		    !memcmp(c->m[i].addr, m->addr, RAFT_ADDR_BYTES))
			return true;
	return false;
}

/* Apply @change to a copy of the current configuration, and store the result in @c. */
static int build_config(struct raft *r, const struct raft_change *change,
			struct raft_membership *c)
{
	u32 i;
	int err;

	*c = r->members.conf;
	c->result = RAFT_CHANGE_DONE;
	c->subject = left_at_once(change);
	for (i = 0; change->joint && i < c->n; i++)
		if (!is_learner(&c->m[i]))
			c->m[i].flags |= RAFT_MEMBER_OLD;
	for (i = 0; i < change->n; i++) {
		err = apply_item(r, c, &change->item[i], change->joint);
		if (err)
			return err;
	}
	/* Two nodes that have swapped addresses share one of them until both changes are logged. */
	for (i = 0; !change->verified && i < change->n; i++)
		if (address_taken(c, &change->item[i]))
			return -EADDRINUSE;
	return has_voter(c) && raft_witnesses_fit(c->m, c->n) ? 0 : -EDOM;
}

/* Append configuration @c to the log. It takes effect immediately. */
static int append_config(struct raft *r, const struct raft_membership *c, u32 origin,
			 u64 incarnation, u64 serial)
{
	struct raft_entry e = {
		.type = RAFT_ENTRY_CONFIG,
		.term = r->term,
		.origin = origin,
		.incarnation = incarnation,
		.serial = serial,
		.payload = r->members.spare_payload,
		.len = RAFT_CONFIG_BYTES,
	};
	struct raft_membership now;

	if (!e.payload)
		return -ENOMEM;
	raft_membership_encode(c, raft_payload_bytes(e.payload));
	if (!raft_append_local(r, &e))
		return -ENOSPC;
	now = *c;
	now.index = r->log.last;
	raft_membership_use(r, &now);
	raft_admin_request_logged(r, &e);
	/* The log has a reference of its own. */
	r->members.spare_payload = NULL;
	raft_payload_put(e.payload);
	r->lead.uncommitted_bytes += e.len;
	return 0;
}

/* Cancel a promotion. The node is removed, unless it was a learner before the promotion began. */
static void end_promotion(struct raft_membership *c, struct raft_member *m)
{
	if (m->flags & RAFT_MEMBER_KEEP)
		m->flags = RAFT_MEMBER_LEARNER;
	else
		drop_member(c, m);
}

static struct raft_member *find_promoted(struct raft_membership *c)
{
	u32 i;

	for (i = 0; i < c->n; i++)
		if (c->m[i].flags & RAFT_MEMBER_PROMOTE)
			return &c->m[i];
	return NULL;
}

/* Build the configuration that aborts the current change. See the top of this file. */
static int abort_change(struct raft *r, struct raft_membership *c)
{
	struct raft_member *m;

	if (r->members.pending.conf.n) {
		*c = r->members.conf;
	} else if (r->members.conf.index > r->commit) {
		if (raft_log_term(&r->log, r->members.conf.index) != r->term ||
		    r->applied < r->commit)
			return -EAGAIN;
		/* The entry that leaves a joint configuration cannot be aborted. */
		if (raft_is_joint(&r->members.applied))
			return -EBUSY;
		/*
		 * Allow only one uncommitted abort. raft_may_campaign() looks back just one
		 * configuration to find out whether a node was a voter.
		 */
		if (r->members.conf.result == RAFT_CHANGE_ABORTED)
			return -EAGAIN;
		*c = r->members.applied;
	} else {
		*c = r->members.conf;
		/* A committed joint configuration must be completed; it cannot be aborted. */
		if (!find_promoted(c))
			return raft_is_joint(c) ? -EBUSY : -ENOENT;
	}
	m = find_promoted(c);
	if (m)
		end_promotion(c, m);
	c->result = RAFT_CHANGE_ABORTED;
	c->subject = 0;
	return 0;
}

static int may_change(const struct raft *r)
{
	if (!raft_leader_confirmed(r))
		return -EAGAIN;
	if (r->lead.transfer.target || r->members.pending.conf.n)
		return -EBUSY;
	if (r->members.conf.index > r->commit || raft_is_joint(&r->members.conf) ||
	    r->members.promote)
		return -EBUSY;
	return 0;
}

/*
 * Stop waiting for the new voters of a joint change (pending_voters.c). If @error is set, report it
 * to the requesting node.
 */
static void end_pending(struct raft *r, int error)
{
	const struct raft_pending_voters w = r->members.pending;

	if (!w.conf.n)
		return;
	raft_pending_voters_clear(r);
	if (error)
		raft_admin_request_refuse(r, w.origin, w.incarnation, w.serial, error);
}

static void advance_pending(struct raft *r)
{
	const struct raft_pending_voters *w = &r->members.pending;
	int err = raft_pending_voters_ready(r);

	if (!err)
		err = raft_live_quorum_check(r, w);
	if (!err)
		err = append_config(r, &w->conf, w->origin, w->incarnation, w->serial);
	/* If memory is short, retry in the next step. */
	if (err != -EAGAIN && err != -ENOMEM)
		end_pending(r, err);
}

/*
 * Start a well-formed @change on this leader. @origin, @incarnation and @serial identify the
 * request. Returns 0, or one of the errors listed at raft_update.change_result.
 */
int raft_change_execute(struct raft *r, const struct raft_change *change,
			u32 origin, u64 incarnation, u64 serial)
{
	struct raft_pending_voters w = {
		.origin = origin,
		.incarnation = incarnation,
		.serial = serial,
		.force = change->force,
	};
	bool aborts = change->item[0].op == RAFT_OP_ABORT;
	int err;

	if (aborts) {
		err = abort_change(r, &w.conf);
	} else {
		err = may_change(r);
		if (!err)
			err = build_config(r, change, &w.conf);
	}
	if (err)
		return err;
	if (CHANGE_ENTRIES * raft_append_cost(r, RAFT_CONFIG_BYTES) > r->step.log_room)
		return -ENOSPC;
	if (change->joint && raft_pending_voters_await(r, &w))
		return 0;
	err = aborts ? 0 : raft_live_quorum_check(r, &w);
	if (err)
		return err;
	err = append_config(r, &w.conf, origin, incarnation, serial);
	if (aborts && !err)
		end_pending(r, -ECANCELED);
	return err;
}

/*
 * Append @c, the configuration that ends a joint phase or a promotion. The new entry names the same
 * request as the entry that began the change.
 */
static void follow_up(struct raft *r, const struct raft_membership *c)
{
	const struct raft_entry *e = raft_log_entry(&r->log, r->members.conf.index);

	/* If the append fails for lack of memory or disk space, the next step retries it. */
	if (e)
		append_config(r, c, e->origin, e->incarnation, e->serial);
	else if (r->members.conf.index && r->members.conf.index == r->snap.image.conf.index)
		append_config(r, c, r->snap.image.origin, r->snap.image.incarnation,
			      r->snap.image.serial);
	else
		append_config(r, c, 0, 0, 0);
}

static void leave_joint(struct raft *r)
{
	struct raft_membership c = r->members.conf;
	u32 i;

	c.result = RAFT_CHANGE_DONE;
	for (i = c.n; i--;) {
		if (c.m[i].flags & RAFT_MEMBER_GONE)
			drop_member(&c, &c.m[i]);
		else
			c.m[i].flags &= ~RAFT_MEMBER_OLD;
	}
	follow_up(r, &c);
}

static void end_catch_up(struct raft *r, enum raft_change_result result)
{
	struct raft_membership c = r->members.conf;
	struct raft_member *m = find_member(&c, r->members.promote);

	if (!m)
		return;
	c.result = result;
	if (result == RAFT_CHANGE_DONE) {
		m->flags &= RAFT_MEMBER_WITNESS;
	} else {
		c.subject = m->id;
		end_promotion(&c, m);
	}
	follow_up(r, &c);
}

static void begin_catch_up(struct raft *r, u32 round)
{
	r->members.catch_up.round = round;
	r->members.catch_up.target = r->log.last;
	r->members.catch_up.since = r->now;
}

/*
 * Catch up a learner in rounds. Each round replicates the entries that the leader had when the
 * round began. Once a round takes less than an election timeout, the learner is promoted: it can no
 * longer delay commits by more than an election would (thesis 4.2.1).
 */
static void catch_up(struct raft *r)
{
	struct raft_catch_up *cu = &r->members.catch_up;
	const struct raft_peer *p = raft_peer_member(r, r->members.promote);

	if (!p)
		return;
	if (cu->id != p->id) {
		memset(cu, 0, sizeof(*cu));
		cu->id = p->id;
		cu->progress = r->now;
		begin_catch_up(r, 1);
	}
	if (p->match > cu->match) {
		cu->match = p->match;
		cu->progress = r->now;
	}
	/* Receiving a snapshot also counts as progress, since it can take long (pitfall 47). */
	cu->progress = max(cu->progress, p->snap.progress_at);
	if (p->match < cu->target) {
		if (r->now - cu->progress >
		    CATCH_UP_TIMEOUTS * r->cfg.election_timeout)
			end_catch_up(r, RAFT_CHANGE_GIVEN_UP);
	} else if (r->now - cu->since < r->cfg.election_timeout) {
		end_catch_up(r, RAFT_CHANGE_DONE);
	} else if (cu->round == CATCH_UP_ROUNDS) {
		end_catch_up(r, RAFT_CHANGE_TOO_SLOW);
	} else {
		begin_catch_up(r, cu->round + 1);
	}
}

/*
 * Step down, because the committed configuration no longer has this leader as a voter
 * (thesis 4.2.2, pitfall 23). TIMEOUT_NOW saves the best successor from waiting for its election
 * timeout.
 */
static void step_down(struct raft *r)
{
	struct raft_msg m = {
		.type = RAFT_MSG_TIMEOUT_NOW,
		.term = r->term,
		.to = raft_transfer_best(r),
	};

	if (m.to)
		raft_outbox_send(r, &m);
	r->election.handover = m.to;
	raft_become_follower(r, r->term, 0);
}

/* Advance the membership change in progress. A leader calls this in every step. */
void raft_change_lead(struct raft *r)
{
	if (!r->members.promote)
		r->members.catch_up.id = 0;
	if (r->members.conf.index > r->commit || !raft_leader_confirmed(r))
		return;
	if (raft_is_joint(&r->members.conf))
		leave_joint(r);
	else if (!raft_peer_votes(r->self))
		step_down(r);
	else if (r->members.promote)
		catch_up(r);
	else if (r->members.pending.conf.n)
		advance_pending(r);
}

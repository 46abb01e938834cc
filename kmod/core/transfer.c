// SPDX-License-Identifier: GPL-2.0
/*
 * transfer.c - a leader hands over (thesis 3.10, traps 38, 39, 43).
 *
 * The leader brings the target up to date, takes no new entries meanwhile (proposals
 * wait), and tells the target to campaign at once, again and again until it does.
 * After one election timeout it goes on leading.  From the first such message on it has
 * no lease in this term: the campaign of the target does not respect one, however late
 * it comes.
 *
 * A leader hands over by itself, too: to a voter with a higher priority, and when it
 * lacks something that members need of it.
 *
 * Runs in the thread that steps the core, unless a function says otherwise.
 */
#include "raft_env.h"
#include "internal.h"

/* Election timeouts until a voter is told again to lead: at first, and at most. */
#define OFFER_BACKOFF	16
#define OFFER_BACKOFF_MAX	4096

/* Unanswered questions after which a voter is taken for an older version. */
#define OFFERS_UNANSWERED	2

/* Entries that a target may lack; more would take longer than it may. */
static u64 max_lag(const struct raft *r)
{
	return (u64)r->cfg.max_inflight * r->cfg.max_batch;
}

/* A witness has nothing to lead with. */
static bool may_lead(const struct raft_peer *p)
{
	return raft_peer_votes(p) &&
	       !(p->flags & (RAFT_MEMBER_GONE | RAFT_MEMBER_WITNESS));
}

/* Could it lead soon? */
static bool is_ready(const struct raft *r, const struct raft_peer *p)
{
	return p != r->self && may_lead(p) && raft_peer_heard(r, p) && !p->wanted_index &&
	       p->state == RAFT_REPLICATE &&
	       r->log.last - p->match <= max_lag(r);
}

/* The highest priority, then the longest log. */
static bool is_better(const struct raft_peer *p, const struct raft_peer *than)
{
	return p->priority != than->priority ? p->priority > than->priority :
					       p->match > than->match;
}

/**
 * raft_transfer_best() - the best next leader, of the nodes that could lead soon
 * @r: the core, a leader
 *
 * Return: node id, 0 if there is none.
 */
u32 raft_transfer_best(struct raft *r)
{
	struct raft_peer *p, *best = NULL;

	raft_for_each_peer(r, p) {
		if (is_ready(r, p) && (!best || is_better(p, best)))
			best = p;
	}
	return best ? best->id : 0;
}

static int target_error(struct raft *r, u32 target)
{
	const struct raft_peer *p = raft_peer_member(r, target);

	if (!p)
		return -ENOENT;
	if (!may_lead(p))
		return -EINVAL;
	return is_ready(r, p) ? 0 : -EAGAIN;
}

/**
 * raft_transfer_begin() - hand over from now on
 * @r: the core, a leader
 * @target: node id, not this one; 0 for the best
 *
 * A second request for the same target joins the first and does not extend it.
 *
 * Return: 0, or -ENOENT, -EINVAL, -EAGAIN, -EBUSY: see
 *	raft_update.transfer_result.
 */
int raft_transfer_begin(struct raft *r, u32 target)
{
	struct raft_transfer *t = &r->lead.transfer;
	int err;

	if (t->target)
		return !target || target == t->target ? 0 : -EBUSY;
	if (!target) {
		target = raft_transfer_best(r);
		if (!target)
			return -EAGAIN;
	}
	err = target_error(r, target);
	if (err)
		return err;
	memset(t, 0, sizeof(*t));
	t->target = target;
	t->deadline = r->now + r->cfg.election_timeout;
	r->step.state_changed = true;
	return 0;
}

static void give_up_transfer(struct raft *r)
{
	memset(&r->lead.transfer, 0, sizeof(r->lead.transfer));
	r->step.state_changed = true;
}

/**
 * raft_transfer_check() - is the transfer still wanted?
 * @r: the core
 *
 * It ends with its deadline, and when its target must not lead any more.
 */
void raft_transfer_check(struct raft *r)
{
	const struct raft_transfer *t = &r->lead.transfer;
	const struct raft_peer *p;

	if (!t->target)
		return;
	p = raft_peer_member(r, t->target);
	if (r->role != RAFT_LEADER || !p || !raft_peer_votes(p) || r->now >= t->deadline)
		give_up_transfer(r);
}

/* Has the target all, so that it can be told to campaign? */
static bool target_caught_up(const struct raft *r)
{
	const struct raft_peer *p;

	raft_for_each_peer(r, p)
		if (p->id == r->lead.transfer.target)
			return p->member && p->match >= r->log.last;
	return false;
}

/**
 * raft_transfer_advance() - tell the target to campaign when it is up to date
 * @r: the core, a leader
 *
 * The message may be lost and nothing answers it (trap 39).
 *
 * Context: at the end of a step.
 */
void raft_transfer_advance(struct raft *r)
{
	struct raft_transfer *t = &r->lead.transfer;
	struct raft_msg m = {
		.type = RAFT_MSG_TIMEOUT_NOW,
		.to = t->target,
		.term = r->term,
	};

	if (!t->target || (t->sent && r->now < t->retry_at))
		return;
	if (!target_caught_up(r))
		return;
	raft_outbox_send(r, &m);
	t->sent = true;
	t->retry_at = r->now + r->cfg.heartbeat;
	r->lead.lease_off = true;
}

/**
 * raft_transfer_deadline() - when the leader must next act on the transfer
 * @r: the core, a leader
 *
 * A target that fell behind after it was told needs no deadline: it is told again when it answers.
 *
 * Return: ns, U64_MAX if never.
 */
u64 raft_transfer_deadline(const struct raft *r)
{
	const struct raft_transfer *t = &r->lead.transfer;

	if (!t->target)
		return U64_MAX;
	if (!t->sent || !target_caught_up(r))
		return t->deadline;
	return min(t->deadline, t->retry_at);
}

/*
 * Hand over to a voter, and then leave it alone for a pause.  The pause doubles each
 * time, unless all went well for as long as the last one.
 */
static void begin_offered(struct raft *r, struct raft_peer *p)
{
	u64 first = OFFER_BACKOFF * r->cfg.election_timeout;

	if (raft_transfer_begin(r, p->id))
		return;
	if (r->now >= p->offer.next_at + p->offer.backoff)
		p->offer.backoff = 0;
	p->offer.backoff = min(max(2 * p->offer.backoff, first),
			       OFFER_BACKOFF_MAX * r->cfg.election_timeout);
	p->offer.next_at = r->now + p->offer.backoff;
	p->offer.count = 0;
}

/* A request for a transfer to @id without a caller, so it has no number. */
static void send_offer(struct raft *r, u32 to, u32 id)
{
	struct raft_msg m = {
		.type = RAFT_MSG_FORWARD,
		.flags = RAFT_MSG_TRANSFER,
		.to = to,
		.term = r->term,
		.target = id,
	};

	raft_outbox_send(r, &m);
}

/* Ask them in turn; the best one first. */
static bool is_next(const struct raft_peer *p, const struct raft_peer *than)
{
	return p->offer.count != than->offer.count ? p->offer.count < than->offer.count :
					   is_better(p, than);
}

/* The pause holds in any case, or two unfit leaders would hand over to each other for ever. */
static void offer_lead(struct raft *r, bool unfit)
{
	struct raft_peer *p, *next = NULL;

	/* A change that waits would end with this leader. */
	if (r->lead.transfer.target || r->members.pending.conf.n)
		return;
	raft_for_each_peer(r, p) {
		if (!is_ready(r, p) || (!unfit && p->priority <= r->cfg.priority) ||
		    r->now < p->offer.next_at)
			continue;
		if (!next || is_next(p, next))
			next = p;
	}
	if (!next)
		return;
	if (!next->offer.supported && next->offer.count == OFFERS_UNANSWERED) {
		begin_offered(r, next);
		return;
	}
	next->offer.count++;
	send_offer(r, next->id, next->id);
}

/**
 * raft_transfer_offer() - hand over to a better voter, without a request
 * @r: the core, a leader
 * @unfit: any voter that could lead is better; else only one with a higher priority
 *
 * Such a voter may reach the leader but no majority.  If it were told to campaign, there would be
 * no leader until it has lost, and then the same would happen again.  So the leader asks it first,
 * and it answers if it could lead.  Older nodes do not understand the question, and are told at
 * once.
 */
void raft_transfer_offer(struct raft *r, bool unfit)
{
	if (raft_leader_confirmed(r))
		offer_lead(r, unfit);
}

/**
 * raft_transfer_fetch_failed() - what a member lacks cannot be read here for some time
 * @r: the core, a leader
 *
 * If that member is needed for a majority, this leader has not committed anything, and
 * never will.
 */
void raft_transfer_fetch_failed(struct raft *r)
{
	offer_lead(r, true);
}

/**
 * raft_transfer_accept() - this node could lead, as its leader wanted to know
 * @r: the core, a follower
 *
 * It is said once: the leader asks again.
 */
void raft_transfer_accept(struct raft *r)
{
	send_offer(r, r->leader, r->cfg.id);
}

/**
 * raft_handle_offer() - FORWARD of a transfer without a number: no caller waits for it
 * @r: the core
 * @p: the sender
 * @m: the message: from the leader a question, and from another node the answer
 */
void raft_handle_offer(struct raft *r, struct raft_peer *p,
		       const struct raft_msg *m)
{
	if (m->term != r->term)
		return;
	if (r->role == RAFT_FOLLOWER && m->from == r->leader &&
	    m->target == r->cfg.id)
		raft_election_trial_prevote(r);
	if (r->role == RAFT_LEADER && m->target == p->id && p->offer.count)
		begin_offered(r, p);
}

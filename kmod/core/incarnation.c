// SPDX-License-Identifier: GPL-2.0
/*
 * incarnation.c - a node goes on as if it had booted again.
 *
 * The incarnation names a boot, and other nodes hear only the latest boot of a node.
 * Its proposals are numbered from 1, and what does not go on from there is a copy
 * (dedup.c).  Two things would make a boot unheard for ever:
 *   - A new log takes its incarnation from the date.  If the clock is behind, the
 *     others know a later boot of the node, from before it lost its log.
 *   - A node was removed and comes back in the same boot, and the group has given its
 *     session to another origin.
 *
 * Such a node takes an incarnation above all that it hears of, makes it durable, and
 * begins to count anew.  As after a crash, it cannot know what became of the proposals
 * and requests that wait then.
 *
 * Owns raft.cfg.incarnation and raft.renewal.
 *
 * Runs in the thread that steps the core, unless a function says otherwise.
 */
#include "raft_env.h"
#include "internal.h"

/*
 * After a boot of a lost log, the next number may belong to a boot that this node never heard of.
 * So it skips up to 18 minutes, at random.  After its own boot it skips nothing.  That would put
 * it ahead of the date, and a new log with a correct clock would look like an earlier boot.
 */
static void renew_incarnation(struct raft *r, u64 above)
{
	u64 more = above > r->cfg.incarnation ? r->random >> 24 : 0;

	/* What is absurd no log could be recovered with. */
	if (!(above >> 61) && r->renewal.incarnation <= above)
		r->renewal.incarnation = above + 1 + more;
}

/**
 * raft_incarnation_heard() - somebody speaks to this node: to which boot of it?
 * @r: the core
 * @m: the message
 *
 * With entries in its log it is the latest one.  If others know a later one, another machine
 * has its id, and may have voted: this one must not be heard again.
 */
void raft_incarnation_heard(struct raft *r, const struct raft_msg *m)
{
	if (m->to_inc > r->cfg.incarnation && !r->log.last)
		renew_incarnation(r, m->to_inc);
}

/**
 * raft_incarnation_check() - can what this boot proposes ever be applied?
 * @r: the core; it has waited for that in vain, or a configuration is applied
 *
 * Not if its session is that of a later boot, or has forgotten this one.  Nor would an old
 * copy be known as one then.  A change that is under way is known to the leader by this
 * boot, and comes first.
 */
void raft_incarnation_check(struct raft *r)
{
	const struct raft_dedup_record *s = raft_dedup_find(&r->tables, r->cfg.id);
	u64 last = s ? s->incarnation : 0;

	if (last == r->cfg.incarnation || r->admin.requests[RAFT_REQ_CHANGE].active)
		return;
	if (last > r->cfg.incarnation || r->proposals.first > 1 || r->renewal.in_doubt)
		renew_incarnation(r, max(last, r->cfg.incarnation));
}

/**
 * raft_incarnation_persisted() - a batch is durable: does another boot begin?
 * @r: the core
 *
 * Return: true if so: what waits here is to be told, and is counted from 1 again.
 */
bool raft_incarnation_persisted(struct raft *r)
{
	u64 next = r->renewal.incarnation;

	if (next <= r->cfg.incarnation || r->disk.hs.incarnation != next ||
	    r->disk.persisted_seq < r->renewal.seq)
		return false;
	r->cfg.incarnation = next;
	r->self->incarnation = next;
	r->up->flags |= RAFT_UP_INCARNATION;
	r->up->incarnation = next;
	return true;
}

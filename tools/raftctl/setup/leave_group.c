// SPDX-License-Identifier: GPL-2.0
/*
 * leave_group.c - removes the leaving node from the members, and proves that this has committed.
 *
 * RAFT_STATUS_REMOVED is no proof: it appears when the entry is appended, and the next leader may
 * discard that entry.  The proof is the node's own commit index, or else the leader's answer.
 */
#include "join.h"
#include "leave.h"

#include <errno.h>
#include <unistd.h>

#define POLL_US			200000
#define PATIENCE_TIMEOUTS	8
#define PATIENCE_MS_MIN		5000
#define PATIENCE_MS_MAX		60000
#define FORCE_ADVICE		"To discard the node without the group's consent, add --force"

/*
 * Return a deadline that allows for an election, or for the leadership transfer that follows when a
 * service of raftctl lead stops.
 */
static uint64_t deadline(const struct leave *l)
{
	u64 ms = max_t(u64, PATIENCE_TIMEOUTS * (u64)l->snap.st.election_timeout_ms,
		       PATIENCE_MS_MIN);

	return raft_clock_ns() + min_t(u64, ms, PATIENCE_MS_MAX) * RAFT_NS_PER_MS;
}

static bool may_retry(uint64_t end)
{
	usleep(POLL_US);
	return raft_clock_ns() < end;
}

static int running_look(struct leave *l)
{
	const struct raft_ioc_status *st = &l->snap.st;
	int code = ctl_snapshot(l->fd, l->name, &l->snap);

	if (code)
		return code;
	l->n_members = st->n_peers;
	for (unsigned int i = 0; i < l->n_members; i++) {
		l->members[i] = ctl_peer_address(&l->snap.peers[i]);
		l->members[i].flags = l->snap.peers[i].flags;
	}
	/*
	 * Do not trust RAFT_STATUS_REMOVED while the node refills a lost log (@reach is set). The
	 * node then replays old configurations, which may not list it.
	 */
	l->removed = st->state & RAFT_STATUS_REMOVED && !st->reach &&
		     st->commit >= st->config_index;
	return CTL_OK;
}

static void stopped_look(struct leave *l)
{
	struct raft_membership stored;

	stored_members(&l->conf, l->place.log, &stored);
	l->n_members = stored_members_list(&l->conf, &stored, l->members);
	for (unsigned int i = 0; i < l->n_members; i++)
		l->members[i].flags = stored.n ? stored.m[i].flags :
				      l->conf.peers[i].learner ? RAFT_MEMBER_LEARNER :
				      l->conf.peers[i].witness ? RAFT_MEMBER_WITNESS : 0;
}

/* Count the members that have none of the @flags.  Returns 0 unless this node is among them. */
static unsigned int count_with_self(const struct leave *l, uint32_t flags)
{
	bool has_self = false;
	unsigned int n = 0;

	for (const struct raft_ioc_member *m = l->members; m < l->members + l->n_members; m++) {
		if (m->flags & flags)
			continue;
		n++;
		has_self |= m->id == l->conf.node;
	}
	return has_self ? n : 0;
}

static bool is_last_full_voter(const struct leave *l)
{
	return count_with_self(l, RAFT_MEMBER_LEARNER | RAFT_MEMBER_WITNESS) == 1;
}

static bool leader_query(const struct leave *l, struct join *j, struct join_reply *reply)
{
	const struct raft_ioc_member *leader = NULL;

	for (unsigned int i = 0; i < l->n_members && !leader; i++) {
		if (l->members[i].id == l->conf.node)
			continue;
		join_send_query(j, &l->members[i], reply);
		leader = join_member(&reply->group, reply->group.leader);
	}
	if (!leader)
		return false;
	j->via = *leader;
	join_send_query(j, &j->via, reply);
	return reply->group.n && reply->group.leader == reply->group.sender;
}

/*
 * Ask the leader whether this node's removal has committed. A node that was stopped, partitioned or
 * far behind never receives that entry.
 *
 * Absence from the leader's member list is no proof, because the list may be uncommitted. So
 * request the removal again: the leader answers ENOENT only if no change is pending.
 */
static bool leader_confirms(struct leave *l)
{
	struct join j = { .listen.port = l->conf.listen.port, .started_ns = raft_clock_ns() };
	const struct raft_ioc_member *listed;
	struct join_reply reply;
	bool answers, confirms;

	l->lacks_keys = l->lacks_keys || setup_token_from_conf(&l->conf, &j.token);
	answers = !l->lacks_keys && leader_query(l, &j, &reply);
	listed = answers ? join_member(&reply.group, l->conf.node) : NULL;
	l->listed = listed ? *listed : (struct raft_ioc_member){ };
	confirms = answers && !listed && join_send_removal(&j, l->conf.node, &reply) == -ENOENT;
	raft_keyring_wipe(&j.token.ring);
	return confirms;
}

static bool can_ask(const struct raft_ioc_status *st)
{
	return st->state & RAFT_STATUS_MEMBER && st->leader && !st->failed;
}

/* Wait until the node's removal is known to be committed, or the node has a leader to ask. */
static int group_await(struct leave *l, uint64_t end)
{
	int code;

	do {
		code = running_look(l);
		if (code || l->removed || can_ask(&l->snap.st))
			break;
		l->removed = leader_confirms(l);
	} while (!l->removed && may_retry(end));
	return code;
}

static int unknown_explain(const struct leave *l)
{
	ctl_warn("%s: the outcome of node %u's removal is UNKNOWN, so the node keeps running: the others may need it.  Check them with raftctl status, and repeat the command",
		 l->name, l->conf.node);
	return CTL_UNKNOWN;
}

static int last_voter_explain(const struct leave *l)
{
	ctl_warn("%s: node %u is the last voter that stores commands.  To end the group, add --force",
		 l->name, l->conf.node);
	return CTL_FAILED;
}

/* Never advise a start here: the stale copies of a majority would resume a second history. */
static int moved_explain(const struct leave *l)
{
	char address[RAFT_ADDR_STRLEN];

	ctl_warn("%s: the group has node %u at %s, which is not this machine.  If the node has moved there, this is a stale copy that must not run: add --force to discard it",
		 l->name, l->conf.node, ctl_address_text(&l->listed, address));
	ctl_warn("%s: if raftctl top on the leader shows that nothing answers there, remove the node on the leader, and repeat the command",
		 l->name);
	return CTL_FAILED;
}

static int cannot_ask_explain(const struct leave *l)
{
	const struct raft_ioc_status *st = &l->snap.st;

	if (st->state & RAFT_STATUS_REMOVED)
		return unknown_explain(l);
	if (l->listed.id && !raft_addr_is_local(&l->listed))
		return moved_explain(l);
	if (leave_starting_tell(l))
		return CTL_FAILED;
	/* Advise a start only if a leader answers.  Otherwise it could revive a replaced group. */
	if (l->fd < 0 && l->listed.id)
		ctl_warn("%s: node %u is stopped, but is still a member: start it with raftctl up %s, and repeat the command.  If it cannot start, --force discards it, but does not remove it from the group",
			 l->name, l->conf.node, l->name);
	else
		ctl_warn("%s: node %u %s, so it cannot ask for its removal.  " FORCE_ADVICE,
			 l->name, l->conf.node,
			 l->fd < 0 ? "is stopped" : st->failed ? "has failed" :
			 st->state & RAFT_STATUS_MEMBER ? "knows no leader" : "has not joined");
	if (l->listed.id)
		ctl_warn("%s: to leave no dead member behind, run raftctl member remove %s %u on another member, and repeat the command here",
			 l->name, l->name, l->conf.node);
	return CTL_FAILED;
}

/* Check that the node can leave before its services stop, so that a refusal causes no outage. */
int leave_group_check(struct leave *l)
{
	int code = CTL_OK;

	if (l->fd >= 0) {
		code = group_await(l, deadline(l));
	} else {
		stopped_look(l);
		l->removed = leader_confirms(l);
	}
	if (code || l->removed)
		return code;
	if (is_last_full_voter(l))
		return last_voter_explain(l);
	if (can_ask(&l->snap.st) &&
	    ctl_stop_check(l->fd, &l->snap, "remove the dead ones with raftctl member remove"))
		return CTL_FAILED;
	/* ctl_stop_check() also succeeds if the node has lost its leader meanwhile. */
	return can_ask(&l->snap.st) ? CTL_OK : cannot_ask_explain(l);
}

static bool is_transient(uint32_t outcome, int error)
{
	return outcome == RAFT_OUTCOME_ABORTED || error == -EAGAIN || error == -EBUSY ||
	       error == -ENOLINK || error == -ENOTCONN;
}

static bool may_still_commit(const struct leave *l, uint32_t outcome, int error)
{
	const struct raft_ioc_status *st = &l->snap.st;

	if (outcome == RAFT_OUTCOME_UNKNOWN || st->state & RAFT_STATUS_REMOVED)
		return true;
	/*
	 * EBUSY without an outcome means that an earlier request is pending on this node. That
	 * request may be our removal, unless the status shows another membership change.
	 */
	return error == -EBUSY && !outcome && !st->catching_up && st->config_index <= st->commit &&
	       count_with_self(l, RAFT_MEMBER_PROMOTE) == l->n_members;
}

static int refusal_explain(const struct leave *l, const struct raft_ioc_members *result, int error)
{
	int code = ctl_outcome(RAFT_OP_MEMBERS, result->outcome, error, l->name);

	/* Without a witness, EDOM means that the other voters have left since the check. */
	if (error == -EDOM && count_with_self(l, RAFT_MEMBER_WITNESS) == l->n_members)
		return last_voter_explain(l);
	if (error == -EDOM)
		ctl_warn("%s: let a witness leave first", l->name);
	else
		ctl_warn("%s: see raftctl status on the leader.  " FORCE_ADVICE, l->name);
	return code;
}

int leave_group_remove(struct leave *l)
{
	struct raft_ioc_change change = { .op = RAFT_MEMBERS_REMOVE, .member.id = l->conf.node };
	struct raft_ioc_members result;
	uint64_t end = deadline(l);
	int err;

	while (!l->removed) {
		err = raft_ioc_members(l->fd, &change, 1, 0, 0, &result);
		if (!err)
			break;
		if (group_await(l, deadline(l)))
			return CTL_UNKNOWN;
		if (l->removed || (is_transient(result.outcome, err) && may_retry(end)))
			continue;
		if (may_still_commit(l, result.outcome, err))
			return unknown_explain(l);
		return refusal_explain(l, &result, err);
	}
	printf("Removed node %u.\n", l->conf.node);
	return CTL_OK;
}

/* Say what --force means for the other members. */
void leave_group_warn(struct leave *l)
{
	if (l->fd < 0)
		stopped_look(l);
	else if (running_look(l))
		return;
	if (l->removed || count_with_self(l, 0) == 1 || (l->fd < 0 && l->place.left))
		return;
	if (l->snap.st.state & RAFT_STATUS_REMOVED)
		ctl_warn("%s: warning: the removal may be uncommitted, and then the others may lose their quorum",
			 l->name);
	else if (is_last_full_voter(l) || count_with_self(l, RAFT_MEMBER_LEARNER) == 2 ||
		 (l->fd >= 0 && ctl_stop_check(l->fd, &l->snap, "let them leave too")))
		ctl_warn("%s: warning: without node %u, the others have no quorum", l->name,
			 l->conf.node);
	else if (l->conf.node)
		ctl_warn("%s: the others were not told, and may still count node %u for their quorum: see raftctl status on their leader",
			 l->name, l->conf.node);
}

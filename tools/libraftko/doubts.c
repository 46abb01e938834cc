// SPDX-License-Identifier: GPL-2.0 OR MIT
/*
 * doubts.c - the commands in sessions for which this process has got an unknown outcome.
 *
 * A retry without effect does not undo the earlier attempt, so it must not report RAFTKO_NOT_DONE.
 * The table outlives the handles, because programs reopen those.  It has the most recent commands,
 * takes no lock, and is used only after an error.
 */
#include "internal.h"

/* Room for several commands in flight in each of a group's sessions. */
#define DOUBTS		(4 * RAFT_SESSIONS_MAX)
#define SESSION_BITS	0xffffffff00000000ULL

/* A hash of the session, and the low half of the command's number.  0 marks a free element. */
static atomic_uint_least64_t doubts[DOUBTS];
static atomic_uint_least64_t n_added;

static uint64_t doubt_key(const struct raftko *r, uint64_t session, uint64_t number)
{
	uint64_t group = rko_session_digest(r->status.name, strlen(r->status.name));

	return (rko_mix(group, session) & SESSION_BITS) | (uint32_t)number;
}

static bool is_in_doubt(uint64_t key)
{
	for (size_t i = MIN(n_added, DOUBTS); i--;)
		if (doubts[i] == key)
			return true;
	return false;
}

/*
 * Remember an unknown outcome in @reply, or keep a retry unknown.  A lasting error stays
 * RAFTKO_NOT_DONE, because a loop that retries while the outcome is unknown must end.
 */
void rko_doubts_judge(const struct raftko *r, const struct raftko_request *q,
		      struct raftko_reply *reply)
{
	bool is_passing = reply->error == -ETIMEDOUT || rko_is_transient(r, reply->error);
	uint64_t key;

	if (!q->session)
		return;
	key = doubt_key(r, q->session, q->number);
	if (reply->outcome == RAFTKO_UNKNOWN && !is_in_doubt(key))
		doubts[n_added++ % DOUBTS] = key;
	if (reply->outcome == RAFTKO_NOT_DONE && is_passing && !r->error &&
	    !(q->flags & RKO_FIRST_ATTEMPT) && is_in_doubt(key))
		reply->outcome = RAFTKO_UNKNOWN;
}

/* @session is new.  An earlier group of the same name may have had a session with that id. */
void rko_doubts_forget(const struct raftko *r, uint64_t session)
{
	uint64_t key = doubt_key(r, session, 0);

	for (size_t i = MIN(n_added, DOUBTS); i--;)
		if ((doubts[i] & SESSION_BITS) == key)
			doubts[i] = 0;
}

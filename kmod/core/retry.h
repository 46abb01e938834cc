/* SPDX-License-Identifier: GPL-2.0 */
/*
 * retry.h - the retransmission timer of a request without data, such as a read.
 */
#ifndef _RAFT_CORE_RETRY_H
#define _RAFT_CORE_RETRY_H

#include "raft_env.h"
#include "transport/rtt.h"

struct raft_retry {
	struct raft_rtt rtt;	/* Time from the first request to the answer. */
	u64 at;			/* When to repeat the request. */
	u32 backoff;		/* Timeouts since the last answer. */
};

/* A request is being sent. It is small, so it is repeated at least every second @heartbeat. */
static inline void raft_retry_arm(struct raft_retry *t, u64 now, u64 heartbeat)
{
	t->at = now + min(raft_rtt_timeout(&t->rtt) << t->backoff, 2 * heartbeat);
}

/* Must the request be repeated? If so, the timer backs off and runs again. */
static inline bool raft_retry_due(struct raft_retry *t, u64 now, u64 heartbeat)
{
	if (now < t->at)
		return false;
	t->backoff = min(t->backoff + 1, RAFT_BACKOFF_MAX);
	raft_retry_arm(t, now, heartbeat);
	return true;
}

/*
 * The answer has come after @elapsed ns. A late answer may be due to a loss or to a slower path.
 * Capped at the timeout, a single one matters little, while a series raises the timeout quickly.
 */
static inline void raft_retry_answered(struct raft_retry *t, u64 elapsed)
{
	raft_rtt_add(&t->rtt, min(elapsed + 1, raft_rtt_timeout(&t->rtt)));
	t->backoff = 0;
}

#endif /* _RAFT_CORE_RETRY_H */

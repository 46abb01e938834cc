/* SPDX-License-Identifier: GPL-2.0 */
/*
 * rtt.h - the round-trip estimator of RFC 6298. Times are in nanoseconds.
 */
#ifndef _RAFT_TRANSPORT_RTT_H
#define _RAFT_TRANSPORT_RTT_H

#include "raft_env.h"

/* Above RAFT_FRAG_PATIENCE, so that a probe after a timeout makes the peer report its losses. */
#define RAFT_RTO_MIN		3000000ULL
#define RAFT_RTO_INITIAL	100000000ULL	/* before the first sample */
#define RAFT_BACKOFF_MAX	12U		/* doublings of a timeout */

struct raft_rtt {
	u64 latest;		/* The last sample, or 0. */
	u64 smoothed;
	u64 variation;
};

static inline void raft_rtt_add(struct raft_rtt *rtt, u64 sample)
{
	u64 error = max(sample, rtt->smoothed) - min(sample, rtt->smoothed);

	rtt->variation = rtt->latest ? (3 * rtt->variation + error) / 4 : sample / 2;
	rtt->smoothed = rtt->latest ? (7 * rtt->smoothed + sample) / 8 : sample;
	rtt->latest = sample;
}

/* The retransmission timeout. It keeps a margin even on a path without any variation. */
static inline u64 raft_rtt_timeout(const struct raft_rtt *rtt)
{
	u64 margin = max(4 * rtt->variation, rtt->smoothed / 4);

	return rtt->latest ? max_t(u64, rtt->smoothed + margin, RAFT_RTO_MIN) : RAFT_RTO_INITIAL;
}

#endif /* _RAFT_TRANSPORT_RTT_H */

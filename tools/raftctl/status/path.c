// SPDX-License-Identifier: GPL-2.0
/*
 * path.c - describes the network path to a member, for status and top.
 */
#include "status.h"

static double percent_resent(const struct raft_ioc_peer *p, const struct raft_ioc_peer *before)
{
	uint64_t sent = p->sent_bytes, resent = p->resent_bytes;

	/* If a counter has fallen, both were reset. */
	if (before && sent >= before->sent_bytes && resent >= before->resent_bytes) {
		sent -= before->sent_bytes;
		resent -= before->resent_bytes;
	}
	return sent ? 100.0 * resent / sent : 0;
}

/*
 * Describe the transfers to @p since the sample @before, or in total if that is NULL. Returns false
 * if this node sends it no data.
 */
bool ctl_path(const struct raft_ioc_peer *p, const struct raft_ioc_peer *before,
	      char buf[CTL_PATH_LEN])
{
	char rtt[16] = "unknown", window[16], total[16];
	int n;

	if (!p->window_bytes)
		return false;
	if (p->rtt_ns)
		raft_duration_format(p->rtt_ns, rtt, sizeof(rtt));
	raft_size_format(p->window_bytes, window, sizeof(window));
	n = snprintf(buf, CTL_PATH_LEN, "rtt %s, window %s, %.1f%% resent", rtt, window,
		     percent_resent(p, before));
	if (p->snapshot_total) {
		raft_size_format(p->snapshot_total, total, sizeof(total));
		snprintf(buf + n, CTL_PATH_LEN - n, ", snapshot %llu%% of %s",
			 (unsigned long long)(100 * p->snapshot_acked / p->snapshot_total), total);
	}
	return true;
}

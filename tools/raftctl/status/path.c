// SPDX-License-Identifier: GPL-2.0
/*
 * path.c - describes the network path to a member, for status and top.
 */
#include "status.h"

/* Describe the transfers to @p. Returns false if this node sends it no data. */
bool ctl_path(const struct raft_ioc_peer *p, char buf[CTL_PATH_LEN])
{
	char rtt[16] = "unknown", window[16], total[16];
	int n;

	if (!p->window_bytes)
		return false;
	if (p->rtt_ns)
		raft_duration_format(p->rtt_ns, rtt, sizeof(rtt));
	raft_size_format(p->window_bytes, window, sizeof(window));
	n = snprintf(buf, CTL_PATH_LEN, "rtt %s, window %s, %.1f%% resent", rtt, window,
		     p->sent_bytes ? 100.0 * p->resent_bytes / p->sent_bytes : 0);
	if (p->snapshot_total) {
		raft_size_format(p->snapshot_total, total, sizeof(total));
		snprintf(buf + n, CTL_PATH_LEN - n, ", snapshot %llu%% of %s",
			 (unsigned long long)(100 * p->snapshot_acked / p->snapshot_total), total);
	}
	return true;
}

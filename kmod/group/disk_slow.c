// SPDX-License-Identifier: GPL-2.0
/*
 * disk_slow.c - detects a disk that stays slow.  The node reports it, and keeps running.
 */
#include <linux/ktime.h>

#include "disk_slow.h"
#include "owner.h"
#include "wal/raft_wal.h"

/*
 * Each slow write adds a multiple of its duration to a leaky bucket.  The bucket fills if such
 * writes take over a quarter of the time, and the disk stays slow while it is half full.
 */
#define SLOW_WRITE_NS	(125 * NSEC_PER_MSEC)	/* or an eighth of a longer election timeout */
#define SLOW_WEIGHT	4
#define SLOW_BUCKET_NS	(60 * NSEC_PER_SEC)

/* The owner calls this before a publication. */
void raft_disk_slow_pass(struct raft_group_priv *p, const struct raft_wal_stat *wal)
{
	struct raft_disk_slow *d = &p->disk_slow;
	u64 completed, now, weight;

	if (wal->last_ns < SLOW_WRITE_NS ||
	    wal->last_ns < (u64)p->g->settings.election_timeout_ms * NSEC_PER_MSEC / 8)
		return;
	completed = wal->writes - !!wal->busy_ns;
	if (completed <= d->counted_write)
		return;
	d->counted_write = completed;
	/* One stall, however long, must not fill half of the bucket. */
	weight = min_t(u64, SLOW_WEIGHT * wal->last_ns, SLOW_BUCKET_NS / 4);
	now = ktime_get_ns();
	WRITE_ONCE(d->slow_until, min(max(d->slow_until, now) + weight, now + SLOW_BUCKET_NS));
}

/* Return RAFT_STATUS_DISK_SLOW or 0.  Any context. */
u32 raft_disk_slow_state(const struct raft_group *g)
{
	u64 until = READ_ONCE(g->priv->disk_slow.slow_until);

	return until > ktime_get_ns() + SLOW_BUCKET_NS / 2 ? RAFT_STATUS_DISK_SLOW : 0;
}

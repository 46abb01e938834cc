// SPDX-License-Identifier: GPL-2.0
/*
 * scrub.c - schedules the scrub, which reads a group's log and snapshot back.
 *
 * Without it, only a restart would notice that the files have changed, when the copy in memory is
 * gone.  A step reads the log (wal/scrub.c) and then the snapshot (snapshot/scrub.c), so a group
 * has at most one such read in flight.
 */
#include <linux/jiffies.h>
#include <linux/random.h>

#include "scrub.h"
#include "owner.h"
#include "snapshot.h"
#include "snapshot/raft_snapshot.h"
#include "wal/raft_wal.h"

#define EXTRA_PAUSE	(60 * HZ)	/* a reader may retry a failed read at each heartbeat */

/* Do the next part of a step.  Returns true if the step is unfinished. */
static bool scrub_part(struct raft_group_priv *p, struct raft_wal *wal)
{
	struct raft_scrub *sc = &p->scrub;

	if (!sc->log_done) {
		sc->log_done = !raft_wal_scrub(wal);
		return true;
	}
	sc->log_done = raft_snapshots_scrub(p->g->snapshots);
	return sc->log_done;
}

/* Return the jiffies until the next step.  Steps that a slow disk has delayed are not made up. */
static unsigned long scrub_pause(struct raft_scrub *sc)
{
	unsigned long interval = READ_ONCE(sc->interval), now = jiffies;
	unsigned long spent = now - sc->due;
	unsigned long pause = spent < interval ? interval - spent : interval;

	sc->due = now + pause;
	return pause;
}

static void scrub_work(struct work_struct *work)
{
	struct raft_group_priv *p = container_of(work, typeof(*p), scrub.work.work);
	struct raft_wal *wal = raft_group_hold_wal(p->g);
	struct raft_scrub *sc = &p->scrub;
	bool more;

	if (!wal)
		return;
	more = scrub_part(p, wal);
	raft_wal_release(wal);
	if (!more)
		WRITE_ONCE(sc->steps, sc->steps + 1);
	queue_delayed_work(p->fetch.wq, &sc->work, more ? 0 : scrub_pause(sc));
}

void raft_scrub_init(struct raft_scrub *sc)
{
	INIT_DELAYED_WORK(&sc->work, scrub_work);
	sc->interval = RAFT_SCRUB_SECONDS * HZ;
}

/* Start the scrub, once the log and the snapshots are open.  Process context. */
void raft_scrub_start(struct raft_group_priv *p)
{
	struct raft_scrub *sc = &p->scrub;
	/* Groups that start together at boot must not read at the same time. */
	unsigned long delay = get_random_u32() % sc->interval;

	sc->due = jiffies + delay;
	queue_delayed_work(p->fetch.wq, &sc->work, delay);
}

/* Have the owner call raft_scrub_take_news().  Any context. */
void raft_scrub_notify(struct raft_group_priv *p)
{
	WRITE_ONCE(p->scrub.news, true);
	raft_wakeup_signal(&p->wakeup);
}

/* Act on the damage that the log has reported.  Context: the owner, before a publication. */
void raft_scrub_take_news(struct raft_group_priv *p)
{
	struct raft_scrub *sc = &p->scrub;
	struct raft_wal_damage found;

	if (!xchg(&sc->news, false) || !p->attached || !p->g->wal)
		return;
	raft_wal_damage(p->g->wal, &found);
	if (found.suspected && time_after_eq64(get_jiffies_64(), sc->extra_at)) {
		sc->extra_at = get_jiffies_64() + EXTRA_PAUSE;
		mod_delayed_work(p->fetch.wq, &sc->work, 0);
	}
	if (found.snapshot_requests != sc->snapshot_requests)
		raft_snapshot_policy_damaged(p);
	sc->snapshot_requests = found.snapshot_requests;
	p->dirty = true;
}

/* Call this before raft_fetch_stop().  Waits for a read in progress. */
void raft_scrub_stop(struct raft_scrub *sc)
{
	cancel_delayed_work_sync(&sc->work);
}

// SPDX-License-Identifier: GPL-2.0
/*
 * reports.c - what the write-ahead log says to the owner thread.
 *
 * A report comes from a worker or an interrupt that must not fail and has no memory to spare.  So
 * there is a small ring, in which a report replaces an older one when it is full.  Wakes nobody.
 */
#include "reports.h"

/**
 * raft_reports_init - make a ring of reports ready
 * @r: the ring
 *
 * Context: any.
 */
void raft_reports_init(struct raft_reports *r)
{
	spin_lock_init(&r->lock);
	r->head = 0;
	r->tail = 0;
	r->quiet_seq = 0;
}

/* The newest report but @ago. */
static struct raft_report *report_at(struct raft_reports *r, u32 ago)
{
	return &r->ring[(r->head - 1 - ago) % RAFT_REPORTS_MAX];
}

/*
 * The ring is full.  Reports are cumulative, so the newest stands for the one
 * before it, unless only that one has an entry: the two stay apart.  An entry with
 * the number of a later batch would count as durable even if that batch had cut it
 * from the log.  An error is the last word.
 */
static void report_replace(struct raft_reports *r, const struct raft_report *report)
{
	struct raft_report *last = report_at(r, 0);

	if (last->error)
		return;
	if (last->index && !report->index)
		*report_at(r, 1) = *last;
	*last = *report;
}

/**
 * raft_reports_put - leave a report for the owner
 * @r: the ring
 * @report: copied
 *
 * Context: any; disables interrupts for a moment.  Never fails: when the ring
 * is full, @report takes the place of an older one that it stands for.
 * Return: true if the caller must wake the owner.
 */
bool raft_reports_put(struct raft_reports *r, const struct raft_report *report)
{
	unsigned long flags;
	bool wake;

	spin_lock_irqsave(&r->lock, flags);
	if (r->head - r->tail < RAFT_REPORTS_MAX)
		r->ring[r->head++ % RAFT_REPORTS_MAX] = *report;
	else
		report_replace(r, report);
	wake = report->error || report->seq > r->quiet_seq;
	spin_unlock_irqrestore(&r->lock, flags);
	return wake;
}

/*
 * The owner wants no wakeup for successful batches up to @seq.  Returns true if it must take a
 * report before it sleeps, because that report may have arrived under a higher limit.
 */
bool raft_reports_quiet(struct raft_reports *r, u64 seq)
{
	unsigned long flags;
	bool missed;

	if (seq == r->quiet_seq)
		return false;
	spin_lock_irqsave(&r->lock, flags);
	missed = seq < r->quiet_seq && r->head != r->tail;
	r->quiet_seq = seq;
	spin_unlock_irqrestore(&r->lock, flags);
	return missed;
}

/**
 * raft_reports_take - take the oldest report
 * @r: the ring
 * @report: filled in
 *
 * Context: any; disables interrupts for a moment.
 * Return: false if there is none.
 */
bool raft_reports_take(struct raft_reports *r, struct raft_report *report)
{
	unsigned long flags;
	bool any;

	spin_lock_irqsave(&r->lock, flags);
	any = r->head != r->tail;
	if (any)
		*report = r->ring[r->tail++ % RAFT_REPORTS_MAX];
	spin_unlock_irqrestore(&r->lock, flags);
	return any;
}

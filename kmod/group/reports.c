// SPDX-License-Identifier: GPL-2.0
/*
 * reports.c - passes completion reports from the write-ahead log to the owner thread.
 *
 * Queueing a report must work in any context, without failing or allocating memory.  Reports
 * therefore go into a small ring.  When the ring is full, a new report replaces an older report
 * that it supersedes.  The caller is responsible for waking the owner.
 */
#include "reports.h"

void raft_reports_init(struct raft_reports *r)
{
	spin_lock_init(&r->lock);
	r->head = 0;
	r->tail = 0;
	r->quiet_seq = 0;
}

/* Return the report @ago positions before the newest. */
static struct raft_report *report_at(struct raft_reports *r, u32 ago)
{
	return &r->ring[(r->head - 1 - ago) % RAFT_REPORTS_MAX];
}

/*
 * Add @report to a full ring.  Reports are cumulative, so it can overwrite the newest report.  If
 * only the overwritten report names an entry, move that report back a slot.  The two must not be
 * merged: with a later batch's number, the entry would count as durable even if that batch had
 * truncated it.  An error report is never overwritten.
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
 * raft_reports_put - queue a report for the owner
 * @r: the ring
 * @report: the report, which is copied
 *
 * Context: any; briefly disables interrupts.  Never fails: if the ring is full, @report replaces a
 * report that it supersedes.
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
 * Suppress wakeups for successful batches up to @seq.  Returns true if the owner must check the
 * ring before it sleeps, because the previous, higher limit may have suppressed a wakeup.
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
 * @report: receives the report
 *
 * Context: any; disables interrupts for a moment.
 * Return: false if the ring is empty.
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

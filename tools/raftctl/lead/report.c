// SPDX-License-Identifier: GPL-2.0
/*
 * report.c - the holder tells all nodes the state of its service, and of an address conflict.
 *
 * A report is a line in the log.  It serves only the status, so the keeper does not wait for it.
 */
#include "keeper.h"

#include <string.h>

#define RETRY_MS	1000

/* Would a service that starts now have to wait for --post-up or for its first check? */
bool lead_report_is_needed(const struct lead *l)
{
	return l->hooks.up || (l->check.command && (l->command || !l->check.passed));
}

/* Record that the service is starting on this node.  @token is the log index of its claim. */
void lead_report_begin(struct lead *l, uint64_t token)
{
	l->record.starts++;
	l->record.token = token;
	l->record.term = l->node.lease->term;
	l->record.report = (struct lead_report) {
		.claim = token,
		.term = l->record.term,
		.node = l->node.snap.st.node_id,
		.up = !lead_report_is_needed(l),
	};
	lead_record_write(&l->node.snap.st, &l->record);
	l->reported = l->record.report;
	lead_conflict_reset(l);
}

void lead_report_state(struct lead *l)
{
	const struct lead_report *report = &l->record.report;

	lead_state(l, "the service runs on node %u, token %llu%s", report->node,
		   lead_token(l, report->claim), report->up ? "" : ", but is still starting");
}

static bool has_come_up(const struct lead *l)
{
	return (!l->hooks.up || l->hooks.succeeded) && (!l->command || l->service.pid) &&
	       (!l->check.command || l->check.passed);
}

static void report_send(struct lead *l)
{
	const struct lead_report *report = &l->record.report;
	const struct raft_ioc_status *st = &l->node.snap.st;
	uint64_t pause_ms = RETRY_MS;

	/*
	 * Propose only while this node leads in the term in which it claimed the service, because
	 * other nodes ignore a report from a later term.  A leadership transfer would hold the
	 * proposal back.
	 */
	if (st->role != RAFT_ROLE_LEADER || st->term != report->term || st->transferring)
		return;
	if (report->up == l->reported.up && report->stopping == l->reported.stopping &&
	    (!strcmp(report->conflict, l->reported.conflict) || lead_clock() < l->report_at))
		return;
	if (lead_log_report(l, report)) {
		/* A conflict that comes and goes must not fill the log. */
		pause_ms = lead_scarce_delay_ms(lead_room(l));
		l->reported = *report;
	}
	l->report_at = lead_clock() + pause_ms * RAFT_NS_PER_MS;
}

/* Returns true if the report has changed. */
static bool note_progress(struct lead *l)
{
	bool changed = lead_conflict_poll(l);

	if (!l->record.report.up && has_come_up(l)) {
		l->record.report.up = true;
		lead_report_state(l);
		changed = true;
	}
	return changed;
}

/* Returns true if the report has changed.  A stopping holder no longer probes for conflicts. */
static bool note_stop(struct lead_report *report)
{
	if (report->stopping)
		return false;
	report->stopping = true;
	report->up = false;
	*report->conflict = '\0';
	return true;
}

/* Note the state of the service, and report any change. */
void lead_report_poll(struct lead *l)
{
	/* There is nothing to report if the lease ended before the service could start. */
	if (!l->record.token)
		return;
	if (lead_is_stopping(l) ? note_stop(&l->record.report) : note_progress(l))
		lead_record_write(&l->node.snap.st, &l->record);
	report_send(l);
}

// SPDX-License-Identifier: GPL-2.0
/*
 * fit.c - decides whether this node is fit to run the service, and tells the kernel.
 *
 * The kernel moves the leadership to the node of the best rank.  Fitness is only a preference:
 * if no node is fit, the leader runs the service anyway.  Reports expire, so a frozen keeper loses
 * the leadership just as a dead one does.
 */
#include "keeper.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stddef.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#define REPORT_VALID_MS		3000
#define FIRST_PAUSE_MS		10000
#define LONGEST_PAUSE_MS	300000
#define FIRST_RESTART_MS	1000
#define LONGEST_RESTART_MS	30000
#define WEEK_MS			(7 * 24 * 3600 * 1000ULL)
#define LOG_BYTES_PER_START	32768	/* with the elections around it, in blocks of 4 KiB */

static void record_path(const struct raft_ioc_status *st, char path[PATH_MAX])
{
	snprintf(path, PATH_MAX, LEAD_RUN_DIR "/%s.%u.service", st->name, st->node_id);
}

/* Returns false if no keeper has run for this node since the machine booted. */
bool lead_record_read(const struct raft_ioc_status *st, struct lead_record *record)
{
	char path[PATH_MAX];
	FILE *f;

	record_path(st, path);
	f = fopen(path, "re");
	if (!f)
		return false;
	memset(record, 0, sizeof(*record));
	if (fread(record, 1, sizeof(*record), f) < offsetof(struct lead_record, restart_ms))
		memset(record, 0, sizeof(*record));
	fclose(f);
	return true;
}

/* The record has a fixed size, so the file need not be truncated and is never seen empty. */
static void record_write(struct lead *l)
{
	const struct lead_record *r = &l->record;
	char path[PATH_MAX];
	int fd;

	record_path(&l->node.snap.st, path);
	fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
	if (fd < 0 || write(fd, r, sizeof(*r)) != sizeof(*r))
		ctl_warn("%s: %s", path, strerror(errno));
	close(fd);
}

static uint64_t pause_end(const struct lead_record *r)
{
	return r->failed_at + r->pause_ms * RAFT_NS_PER_MS;
}

/*
 * The kernel does not compact a log that has other commands than the keepers'.  Restarts then slow
 * down until the room that is left would last for a week, so that they never fill the log.
 */
static uint64_t longest_restart_ms(const struct raft_ioc_status *st)
{
	if (!(st->snapshot_flags & RAFT_SNAPSHOT_WANTED))
		return LONGEST_RESTART_MS;
	return MAX(WEEK_MS * st->n_peers / (st->log_room / LOG_BYTES_PER_START + 1),
		   LONGEST_RESTART_MS);
}

/* The earliest time of the next start on this node. */
uint64_t lead_fit_restart_at(const struct lead *l)
{
	uint64_t ms = MIN(l->record.restart_ms, longest_restart_ms(&l->node.snap.st));

	return l->record.failed_at + MAX(ms, FIRST_RESTART_MS) * RAFT_NS_PER_MS;
}

/* Returns CTL_OK, or the exit code of a failure that has been explained. */
int lead_fit_open(struct lead *l)
{
	int ret;

	lead_record_read(&l->node.snap.st, &l->record);
	l->record.traits = lead_traits_of(l);
	lead_fit_stopped(l, LEAD_ENDED);
	l->good_since = lead_clock();
	lead_check_reset(l);
	if (!(l->features & RAFT_FEATURE_FIT)) {
		lead_tell("the loaded module is too old to move a service off an unfit node");
		return CTL_OK;
	}
	ret = ctl_attach(l->node.name, O_RDWR, &l->fit_fd);
	if (ret)
		return ret;
	ret = raft_ioc_fit(l->fit_fd, 0, REPORT_VALID_MS);
	if (ret) {
		lead_tell("cannot report this node's fitness: %s", strerror(-ret));
		l->features &= ~RAFT_FEATURE_FIT;
	}
	return CTL_OK;
}

/* Repeat the last report.  A caller that is about to block passes its timeout as @extra_ms. */
void lead_fit_report(const struct lead *l, uint32_t extra_ms)
{
	uint32_t flags = l->rank == LEAD_FIT ? RAFT_FIT_YES : l->rank << RAFT_FIT_RANK_SHIFT;

	if (l->hooks.down && (l->hooks.is_up || l->hooks.running))
		flags |= RAFT_FIT_HOLD;
	if (!(l->features & RAFT_FEATURE_FIT_RANK))
		flags &= RAFT_FIT_YES;
	if (l->fit_fd)
		raft_ioc_fit(l->fit_fd, flags, REPORT_VALID_MS + extra_ms);
}

/*
 * A command that fails its check is stopped before the node hands over, because it might hang in a
 * disk and write again later.  With a fence that is safe, and the node hands over at once.
 */
static bool check_disqualifies(const struct lead *l)
{
	return lead_check_failed(l) && (!l->command || (l->fence && l->node.right->term));
}

/* Returns this node's rank.  Unless that is LEAD_FIT, @why gets the reason. */
static enum lead_rank rank_node(const struct lead *l, char why[LEAD_TEXT_MAX])
{
	const struct lead_address *faulty = lead_address_faulty(l);
	bool serves = l->node.right->term;
	uint64_t now = lead_clock();

	if (l->no_link) {
		snprintf(why, LEAD_TEXT_MAX, "the link of %s is down", l->no_link);
		return LEAD_NO_LINK;
	}
	if (serves && l->hooks.failed) {
		snprintf(why, LEAD_TEXT_MAX, "%s has failed", l->hooks.failed);
		return LEAD_BROKEN;
	}
	if (serves && faulty) {
		snprintf(why, LEAD_TEXT_MAX, "%s cannot be routed or announced", faulty->text);
		return LEAD_BROKEN;
	}
	if (!serves && l->node.snap.st.state & RAFT_STATUS_FULL) {
		strcpy(why, "the log is full");
		return LEAD_BROKEN;
	}
	if (!serves && l->record.restart_ms && now < lead_fit_restart_at(l)) {
		snprintf(why, LEAD_TEXT_MAX, "the service has failed; no restart for %llu s",
			 (lead_fit_restart_at(l) - l->record.failed_at) / RAFT_NS_PER_S);
		return LEAD_BROKEN;
	}
	if (check_disqualifies(l)) {
		strcpy(why, "the check has not passed");
		return LEAD_CHECK_FAILS;
	}
	if (!serves && now < pause_end(&l->record))
		snprintf(why, LEAD_TEXT_MAX, "pausing for %" PRIu64 " s after a failure",
			 l->record.pause_ms / 1000);
	else if (!serves && now < l->good_since + l->preempt_ms * RAFT_NS_PER_MS)
		strcpy(why, "pausing for --preempt-delay");
	return *why ? LEAD_PAUSING : LEAD_FIT;
}

/* Evaluate and report this node's fitness.  A pause does not move a service that runs well. */
void lead_fit_update(struct lead *l)
{
	char why[LEAD_TEXT_MAX] = "";
	bool changed;

	if (l->no_link || check_disqualifies(l))
		l->good_since = lead_clock();
	/* Starts may have failed only for lack of the link. */
	if (l->rank == LEAD_NO_LINK && !l->no_link)
		l->record.restart_ms = 0;
	l->rank = rank_node(l, why);
	changed = strcmp(why, l->unfit);
	strcpy(l->unfit, why);
	lead_fit_report(l, 0);
	if (!changed)
		return;
	lead_tell("this node is %s%s", *why ? "not fit: " : "fit", why);
	lead_notify(l);
}

void lead_fit_started(struct lead *l, uint64_t token)
{
	l->record.starts++;
	l->record.token = token;
	l->record.term = l->node.right->term;
	record_write(l);
}

/* Both delays double, unless they have been over for LONGEST_PAUSE_MS. */
static void pause_begin(struct lead *l, enum lead_ending ending)
{
	struct lead_record *r = &l->record;
	uint64_t over = MAX(pause_end(r), lead_fit_restart_at(l));

	if (lead_clock() > over + LONGEST_PAUSE_MS * RAFT_NS_PER_MS) {
		r->pause_ms = 0;
		r->restart_ms = 0;
	}
	r->pause_ms = MIN(MAX(2 * r->pause_ms, FIRST_PAUSE_MS), LONGEST_PAUSE_MS);
	r->restart_ms = ending == LEAD_FAILED ? MAX(2 * r->restart_ms, FIRST_RESTART_MS) : 0;
	r->restart_ms = MIN(r->restart_ms, longest_restart_ms(&l->node.snap.st));
	r->failed_at = lead_clock();
}

void lead_fit_stopped(struct lead *l, enum lead_ending ending)
{
	if (ending != LEAD_ENDED)
		pause_begin(l, ending);
	l->record.token = 0;
	record_write(l);
}

/* The service's settings have changed, and no keeper runs. */
void lead_fit_forget_failures(struct lead *l)
{
	if (!lead_record_read(&l->node.snap.st, &l->record))
		return;
	l->record.pause_ms = 0;
	l->record.restart_ms = 0;
	record_write(l);
}

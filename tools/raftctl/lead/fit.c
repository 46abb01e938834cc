// SPDX-License-Identifier: GPL-2.0
/*
 * fit.c - decides whether this node is fit to run the service, and tells the kernel.
 *
 * The kernel moves the leadership from an unfit node to a fit one.  Fitness is only a preference:
 * if no node is fit, the leader runs the service anyway.  Reports expire, so a frozen keeper loses
 * the leadership just as a dead one does.
 */
#include "keeper.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#define REPORT_VALID_MS		3000
#define FIRST_PAUSE_MS		10000
#define LONGEST_PAUSE_MS	300000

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
	if (fread(record, sizeof(*record), 1, f) != 1)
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

	record_path(&l->snap.st, path);
	fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
	if (fd < 0 || write(fd, r, sizeof(*r)) != sizeof(*r))
		lead_tell(l, "%s: %s", path, strerror(errno));
	close(fd);
}

static uint64_t pause_end(const struct lead_record *r)
{
	return r->failed_at + r->pause_ms * RAFT_NS_PER_MS;
}

/* Returns CTL_OK, or the exit code of a failure that has been explained. */
int lead_fit_open(struct lead *l)
{
	int ret;

	lead_record_read(&l->snap.st, &l->record);
	lead_fit_stopped(l, false);
	lead_check_reset(l);
	if (!(l->features & RAFT_FEATURE_FIT)) {
		lead_tell(l, "the loaded module is too old to move a service off an unfit node");
		return CTL_OK;
	}
	ret = ctl_attach(l->name, O_RDWR, &l->fit_fd);
	if (ret)
		return ret;
	ret = raft_ioc_fit(l->fit_fd, false, REPORT_VALID_MS);
	if (ret) {
		lead_tell(l, "cannot report this node's fitness: %s", strerror(-ret));
		l->features &= ~RAFT_FEATURE_FIT;
	}
	return CTL_OK;
}

/* Repeat the last report.  A caller that is about to block passes its timeout as @extra_ms. */
void lead_fit_report(const struct lead *l, uint32_t extra_ms)
{
	if (l->fit_fd)
		raft_ioc_fit(l->fit_fd, !*l->unfit, REPORT_VALID_MS + extra_ms);
}

/*
 * A command that fails its check is stopped before the node hands over, because it might hang in a
 * disk and write again later.  With a fence that is safe, and the node hands over at once.
 */
static bool check_disqualifies(const struct lead *l)
{
	return lead_check_failed(l) && (!l->command || (l->fence && l->right->term));
}

/* Evaluate and report this node's fitness.  A pause does not move a service that runs well. */
void lead_fit_update(struct lead *l)
{
	char why[LEAD_TEXT_MAX] = "";
	bool changed;

	if (l->no_link)
		snprintf(why, sizeof(why), "the link of %s is down", l->no_link);
	else if (check_disqualifies(l))
		strcpy(why, "the check has not passed");
	else if (!l->right->term && lead_clock() < pause_end(&l->record))
		snprintf(why, sizeof(why), "pausing for %" PRIu64 " s after a failure",
			 l->record.pause_ms / 1000);
	changed = strcmp(why, l->unfit);
	strcpy(l->unfit, why);
	lead_fit_report(l, 0);
	if (!changed)
		return;
	lead_tell(l, "this node is %s%s", *why ? "not fit: " : "fit", why);
	lead_notify(l);
}

void lead_fit_started(struct lead *l, uint64_t token)
{
	l->record.starts++;
	l->record.token = token;
	l->record.term = l->right->term;
	record_write(l);
}

/* Begin a pause.  It doubles unless the last one has been over for LONGEST_PAUSE_MS. */
static void pause_begin(struct lead_record *r)
{
	if (lead_clock() > pause_end(r) + LONGEST_PAUSE_MS * RAFT_NS_PER_MS)
		r->pause_ms = 0;
	r->pause_ms = MIN(MAX(2 * r->pause_ms, FIRST_PAUSE_MS), LONGEST_PAUSE_MS);
	r->failed_at = lead_clock();
}

void lead_fit_stopped(struct lead *l, bool failed)
{
	if (failed)
		pause_begin(&l->record);
	l->record.token = 0;
	record_write(l);
}

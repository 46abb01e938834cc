// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * print.c - "raft-etcd history": a line for each change, which ends with the key.
 */
#include <err.h>
#include <time.h>
#include <unistd.h>

#include "history.h"
#include "progress.h"
#include "text.h"

static struct replay replay;
static bool shows_values, is_terminal, has_printed;
/* The first backup after a restore repeats changes.  Those up to this revision were listed. */
static int64_t listed;

/* Ends a line with the key.  The value gets a line of its own, after a tab. */
void key_print(const struct key_value *kv, bool with_value)
{
	raft_text_write(stdout, kv->key.data, kv->key.len);
	if (with_value) {
		fputs("\n\t", stdout);
		raft_text_write(stdout, kv->value.data, kv->value.len);
	}
	if (putchar('\n') < 0 || ferror(stdout))
		err(1, "stdout");
}

/* The text lasts until the next call. */
static const char *date_text(int64_t date_ms)
{
	static time_t cached = -1;
	static char text[40];
	time_t seconds = date_ms / 1000;
	struct tm tm;

	if (seconds != cached &&
	    !(gmtime_r(&seconds, &tm) && strftime(text, sizeof(text), "%FT%TZ", &tm)))
		strcpy(text, "?");
	cached = seconds;
	return text;
}

static const char *kind_of(const struct change *c)
{
	if (!c->is_deletion)
		return c->before ? "update" : "create";
	if (c->command && c->command->revoke)
		return "revoke";
	return c->command && c->command->expire.n ? "expire" : "delete";
}

/* A snapshot has no dates, nor have the writes of 0.13.  The file's date is then an upper limit. */
static void change_print(const struct replay *r, const struct change *c)
{
	int64_t date = c->command ? c->command->date : 0;
	intmax_t revision = c->after->mod_revision;

	if (revision <= listed)
		return;
	if (is_terminal)
		progress_finish();
	if (date <= 0) {
		putchar('<');
		date = r->file.date_ms + 1000;
	}
	if (c->node)
		printf("%s %jd node%u %s ", date_text(date), revision, c->node, kind_of(c));
	else
		printf("%s %jd - %s ", date_text(date), revision, kind_of(c));
	key_print(c->after, shows_values && !c->is_deletion);
	has_printed = true;
}

static void restart_print(const struct replay *r, enum restart why)
{
	uint64_t history = r->file.history;

	listed = why == RESTART_RESTORED ? r->revision : 0;
	if (why == RESTART_ROLLED_BACK)
		replay_notice("before the backup of %s, the group has lost commands, so revisions repeat",
			      date_text(r->file.date_ms));
	else if (history & RAFT_HISTORY_RESTORED)
		replay_notice("the group was restored or recovered at %s",
			      date_text(history & ~RAFT_HISTORY_RESTORED));
	else if (why == RESTART_CREATED)
		replay_notice("the backup of %s is of another group, so revisions repeat",
			      date_text(r->file.date_ms));
}

static void gap_print(int64_t first, int64_t last)
{
	if (last > listed)
		replay_notice("no backup has the changes of the revisions %jd..%jd",
			      (intmax_t)(first > listed ? first : listed + 1), (intmax_t)last);
}

static void jump_print(enum jump why, int64_t from, int64_t to)
{
	static const char *const causes[] = {
		[JUMP_RESTORE] = "a restore has discarded any later changes",
		[JUMP_IMPORT] = "an import has added keys that are not listed",
		[JUMP_LOWEST_REVISION] = "a daemon had --lowest-revision",
	};

	listed = 0;
	replay_notice("the revision jumps from %jd to %jd: %s", (intmax_t)from, (intmax_t)to,
		      causes[why]);
}

/* Returns the exit code. */
int history_print(const char *path, char **patterns, bool with_values)
{
	shows_values = with_values;
	is_terminal = isatty(STDOUT_FILENO);
	replay.patterns = patterns;
	replay.restart = restart_print;
	replay.gap = gap_print;
	replay.jump = jump_print;
	replay.change = change_print;
	replay_run(&replay, path);
	if (fflush(stdout))
		err(1, "stdout");
	if (!has_printed && *patterns)
		warnx("no change matches. A pattern must match the whole key, as '/shop/*' does");
	warnx("the backups end at revision %jd, %s", (intmax_t)replay.revision,
	      date_text(replay.file.date_ms));
	return replay.has_skipped;
}

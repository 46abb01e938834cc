// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * replay.c - applying a folder of backups to a store, and reporting each change once.
 *
 * Each chain begins with its own snapshot, as a restore does, so a wrong state ends with its chain.
 * Its changes are reported from the revision at which the previous chain has ended.  If commands
 * are missing between the two, the snapshot's own history usually has their changes.
 */
#include <err.h>
#include <errno.h>
#include <fnmatch.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/param.h>
#include <time.h>

#include "backup_folder.h"
#include "history.h"
#include "progress.h"

/* fnmatch() ends a key at a NUL byte, so it gets this one instead. */
#define NUL_STAND_IN	'\1'

/**
 * struct walk - the private state of a replay
 * @list: the files
 * @is_taken: for each file: it was applied or rejected
 * @n_taken: the number of such files
 * @last: the last entry that was applied; its index is 0 if the snapshot has covered all
 * @last_bytes: the data of that entry
 * @before: the store's revision before the present command
 */
struct walk {
	struct replay *r;
	struct backup_list list;
	bool *is_taken;
	size_t n_taken;
	struct entry last;
	struct buffer last_bytes;
	int64_t before;
};

/* Prints a message at its place among the lines of stdout. */
void replay_notice(const char *format, ...)
{
	va_list args;

	progress_finish();
	fflush(stdout);
	va_start(args, format);
	vwarnx(format, args);
	va_end(args);
}

static _Noreturn void file_fail(const char *path, const char *why)
{
	replay_notice("%s: %s", path, why);
	exit(1);
}

/* --- Changes -------------------------------------------------------------- */

static bool is_wanted(char **patterns, struct bytes key)
{
	static struct buffer text;
	char *name;

	if (!*patterns)
		return true;
	name = buffer_room(&text, key.len + 1);
	for (size_t i = 0; i < key.len; i++)
		name[i] = key.data[i] ?: NUL_STAND_IN;
	name[key.len] = '\0';
	for (; *patterns; patterns++)
		if (!fnmatch(*patterns, name, 0))
			return true;
	return false;
}

static void changes_report(struct replay *r, const struct command *command, uint32_t node)
{
	const struct store *s = &r->store;

	if (s->revision <= r->revision)
		return;
	for (size_t i = history_from(s, r->revision + 1); i < s->last; i++) {
		struct version *v = history_at(s, i), *older = version_older(v);
		struct change c = { &v->kv, NULL, v->deleted, command, node };

		if (older && !older->deleted)
			c.before = &older->kv;
		if (is_wanted(r->patterns, v->kv.key))
			r->change(r, &c);
	}
	r->revision = s->revision;
}

static enum jump jump_cause(const struct command *c)
{
	if (c && c->import)
		return JUMP_IMPORT;
	return c && c->lowest_revision && !c->bumps ? JUMP_LOWEST_REVISION : JUMP_RESTORE;
}

static void command_applied(void *walk, const struct entry *e, const struct outcome *o)
{
	struct walk *w = walk;
	struct replay *r = w->r;

	/* A jump compacts the store at its target, and the same command may then write. */
	if (o->jumped && r->store.compacted > r->revision) {
		r->jump(jump_cause(o->command), w->before, r->store.compacted);
		r->revision = r->store.compacted;
	}
	changes_report(r, o->command, e->node);
	w->before = r->store.revision;
}

/* --- Files ---------------------------------------------------------------- */

/* Does the full backup @c continue the entries that were applied?  Its snapshot is loaded. */
static bool continues_log(struct walk *w, struct contents *c)
{
	struct bytes data;

	if (c->reader.info.snapshot_index >= MAX(w->last.index, 1))
		return !w->last.index || w->r->store.revision >= w->r->revision;
	for (size_t i = 0; i < c->n_entries; i++)
		if (contents_entry(c, i)->index == w->last.index)
			return !contents_read(c, contents_entry(c, i), &data) &&
			       !bytes_compare(data, buffer_bytes(&w->last_bytes));
	return !w->last.index;
}

/* Returns false if the full backup @c continues the previous chain. */
static bool begins_anew(struct walk *w, struct contents *c, enum restart *why)
{
	const struct backup_info *old = &w->r->file, *new = &c->reader.info;

	if (!old->last)
		*why = RESTART_FIRST;
	else if (new->group_id != old->group_id || new->history != old->history)
		*why = new->history & RAFT_HISTORY_RESTORED ? RESTART_RESTORED : RESTART_CREATED;
	else if (!continues_log(w, c))
		*why = RESTART_ROLLED_BACK;
	else
		return false;
	return true;
}

static void chain_begin(struct walk *w, struct contents *c, const char *path)
{
	const char *error = contents_load(c, &w->r->store);
	struct replay *r = w->r;
	enum restart why;
	bool is_new;

	if (error)
		file_fail(path, error);
	is_new = begins_anew(w, c, &why);
	r->file = c->reader.info;
	r->is_drifted = false;
	w->last.index = 0;
	w->before = r->store.revision;
	if (is_new) {
		r->restart(r, why);
		r->revision = 1;
	}
	/* The compacted revision counts as unknown, because its earlier values are gone. */
	if (r->store.compacted > r->revision) {
		r->gap(r->revision + 1, r->store.compacted);
		r->revision = r->store.compacted;
	}
}

static void last_entry_keep(struct walk *w, struct contents *c)
{
	struct bytes data;

	if (!c->n_entries || contents_read(c, contents_entry(c, c->n_entries - 1), &data))
		return;
	w->last = *contents_entry(c, c->n_entries - 1);
	w->last_bytes.end = 0;
	buffer_add(&w->last_bytes, data.data, data.len);
}

static void file_apply(struct walk *w, struct contents *c, const char *path)
{
	struct replay *r = w->r;
	const char *error;

	if (!c->reader.info.follows_ms)
		chain_begin(w, c, path);
	r->file = c->reader.info;
	if (r->file.flags & BACKUP_DRIFTED && !r->is_drifted)
		replay_notice("warning: %s is marked DRIFTED, so its changes may be wrong", path);
	r->is_drifted |= !!(r->file.flags & BACKUP_DRIFTED);
	changes_report(r, NULL, 0);
	error = contents_apply(c, &r->store, command_applied, w);
	if (error)
		file_fail(path, error);
	last_entry_keep(w, c);
}

/* --- Folders -------------------------------------------------------------- */

static bool follows(const struct backup_info *next, const struct backup_info *file)
{
	return next->follows_ms == file->date_ms && next->snapshot_index == file->last &&
	       next->group_id == file->group_id && next->history == file->history;
}

/* Applies the file @i of the list, unless it is damaged or belongs to another chain. */
static bool listed_apply(struct walk *w, size_t i)
{
	const struct backup_name *name = &w->list.files[i].name;
	char path[PATH_MAX];
	struct contents c;
	const char *error = contents_open(&c, fopen(backup_list_path(&w->list, i, path), "re"));
	bool fits;

	if (!error && !backup_name_fits(name, &c.reader.info))
		error = "it is not the backup that had this name";
	fits = !error && (name->is_full || follows(&c.reader.info, &w->r->file));
	if (error)
		replay_notice("%s: %s", path, error);
	if (fits)
		file_apply(w, &c, path);
	contents_close(&c);
	w->r->has_skipped |= !!error;
	w->is_taken[i] = error || fits;
	w->n_taken += w->is_taken[i];
	progress_start("reading the backups", PROGRESS_FILES);
	progress_update(w->n_taken, w->list.n_files);
	return fits;
}

/*
 * Applies the file that continues the file *@at, and moves *@at there.  It is normally the next one
 * in the list.  But a clock may have gone back, and a copy may have several chains of one day.
 */
static bool successor_apply(struct walk *w, size_t *at)
{
	const struct backup_file *file = &w->list.files[*at];

	for (size_t step = 1; step < w->list.n_files; step++) {
		size_t i = (*at + step) % w->list.n_files;
		const struct backup_file *next = &w->list.files[i];

		if (!w->is_taken[i] && !next->name.is_full && !strcmp(next->day, file->day) &&
		    next->name.number == file->name.number + 1 && listed_apply(w, i)) {
			*at = i;
			return true;
		}
	}
	return false;
}

/* Is the file @i a sound full backup that has all changes from the revision @r->first on? */
static bool reaches_first(struct walk *w, size_t i)
{
	char path[PATH_MAX];
	struct contents c;
	bool reaches;

	if (!w->list.files[i].name.is_full)
		return false;
	reaches = !contents_open(&c, fopen(backup_list_path(&w->list, i, path), "re")) &&
		  !(c.reader.info.flags & BACKUP_DRIFTED) && !contents_load(&c, &w->r->store) &&
		  w->r->store.compacted < w->r->first;
	contents_close(&c);
	return reaches;
}

/* Returns the position of the first file that is needed. */
static size_t start_find(struct walk *w)
{
	size_t i = w->r->first ? w->list.n_files - 1 : 0;

	while (i && !reaches_first(w, i))
		i--;
	return i;
}

static void orphans_report(struct walk *w, size_t start)
{
	char path[PATH_MAX];
	size_t n = 0;

	for (size_t i = start; i < w->list.n_files; i++)
		if (!w->is_taken[i] && !n++)
			backup_list_path(&w->list, i, path);
	if (n)
		replay_notice("%s and %zu later files were skipped, because they continue a missing or damaged file",
			      path, n - 1);
	w->r->has_skipped |= n > 0;
}

/*
 * A wrong clock may have left days in the future, which never expire.  As the last ones, they would
 * pass for a rollback, and hide all later writes.  But keep them if they have the most entries,
 * because this machine's clock may be the wrong one.
 */
static void future_days_drop(struct backup_list *list)
{
	struct backup_info present, future;
	char today[BACKUP_DAY_LEN];
	time_t now = time(NULL);
	size_t n = list->n_files;

	strftime(today, sizeof(today), "%F", gmtime(&now));
	while (n && strcmp(list->files[n - 1].day, today) > 0)
		n--;
	if (!n || backup_list_header(list, n - 1, &present) ||
	    backup_list_header(list, list->n_files - 1, &future) || future.last >= present.last)
		return;
	replay_notice("%s/%s is in the future, so it and any later days are not read.  If a clock was wrong, move them away before that day",
		      list->folder, list->files[n].day);
	list->n_files = n;
}

static void folder_apply(struct walk *w)
{
	size_t start;

	for (size_t i = 0; i < w->list.n_histories; i++)
		replay_notice("the backups of another history are in %s/%s: to read those, name that subfolder",
			      w->list.folder, w->list.histories[i]);
	if (!w->list.n_files)
		file_fail(w->list.folder, "no backup is there: name a group's folder, or a file");
	future_days_drop(&w->list);
	start = start_find(w);
	w->n_taken = start;
	w->is_taken = memory_need(w->list.n_files * sizeof(*w->is_taken));
	for (size_t i = start; i < w->list.n_files; i++) {
		size_t at = i;

		if (w->list.files[i].name.is_full && listed_apply(w, i))
			while (successor_apply(w, &at))
				;
	}
	orphans_report(w, start);
	free(w->is_taken);
}

static void single_apply(struct walk *w, const char *path)
{
	struct contents c;
	const char *error = contents_open(&c, fopen(path, "re"));

	if (!error && c.reader.info.follows_ms)
		error = "this file only continues others: name its folder";
	if (error)
		file_fail(path, error);
	file_apply(w, &c, path);
	contents_close(&c);
}

/* @path is a group's folder, a day's folder, or a full backup. */
void replay_run(struct replay *r, const char *path)
{
	struct walk w = { r };
	int error = backup_list_read(&w.list, path);

	store_init(&r->store);
	if (error == -ENOTDIR)
		single_apply(&w, path);
	else if (error)
		file_fail(path, strerror(-error));
	else
		folder_apply(&w);
	backup_list_free(&w.list);
	buffer_free(&w.last_bytes);
	progress_finish();
	if (!r->file.last)
		file_fail(path, "none of its backups can be used");
	/* Each daemon describes itself in the store, before it serves a client. */
	if (!r->store.members.n)
		file_fail(path, "raft-etcd has never run in this group");
}

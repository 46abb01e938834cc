// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * plan.c - the keys that "raft-etcd undo" puts back, with their earlier values.
 *
 * No comparison in a transaction can show that a missing key was created and deleted again.  So all
 * later changes are searched, first in the backups, and then by a watch on the running store.
 */
#include <err.h>
#include <stdlib.h>

#include "history.h"

static const struct undo *undo;
static struct replay replay;

/**
 * struct findings - about the newest history in the backups
 * @by_key: the items of @plan
 * @lacks_range: some of the revisions to undo are unknown
 * @is_discarded: a restore has skipped some of them
 * @is_drifted: some of their changes come from a file that is marked DRIFTED
 */
static struct findings {
	struct plan plan;
	struct arena memory;
	struct tree by_key;
	bool lacks_range, is_discarded, is_drifted;
} found;

static bool key_is_less(const void *item, const void *key)
{
	const struct item *i = item;

	return bytes_compare(i->before.key, *(const struct bytes *)key) < 0;
}

/* Returns the item of @key, or NULL.  Sets @next to the item before which it would be inserted. */
static struct item *item_find(struct bytes key, struct item **next)
{
	*next = tree_seek(&found.by_key, &key, key_is_less);
	return *next && !bytes_compare((*next)->before.key, key) ? *next : NULL;
}

static struct item *item_need(const struct change *c)
{
	struct bytes key = c->after->key;
	struct item *next, *item = item_find(key, &next);

	if (item)
		return item;
	item = arena_get(&found.memory, sizeof(*item));
	if (c->before) {
		item->before = *c->before;
		item->before.value = arena_copy(&found.memory, c->before->value.data,
						c->before->value.len);
	}
	item->before.key = arena_copy(&found.memory, key.data, key.len);
	tree_insert(&found.by_key, item, next);
	list_add(&found.plan.items, &found.memory, item);
	return item;
}

static void later_change_note(struct bytes key)
{
	struct item *next, *item = item_find(key, &next);

	if (item)
		item->revision = CHANGED_LATER;
}

/* --- The backups ---------------------------------------------------------- */

static void change_note(const struct replay *r, const struct change *c)
{
	int64_t revision = c->after->mod_revision;
	struct item *item;

	if (revision > undo->last)
		later_change_note(c->after->key);
	if (revision < undo->first || revision > undo->last)
		return;
	item = item_need(c);
	item->revision = c->is_deletion ? 0 : revision;
	item->lease = c->after->lease;
	found.is_drifted |= r->is_drifted;
}

static void gap_note(int64_t first, int64_t last)
{
	found.lacks_range |= first <= undo->last && last >= undo->first;
	if (first > undo->last) {
		found.plan.unknown_first = found.plan.unknown_first ?: first;
		found.plan.unknown_last = last;
	}
}

static void jump_note(enum jump why, int64_t from, int64_t to)
{
	found.is_discarded |= why == JUMP_RESTORE && from < undo->last && to > undo->first;
}

/* The running group can only have the newest history, so the earlier ones do not count. */
static void findings_reset(const struct replay *r, enum restart why)
{
	(void)r;
	(void)why;
	arena_free(&found.memory);
	found = (struct findings){};
}

static void range_verify(void)
{
	if (undo->last > replay.revision)
		errx(1,
		     "the backups end at revision %jd: wait for the next one, or take one with raftctl backup",
		     (intmax_t)replay.revision);
	if (found.is_discarded)
		errx(1, "a restore has discarded some of these revisions: see raft-etcd history");
	if (found.lacks_range)
		errx(1,
		     "the backups of the running group lack some of these revisions: see raft-etcd history");
	if (found.is_drifted)
		errx(1,
		     "these revisions are in a backup that is marked DRIFTED: use a backup of another node");
	if (!found.plan.items.n)
		errx(1, "these revisions have changed no matching key: see raft-etcd history");
}

/* --- The running store ---------------------------------------------------- */

static void group_verify(const struct header *now)
{
	if (now->cluster_id != replay.file.group_id)
		errx(1,
		     "%s serves another group than the backup's, or a restored one: check --endpoints, or take a new backup",
		     undo->store->channel.endpoint->url);
	/* A recovery keeps the id, but makes the term jump. */
	if (store_is_restored_in(&replay.store, now->raft_term) ||
	    now->raft_term < replay.store.term || now->revision < replay.revision)
		errx(1, "the backup is of another history than the running group: take a new one");
}

/* Notes the changes after the revision @seen, up to @newest, as far as the store still has them. */
static void later_changes_watch(int64_t seen, int64_t newest)
{
	static const struct rpc rpc = {
		"/etcdserverpb.Watch/Watch", &watch_request_message, &watch_answer_message, true
	};
	bool is_open = false, is_split = false;

	while (seen < newest || is_split) {
		struct watch_create all = { key_nul, key_nul, seen + 1, .fragment = true };
		struct watch_request request = { &all };
		struct watch_answer *answer;
		struct arena a = {};

		answer = is_open ? channel_next(&undo->store->channel, &rpc, &a) :
				   remote_try(undo->store, &rpc, &request, &a);
		if (!answer)
			remote_fail(undo->store);
		if (answer->canceled && answer->compact_revision <= seen)
			errx(1, "the store has cancelled the search for later changes: try again");
		is_open = !answer->canceled;
		is_split = answer->fragment;
		if (answer->canceled) {
			gap_note(seen + 1, answer->compact_revision);
			seen = answer->compact_revision;
		}
		for (size_t i = 0; i < answer->events.n; i++) {
			const struct event *e = answer->events.at[i];

			if (!e->kv)
				continue;
			seen = e->kv->mod_revision;
			later_change_note(e->kv->key);
		}
		arena_free(&a);
	}
}

/* Deletions come first.  Then an owner precedes its dependents, because it was created earlier. */
static int creation_compare(const void *a, const void *b)
{
	const struct item *x = *(void *const *)a, *y = *(void *const *)b;

	return int_compare(x->before.create_revision, y->before.create_revision) ?:
	       bytes_compare(x->before.key, y->before.key);
}

const struct plan *plan_make(const char *path, char **patterns, const struct undo *u)
{
	struct header now;

	undo = u;
	/* If the options for the store are wrong, fail before the long replay. */
	remote_header(u->store);
	replay.patterns = patterns;
	replay.first = u->first;
	replay.restart = findings_reset;
	replay.gap = gap_note;
	replay.jump = jump_note;
	replay.change = change_note;
	replay_run(&replay, path);
	now = remote_header(u->store);
	group_verify(&now);
	range_verify();
	later_changes_watch(replay.revision, now.revision);
	qsort(found.plan.items.at, found.plan.items.n, sizeof(void *), creation_compare);
	return &found.plan;
}

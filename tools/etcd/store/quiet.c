// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * quiet.c - proving that automatic compaction has dropped no event of a watch.
 *
 * A client resumes a watch at its last event, which may be months old.  etcd does not compact by
 * default, so many clients cannot recover from a cancellation.
 *
 * A dropped put leaves a later version or a tombstone.  A dropped tombstone leaves its key in a
 * small table.  When the table is full, the most similar keys are replaced by their common prefix.
 * That can cancel a watch needlessly, but never hides an event.
 *
 * Until its first event, etcd's Go client resumes at the revision at which it created the watch.
 * That revision often wrote the watched key. So a surviving put at that revision is sent again.
 */
#include <string.h>
#include <sys/param.h>

#include "store.h"

static struct bytes name_of(const struct erased *e)
{
	return (struct bytes){ e->name, e->len };
}

static size_t common_length(struct bytes a, struct bytes b)
{
	size_t n = 0;

	while (n < MIN(a.len, b.len) && a.data[n] == b.data[n])
		n++;
	return n;
}

static bool covers(const struct erased *e, struct bytes name)
{
	if (e->is_prefix)
		name.len = MIN(name.len, e->len);
	return !bytes_compare(name_of(e), name);
}

/* Merges the following entries into @e, as far as it covers them. */
static void absorb(struct store *s, struct erased *e)
{
	struct erased *next = e + 1, *end = s->erased + s->n_erased;

	for (; next < end && covers(e, name_of(next)); next++, s->n_erased--)
		e->revision = MAX(e->revision, next->revision);
	memmove(e + 1, next, (end - next) * sizeof(*e));
}

static void make_room(struct store *s)
{
	struct erased *best = s->erased;
	size_t longest = 0;

	for (struct erased *e = s->erased; e + 1 < s->erased + s->n_erased; e++) {
		size_t n = common_length(name_of(e), name_of(e + 1));

		if (n > longest) {
			longest = n;
			best = e;
		}
	}
	best->len = longest;
	best->is_prefix = true;
	absorb(s, best);
}

/* Forgets all evidence.  Watches from @resumable on can be proven quiet; with 0, none can. */
void quiet_reset(struct store *s, int64_t resumable)
{
	s->resumable = resumable;
	s->n_erased = 0;
}

/*
 * Records a dropped @tombstone, or an entry from a snapshot.  Tombstones are dropped in the order
 * of the history, so the table does not depend on the pace of the sweep.
 */
void quiet_note_erased(struct store *s, const struct key_value *tombstone, bool is_prefix)
{
	struct bytes name = { tombstone->key.data, MIN(tombstone->key.len, ERASED_BYTES) };
	struct erased *e = s->erased, *high = e + s->n_erased;

	if (!s->resumable || tombstone->mod_revision < s->resumable)
		return;
	while (e < high) {
		struct erased *middle = e + (high - e) / 2;

		if (covers(middle, name)) {
			middle->revision = tombstone->mod_revision;
			return;
		}
		if (bytes_compare(name_of(middle), name) < 0)
			e = middle + 1;
		else
			high = middle;
	}
	memmove(e + 1, e, (s->erased + s->n_erased++ - e) * sizeof(*e));
	is_prefix |= name.len == ERASED_BYTES;
	*e = (struct erased){ tombstone->mod_revision, is_prefix, name.len };
	if (name.len)
		memcpy(e->name, name.data, name.len);
	if (s->n_erased == ERASED_MAX)
		make_room(s);
}

struct proof {
	const struct watch *watch;
	int64_t compacted, *budget;
	struct version **kept_put;
};

/*
 * Whether @v leaves no doubt about the watch's events. A version up to the compacted revision may
 * have replaced others, except for a put at the watch's own revision: a revision puts a key only
 * once. But compaction has dropped the previous value of that put, and its order among other puts.
 */
static bool is_harmless(void *proof, struct version *v)
{
	struct proof *p = proof;

	--*p->budget;
	if (v->kv.mod_revision > p->compacted)
		return true;
	if (v->kv.mod_revision != p->watch->revision || v->deleted || p->watch->prev_kv ||
	    *p->kept_put)
		return false;
	*p->kept_put = v;
	return true;
}

/*
 * Is it certain that the range of @w had no event from @w->revision up to the compacted revision,
 * except for a put at @w->revision? Sets @kept_put to that put, or to NULL. Subtracts the work from
 * @budget.
 */
bool quiet_until_compaction(const struct store *s, const struct watch *w,
			    struct version **kept_put, int64_t *budget)
{
	struct proof p = { w, s->compacted, budget, kept_put };
	const struct key_walk walk = {
		w->key, w->range_end, w->revision, .visit = is_harmless, .context = &p
	};
	const struct version *v;

	*kept_put = NULL;
	if (!s->resumable || w->revision < s->resumable || !versions_walk(s, &walk))
		return false;
	/*
	 * A key that has lived throughout was not deleted, even if a prefix covers it. But the
	 * transaction that has created a key may have deleted it first.
	 */
	v = w->range_end.len ? NULL : version_at(key_find(s, w->key), s->compacted);
	if (v && v->kv.create_revision < w->revision)
		return true;
	*budget -= s->n_erased;
	for (const struct erased *e = s->erased; e < s->erased + s->n_erased; e++)
		if (e->revision >= w->revision &&
		    (covers(e, w->key) || range_contains(w->key, w->range_end, name_of(e))))
			return false;
	return true;
}

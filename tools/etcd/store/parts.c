// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * parts.c - reassembling a command that is larger than a log entry.
 *
 * Other commands may be applied, and snapshots taken, between the parts of a command. So the parts
 * received so far belong to the replicated state. The store drops them once the remaining parts
 * would be discarded as stale.
 */
#include <stdlib.h>

#include "store.h"

/* Returns the command that @part continues, or NULL if an earlier part is missing. */
struct partial *part_add(struct store *s, const struct part *part, int64_t time)
{
	struct partial *p;

	TAILQ_FOREACH(p, &s->partials, next)
		if (p->id == part->id)
			break;
	if (part->offset != (p ? buffer_len(&p->data) : 0))
		return NULL;
	if (!p) {
		p = memory_need(sizeof(*p));
		p->id = part->id;
		p->time = time;
		TAILQ_INSERT_TAIL(&s->partials, p, next);
	}
	buffer_add(&p->data, part->data.data, part->data.len);
	return p;
}

void partial_free(struct store *s, struct partial *p)
{
	TAILQ_REMOVE(&s->partials, p, next);
	buffer_free(&p->data);
	free(p);
}

/* Drops the incomplete commands that were proposed at @time or earlier. */
void partials_expire(struct store *s, int64_t time)
{
	struct partial *p, *next;

	for (p = TAILQ_FIRST(&s->partials); p; p = next) {
		next = TAILQ_NEXT(p, next);
		if (p->time <= time)
			partial_free(s, p);
	}
}

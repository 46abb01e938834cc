// SPDX-License-Identifier: GPL-2.0
/*
 * apply.c - what an entry of the log does to the store.
 *
 * Pure, and the same on every node: must never look at a clock, a size or an option.
 *
 * The module keeps a command until it finds a leader.  That may be minutes after its client has
 * given up, and others have written meanwhile.  So a command is valid in one term only, and for
 * seven seconds of the store's clock.  All nodes drop it later, and the one that proposed it
 * knows for certain that nothing happened.
 */
#include <string.h>

#include "store.h"

const struct failure no_key = { "etcdserver: key is not provided", 3 };
const struct failure key_not_found = { "etcdserver: key not found", 3 };
const struct failure value_provided = { "etcdserver: value is provided", 3 };
const struct failure lease_provided = { "etcdserver: lease is provided", 3 };
const struct failure too_many_ops = { "etcdserver: too many operations in txn request", 3 };
const struct failure duplicate_key = { "etcdserver: duplicate key given in txn request", 3 };
const struct failure two_requests = { "an operation has more than one request", 3 };
const struct failure too_large = { "etcdserver: request is too large", 3 };
const struct failure compacted = {
	"etcdserver: mvcc: required revision has been compacted", 11
};

const struct failure future_revision = {
	"etcdserver: mvcc: required revision is a future revision", 11
};

const struct failure no_lease = { "etcdserver: requested lease not found", 5 };
const struct failure lease_exists = { "etcdserver: lease already exists", 9 };
const struct failure ttl_too_large = { "etcdserver: too large lease TTL", 11 };
const struct failure no_space = { "etcdserver: mvcc: database space exceeded", 8 };
const struct failure no_leader = { "etcdserver: no leader", 14 };
const struct failure timed_out = { "etcdserver: request timed out", 14 };

static void command_run(struct store *s, const struct command *c, uint64_t index, struct arena *a,
			struct outcome *o)
{
	size_t i;

	if (c->op) {
		/* Only a foreign program could have written one that makes no sense. */
		o->failure = op_check(c->op, a);
		if (!o->failure)
			o->failure = op_run(s, c->op, a, &o->answer);
	} else if (c->compaction) {
		o->failure = store_compact(s, c->compaction->revision);
	} else if (c->grant) {
		o->failure = lease_grant(s, c->grant, index);
	} else if (c->revoke) {
		o->failure = lease_revoke(s, c->revoke->id);
	} else if (c->member) {
		member_set(s, c->member);
	} else if (c->format && (c->format != store_format(s) || index < s->format_index)) {
		s->format = c->format;
		s->format_index = index;
	}
	for (i = 0; i < c->renew.n; i++)
		lease_renew(s, ((struct lease_request *)c->renew.at[i])->id, index);
	for (i = 0; i < c->expire.n; i++)
		lease_expire(s, c->expire.at[i]);
}

/*
 * The clock that the proposer had seen in the log counts, not its own.  That runs on while the
 * group rests, and may be far ahead of the clock of a daemon that started meanwhile.
 */
static bool is_late(const struct store *s, const struct command *c)
{
	int64_t seen;

	return __builtin_sub_overflow(c->time, c->idle, &seen) || seen < s->clock - STORE_LATE;
}

/* Applies a record.  One that is none of ours changes nothing. */
void store_apply(struct store *s, const struct record *r, struct arena *a, struct outcome *o)
{
	const size_t mark = sizeof(STORE_MARK) - 1;
	struct command *c;

	memset(o, 0, sizeof(*o));
	s->term = r->term;
	/* It was in flight during a downgrade, and a daemon of the first format would skip it. */
	o->is_void = r->is_packed && store_format(s) < FORMAT_LIBRARY;
	if (o->is_void || r->data.len < mark || memcmp(r->data.data, STORE_MARK, mark))
		return;
	c = proto_read(a, &command_message,
		       (struct bytes){ r->data.data + mark, r->data.len - mark });
	/* A request may be nested so deeply that it is too deep as a part of a command. */
	if (!c) {
		o->failure = &too_many_ops;
		return;
	}
	o->is_void = c->term < r->term || is_late(s, c);
	if (c->time > s->clock)
		s->clock = c->time;
	if (!o->is_void)
		command_run(s, c, r->index, a, o);
}

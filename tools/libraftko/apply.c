// SPDX-License-Identifier: GPL-2.0 OR MIT
/*
 * apply.c - reading records from the log, and applying their commands.
 */
#include "internal.h"

#include <stdio_ext.h>

/**
 * struct entry - a log entry while it is applied
 * @serial: of its proposal if this incarnation of this node made it, else 0
 * @count: packed commands in it, or 0
 * @hash: of its results so far
 * @answered: a request of this replica got the last result
 */
struct entry {
	uint64_t serial, hash;
	uint32_t count;
	bool answered;
};

/* A result that is too long is dropped.  An error would stop every replica at the same entry. */
static ssize_t result_write(void *cookie, const char *data, size_t len)
{
	struct raftko *r = cookie;

	if (r->result_len == RKO_TOO_LONG || len > RAFTKO_RESULT_MAX - r->result_len) {
		r->result_len = RKO_TOO_LONG;
	} else {
		memcpy(r->result + r->result_len, data, len);
		r->result_len += len;
	}
	return len;
}

int rko_apply_init(struct raftko *r)
{
	r->buffer = malloc(RKO_BUFFER + 1);
	r->result = malloc(RAFTKO_RESULT_MAX + 1);
	r->result_stream = fopencookie(r, "w", (cookie_io_functions_t){ .write = result_write });
	if (!r->buffer || !r->result || !r->result_stream)
		return rko_fail(r, -ENOMEM, "out of memory");
	__fsetlocking(r->result_stream, FSETLOCKING_BYCALLER);
	return 0;
}

/* FNV-1a. */
static uint64_t hash_result(const struct raftko *r, uint64_t hash)
{
	for (size_t i = 0; i <= rko_result_bytes(r->result_len); i++)
		hash = (hash ^ (unsigned char)r->result[i]) * 0x100000001b3;
	return hash;
}

static void apply_command(struct raftko *r, struct entry *entry, const struct raftko_command *c)
{
	char *end = (char *)c->data + c->len, next = *end;
	bool is_last = c->part == entry->count;
	int error;

	/* Before the call, for raftko_position(). */
	r->applied = is_last ? c->index : c->index - 1;
	r->parts = is_last ? 0 : c->part;
	r->result_len = 0;
	*end = '\0';
	error = r->machine.apply(r->state, c, r->result_stream);
	*end = next;
	if (error)
		rko_fail(r, -abs(error), "the state machine failed at index %ju: %s",
			 (uintmax_t)c->index, strerror(abs(error)));
	if (__fpending(r->result_stream))
		fflush(r->result_stream);
	r->result[rko_result_bytes(r->result_len)] = '\0';
	if (r->log->verify)
		entry->hash = hash_result(r, entry->hash);
	entry->answered = !r->error && entry->serial && rko_propose_applied(r, entry->serial, c);
}

/* A resumed state already includes the first @skip commands. */
static void apply_packed(struct raftko *r, struct entry *entry, struct raftko_command c,
			 uint64_t skip)
{
	const char *at = c.data + RKO_PACK_HEADER;

	for (c.part = 1; c.part <= entry->count && !r->error; c.part++) {
		c.len = rko_pack_len(at);
		c.data = at + RKO_PACK_PREFIX;
		at = c.data + c.len;
		if (c.part > skip)
			apply_command(r, entry, &c);
	}
}

/* Keep the result for a retry, and pass it to other processes that may wait for it. */
static void publish_result(struct raftko *r, const struct raft_record *record,
			   const struct entry *entry)
{
	const struct raft_record_session *session = (const void *)(record + 1);
	struct rko_result result = { .index = record->index, .len = r->result_len };
	bool sessions_known = r->features & RAFT_FEATURE_RECORD_SESSIONS;

	if (sessions_known && session->client) {
		result.session = session->client;
		result.number = session->client_serial;
		rko_results_add(r, &result, r->result);
	}
	if (result.session || (!entry->answered && (entry->serial || !sessions_known)))
		rko_results_report(r, &result, r->result);
}

static void apply_record(struct raftko *r, struct raft_record *record)
{
	struct raftko_command c = {
		(char *)record + record->size, record->len, record->index, record->term };
	int count = rko_pack_count(c.data, c.len);
	struct entry entry = { .hash = 0xcbf29ce484222325, .count = count };
	uint64_t skip = r->parts;

	if (record->flags || count < 0)
		rko_fail(r, -EPROTO, "entry %ju has a newer format: upgrade libraftko",
			 (uintmax_t)c.index);
	if (skip && (skip >= entry.count || c.index != r->applied + 1))
		rko_fail(r, -ESTALE, "the position of the stored state does not match entry %ju",
			 (uintmax_t)c.index);
	if (record->origin == r->status.node_id &&
	    record->incarnation == r->proposals.incarnation) {
		entry.serial = record->serial;
		rko_propose_unrecorded(r, entry.serial - 1);
	}
	if (r->error)
		return;
	if (count)
		apply_packed(r, &entry, c, skip);
	else
		apply_command(r, &entry, &c);
	if (r->log->verify && !skip && !r->error)
		r->log->verify(r, c.index, entry.hash);
	if (!r->error)
		publish_result(r, record, &entry);
}

static void read_failed(struct raftko *r, int error)
{
	/* After EPIPE, the next record announces a snapshot. */
	if (error == -EAGAIN || error == -EPIPE || error == -EINTR)
		return;
	if (error == -ENOMEM)
		r->load_at = r->now + RKO_RETRY_MS;
	else if (error == -ECANCELED || r->status.failed)
		rko_status_ended(r);
	else if (error == -EOPNOTSUPP)
		rko_fail(r, error, "this node is a witness, without commands");
	else
		rko_fail(r, error, "cannot read the log: %s; see the kernel log", strerror(-error));
}

/* One buffer at a time, so that the program's other work gets its turn. */
static void read_records(struct raftko *r)
{
	ssize_t len = r->log->read(r, r->buffer, RKO_BUFFER);
	struct raft_record *record;

	if (len < 0)
		read_failed(r, len);
	for (ssize_t at = 0; at < len && !r->error; at += rko_record_bytes(record)) {
		record = (void *)(r->buffer + at);
		/* The snapshot may be newer than its record, so the rest of the buffer is void. */
		if (record->flags == RAFT_RECORD_SNAPSHOT) {
			rko_snapshot_load(r);
			return;
		}
		apply_record(r, record);
	}
	/* The cursor has also passed the entries without a record, which barriers wait for. */
	if (!r->error)
		r->applied = r->log->seek(r, 0) - 1;
}

void rko_apply_turn(struct raftko *r)
{
	struct raft_ioc_applied call = { sizeof(call) };

	if (r->now >= r->load_at && (r->applied < r->status.applied || r->ended))
		read_records(r);
	if (r->now < r->load_at)
		rko_wake_at(r, r->load_at);
	if (r->error)
		return;
	call.index = r->applied;
	if (r->reported < r->applied && !r->log->call(r, RAFT_IOC_APPLIED, &call))
		r->reported = r->applied;
	if (r->applied >= r->status.applied)
		rko_propose_unrecorded(r, r->proposals.decided);
}

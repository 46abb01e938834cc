// SPDX-License-Identifier: GPL-2.0
/*
 * encode.c - encodes the messages of a core into the buffers of an endpoint.
 *
 * A leader usually sends the same entries to all followers in one step.  They are encoded once, and
 * only the message header is rewritten for each follower.  Runs in the owner thread.
 */
#include "lib/payload.h"
#include "internal.h"

/* Encode only the headers of a single-entry message.  The command is sent from its payload. */
static bool encode_head(struct raft_link *link, const struct raft_msg *m,
			const struct raft_entry *e, u8 *buf, struct raft_encoded *enc)
{
	enc->command = e->payload;
	enc->head = buf;
	enc->head_len = RAFT_FRAG_HEAD;
	enc->total = raft_wire_head(buf, link->group_id, m, e, raft_payload_crc(enc->command));
	return true;
}

static void add_entry(struct raft_wire_out *w, const struct raft_entry *e)
{
	struct raft_payload *payload = e->payload;

	raft_wire_add(w, e, payload ? payload->data : NULL,
		      payload ? raft_payload_crc(payload) : 0);
}

static bool finish(struct raft_encoded *enc, const u8 *buf, u32 len)
{
	*enc = (struct raft_encoded) { .head = buf, .head_len = len, .total = len };
	return len;
}

static bool encode_into(struct raft_link *link, const struct raft_msg *m, u8 *buf, u32 size,
			struct raft_encoded *enc)
{
	struct raft_wire_out w;
	struct raft_entry e;
	u32 i;

	raft_wire_begin(&w, buf, size, link->group_id, m);
	for (i = 0; i < m->n_entries; i++) {
		if (!raft_msg_entry(link->core, m, i, &e))
			return false;
		if (m->n_entries == 1 && e.len > RAFT_DATAGRAM_MAX)
			return encode_head(link, m, &e, buf, enc);
		add_entry(&w, &e);
	}
	return finish(enc, buf, raft_wire_end(&w));
}

/* Encode @m.  @enc is valid until the next message is encoded.  False if its entries are gone. */
bool raft_encode(struct raft_link *link, const struct raft_msg *m, struct raft_encoded *enc)
{
	return encode_into(link, m, link->ep->tx, RAFT_MSG_SHORT, enc);
}

/* Encode a SNAPSHOT message, whose chunk is @payload or empty. */
void raft_encode_chunk(struct raft_link *link, const struct raft_msg *m,
		       struct raft_payload *payload, struct raft_encoded *enc)
{
	struct raft_entry e = raft_msg_chunk(m);
	struct raft_wire_out w;

	e.payload = payload;
	raft_wire_begin(&w, link->ep->tx, RAFT_MSG_SHORT, link->group_id, m);
	add_entry(&w, &e);
	finish(enc, link->ep->tx, raft_wire_end(&w));
	enc->chunk = payload;
}

/*
 * Can the encoded entries of @m be reused for other followers?  A witness gets entries without
 * their commands.  A command in the first entry proves that the receiver is not a witness.
 */
static bool is_shareable(const struct raft_link *link, const struct raft_msg *m)
{
	struct raft_entry e;

	return m->type == RAFT_MSG_APPEND && m->n_entries > 1 &&
	       raft_msg_entry(link->core, m, 0, &e) && e.type == RAFT_ENTRY_COMMAND && e.len;
}

/* Empty the APPEND cache before each update: its entries may be stale, or from another group. */
void raft_encode_reset(struct raft_endpoint *ep)
{
	ep->appends.n = 0;
	ep->appends.used = 0;
}

/* Like raft_encode(), but reuses the entries of an earlier APPEND of the same update. */
bool raft_encode_cached(struct raft_link *link, const struct raft_msg *m, struct raft_encoded *enc)
{
	struct raft_append_cache *c = &link->ep->appends;
	struct raft_cached_append *a;
	u8 *buf = c->buf;

	if (!is_shareable(link, m))
		return raft_encode(link, m, enc);
	for (a = c->msgs; a < c->msgs + c->n; buf += a++->len) {
		if (a->prev_index == m->prev_index && a->n_entries == m->n_entries) {
			raft_wire_readdress(buf, a->len, link->group_id, m);
			return finish(enc, buf, a->len);
		}
	}
	if (c->n == ARRAY_SIZE(c->msgs) || c->used == sizeof(c->buf) ||
	    !encode_into(link, m, buf, sizeof(c->buf) - c->used, enc)) {
		/* Spare the following messages a futile attempt. */
		c->used = sizeof(c->buf);
		return raft_encode(link, m, enc);
	}
	*a = (struct raft_cached_append) { m->prev_index, m->n_entries, enc->total };
	c->n++;
	c->used += enc->total;
	return true;
}

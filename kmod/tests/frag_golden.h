/* SPDX-License-Identifier: GPL-2.0 */
/*
 * frag_golden.h - generates the reference datagrams of the transport, for KUnit and user space.
 *
 * The datagrams cover fragments, acknowledgments of fragments, and several messages in one
 * datagram.
 */
#ifndef _RAFT_FRAG_GOLDEN_H
#define _RAFT_FRAG_GOLDEN_H

#include "transport/fragments.h"

#define FRAG_GOLDEN_SHORT	(2 * RAFT_FRAG_DATA + 17)
#define FRAG_GOLDEN_LONG	(RAFT_MSG_SHORT + 17)

/* The checksum of all datagrams in tests/golden/frag.hex, in order. */
#define FRAG_GOLDEN_CRC		0x6270461bu

/**
 * struct frag_golden - the generator's callback and buffers, which the caller supplies
 * @emit: called with each datagram
 * @ctx: private data of @emit
 * @peer: the receiver's reassembly state
 * @mem: the receiver's buffers for short messages
 * @msg: the message to send, of FRAG_GOLDEN_LONG bytes
 * @lent: the receiver's buffer for a long message, of FRAG_GOLDEN_LONG bytes
 * @packet: the datagram being built
 * @bad: set if a datagram could not be built, or if the receiver rejected one
 */
struct frag_golden {
	void (*emit)(struct frag_golden *g, const char *name, const u8 *gram,
		     u32 len);
	void *ctx;
	struct raft_frag_peer *peer;
	struct raft_frag_mem *mem;
	u8 *msg;
	u8 *lent;
	struct raft_frag_packet *packet;
	bool bad;
};

/* Emit fragment @i of a message of @total bytes, and pass the fragment to the receiver. */
static inline void frag_golden_fragment(struct frag_golden *g, const char *name,
					u32 total, u32 i, struct raft_frag *f)
{
	const struct raft_frag_msg m = {
		.frag_size = RAFT_FRAG_DATA,
		.group = 0x1122334455667788ULL,
		.from = 1,
		.to = 2,
		.from_inc = 1000,
		.id = total,
		.total = total,
		.head_len = RAFT_FRAG_HEAD,
		.head = g->msg,
		.tail = g->msg + RAFT_FRAG_HEAD,
	};
	bool last = i == raft_frag_count(total, RAFT_FRAG_DATA) - 1;
	struct raft_frag_out frag;
	const u8 *whole;

	raft_frag_cut(&frag, &m, i, last, last);
	g->packet->n = 0;
	g->packet->len = 0;
	raft_frag_pack(g->packet, &frag);
	g->emit(g, name, g->packet->buf, g->packet->len);
	if (raft_frag_parse(g->packet->buf, g->packet->len, f)) {
		g->bad = true;
		return;
	}
	if (raft_frag_add(g->peer, f, 0, &whole) != RAFT_FRAG_WANT)
		return;
	raft_frag_lend(g->peer, f, 0, g->lent, g->lent);
	if (raft_frag_add(g->peer, f, 0, &whole) != RAFT_FRAG_MORE)
		g->bad = true;
}

/* Emit the receiver's reply to fragment @f.  The reply lists the fragments that have arrived. */
static inline void frag_golden_ask(struct frag_golden *g, const char *name,
				   const struct raft_frag *f)
{
	struct raft_wire_ask ask;
	struct raft_frag back;
	u32 len;

	len = raft_frag_ask(g->peer, f, 0, 2000, &ask);
	g->emit(g, name, (u8 *)&ask, len);
	if (raft_frag_parse((u8 *)&ask, len, &back) || !back.ask)
		g->bad = true;
}

/* Emit one datagram with three heartbeat-sized messages of different groups. */
static inline void frag_golden_packed(struct frag_golden *g, const char *name)
{
	struct raft_frag_msg m = {
		.frag_size = RAFT_FRAG_DATA,
		.from = 1,
		.to = 2,
		.from_inc = 1000,
		.total = sizeof(struct raft_wire_header),
		.head_len = sizeof(struct raft_wire_header),
		.head = g->msg,
	};
	struct raft_frag_out frag;
	struct raft_frag f;
	u32 i, at = 0;

	g->packet->n = 0;
	g->packet->len = 0;
	for (i = 0; i < 3; i++) {
		m.group = 0x1122334455667788ULL + i;
		m.id = 70 + i;
		raft_frag_cut(&frag, &m, 0, 0, false);
		g->bad |= !raft_frag_pack(g->packet, &frag);
	}
	g->emit(g, name, g->packet->buf, g->packet->len);
	for (i = 0; i < 3; i++) {
		if (raft_frag_parse(g->packet->buf + at, g->packet->len - at,
				    &f) || f.id != 70 + i)
			g->bad = true;
		at += f.size;
	}
	g->bad |= at != g->packet->len;
}

/* Emit all datagrams, in the order of tests/golden/frag.hex. */
static inline void frag_golden_all(struct frag_golden *g)
{
	struct raft_frag f = {};
	u32 i;

	for (i = 0; i < FRAG_GOLDEN_LONG; i++)
		g->msg[i] = (u8)(i * 7 + i / 1000);
	raft_frag_init(g->peer, g->mem, RAFT_FRAG_DATA);
	frag_golden_fragment(g, "short_first", FRAG_GOLDEN_SHORT, 0, &f);
	frag_golden_fragment(g, "short_last", FRAG_GOLDEN_SHORT, 2, &f);
	frag_golden_ask(g, "short_ask", &f);
	frag_golden_fragment(g, "long_first", FRAG_GOLDEN_LONG, 0, &f);
	frag_golden_fragment(g, "long_middle", FRAG_GOLDEN_LONG, 30, &f);
	frag_golden_fragment(g, "long_last", FRAG_GOLDEN_LONG,
			     raft_frag_count(FRAG_GOLDEN_LONG, RAFT_FRAG_DATA) - 1, &f);
	frag_golden_ask(g, "long_ask", &f);
	frag_golden_packed(g, "packed");
	raft_frag_take(g->peer);
}

#endif /* _RAFT_FRAG_GOLDEN_H */

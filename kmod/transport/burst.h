/* SPDX-License-Identifier: GPL-2.0 */
/*
 * burst.h - helpers shared by the senders of short and long messages.
 */
#ifndef _RAFT_TRANSPORT_BURST_H
#define _RAFT_TRANSPORT_BURST_H

#include "fragments.h"

/* Return word @i of the bitmap in the ASK @f. */
static inline u64 raft_ask_word(const struct raft_frag *f, u32 i)
{
	__le64 word = 0;

	if (i < f->len / sizeof(word))
		memcpy(&word, f->data + i * sizeof(word), sizeof(word));
	return le64_to_cpu(word);
}

/* The fate of the fragments of a burst, counted in the order of transmission. */
struct raft_burst_loss {
	u32 sent;
	u32 lost;
	u32 tail;		/* Consecutive lost fragments at the end. */
};

static inline void raft_burst_count(struct raft_burst_loss *loss, bool arrived)
{
	loss->sent++;
	loss->lost += !arrived;
	loss->tail = arrived ? 0 : loss->tail + 1;
}

/* A full queue drops the end of a burst, or thins it out. Random loss rarely looks like that. */
static inline bool raft_burst_overflowed(const struct raft_burst_loss *loss)
{
	return loss->tail >= 3 || (loss->tail && loss->lost >= 3 && loss->lost >= loss->sent / 4);
}

#endif /* _RAFT_TRANSPORT_BURST_H */

// SPDX-License-Identifier: GPL-2.0
/*
 * replay_window.c - detects replays of sealed datagrams.  Pure.
 *
 * An attacker without the key can still record a datagram and send it again.  So each datagram has
 * a counter, and each counter value is accepted only once.  A value that is RAFT_REPLAY_WINDOW or
 * more below the highest one is refused, because the window no longer covers it.  A restart of the
 * receiver clears the window.  A replay then looks like a delayed message, which the core
 * tolerates.
 */
#include "seal.h"

static bool has_bit(const struct raft_replay_window_counts *c, u64 n)
{
	return c->bits[n % RAFT_REPLAY_WINDOW / 64] >> n % 64 & 1;
}

/*
 * Could the sealed datagram @f be a replay?  True if its counter was seen before or is too old, or
 * if it comes from an earlier incarnation.  @window belongs to the sender's slot in the peer table,
 * and may still describe the previous node in that slot.
 */
bool raft_replay_window_rejects(const struct raft_replay_window *window, const struct raft_frag *f)
{
	u64 count = raft_seal_count(f), n = count & ~RAFT_SEAL_BULK;
	const struct raft_replay_window_counts *c = &window->counts[!!(count & RAFT_SEAL_BULK)];

	if (window->id != f->from || f->from_inc > window->boot)
		return false;
	if (f->from_inc < window->boot)
		return true;
	return n <= c->top && (c->top - n >= RAFT_REPLAY_WINDOW || has_bit(c, n));
}

/*
 * Record @f as received.  It must have passed raft_replay_window_rejects() and authentication.  The
 * caller serializes access to @window.
 */
void raft_replay_window_mark(struct raft_replay_window *window, const struct raft_frag *f)
{
	u64 count = raft_seal_count(f), n = count & ~RAFT_SEAL_BULK, i;
	struct raft_replay_window_counts *c = &window->counts[!!(count & RAFT_SEAL_BULK)];

	if (window->id != f->from || window->boot != f->from_inc) {
		memset(window, 0, sizeof(*window));
		window->id = f->from;
		window->boot = f->from_inc;
	}
	if (n > c->top) {
		if (n - c->top >= RAFT_REPLAY_WINDOW)
			memset(c->bits, 0, sizeof(c->bits));
		else
			for (i = c->top + 1; i < n; i++)
				c->bits[i % RAFT_REPLAY_WINDOW / 64] &= ~(1ULL << i % 64);
		c->top = n;
	}
	c->bits[n % RAFT_REPLAY_WINDOW / 64] |= 1ULL << n % 64;
}

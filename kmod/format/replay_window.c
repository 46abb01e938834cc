// SPDX-License-Identifier: GPL-2.0
/*
 * replay_window.c - tells copies of sealed datagrams.  Pure.
 *
 * Somebody without the key can record a datagram, and send it again.  Each one has a number,
 * and counts once.  What is RAFT_REPLAY_WINDOW numbers older than the newest is refused, too, for
 * nobody remembers whether it came.  A restart of the receiver forgets all numbers.  The
 * core bears what is late then.
 */
#include "seal.h"

static bool has_bit(const struct raft_replay_window_counts *c, u64 n)
{
	return c->bits[n % RAFT_REPLAY_WINDOW / 64] >> n % 64 & 1;
}

/**
 * raft_replay_window_rejects - did a datagram come before?
 * @window: what came of the place that its sender has, or would get
 * @f: a sealed datagram
 *
 * Context: any.
 * Return: true if it did, if it may have, or if it is of an earlier boot than another one.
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

/**
 * raft_replay_window_mark - a datagram has come, and its tag was right
 * @window: see raft_replay_window_rejects(), which said that it is no copy
 * @f: the datagram
 *
 * Context: any; the caller is the only one to touch @window.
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

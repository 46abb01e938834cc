// SPDX-License-Identifier: GPL-2.0
/*
 * short_message.c - sending and repairing the fragments of short messages. Pure.
 *
 * The core keeps short messages within the congestion window, so their fragments normally leave at
 * once. Only a message that is larger than the whole window is sent in several bursts.
 *
 * The sender remembers its most recent messages, and retransmits the fragments that an ASK reports
 * missing. For that it encodes the message again from the original entries, because a copy of every
 * message in flight would take too much memory. If a whole message is lost, the core resends it.
 *
 * Forged ASKs cannot cause a flood: retransmissions are limited to RAFT_FRAG_RESENDS times the size
 * of the message, and go to the peer's configured address.
 */
#include "burst.h"

/* Fill @b with missing fragments, as many as the window and the message's budget allow. */
static bool next_burst(struct raft_frag_peer *p, struct raft_window *w, struct raft_frag_sent *s,
		       u64 now, struct raft_frag_burst *b)
{
	u32 most = raft_frag_count(max(w->size, RAFT_WINDOW_BURST), p->frag_size);
	u32 i, n_frags = raft_frag_count(s->total, p->frag_size), again = 0;

	*b = (struct raft_frag_burst) { .id = s->m.seq, .total = s->total, .sent = s, .polls = 1 };
	for (i = 0; i < n_frags && most && s->left; i++) {
		if (s->got >> i & 1)
			continue;
		b->want[0] |= 1ULL << i;
		most--;
		if (i < s->n_sent) {
			again += p->frag_size;
			s->left--;
		}
	}
	if (!b->want[0])
		return false;
	if (again) {
		raft_window_resent(w, again);
		raft_window_sent(w, again, 0, now);
		/* Over a long path, the peer has stopped asking by the time that this arrives. */
		if (raft_window_is_paced(w) && s->when >= w->reduced_at)
			b->polls = RAFT_FRAG_POLLS;
	}
	if (s->n_sent)
		b->round = ++s->round;
	if (s->n_sent || i < n_frags)
		w->busy_until = max(w->busy_until, now + raft_rtt_timeout(&w->path));
	s->n_sent = max(s->n_sent, i);
	s->flying = b->want[0];
	s->when = now;
	return true;
}

/**
 * raft_frag_keep - begin to send a short message, and remember it for retransmission
 * @p: the receiving peer
 * @w: the congestion window towards the peer
 * @m: the message
 * @total: encoded length of the message, more than one fragment
 * @now: monotonic time in ns
 * @b: out: the first burst.  The caller may store a handle in @b->sent, which @p then holds until
 *	this function or raft_frag_unkeep() returns it
 *
 * Return: the handle of the oldest message, which @m replaces, or NULL.
 */
void *raft_frag_keep(struct raft_frag_peer *p, struct raft_window *w, const struct raft_msg *m,
		     u32 total, u64 now, struct raft_frag_burst *b)
{
	struct raft_frag_sent *s = &p->sent[p->sent_next];
	u32 n_frags = raft_frag_count(total, p->frag_size);
	void *old = s->handle;

	p->sent_next = (p->sent_next + 1) % RAFT_FRAG_SENT;
	*s = (struct raft_frag_sent) {
		.m = *m,
		.total = total,
		.began = now,
		.left = RAFT_FRAG_RESENDS * n_frags,
	};
	next_burst(p, w, s, now, b);
	s->split = s->n_sent < n_frags;
	return old;
}

/* Forget one sent message that has a handle, and return the handle.  NULL if none is left. */
void *raft_frag_unkeep(struct raft_frag_peer *p)
{
	void *handle;
	u32 i;

	for (i = 0; i < RAFT_FRAG_SENT; i++) {
		handle = p->sent[i].handle;
		if (!handle)
			continue;
		p->sent[i].handle = NULL;
		p->sent[i].total = 0;
		return handle;
	}
	return NULL;
}

static struct raft_frag_sent *find_sent(struct raft_frag_peer *p, const struct raft_frag *f)
{
	u32 i;

	for (i = 0; i < RAFT_FRAG_SENT; i++)
		if (p->sent[i].total == f->total && p->sent[i].m.seq == f->id)
			return &p->sent[i];
	return NULL;
}

/* May the line be so slow that the peer's patience runs out between two fragments? */
static bool is_slow(const struct raft_window *w)
{
	return w->ack.smoothed * RAFT_DATAGRAM_MAX > (u64)w->size * RAFT_FRAG_PATIENCE / 2;
}

/* Tell the window what became of the last burst. Returns false if that is still open. */
static bool judge_burst(struct raft_window *w, struct raft_frag_sent *s, bool news, u64 now)
{
	u64 timeout = max(raft_rtt_timeout(&w->path), raft_rtt_timeout(&w->ack));
	struct raft_burst_loss loss = { };
	u32 i;

	for (i = 0; i < s->n_sent; i++)
		if (s->flying >> i & 1)
			raft_burst_count(&loss, s->got >> i & 1);
	/* A heartbeat that overtakes the tail of a burst triggers an ASK, too. */
	if (loss.tail && news && is_slow(w) && now - s->when < raft_rtt_timeout(&w->ack))
		return false;
	s->flying = 0;
	/* A much later ASK only repeats the lost answer to the poll, and measures nothing. */
	if (!loss.tail && now - s->when < timeout)
		raft_window_round_trip(w, s->when, now);
	if (loss.lost)
		w->lost_at = now;
	/* Repairs of a message from before the last reduction belong to the same congestion. */
	if (loss.lost && (s->split || s->began >= w->reduced_at))
		raft_window_lost(w, raft_burst_overflowed(&loss), s->when, now);
	if (!loss.tail && s->split && (!w->lossy || now - s->when < timeout))
		raft_window_delivered(w, s->when, now);
	return true;
}

/**
 * raft_frag_asked - handle an ASK, in which a peer lists the fragments that it has received
 * @p: the peer
 * @w: the congestion window towards the peer
 * @f: the ASK
 * @now: monotonic time in ns
 * @b: out: the fragments of a short message to send
 *
 * An ASK for a long message is only recorded.  raft_frag_next() then returns the next burst.
 *
 * Return: true if the caller must send @b.
 */
bool raft_frag_asked(struct raft_frag_peer *p, struct raft_window *w, const struct raft_frag *f,
		     u64 now, struct raft_frag_burst *b)
{
	u64 got = raft_ask_word(f, 0);
	struct raft_frag_sent *s;
	bool news;

	if (f->total > RAFT_MSG_SHORT) {
		raft_frag_long_asked(p, w, f, now);
		return false;
	}
	s = find_sent(p, f);
	if (!s)
		return false;
	news = got & ~s->got;
	if (f->round != s->round) {
		if (news)
			raft_window_reordered(w, now);
		/* The peer repeats its ASK while the retransmission is still in flight. */
		if (now - s->when < raft_rtt_timeout(&w->path))
			return false;
	}
	s->got = got;
	if (f->round == s->round && s->flying && !judge_burst(w, s, news, now))
		return false;
	/* The peer buffers only APPENDs after a gap. The core is resending any other message. */
	if (s->when < w->rewound_at && s->m.type != RAFT_MSG_APPEND && !s->split &&
	    !raft_window_is_noisy(w))
		return false;
	return next_burst(p, w, s, now, b);
}

// SPDX-License-Identifier: GPL-2.0
/*
 * frag_sent.c - the sender's side of fragmentation: pacing and retransmission.  Pure.
 *
 * All fragments of a short message are sent at once.  The sender remembers its most recent
 * messages, and retransmits the fragments that the peer's ASK reports missing.  For that it encodes
 * the message again from the original entries, because a copy of every message in flight would take
 * too much memory.
 *
 * Long messages are queued by reference, because the peer reassembles only one at a time.  Their
 * fragments are sent in bursts:
 *
 *   sender   up to RAFT_FRAG_BURST missing fragments; the last has POLL, and is sent twice
 *   peer     an ASK that lists the fragments received so far
 *   sender   the next burst, or the next message if no fragment is missing
 *
 * This bounds the data in flight at any network speed, so that it fits in the network's queues and
 * the peer's socket buffer, and no burst delays a heartbeat for long.  An ASK must echo the round
 * number of the burst, so duplicate and late ASKs are ignored.  If the ASK is overdue, the next
 * datagram from the peer triggers a poll with a single fragment.  After RAFT_FRAG_LIFE without an
 * ASK the message is abandoned, and the core resends its entry in a new message.  A message is also
 * abandoned when a message with a later term is queued.
 *
 * Forged ASKs cannot cause a flood: retransmissions are limited to RAFT_FRAG_RESENDS times the size
 * of the message, and go to the peer's configured address.
 */
#include "frag.h"

static u32 count_missing(const u64 *got, u32 n_frags)
{
	u32 i, n = 0;

	for (i = 0; i < n_frags; i++)
		n += !(got[i / 64] >> i % 64 & 1);
	return n;
}

/* Select up to @max missing fragments for @b, lowest first.  Returns how many were selected. */
static u32 choose_missing(struct raft_frag_burst *b, const u64 *got, u32 n_frags,
			  u32 max)
{
	u32 i, n = 0;

	memset(b->want, 0, sizeof(b->want));
	for (i = 0; i < n_frags && n < max; i++) {
		if (got[i / 64] >> i % 64 & 1)
			continue;
		b->want[i / 64] |= 1ULL << i % 64;
		n++;
	}
	return n;
}

static void read_got(u64 *got, const struct raft_frag *f)
{
	__le64 word;
	u32 i;

	memset(got, 0, RAFT_FRAG_WORDS * sizeof(*got));
	for (i = 0; i < f->len / sizeof(word); i++) {
		memcpy(&word, f->data + i * sizeof(word), sizeof(word));
		got[i] = le64_to_cpu(word);
	}
}

/**
 * raft_frag_keep - remember a short message for retransmission
 * @p: the receiving peer
 * @m: the message
 * @total: encoded length of the message, more than one fragment
 * @handle: see struct raft_frag_sent.  @p holds it until this function or raft_frag_unkeep()
 *	returns it
 * @now: monotonic time in ns
 *
 * Return: the handle of the oldest message, which @m replaces, or NULL.
 */
void *raft_frag_keep(struct raft_frag_peer *p, const struct raft_msg *m,
		     u32 total, void *handle, u64 now)
{
	struct raft_frag_sent *s = &p->sent[p->sent_next];
	void *old = s->handle;

	p->sent_next = (p->sent_next + 1) % RAFT_FRAG_SENT;
	s->m = *m;
	s->handle = handle;
	s->total = total;
	s->left = RAFT_FRAG_RESENDS * raft_frag_count(total, p->frag_size);
	s->round = 0;
	s->when = now;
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

static bool asked_short(struct raft_frag_peer *p, const struct raft_frag *f,
			u64 now, struct raft_frag_burst *b)
{
	struct raft_frag_sent *s = NULL;
	u64 got[RAFT_FRAG_WORDS];
	u32 i, n;

	for (i = 0; i < RAFT_FRAG_SENT; i++)
		if (p->sent[i].total == f->total && p->sent[i].m.seq == f->id)
			s = &p->sent[i];
	/* An ASK for an old round is a duplicate, unless the retransmission is overdue by now. */
	if (!s || (f->round != s->round && now - s->when < RAFT_FRAG_PATIENCE))
		return false;
	read_got(got, f);
	memset(b, 0, sizeof(*b));
	b->total = s->total;
	n = choose_missing(b, got, raft_frag_count(s->total, p->frag_size), s->left);
	if (!n)
		return false;
	s->left -= n;
	s->round++;
	s->when = now;
	b->id = s->m.seq;
	b->sent = s;
	b->round = s->round;
	b->polls = 1;
	return true;
}

/*
 * The next burst is twice the number of fragments that just arrived.  A short queue on the path
 * drops the tail of each burst, so full bursts would exhaust the retransmission budget.
 */
static u32 next_burst(u32 missed, u32 missing)
{
	u32 came = missed - min(missed, missing);

	return min_t(u32, max_t(u32, 2 * came, RAFT_FRAG_BURST / 8), RAFT_FRAG_BURST);
}

/**
 * raft_frag_asked - handle an ASK, in which a peer lists the fragments that it has received
 * @p: the peer
 * @f: the ASK
 * @now: monotonic time in ns
 * @b: out: the fragments of a short message to retransmit
 *
 * An ASK for a long message is only recorded.  raft_frag_next() then returns the next burst.
 *
 * Return: true if the caller must send @b.
 */
bool raft_frag_asked(struct raft_frag_peer *p, const struct raft_frag *f,
		     u64 now, struct raft_frag_burst *b)
{
	struct raft_frag_queue *q = &p->queue;
	struct raft_frag_long *l;
	u32 n_frags, missing;

	if (f->total <= RAFT_MSG_SHORT)
		return asked_short(p, f, now, b);
	if (!q->n || !q->flying || f->round != q->round)
		return false;
	l = &q->ring[q->first];
	if (l->m.seq != f->id || l->total != f->total)
		return false;
	n_frags = raft_frag_count(l->total, p->frag_size);
	missing = count_missing(q->got, n_frags);
	read_got(q->got, f);
	q->burst = next_burst(missing, count_missing(q->got, n_frags));
	q->flying = false;
	q->round++;
	q->heard = now;
	return false;
}

/*
 * Has message @i of the queue expired?  It has if the receiver was silent for RAFT_FRAG_LIFE, or if
 * the newest message in the queue has a later term.
 */
static bool is_over(const struct raft_frag_queue *q, u32 i, u64 now)
{
	const struct raft_frag_long *l = &q->ring[(q->first + i) % RAFT_FRAG_QUEUE];
	const struct raft_frag_long *last =
		&q->ring[(q->first + q->n - 1) % RAFT_FRAG_QUEUE];

	return now - max(q->heard, l->since) >= RAFT_FRAG_LIFE ||
	       l->m.term < last->m.term;
}

/* Start transmitting the message at the head of the queue. */
static void queue_begin(struct raft_frag_peer *p, u64 now)
{
	struct raft_frag_queue *q = &p->queue;

	memset(q->got, 0, sizeof(q->got));
	q->flying = false;
	q->round = 0;
	q->burst = RAFT_FRAG_BURST;
	q->when = now;
	q->heard = now;
	q->left = RAFT_FRAG_RESENDS *
		  raft_frag_count(q->ring[q->first].total, p->frag_size);
}

/*
 * Do two messages carry the same log entry or the same proposal?  Other fields, such as the commit
 * index, may differ: a later message will repeat them.
 */
static bool same_cargo(const struct raft_msg *a, const struct raft_msg *b)
{
	return a->type == b->type && a->flags == b->flags &&
	       a->term == b->term && a->to_inc == b->to_inc &&
	       a->index == b->index && a->log_term == b->log_term &&
	       a->serial == b->serial;
}

/*
 * Queue a copy of @l for transmission.  After RAFT_FRAG_QUEUED, @p holds @l->handle until
 * raft_frag_pop().  After any other result the message is dropped, and the caller keeps the handle.
 */
enum raft_frag_push raft_frag_push(struct raft_frag_peer *p,
				   const struct raft_frag_long *l)
{
	struct raft_frag_queue *q = &p->queue;
	u32 i;

	for (i = 0; i < q->n; i++)
		if (!is_over(q, i, l->since) &&
		    same_cargo(&q->ring[(q->first + i) % RAFT_FRAG_QUEUE].m,
			       &l->m))
			return RAFT_FRAG_UNDER_WAY;
	if (q->n == RAFT_FRAG_QUEUE)
		return RAFT_FRAG_FULL;
	q->ring[(q->first + q->n) % RAFT_FRAG_QUEUE] = *l;
	q->n++;
	if (q->n == 1)
		queue_begin(p, l->since);
	return RAFT_FRAG_QUEUED;
}

/* Dequeue the first long message.  Returns its handle, or NULL if the queue is empty. */
void *raft_frag_pop(struct raft_frag_peer *p)
{
	struct raft_frag_queue *q = &p->queue;
	void *handle;

	if (!q->n)
		return NULL;
	handle = q->ring[q->first].handle;
	q->first = (q->first + 1) % RAFT_FRAG_QUEUE;
	q->n--;
	if (q->n)
		queue_begin(p, max(q->heard, q->ring[q->first].since));
	return handle;
}

/*
 * Have all queued long messages expired, so that they can be dropped?  A deposed leader may never
 * exchange another datagram with this peer, so raft_frag_next() may never clear the queue.
 */
bool raft_frag_idle(const struct raft_frag_peer *p, u64 now)
{
	return !p->queue.n || is_over(&p->queue, p->queue.n - 1, now);
}

/* The time between polls backs off exponentially: on a slow link, polls delay the next burst. */
static u64 poll_pause(const struct raft_frag_queue *q)
{
	return min_t(u64, max_t(u64, q->when - q->heard, RAFT_FRAG_STALL), RAFT_FRAG_LIFE / 8);
}

/**
 * raft_frag_next - advance the transmission of long messages to a peer
 * @p: the peer
 * @now: monotonic time in ns
 * @b: out: with RAFT_FRAG_SEND, the fragments to send
 *
 * Call this after raft_frag_push(), and after each datagram from the peer.
 *
 * Return: enum raft_frag_next.
 */
enum raft_frag_next raft_frag_next(struct raft_frag_peer *p, u64 now,
				   struct raft_frag_burst *b)
{
	struct raft_frag_queue *q = &p->queue;
	const struct raft_frag_long *l;
	u32 n, n_frags;

	if (!q->n)
		return RAFT_FRAG_IDLE;
	l = &q->ring[q->first];
	n_frags = raft_frag_count(l->total, p->frag_size);
	if (!q->left || !count_missing(q->got, n_frags) ||
	    is_over(q, 0, now))
		return RAFT_FRAG_OVER;
	if (q->flying && now - q->when < poll_pause(q))
		return RAFT_FRAG_IDLE;
	memset(b, 0, sizeof(*b));
	b->total = l->total;
	/* If the last burst is still unacknowledged, one fragment is enough to prompt an ASK. */
	n = choose_missing(b, q->got, n_frags,
			   min_t(u32, q->left, q->flying ? 1 : q->burst));
	q->left -= n;
	q->flying = true;
	q->when = now;
	b->id = l->m.seq;
	b->head = l->head;
	b->head_len = sizeof(l->head);
	b->tail = l->command;
	b->round = q->round;
	b->polls = RAFT_FRAG_POLLS;
	return RAFT_FRAG_SEND;
}

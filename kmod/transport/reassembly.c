// SPDX-License-Identifier: GPL-2.0
/*
 * reassembly.c - reassembles messages, and asks for their missing fragments.  Pure.
 *
 * Reassembly tolerates lost, duplicated, reordered and forged datagrams:
 * - All fragments of a message but the last have the same size, and all start at multiples of that
 *   size, so they cannot overlap.
 * - The first copy of a fragment wins.
 * - A fragment is refused if it disagrees with the first one received about the message length or
 *   the fragment size.  Reassembly of the message continues.
 * - A new message that finds no free slot evicts a completed message, or else the oldest one.  If
 *   memory is short, it evicts the oldest incomplete messages.  The core retransmits them.
 * - Only one long message per peer is reassembled at a time, in a buffer that the caller lends when
 *   the first fragment arrives.  The sender has only one long message in flight, so a newer message
 *   replaces the older one.
 *
 * With 10% packet loss, a message of many fragments would hardly ever arrive whole.  So the
 * receiver sends a selective acknowledgment, called an ASK, and the sender retransmits the missing
 * fragments.  The last fragment of a burst triggers an ASK.  For a short message that has stalled,
 * so does any other datagram from the peer.  The sender's timer and the heartbeats provide such
 * datagrams, so the receiver needs no timer.
 */
#include "fragments.h"

/**
 * raft_frag_init - reset the fragmentation state of a peer
 * @p: the state; the caller must have taken back all handles in it
 * @mem: buffers, which must stay valid while @p is in use
 * @frag_size: fragment size for messages to the peer: RAFT_FRAG_DATA or RAFT_FRAG_SEALED
 */
void raft_frag_init(struct raft_frag_peer *p, struct raft_frag_mem *mem,
		    u32 frag_size)
{
	memset(p, 0, sizeof(*p));
	p->frag_size = frag_size;
	p->in = mem->in;
	p->queue.ring = mem->queue;
	p->queue.due = U64_MAX;
}

static bool slot_complete(const struct raft_frag_slot *s)
{
	return s->age && s->n_frags == raft_frag_count(s->total, s->frag_size);
}

static bool slot_is(const struct raft_frag_slot *s, const struct raft_frag *f)
{
	return s->age && s->id == f->id && s->from_inc == f->from_inc;
}

static struct raft_frag_slot *slot_find(struct raft_frag_peer *p,
					const struct raft_frag *f)
{
	/* Without loss, slots are used in turn, and a fragment belongs to the newest message. */
	u32 i = (p->clock - 1) % RAFT_FRAG_SLOTS;

	if (f->total > RAFT_MSG_SHORT)
		return slot_is(&p->big, f) ? &p->big : NULL;
	if (slot_is(&p->slots[i], f))
		return &p->slots[i];
	for (i = 0; i < RAFT_FRAG_SLOTS; i++)
		if (slot_is(&p->slots[i], f))
			return &p->slots[i];
	return NULL;
}

/* Is @a better to reuse than @b?  Prefer unused slots, then completed ones, then the oldest. */
static bool slot_cheaper(const struct raft_frag_slot *a,
			 const struct raft_frag_slot *b)
{
	bool a_done = !a->age || slot_complete(a);
	bool b_done = !b->age || slot_complete(b);

	return a_done != b_done ? a_done : a->age < b->age;
}

/* Find @units consecutive free units.  Returns the first, or RAFT_FRAG_UNITS on failure. */
static u32 room_find(const struct raft_frag_peer *p, u32 units)
{
	u32 i, run = 0;

	for (i = 0; i < RAFT_FRAG_UNITS; i++) {
		run = p->used[i / 64] >> i % 64 & 1 ? 0 : run + 1;
		if (run == units)
			return i + 1 - units;
	}
	return RAFT_FRAG_UNITS;
}

static void room_take(struct raft_frag_peer *p, struct raft_frag_slot *s,
		      u32 first, u32 units)
{
	u32 i;

	for (i = first; i < first + units; i++)
		p->used[i / 64] |= 1ULL << i % 64;
	s->units = units;
	s->buf = p->in + first * RAFT_FRAG_UNIT;
}

/* Release the slot's buffer.  Its contents stay intact until the next fragment is added. */
static void room_free(struct raft_frag_peer *p, struct raft_frag_slot *s)
{
	u32 i;

	if (!s->units)
		return;
	i = (u32)(s->buf - p->in) / RAFT_FRAG_UNIT;
	for (; s->units; i++, s->units--)
		p->used[i / 64] &= ~(1ULL << i % 64);
}

static void slot_begin(struct raft_frag_peer *p, struct raft_frag_slot *s,
		       const struct raft_frag *f, u64 now)
{
	if (s->age && !slot_complete(s))
		p->evicted++;
	memset(s->got, 0, sizeof(s->got));
	s->from_inc = f->from_inc;
	s->id = f->id;
	s->frag_size = f->frag_size;
	s->n_frags = 0;
	s->age = ++p->clock;
	s->touched = now;
	s->total = f->total;
	s->round = f->round;
	s->asks = 0;
}

/* Evict the oldest incomplete message to free its buffer.  There must be such a message. */
static void slot_evict(struct raft_frag_peer *p)
{
	struct raft_frag_slot *s = NULL;
	u32 i;

	for (i = 0; i < RAFT_FRAG_SLOTS; i++)
		if (p->slots[i].units && (!s || p->slots[i].age < s->age))
			s = &p->slots[i];
	room_free(p, s);
	s->age = 0;
	p->evicted++;
}

static struct raft_frag_slot *slot_to_reuse(struct raft_frag_peer *p)
{
	struct raft_frag_slot *s = &p->slots[p->clock % RAFT_FRAG_SLOTS];
	u32 i;

	/* Without loss, the next slot in turn is unused, or was completed a lap ago. */
	if (!s->age || (slot_complete(s) && s->age + RAFT_FRAG_SLOTS <= p->clock + 1))
		return s;
	s = &p->slots[0];
	for (i = 1; i < RAFT_FRAG_SLOTS; i++)
		if (slot_cheaper(&p->slots[i], s))
			s = &p->slots[i];
	return s;
}

static struct raft_frag_slot *slot_take(struct raft_frag_peer *p,
					const struct raft_frag *f, u64 now)
{
	u32 first, units = (f->total + RAFT_FRAG_UNIT - 1) / RAFT_FRAG_UNIT;
	struct raft_frag_slot *s = slot_to_reuse(p);

	room_free(p, s);
	slot_begin(p, s, f, now);
	while ((first = room_find(p, units)) == RAFT_FRAG_UNITS)
		slot_evict(p);
	room_take(p, s, first, units);
	return s;
}

/*
 * May the long message of @f replace the one in reassembly?  A sender that has moved on to a newer
 * message has abandoned the older one.
 */
static bool long_begins(const struct raft_frag_peer *p,
			const struct raft_frag *f, u64 now)
{
	const struct raft_frag_slot *s = &p->big;

	if (!s->age || slot_complete(s) ||
	    now - s->touched >= RAFT_FRAG_LIFE)
		return true;
	return f->from_inc == s->from_inc ? f->id > s->id :
					    f->from_inc > s->from_inc;
}

/**
 * raft_frag_lend - provide the reassembly buffer for a long message
 * @p: the peer
 * @f: the datagram for which raft_frag_add() returned RAFT_FRAG_WANT
 * @now: monotonic time in ns
 * @buf: the buffer, @f->total bytes
 * @handle: the caller's reference to the buffer, not NULL
 *
 * Return: the handle of the buffer that @buf replaces, or NULL.
 */
void *raft_frag_lend(struct raft_frag_peer *p, const struct raft_frag *f,
		     u64 now, u8 *buf, void *handle)
{
	void *old = p->lent;

	slot_begin(p, &p->big, f, now);
	p->big.buf = buf;
	p->lent = handle;
	return old;
}

/*
 * Take back the buffer given to raft_frag_lend(), discarding its message if it is incomplete.
 * Returns the buffer's handle, or NULL if no buffer is lent.
 */
void *raft_frag_take(struct raft_frag_peer *p)
{
	void *handle = p->lent;

	if (handle && !slot_complete(&p->big))
		p->big.age = 0;
	p->big.buf = NULL;
	p->lent = NULL;
	return handle;
}

static bool slot_rests(const struct raft_frag_slot *s, u64 now)
{
	return !s->age || now - s->touched >= RAFT_FRAG_LIFE;
}

/*
 * May the caller free the state of this peer?  True if no fragment was received, sent or queued
 * during the last RAFT_FRAG_LIFE ns.  Afterwards, a late duplicate looks like a new message and a
 * late ASK is ignored.  The core tolerates both.
 */
bool raft_frag_rests(const struct raft_frag_peer *p, u64 now)
{
	u32 i;

	for (i = 0; i < RAFT_FRAG_SLOTS; i++)
		if (!slot_rests(&p->slots[i], now))
			return false;
	for (i = 0; i < RAFT_FRAG_SENT; i++)
		if (p->sent[i].total && now - p->sent[i].when < RAFT_FRAG_LIFE)
			return false;
	return slot_rests(&p->big, now) && raft_frag_idle(p, now);
}

static enum raft_frag_result slot_add(struct raft_frag_slot *s,
				      const struct raft_frag *f, u64 now)
{
	u32 i = f->offset / f->frag_size;

	if (s->total != f->total || s->frag_size != f->frag_size)
		return RAFT_FRAG_FORGED;
	if ((s32)(f->round - s->round) > 0)
		s->round = f->round;
	if (s->got[i / 64] >> i % 64 & 1)
		return RAFT_FRAG_COPY;
	memcpy(s->buf + f->offset, f->data, f->len);
	s->got[i / 64] |= 1ULL << i % 64;
	s->n_frags++;
	s->touched = now;
	s->asks = 0;
	return slot_complete(s) ? RAFT_FRAG_DONE : RAFT_FRAG_MORE;
}

/**
 * raft_frag_add - add a received fragment to its message
 * @p: the peer that sent the fragment
 * @f: the datagram from raft_frag_parse(); must not be an ASK
 * @now: monotonic time in ns
 * @msg: out: with RAFT_FRAG_DONE, the complete message of @f->total bytes
 *
 * @msg is valid until the next call for this peer, except that a message of one fragment points
 * into the datagram itself.  When a long message is complete, the caller must take its buffer back
 * with raft_frag_take().
 *
 * Return: enum raft_frag_result.
 */
enum raft_frag_result raft_frag_add(struct raft_frag_peer *p,
				    const struct raft_frag *f, u64 now,
				    const u8 **msg)
{
	enum raft_frag_result res;
	struct raft_frag_slot *s;

	if (f->len == f->total) {
		*msg = f->data;
		return RAFT_FRAG_DONE;
	}
	s = slot_find(p, f);
	if (!s && f->total > RAFT_MSG_SHORT)
		return long_begins(p, f, now) ? RAFT_FRAG_WANT : RAFT_FRAG_COPY;
	if (!s)
		s = slot_take(p, f, now);
	res = slot_add(s, f, now);
	if (res == RAFT_FRAG_DONE) {
		*msg = s->buf;
		if (s != &p->big)
			room_free(p, s);
	}
	p->look_at = min(p->look_at, now + RAFT_FRAG_PATIENCE);
	return res;
}

/*
 * Does @f call for an ASK?  The sender of a long message needs one even when the message is
 * complete.  A reply that is shorter than the datagram is useless for an amplification attack.
 */
static bool slot_polled(const struct raft_frag_slot *s,
			const struct raft_frag *f)
{
	return !f->ask && f->poll && slot_is(s, f) && s->total == f->total &&
	       (s->total > RAFT_MSG_SHORT || !slot_complete(s));
}

/* Is it time to ask for the rest of this short message? */
static bool slot_overdue(const struct raft_frag_slot *s, u64 now)
{
	return s->age && !slot_complete(s) && s->asks < RAFT_FRAG_ASKS &&
	       now - s->touched >= RAFT_FRAG_PATIENCE;
}

static struct raft_frag_slot *slot_to_ask(struct raft_frag_peer *p,
					  const struct raft_frag *f, u64 now)
{
	struct raft_frag_slot *s = f->poll ? slot_find(p, f) : NULL;
	u32 i;

	if (s && slot_polled(s, f))
		return s;
	if (now < p->look_at)
		return NULL;
	p->look_at = U64_MAX;
	for (i = 0; i < RAFT_FRAG_SLOTS; i++) {
		s = &p->slots[i];
		if (slot_overdue(s, now)) {
			s->asks++;
			s->touched = now;
			p->look_at = now;
			return s;
		}
		if (s->units && s->asks < RAFT_FRAG_ASKS)
			p->look_at = min(p->look_at,
					 s->touched + RAFT_FRAG_PATIENCE);
	}
	return NULL;
}

/**
 * raft_frag_ask - build an ASK for missing fragments, if one is due
 * @p: the peer
 * @f: the datagram just received from the peer, after raft_frag_add()
 * @now: monotonic time in ns
 * @from_inc: this node's incarnation
 * @ask: out: the datagram to send to the peer
 *
 * Return: the length of @ask, or 0 if no ASK is due.
 */
u32 raft_frag_ask(struct raft_frag_peer *p, const struct raft_frag *f, u64 now,
		  u64 from_inc, struct raft_wire_ask *ask)
{
	struct raft_frag_slot *s = slot_to_ask(p, f, now);
	u32 i, len;

	if (!s)
		return 0;
	len = 8 * raft_frag_words(s->total, s->frag_size);
	memset(ask, 0, sizeof(*ask));
	ask->h.magic = cpu_to_le32(RAFT_FRAG_MAGIC);
	ask->h.version = RAFT_WIRE_VERSION_1;
	ask->h.flags = RAFT_FRAG_ASK;
	ask->h.len = cpu_to_le16((u16)len);
	ask->h.group = cpu_to_le64(f->group);
	ask->h.from = cpu_to_le32(f->to);
	ask->h.to = cpu_to_le32(f->from);
	ask->h.from_inc = cpu_to_le64(from_inc);
	ask->h.id = cpu_to_le64(s->id);
	ask->h.total = cpu_to_le32(s->total);
	ask->h.round = cpu_to_le32(s->round);
	for (i = 0; i < len / 8; i++)
		ask->got[i] = cpu_to_le64(s->got[i]);
	ask->h.crc = cpu_to_le32(raft_frag_crc(&ask->h, ask->got, len));
	return sizeof(ask->h) + len;
}

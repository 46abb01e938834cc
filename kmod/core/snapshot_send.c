// SPDX-License-Identifier: GPL-2.0
/*
 * snapshot_send.c - the leader's side of InstallSnapshot (Raft 7).
 *
 * A leader sends its snapshot when a peer needs compacted entries. The leader starts with a
 * progress query, an empty chunk that asks how many bytes the peer has, because the peer may have
 * part of the snapshot from before a crash or from another leader. The leader then sends chunks in
 * order, within the congestion window. If replies stop, the leader repeats the query indefinitely
 * (pitfall 47). Sending ends as soon as the peer's match index reaches the leader's
 * log base, the last compacted index. Heartbeats continue throughout (pitfall 52).
 *
 * A transfer that is making progress is finished even if a newer snapshot is taken, because a slow
 * transfer would otherwise never end. raft_snapshot_pin() tells the core's caller to keep the old
 * snapshot and the entries after it. If the log fills up, the caller compacts it all the same. The
 * transfer then restarts, and the status says how much room was lacking.
 */
#include "raft_env.h"
#include "internal.h"

#define CHUNK_MIN	512U	/* minimum size in bytes, except for the last chunk */
/* The first chunk after a resumption and the last chunk may be smaller than the others. */
#define FULL_CHUNKS	(RAFT_MAX_CHUNKS - 2)
#define PIN_TIMEOUTS	4	/* election timeouts without progress that end a pin */
#define MAX_OVERRUNS	3	/* restarts after which stored chunks no longer count as progress */

/* Return the snapshot to send to @p. A witness gets only the image. */
static struct raft_snapshot snapshot_for(const struct raft *r,
					 const struct raft_peer *p)
{
	struct raft_snapshot s = r->snap.latest;

	if (p->flags & RAFT_MEMBER_WITNESS) {
		s.id = 0;
		s.total = r->snap.image_bytes;
	}
	return s;
}

/* Is @p receiving a snapshot or the entries after it, and making progress? */
static bool is_rejoining(const struct raft *r, const struct raft_peer *p)
{
	return p->rejoin.moved_at && p->member &&
	       r->now - p->rejoin.moved_at < PIN_TIMEOUTS * r->cfg.election_timeout;
}

/* Return the snapshot and the entries that peers still depend on. Call this between steps. */
struct raft_pin raft_snapshot_pin(const struct raft *r)
{
	struct raft_pin pin = { };
	const struct raft_peer *p;
	bool sending;
	u64 index;

	raft_for_each_peer(r, p) {
		if (r->role != RAFT_LEADER || !is_rejoining(r, p))
			continue;
		sending = p->snap.of.index && (p->state == RAFT_SNAPSHOT || p->wanted_index);
		index = sending ? p->snap.of.index : p->match;
		if (index && (!pin.index || index < pin.index))
			pin.index = index;
		pin.previous |= sending && index < r->snap.latest.index;
	}
	return pin;
}

/* Add up how much the log grows while @p is rejoining. No room at all means a lack of memory. */
void raft_snapshot_track_log(struct raft *r, struct raft_peer *p)
{
	if (!r->step.log_room)
		return;
	p->rejoin.log_growth += p->rejoin.log_room - min(p->rejoin.log_room, r->step.log_room);
	p->rejoin.log_room = r->step.log_room;
}

/*
 * The log was compacted although @p was making progress. Extrapolate the log's growth to the whole
 * transfer. The log needs twice that, for the catch-up that follows and for its reserve.
 */
static void note_overrun(struct raft_peer *p)
{
	u64 growth = p->rejoin.log_growth, permille = 1000;

	if (p->snap.of.total)
		permille = div64_u64(p->snap.acked * 1000, p->snap.of.total) ?: 1;
	p->rejoin.log_shortfall = 2 * div64_u64(growth * 1000, permille) - growth;
	p->rejoin.overruns++;
}

/* Start sending @s. A peer that needs no compacted entries keeps receiving APPENDs meanwhile. */
static void begin_sending(struct raft *r, struct raft_peer *p,
			  const struct raft_snapshot *s)
{
	u64 pinned = p->snap.of.index ?: p->match;

	if (is_rejoining(r, p) && pinned && pinned < max(r->log.base, r->snap.oldest_stored))
		note_overrun(p);
	if (p->next <= r->log.base) {
		raft_progress_probe(r, p, p->next);
		p->state = RAFT_SNAPSHOT;
	}
	memset(&p->snap, 0, sizeof(p->snap));
	p->snap.of = *s;
	p->snap.retry_at = r->now;
	p->rejoin.log_growth = 0;
}

/* May the transfer to @p continue, although @latest has superseded its snapshot? */
static bool may_finish(const struct raft *r, const struct raft_peer *p,
		       const struct raft_snapshot *latest)
{
	const struct raft_snapshot *old = &p->snap.of;

	return is_rejoining(r, p) && p->snap.sent_high && old->index < latest->index &&
	       old->index >= r->snap.oldest_stored && old->index >= p->wanted_index &&
	       old->index >= r->log.base && raft_snapshot_is_bare(old) == !latest->id;
}

static void send_chunk(struct raft *r, struct raft_peer *p, u32 len)
{
	struct raft_msg m = {
		.type = RAFT_MSG_SNAPSHOT,
		.to = p->id,
		.term = r->term,
		.snapshot_index = p->snap.of.index,
		.snapshot_term = p->snap.of.term,
		.commit = r->commit,
		.commit_term = raft_log_term(&r->log, r->commit),
		.snapshot_id = p->snap.of.id,
		.n_entries = 1,
		.chunk = {
			.offset = p->snap.sent,
			.total = p->snap.of.total,
			.len = len,
		},
	};

	if (raft_data_loss_may_readmit(r, p))
		m.flags = RAFT_MSG_LOST;
	raft_outbox_send(r, &m);
	p->snap.sent += len;
}

/*
 * Chunk sizes differ by powers of two, and a chunk ends at a multiple of its size. A retransmission
 * in smaller chunks therefore still fits a chunk that the peer has completed in the meantime.
 */
static u32 wanted_chunk(const struct raft *r, const struct raft_window *w)
{
	u32 size = max(CHUNK_MIN, r->cfg.max_chunk);

	/* The number of chunks in flight is limited, so a long, fast path needs larger ones. */
	if (raft_window_is_paced(w) && 2 * size <= RAFT_MAX_CHUNK)
		size *= 2;
	while (size > raft_window_quantum(w) && size >= 2 * CHUNK_MIN && size % 2 == 0)
		size /= 2;
	return size;
}

/* Return the length of the next chunk, or 0 if the peer could not queue another one. */
static u32 next_chunk(const struct raft *r, struct raft_peer *p)
{
	u32 size = wanted_chunk(r, &p->flow.window);
	struct raft_outgoing_snapshot *s = &p->snap;
	u64 end;

	if (s->acked >= s->resized_at)
		s->smallest = s->chunk ?: size;
	if (size < s->chunk || (size > s->chunk && s->acked >= s->resized_at)) {
		s->chunk = size;
		s->smallest = min(s->smallest, size);
		s->resized_at = s->sent_high;
	}
	end = min((div_u64(s->sent, s->chunk) + 1) * s->chunk, s->of.total);
	if (s->sent >= s->acked + (u64)FULL_CHUNKS * s->smallest)
		return 0;
	return (u32)(end - s->sent);
}

static void query_if_due(struct raft *r, struct raft_peer *p)
{
	struct raft_outgoing_snapshot *s = &p->snap;
	bool timed = p->state == RAFT_SNAPSHOT && s->sent > s->acked;

	if (!(timed && raft_flow_timed_out(r, p)) &&
	    ((timed && !s->query_seq) || r->now < s->retry_at))
		return;
	send_chunk(r, p, 0);
	/* Remember the oldest query, since its reply may take longer than a retry. */
	if (!s->query_seq)
		s->query_seq = r->outbox.seq;
	s->retry_at = r->now + 2 * r->cfg.heartbeat;
}

/*
 * Send @p as many chunks as the window allows, and a progress query if one is due. The peer either
 * needs compacted entries or has requested a snapshot. A damaged snapshot is never sent. Returns
 * false if the step has no room for more messages.
 */
bool raft_snapshot_send(struct raft *r, struct raft_peer *p)
{
	const struct raft_snapshot of = snapshot_for(r, p);
	struct raft_outgoing_snapshot *s = &p->snap;
	u32 len;

	if (r->snap.damaged)
		return true;
	if ((p->state != RAFT_SNAPSHOT && p->next <= r->log.base) ||
	    (!raft_snapshot_same(&s->of, &of) && !may_finish(r, p, &of)))
		begin_sending(r, p, &of);
	if (r->up->n_msgs >= RAFT_STEP_MSGS / 2)
		return false;
	query_if_due(r, p);
	while (!s->query_seq && s->sent < s->of.total &&
	       raft_flow_open(r, p, s->sent == s->acked) && (len = next_chunk(r, p))) {
		if (r->up->n_msgs >= RAFT_STEP_MSGS / 2)
			return false;
		raft_flow_send(r, p, len, s->sent < s->sent_high);
		send_chunk(r, p, len);
		s->sent_high = max(s->sent_high, s->sent);
	}
	return true;
}

/* Leave the SNAPSHOT state once the peer's match index has reached the log base. */
void raft_snapshot_reconnect(struct raft *r, struct raft_peer *p)
{
	if (p->state == RAFT_SNAPSHOT && p->match >= r->log.base)
		raft_progress_probe(r, p, p->match + 1);
}

/*
 * Handle a SNAPSHOT_RESP of the current term.
 *
 * The reply to a progress query is authoritative. Any other reply may be stale. RAFT_MSG_REJECT
 * reports a gap, which is retransmitted immediately, but only once. If the retransmission is lost
 * too, the next progress query reveals it.
 */
void raft_handle_snapshot_resp(struct raft *r, struct raft_peer *p,
			       const struct raft_msg *m)
{
	struct raft_outgoing_snapshot *s = &p->snap;
	bool answer = s->query_seq && m->ack_seq >= s->query_seq;
	bool grew = m->bytes_stored > s->acked;
	bool gap = m->flags & RAFT_MSG_REJECT && !s->query_seq &&
		   m->bytes_received >= max(s->acked, s->resent_below) &&
		   m->bytes_received < s->sent && !raft_flow_just_rewound(r, p);

	if ((p->state != RAFT_SNAPSHOT && !p->wanted_index) || !s->of.index ||
	    m->snapshot_index != s->of.index || m->snapshot_term != s->of.term ||
	    m->snapshot_id != s->of.id || m->bytes_received > s->of.total ||
	    m->bytes_stored > m->bytes_received || (!answer && !grew && !gap))
		return;
	if (grew && p->rejoin.overruns < MAX_OVERRUNS)
		s->progress_at = r->now;
	/* A peer that is writing or installing makes progress, too, and so does a new transfer. */
	if (grew || !s->sent_high || m->bytes_received > m->bytes_stored ||
	    m->bytes_stored == s->of.total)
		p->rejoin.moved_at = r->now;
	if (grew)
		raft_flow_acked(r, p, min(m->bytes_stored, s->sent) - s->acked);
	if ((answer || gap) && m->bytes_received < s->sent)
		raft_flow_rewind(r, p, s->sent - m->bytes_received);
	/* Once all chunks are acknowledged, a pending query must not hold up the next ones. */
	if (answer || (grew && s->sent_high && m->bytes_stored >= s->sent))
		s->query_seq = 0;
	s->resent_below = answer ? 0 : gap ? m->bytes_received + 1 : s->resent_below;
	s->acked = answer ? m->bytes_stored : max(s->acked, m->bytes_stored);
	s->sent = answer || gap ? m->bytes_received : max(s->sent, s->acked);
	s->retry_at = r->now + 2 * r->cfg.heartbeat;
}

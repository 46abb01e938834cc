// SPDX-License-Identifier: GPL-2.0
/*
 * snapshot.c - snapshots: the current one, compaction, and InstallSnapshot (Raft 7).
 * snapshot_take.c begins those that are taken here.
 *
 * The shell has the bytes.  The core knows a snapshot by (index, term, id) and its length.  It
 * decides which bytes to send, and counts those that arrive.  When the shell has made a snapshot
 * current, the core takes over the image at its start (image.c).
 *
 * A leader sends a snapshot when a peer lacks entries that were compacted.  It first asks how much
 * of it is there, for the peer may have parts from before a crash or from another leader.  Then it
 * sends parts in order, up to WINDOW bytes ahead of those that are durable there.  No lost message
 * stops it: without an answer it asks again, for ever (trap 47).  It ends when the peer's log
 * reaches the own one, in whatever way.  Heartbeats go on meanwhile (trap 52).
 *
 * A follower takes parts in order, one snapshot at a time (trap 50).  It never goes back.  If the
 * snapshot is committed here already, the answer is success (trap 13).  If its last entry is in
 * the log, it only tells that this entry is committed (trap 48).  Any other snapshot replaces the
 * log, once it is durable and current.
 *
 * A witness has no state machine, so its snapshot is bare: it has only the image.  A leader sends
 * it just that part of its own snapshot.
 *
 * Runs in the thread that steps the core, unless a function says otherwise.
 */
#include "raft_env.h"
#include "internal.h"

#define CHUNK_MIN	512	/* bytes of each part except the last */
#define WINDOW		4	/* parts on the way to one peer */

static bool is_same(const struct raft_snapshot *a, const struct raft_snapshot *b)
{
	return a->index == b->index && a->term == b->term && a->id == b->id &&
	       a->total == b->total;
}

/* Does the log have the last entry of the snapshot? */
static bool log_matches(const struct raft *r, const struct raft_snapshot *s)
{
	return raft_log_term(&r->log, s->index) == s->term;
}

/* A boot begins with the snapshot: if that has no commands, nor has the log up to there. */
static u64 bare_by_snapshot(const struct raft *r)
{
	return r->snap.latest.index && raft_snapshot_is_bare(&r->snap.latest);
}

/* Another snapshot is current, of which the first @image bytes are the image. */
static void set_current(struct raft *r, const struct raft_snapshot *s, u32 image)
{
	r->snap.latest = *s;
	r->snap.image_bytes = image;
	r->snap.damaged = false;
	if (r->election.stall.until && r->role != RAFT_LEADER) {
		memset(&r->election.stall, 0, sizeof(r->election.stall));
		raft_reset_election_timer(r);
	}
	if (bare_by_snapshot(r))
		r->first_bare = 1;
}

/**
 * raft_snapshot_load() - the snapshot that was found on disk
 * @r: the core, after raft_init()
 * @s: which
 * @meta: its first bytes
 * @len: how many
 *
 * Context: as raft_init().
 * Return: 0, -EINVAL.
 */
int raft_snapshot_load(struct raft *r, const struct raft_snapshot *s,
		       const u8 *meta, u64 len)
{
	if (raft_image_decode(&r->snap.image, s, meta, len))
		return -EINVAL;
	set_current(r, s, raft_image_length(meta));
	r->applied = s->index;
	r->tables = r->snap.image.tables;
	r->members.conf = r->snap.image.conf;
	r->members.applied = r->members.conf;
	r->members.given_up = r->snap.image.given_up;
	r->members.was_member |= raft_member_of(&r->members.conf, r->cfg.id) ||
			 raft_image_left(&r->snap.image, r->cfg.id);
	return 0;
}

/**
 * raft_snapshot_resume() - parts of a snapshot that were found on disk
 * @r: the core, after raft_snapshot_load()
 * @s: which
 * @stored: bytes of it that are there, from 0
 *
 * Context: as raft_init().
 */
void raft_snapshot_resume(struct raft *r, const struct raft_snapshot *s,
			  u64 stored)
{
	if (s->index <= r->snap.latest.index || !stored || stored > s->total)
		return;
	r->snap.incoming.of = *s;
	r->snap.incoming.received = stored;
	r->snap.incoming.stored = stored;
}

/**
 * raft_snapshot_start() - does the log on disk fit to the snapshot?
 * @r: the core, being started
 *
 * If it has the last entry of that, it goes on from there, and from before; if
 * not, the snapshot has replaced it, and a crash came before the log was cut: that is
 * done before anything else is promised, for the snapshot may be damaged one day.
 *
 * Context: as raft_init().
 */
void raft_snapshot_start(struct raft *r)
{
	if (!r->snap.latest.index ||
	    raft_log_term(&r->log, r->snap.latest.index) == r->snap.latest.term)
		return;
	raft_log_reset(&r->log, r->snap.latest.index, r->snap.latest.term);
	r->disk.log_replaced = true;
	r->first_bare = bare_by_snapshot(r);
	r->members.conf = r->snap.image.conf;
}

/**
 * raft_snapshot_taken() - a RAFT_EV_SNAPSHOT
 * @r: the core
 * @s: what is current on disk
 */
void raft_snapshot_taken(struct raft *r, const struct raft_snapshot *s)
{
	if (s->index == r->snap.begun.index && s->term == r->snap.begun.term &&
	    s->index > r->snap.latest.index)
		set_current(r, s, r->snap.begun.image_bytes);
}

/**
 * raft_compact() - a RAFT_EV_COMPACT
 * @r: the core
 * @index: drop up to here; nothing happens if that is gone
 *
 * Who has not got all of it yet gets the snapshot instead.
 */
void raft_compact(struct raft *r, u64 index)
{
	if (index <= r->log.base)
		return;
	/*
	 * Trap 18: the snapshot is durable before the log is cut.  If it is damaged, the
	 * log may be all that there is.
	 */
	if (r->snap.damaged || index > min(r->snap.latest.index, r->applied)) {
		r->up->refused = -EINVAL;
		return;
	}
	raft_log_compact(&r->log, index);
}

/* A witness gets the image at the start, and nothing else. */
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

/* A peer whose log goes on from there gets its entries beside the snapshot. */
static void begin_sending(struct raft *r, struct raft_peer *p,
			  const struct raft_snapshot *s)
{
	if (p->next <= r->log.base) {
		raft_progress_probe(r, p, p->next);
		p->state = RAFT_SNAPSHOT;
	}
	memset(&p->snap, 0, sizeof(p->snap));
	p->snap.of = *s;
	p->snap.retry_at = r->now;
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

/**
 * raft_snapshot_send() - send a peer what it may get of the snapshot
 * @r: the core, a leader
 * @p: the peer, whose next entry is not in the log any more, or which
 *	raft_snapshot_serves()
 *
 * Of one that is damaged nothing is sent.
 *
 * Context: at the end of a step.
 * Return: false if the step has no room for more messages.
 */
bool raft_snapshot_send(struct raft *r, struct raft_peer *p)
{
	u32 chunk = max_t(u32, CHUNK_MIN, r->cfg.max_chunk);
	const struct raft_snapshot of = snapshot_for(r, p);
	struct raft_outgoing_snapshot *s = &p->snap;

	if (r->snap.damaged)
		return true;
	if ((p->state != RAFT_SNAPSHOT && p->next <= r->log.base) ||
	    !is_same(&s->of, &of))
		begin_sending(r, p, &of);
	if (r->up->n_msgs >= RAFT_STEP_MSGS / 2)
		return false;
	if (r->now >= s->retry_at) {
		send_chunk(r, p, 0);
		/* An answer to the first may be slower than the next question. */
		if (!s->query_seq)
			s->query_seq = r->outbox.seq;
		s->retry_at = r->now + 2 * r->cfg.heartbeat;
	}
	while (!s->query_seq && s->sent < of.total && s->sent < s->acked + (u64)WINDOW * chunk) {
		if (r->up->n_msgs >= RAFT_STEP_MSGS / 2)
			return false;
		send_chunk(r, p, (u32)min_t(u64, chunk, of.total - s->sent));
	}
	return true;
}

/**
 * raft_snapshot_reconnect() - an answer came: does the peer's log reach the own?
 * @r: the core, a leader
 * @p: the peer; its match index is up to date
 */
void raft_snapshot_reconnect(struct raft *r, struct raft_peer *p)
{
	if (p->state == RAFT_SNAPSHOT && p->match >= r->log.base)
		raft_progress_probe(r, p, p->match + 1);
}

/**
 * raft_handle_snapshot_resp() - SNAPSHOT_RESP of the current term
 * @r: the core, a leader
 * @p: the peer
 * @m: commit: bytes that are durable there; reject_index: bytes that it has; with
 *	RAFT_MSG_REJECT: and a part that comes later in the snapshot
 *
 * An answer to a question tells how it is; all else only what was so.  What was lost is sent
 * again at once, but once: whether that is lost, too, the next question shows.
 */
void raft_handle_snapshot_resp(struct raft *r, struct raft_peer *p,
			       const struct raft_msg *m)
{
	struct raft_outgoing_snapshot *s = &p->snap;
	bool answer = s->query_seq && m->ack_seq >= s->query_seq;
	bool grew = m->bytes_stored > s->acked;
	bool gap = m->flags & RAFT_MSG_REJECT && !s->query_seq &&
		   m->bytes_received >= max(s->acked, s->resent_below) &&
		   m->bytes_received < s->sent;

	if ((p->state != RAFT_SNAPSHOT && !p->wanted_index) || !s->of.index ||
	    m->snapshot_index != s->of.index || m->snapshot_term != s->of.term ||
	    m->snapshot_id != s->of.id || m->bytes_received > s->of.total ||
	    m->bytes_stored > m->bytes_received || (!answer && !grew && !gap))
		return;
	if (grew)
		s->progress_at = r->now;
	if (answer)
		s->query_seq = 0;
	s->resent_below = answer ? 0 : gap ? m->bytes_received + 1 : s->resent_below;
	s->acked = answer ? m->bytes_stored : max(s->acked, m->bytes_stored);
	s->sent = answer || gap ? m->bytes_received : max(s->sent, s->acked);
	s->retry_at = r->now + 2 * r->cfg.heartbeat;
}

/*
 * To the leader of this term; @asked: the question that is answered, 0: none; @flags:
 * RAFT_MSG_REJECT if a part came before an earlier one.
 */
static void report_received(struct raft *r, const struct raft_snapshot *s, u64 asked, u8 flags)
{
	struct raft_msg m = {
		.type = RAFT_MSG_SNAPSHOT_RESP,
		.to = r->leader,
		.term = r->term,
		.ack_seq = asked,
		.flags = flags,
		.snapshot_index = s->index,
		.snapshot_term = s->term,
		.snapshot_id = s->id,
	};

	if (!r->leader || r->role == RAFT_LEADER)
		return;
	if (is_same(s, &r->snap.incoming.of)) {
		m.bytes_stored = r->snap.incoming.stored;
		m.bytes_received = r->snap.incoming.received;
	}
	raft_outbox_send_after_persist(r, &m, 0);
}

/* The log up to the commit index is what the leader of this term has, too. */
static void report_committed(struct raft *r)
{
	struct raft_msg m = {
		.type = RAFT_MSG_APPEND_RESP,
		.to = r->leader,
		.term = r->term,
		.match_index = r->commit,
		.flags = raft_bare_up_to(r, r->commit),
	};

	r->follower.verified = max(r->follower.verified, r->commit);
	if (r->leader && r->role != RAFT_LEADER)
		raft_outbox_send_after_persist(r, &m, m.match_index);
}

/* Does the snapshot have committed entries that the log lacks? */
static bool replaces_log(const struct raft *r, const struct raft_snapshot *s)
{
	return s->index > r->commit && !log_matches(r, s);
}

static bool is_needed(const struct raft *r, const struct raft_snapshot *s)
{
	u64 from = raft_snapshot_needed(r);

	return replaces_log(r, s) || (from && s->index >= from);
}

/* The snapshot is not needed any more.  It may still tell what is committed. */
static void forget_received(struct raft *r)
{
	const struct raft_snapshot *s = &r->snap.incoming.of;

	if (s->index > r->commit && log_matches(r, s))
		raft_commit_to(r, s->index);
	memset(&r->snap.incoming, 0, sizeof(r->snap.incoming));
}

/*
 * All parts are here, whether they are durable or not: the shell says in any case whether
 * it could install them, also if one was lost on the way to the disk.
 */
static void install_if_complete(struct raft *r)
{
	struct raft_incoming_snapshot *in = &r->snap.incoming;

	/* Else the leader's next question comes back to it. */
	if (in->received < in->of.total || in->installing || !raft_snapshot_allowed(r))
		return;
	if (!is_needed(r, &in->of)) {
		forget_received(r);
		report_committed(r);
		return;
	}
	in->installing = true;
	r->up->flags |= RAFT_UP_INSTALL;
	r->up->snapshot = in->of;
}

/* A part came, and one before it did not: the leader need not wait to find that out. */
static void report_chunk_gap(struct raft *r, const struct raft_snapshot *s)
{
	report_received(r, s, 0, RAFT_MSG_REJECT);
}

/* A part of a snapshot that is needed. */
static void receive_chunk(struct raft *r, const struct raft_msg *m, const struct raft_snapshot *s)
{
	struct raft_incoming_snapshot *in = &r->snap.incoming;
	u64 offset = m->entries[0].chunk_offset;
	u32 len = m->entries[0].len;

	if (!is_same(s, &in->of)) {
		/*
		 * Another begins with its first part (trap 49).  Within a term
		 * an older one is a late copy; one of the same index is bare
		 * and the other is not, for this node is a witness now or was.
		 */
		if (!len || in->installing ||
		    (m->term == in->from_term && s->index < in->of.index))
			return;
		if (offset) {
			report_chunk_gap(r, s);
			return;
		}
		memset(in, 0, sizeof(*in));
		in->of = *s;
	}
	in->from_term = m->term;
	if (!len || in->installing || in->received == s->total)
		return;
	if (offset != in->received) {
		if (offset > in->received)
			report_chunk_gap(r, s);
		return;
	}
	in->received = offset + len;
	r->up->flags |= RAFT_UP_CHUNK;
	r->up->snapshot = *s;
	r->up->chunk = (struct raft_chunk) {
		.offset = offset,
		.total = s->total,
		.len = len,
	};
}

/*
 * As bare entries, a bare snapshot must be meant for this boot: a witness may
 * have been emptied since, to be a full voter.
 */
static bool is_plausible(const struct raft *r, const struct raft_msg *m)
{
	const struct raft_entry *e = m->entries;

	if (!m->snapshot_id && m->to_inc != r->cfg.incarnation)
		return false;
	return m->n_entries == 1 && e->type == RAFT_ENTRY_CHUNK && m->snapshot_index &&
	       m->snapshot_index <= RAFT_MAX_INDEX && m->snapshot_term &&
	       m->snapshot_term <= m->term && m->commit_term <= m->term &&
	       e->len <= RAFT_MAX_CHUNK && e->snapshot_bytes &&
	       e->chunk_offset <= e->snapshot_bytes &&
	       e->len <= e->snapshot_bytes - e->chunk_offset;
}

/* As of an APPEND: nothing is taken before a leader has let this node in. */
static void refuse_snapshot(struct raft *r, const struct raft_msg *m)
{
	struct raft_msg out = raft_reply(r, m, RAFT_MSG_SNAPSHOT_RESP);

	out.flags = RAFT_MSG_REJECT | RAFT_MSG_LOST;
	raft_outbox_send_after_persist(r, &out, 0);
}

/**
 * raft_handle_snapshot() - SNAPSHOT: a part of one, or a question how much is here
 * @r: the core, a follower of m->from in m->term
 * @m: the message
 *
 * Parts that come in order are not answered; when they are durable the leader is told.
 */
void raft_handle_snapshot(struct raft *r, const struct raft_msg *m)
{
	struct raft_snapshot s = {
		.index = m->snapshot_index,
		.term = m->snapshot_term,
		.id = m->snapshot_id,
	};

	if (!is_plausible(r, m))
		return;
	s.total = m->entries[0].snapshot_bytes;
	if (!raft_data_loss_accept(r, m)) {
		refuse_snapshot(r, m);
		return;
	}
	if (!is_needed(r, &s)) {
		if (s.index > r->commit)
			raft_commit_to(r, s.index);
		report_committed(r);
		return;
	}
	receive_chunk(r, m, &s);
	if (!m->entries[0].len)
		report_received(r, &s, m->seq, 0);
	/* All may be here since an earlier boot. */
	if (is_same(&s, &r->snap.incoming.of))
		install_if_complete(r);
}

/**
 * raft_snapshot_stored() - a RAFT_EV_STORED
 * @r: the core
 * @s: which snapshot
 * @bytes: of it that are durable, 0: it was of no use
 */
void raft_snapshot_stored(struct raft *r, const struct raft_snapshot *s,
			  u64 bytes)
{
	struct raft_incoming_snapshot *in = &r->snap.incoming;

	if (!is_same(s, &in->of) || bytes > in->received)
		return;
	if (!bytes) {
		memset(in, 0, sizeof(*in));
		return;
	}
	in->stored = max(in->stored, bytes);
	if (in->from_term == r->term)
		report_received(r, s, 0, 0);
	install_if_complete(r);
}

/* Take over the state of the image. */
static void adopt_state(struct raft *r)
{
	const struct raft_image *img = &r->snap.image;
	u64 conf_before = r->members.applied.index;

	r->applied = img->index;
	raft_commit_to(r, img->index);
	r->tables = img->tables;
	r->members.applied = img->conf;
	r->members.given_up = img->given_up;
	/* A later one is in the log that is kept. */
	if (r->members.conf.index <= img->index)
		raft_membership_use(r, &img->conf);
	raft_proposal_installed(r);
	raft_admin_request_installed(r, conf_before);
	r->up->flags |= RAFT_UP_SNAPSHOT;
	r->up->snapshot = r->snap.latest;
}

/* The snapshot replaces the log, and all that followed from it. */
static void adopt_snapshot(struct raft *r)
{
	const struct raft_image *img = &r->snap.image;

	/*
	 * Whoever leads has what is committed, so this is no leader; and a
	 * candidate may have lost its vote.
	 */
	if (r->role != RAFT_FOLLOWER)
		raft_become_follower(r, r->term, 0);
	raft_log_reset(&r->log, img->index, img->term);
	r->first_bare = bare_by_snapshot(r);
	r->step.truncate_from = img->index + 1;
	r->step.append_first = 0;
	r->durable = img->index;
	r->follower.verified = img->index;
	r->disk.log_replaced = true;
	raft_outbox_postpone(r);
	/* Of the log that is gone. */
	r->members.conf.index = min(r->members.conf.index, img->index);
	adopt_state(r);
}

/**
 * raft_snapshot_installed() - a RAFT_EV_INSTALLED
 * @r: the core
 * @ev: the event
 *
 * The log may have reached that index by itself meanwhile.  Then the snapshot is treated like one
 * that was taken here.  So is one that replaces a damaged snapshot, unless entries could not be
 * applied without it.
 */
void raft_snapshot_installed(struct raft *r, const struct raft_event *ev)
{
	const struct raft_snapshot *s = &ev->installed.of;
	bool lost = raft_snapshot_lost(r);

	if (!r->snap.incoming.installing || !is_same(s, &r->snap.incoming.of))
		return;
	/* The image does not go back: nor can it go on from what was evicted. */
	if (raft_image_decode(s->index < r->snap.image.index ? NULL : &r->snap.image, s,
			      ev->installed.meta, ev->installed.len)) {
		raft_fail(r, RAFT_FAIL_INVARIANT, 0);
		return;
	}
	set_current(r, s, raft_image_length(ev->installed.meta));
	if (replaces_log(r, s))
		adopt_snapshot(r);
	else if (lost)
		adopt_state(r);
	forget_received(r);
	report_committed(r);
}

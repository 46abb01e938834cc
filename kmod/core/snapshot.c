// SPDX-License-Identifier: GPL-2.0
/*
 * snapshot.c - the current snapshot, log compaction, and InstallSnapshot (Raft 7).
 *
 * The core's caller stores the snapshot data. The core knows only a snapshot's index, term, id and
 * length; it decides which bytes to send, and counts the bytes received. Every snapshot starts with
 * the image, which is the core's own metadata (image.c). Once the caller has installed a snapshot,
 * the core loads its state from that image. Local snapshots are begun in snapshot_take.c, and sent
 * in snapshot_send.c.
 *
 * A follower accepts chunks in order, for one snapshot at a time (pitfall 50), and never rolls its
 * state back. If it has already committed the snapshot's last index, it reports success (pitfall
 * 13). If its log contains the snapshot's last entry, it just commits up to that entry (pitfall
 * 48). Otherwise the snapshot replaces the log, once it is durable and installed.
 *
 * A witness is a voter without a state machine, so the leader sends it only the image. Such a
 * snapshot is called bare.
 */
#include "raft_env.h"
#include "internal.h"

bool raft_snapshot_same(const struct raft_snapshot *a, const struct raft_snapshot *b)
{
	return a->index == b->index && a->term == b->term && a->id == b->id &&
	       a->total == b->total;
}

/* Does the log have the last entry of the snapshot? */
static bool log_matches(const struct raft *r, const struct raft_snapshot *s)
{
	return raft_log_term(&r->log, s->index) == s->term;
}

/*
 * Return the index of the first command that the snapshot lacks, for r->first_bare: 1 if the
 * snapshot is bare, otherwise 0 for none.
 */
static u64 bare_by_snapshot(const struct raft *r)
{
	return r->snap.latest.index && raft_snapshot_is_bare(&r->snap.latest);
}

/* Make @s the current snapshot. @image is the size of its image in bytes. */
static void set_current(struct raft *r, const struct raft_snapshot *s, u32 image)
{
	r->snap.oldest_stored = r->snap.damaged ? s->index : r->snap.latest.index;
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

/*
 * During startup, load the stored snapshot @s, whose first @len bytes are in @meta. Returns 0, or
 * -EINVAL if the image is invalid.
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

/*
 * During startup, note that the first @stored bytes of a partly received snapshot @s are on disk.
 * Call this after raft_snapshot_load().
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

/*
 * During startup, reconcile the stored log with the snapshot.
 *
 * A log that contains the snapshot's last entry is kept whole. Otherwise the node crashed between
 * installing the snapshot and discarding the old log, so discard the log now. Replies wait until
 * the new log base is durable: if the snapshot is damaged later, the log alone must show how much
 * this node has acknowledged.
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

/* Handle RAFT_EV_SNAPSHOT: the locally taken snapshot @s is now durable and current. */
void raft_snapshot_taken(struct raft *r, const struct raft_snapshot *s)
{
	if (s->index == r->snap.begun.index && s->term == r->snap.begun.term &&
	    s->index > r->snap.latest.index)
		set_current(r, s, r->snap.begun.image_bytes);
}

/*
 * Handle RAFT_EV_COMPACT: discard the log up to @index. Peers that still need those entries will be
 * sent the snapshot instead.
 */
void raft_compact(struct raft *r, u64 index)
{
	if (index <= r->log.base)
		return;
	/*
	 * Discard only entries that a durable snapshot covers (pitfall 18). If the snapshot is
	 * damaged, the log may be the only remaining copy.
	 */
	if (r->snap.damaged || index > min(r->snap.latest.index, r->applied)) {
		r->up->refused = -EINVAL;
		return;
	}
	raft_log_compact(&r->log, index);
}

/*
 * Tell the leader how much of @s has arrived. @asked is the sequence number of the progress query
 * being answered, or 0. @flags is RAFT_MSG_REJECT to report a gap.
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
	if (raft_snapshot_same(s, &r->snap.incoming.of)) {
		m.bytes_stored = r->snap.incoming.stored;
		m.bytes_received = r->snap.incoming.received;
	}
	raft_outbox_send_after_persist(r, &m, 0);
}

/* Acknowledge the log up to the commit index. Committed entries match every leader's log. */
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

/* Forget the incoming snapshot. If the log contains its last entry, that entry is committed. */
static void forget_received(struct raft *r)
{
	const struct raft_snapshot *s = &r->snap.incoming.of;

	if (s->index > r->commit && log_matches(r, s))
		raft_commit_to(r, s->index);
	memset(&r->snap.incoming, 0, sizeof(r->snap.incoming));
}

/*
 * Ask the core's caller to install the snapshot once all chunks have arrived. They need not be
 * durable yet, because the caller always reports the result, even if it failed to store a chunk.
 */
static void install_if_complete(struct raft *r)
{
	struct raft_incoming_snapshot *in = &r->snap.incoming;

	/* If installation is not allowed yet, the leader's next progress query retries it. */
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

/* Report a missing chunk, so that the leader need not wait for a timeout. */
static void report_chunk_gap(struct raft *r, const struct raft_snapshot *s)
{
	report_received(r, s, 0, RAFT_MSG_REJECT);
}

/* Handle a chunk of a snapshot that this node needs. */
static void receive_chunk(struct raft *r, const struct raft_msg *m, const struct raft_snapshot *s)
{
	struct raft_incoming_snapshot *in = &r->snap.incoming;
	u64 offset = m->entries[0].chunk_offset;
	u32 len = m->entries[0].len;

	if (!raft_snapshot_same(s, &in->of)) {
		/*
		 * Switch to a different snapshot only at its first chunk (pitfall 49). Within a
		 * term, a chunk of an older snapshot is a delayed message. A different snapshot
		 * with the same index is valid: this node has become a witness, or ceased to be
		 * one.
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
 * Validate a SNAPSHOT message. A bare snapshot must be addressed to this incarnation (the current
 * start of this node), because a former witness may have been wiped and added again as a full
 * voter.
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

/*
 * A node that may have lost its log rejects snapshots until a leader lets it count again
 * (data_loss.c).
 */
static void refuse_snapshot(struct raft *r, const struct raft_msg *m)
{
	struct raft_msg out = raft_reply(r, m, RAFT_MSG_SNAPSHOT_RESP);

	out.flags = RAFT_MSG_REJECT | RAFT_MSG_LOST;
	raft_outbox_send_after_persist(r, &out, 0);
}

/*
 * Handle a SNAPSHOT from the current leader: a chunk, or a progress query if the chunk is empty.
 * In-order chunks are acknowledged later, when they are durable.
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
	/* Check even after a query, since all chunks may have arrived before a restart. */
	if (raft_snapshot_same(&s, &r->snap.incoming.of))
		install_if_complete(r);
}

/*
 * Handle RAFT_EV_STORED: the first @bytes of the incoming snapshot @s are durable. If @bytes is 0,
 * the core's caller has discarded the snapshot as unusable.
 */
void raft_snapshot_stored(struct raft *r, const struct raft_snapshot *s,
			  u64 bytes)
{
	struct raft_incoming_snapshot *in = &r->snap.incoming;

	if (!raft_snapshot_same(s, &in->of) || bytes > in->received)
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

/* Replace the applied state with the state in the snapshot's image. */
static void adopt_state(struct raft *r)
{
	const struct raft_image *img = &r->snap.image;
	u64 conf_before = r->members.applied.index;

	r->applied = img->index;
	raft_commit_to(r, img->index);
	r->tables = img->tables;
	r->members.applied = img->conf;
	r->members.given_up = img->given_up;
	/* A newer configuration in the retained log takes precedence. */
	if (r->members.conf.index <= img->index)
		raft_membership_use(r, &img->conf);
	raft_proposal_installed(r);
	raft_admin_request_installed(r, conf_before);
	r->up->flags |= RAFT_UP_SNAPSHOT;
	r->up->snapshot = r->snap.latest;
}

/* Replace the log, and all state derived from it, with the snapshot. */
static void adopt_snapshot(struct raft *r)
{
	const struct raft_image *img = &r->snap.image;

	/*
	 * This node cannot be leader, because it lacked committed entries. A candidate steps down,
	 * because it may not be a voter in the snapshot's configuration.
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
	/* A configuration from the discarded log must not override the snapshot's. */
	r->members.conf.index = min(r->members.conf.index, img->index);
	adopt_state(r);
}

/*
 * Handle RAFT_EV_INSTALLED.
 *
 * If the log has caught up with the snapshot in the meantime, the log and the applied state are
 * kept, as for a local snapshot. The same goes for the replacement of a damaged snapshot. If the
 * old snapshot was lost entirely, the log is kept but the applied state is loaded from the new
 * image.
 */
void raft_snapshot_installed(struct raft *r, const struct raft_event *ev)
{
	const struct raft_snapshot *s = &ev->installed.of;
	bool lost = raft_snapshot_lost(r);

	if (!r->snap.incoming.installing || !raft_snapshot_same(s, &r->snap.incoming.of))
		return;
	/* Never rewind the image: the entries needed to advance it again may have left memory. */
	if (raft_image_decode(s->index < r->snap.image.index ? NULL : &r->snap.image, s,
			      ev->installed.meta, ev->installed.len)) {
		raft_fail(r, RAFT_FAIL_INVARIANT, 0);
		return;
	}
	if (raft_rollback_in_image(r)) {
		raft_fail(r, RAFT_FAIL_ROLLBACK, -ESTALE);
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

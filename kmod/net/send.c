// SPDX-License-Identifier: GPL-2.0
/*
 * send.c - from messages of a core to datagrams.
 *
 * Runs in the owner thread with buffers made beforehand: it allocates nothing and waits for
 * nothing.  A message that cannot be sent is lost, as if the network had lost it; the core
 * sends again.
 *
 * A leader tells the others of each commit.  Under load the next entries do that as well, a
 * moment later.  So while entries follow commits closely, a message that only tells of a commit (a
 * commit notification) is deferred for up to NOTIFY_DELAY_NS, and left out if another one with that
 * commit index goes to the same node.  The core says which message is one (raft_msg.lazy).  To all
 * others it is as if the network had delayed it, or lost it.
 */
#include <linux/ktime.h>
#include <linux/limits.h>
#include <linux/minmax.h>
#include <linux/uio.h>

#include "lib/payload.h"
#include "lib/settings.h"
#include "internal.h"
#include "trace.h"

#define NOTIFY_DELAY_NS	(2 * NSEC_PER_MSEC)	/* and no more than a quarter heartbeat */
/* If entries follow a commit within this time, they are expected after the next commit, too. */
#define NOTIFY_CLOSE_NS	(NOTIFY_DELAY_NS / 4)

/**
 * raft_net_lost - count a message that is not sent
 * @link: the group
 * @why: enum raft_drop
 * @detail: as @why has it
 */
void raft_net_lost(struct raft_link *link, u32 why, u32 detail)
{
	link->send_errors++;
	trace_raft_drop(link->name, link->node_id, why, detail);
}

/* The path to a node is not as it must be. */
void raft_send_warn_path(struct raft_link *link,
			 const struct raft_net_peer *peer)
{
	raft_printk_ratelimited(link->printk, LOGLEVEL_WARNING,
				"%s: the path to node %u does not carry datagrams of %u bytes: check its MTU\n",
				link->name, peer->id, RAFT_DATAGRAM_MAX);
}

/* A datagram did not leave; @err is a negative errno. */
void raft_send_refused(struct raft_link *link, const struct raft_net_peer *peer,
		       int err)
{
	if (err == -EMSGSIZE)
		raft_send_warn_path(link, peer);
	raft_net_lost(link, RAFT_DROP_SEND, -err);
}

/* One small datagram, at once.  Returns 0 or a negative errno. */
static int send_frag(struct raft_link *link, const struct raft_net_peer *peer,
		     const struct raft_frag_out *frag, struct sockaddr_storage *addr, int addr_len)
{
	struct raft_frame *frame = &link->ep->gso.sealed[0];
	u32 len = raft_keys_seal(link, peer, frame, frag, false);
	struct kvec vec[2] = { { .iov_base = frame->bytes, .iov_len = len } };

	if (!len) {
		vec[0].iov_base = (void *)&frag->h;
		vec[0].iov_len = sizeof(frag->h);
		vec[1].iov_base = (void *)frag->data[0];
		vec[1].iov_len = frag->len[0];
		len = sizeof(frag->h) + frag->len[0];
	}
	return raft_endpoint_send(link, addr, addr_len, vec, ARRAY_SIZE(vec),
				  len, RAFT_SEND_CONTROL);
}

/* Asks a node for the missing fragments of its message; @ask has @len bytes. */
void raft_send_ask(struct raft_link *link, const struct raft_net_peer *peer,
		   struct sockaddr_storage *addr, int addr_len,
		   const struct raft_wire_ask *ask, u32 len)
{
	const struct raft_frag_out frag = {
		.h = ask->h,
		.data[0] = (const u8 *)ask->got,
		.len[0] = len - sizeof(ask->h),
	};
	int err = -EDESTADDRREQ;

	if (addr_len)
		err = send_frag(link, peer, &frag, addr, addr_len);
	if (err)
		raft_net_lost(link, RAFT_DROP_SEND, -err);
}

static noinline void continue_long(struct raft_link *link, struct raft_net_peer *peer)
{
	struct raft_frag_buf *frags = peer->frags;
	struct raft_frag_burst burst;
	enum raft_frag_next next;
	struct raft_window *w;
	u64 now;

	w = raft_window_to(link->core, peer->id);
	if (!w)
		return;
	now = ktime_get_ns();
	while ((next = raft_frag_next(&frags->state, w, now, &burst)) != RAFT_FRAG_IDLE) {
		if (next == RAFT_FRAG_SEND)
			raft_gso_send(link, peer, &burst, false);
		else
			raft_payload_put(raft_frag_pop(&frags->state));
	}
	link->long_due = min(link->long_due, frags->state.queue.due);
}

/* Continue with the long messages to a node: it spoke, one was queued, or their timer fired. */
void raft_send_long(struct raft_link *link, struct raft_net_peer *peer)
{
	if (peer->frags && (peer->frags->state.queue.n || peer->frags->state.lent))
		continue_long(link, peer);
}

/* Run the pacing and retransmission timers of long messages. */
void raft_send_long_pass(struct raft_link *link, u64 now)
{
	u32 i;

	if (now < link->long_due)
		return;
	link->long_due = U64_MAX;
	for (i = 0; i < RAFT_MAX_PEERS; i++)
		raft_send_long(link, &link->peers.slot[i]);
}

static void queue_long(struct raft_link *link, struct raft_net_peer *peer,
		       const struct raft_msg *m, const struct raft_encoded *enc)
{
	struct raft_frag_long l = {
		.m = *m,
		.total = enc->total,
		.command = enc->command->data,
		.handle = enc->command,
		.since = ktime_get_ns(),
	};

	if (!raft_net_peer_get_frags(&link->peers, peer)) {
		raft_net_lost(link, RAFT_DROP_NOMEM, enc->total);
		return;
	}
	memcpy(l.head, enc->head, sizeof(l.head));
	switch (raft_frag_push(&peer->frags->state, &l)) {
	case RAFT_FRAG_QUEUED:
		raft_payload_get(enc->command);
		link->msgs_out++;
		break;
	case RAFT_FRAG_UNDER_WAY:
		break;
	case RAFT_FRAG_FULL:
		raft_net_lost(link, RAFT_DROP_SEND, ENOBUFS);
		break;
	}
	raft_send_long(link, peer);
}

/* With what other groups have for the same node: a heartbeat, a vote, an answer. */
static void dest(struct raft_link *link, struct raft_net_peer *peer,
		 const struct raft_frag_burst *b)
{
	struct raft_frag_out frag;

	if (!peer->addr_len) {
		raft_send_refused(link, peer, -EDESTADDRREQ);
		return;
	}
	raft_gso_cut(&frag, link, peer, b, 0, false);
	raft_coalesce_add(link, peer, &frag);
}

/*
 * An empty APPEND must not overtake the entries that it follows.  The peer would refuse it, and
 * the leader would send them all again, into a queue that is long already.
 */
static bool is_control(const struct raft_msg *m)
{
	return !m->n_entries && m->type != RAFT_MSG_APPEND;
}

static void point_at(struct raft_frag_burst *b, const struct raft_encoded *enc)
{
	b->head = enc->head;
	b->head_len = enc->head_len;
	b->tail = enc->command ? enc->command->data : NULL;
}

/*
 * Remember a message of several fragments, and limit @b to its first burst.  Without memory the
 * message is sent all the same, but lost fragments cannot be retransmitted.
 */
static void keep_short(struct raft_link *link, struct raft_net_peer *peer, const struct raft_msg *m,
		       const struct raft_encoded *enc, struct raft_frag_burst *b)
{
	struct raft_window *w = raft_window_to(link->core, peer->id);

	if (!w || !raft_net_peer_get_frags(&link->peers, peer))
		return;
	raft_payload_put(raft_frag_keep(&peer->frags->state, w, m, enc->total, ktime_get_ns(), b));
	b->sent->handle = enc->chunk;
	if (b->sent->split && enc->command) {
		b->sent->handle = enc->command;
		peer->frags->split_seq = m->seq;
		memcpy(peer->frags->split_head, enc->head, RAFT_FRAG_HEAD);
	}
	raft_payload_get(b->sent->handle);
}

static void send_short(struct raft_link *link, struct raft_net_peer *peer,
		       const struct raft_msg *m, const struct raft_encoded *enc)
{
	u32 n = raft_frag_count(enc->total, link->peers.frag_size);
	struct raft_frag_burst b = {
		.id = m->seq,
		.total = enc->total,
		.want = { U64_MAX >> (64 - n) },
		.polls = n > 1,
	};

	if (n > 1)
		keep_short(link, peer, m, enc, &b);
	point_at(&b, enc);
	if (n == 1 && is_control(m))
		dest(link, peer, &b);
	else
		raft_gso_send(link, peer, &b, is_control(m));
	link->msgs_out++;
}

/*
 * Answer an @ask with the missing fragments of a short message.  If its entries have left the
 * memory, or are not those that this node sent as a leader, nothing is sent: the core retransmits.
 */
void raft_send_again(struct raft_link *link, struct raft_net_peer *peer,
		     const struct raft_frag *ask, u64 now)
{
	struct raft_window *w = raft_window_to(link->core, peer->id);
	struct raft_encoded enc = { };
	struct raft_frag_burst b;

	if (!w || !raft_frag_asked(&peer->frags->state, w, ask, now, &b))
		return;
	if (b.sent->m.type == RAFT_MSG_SNAPSHOT) {
		raft_encode_chunk(link, &b.sent->m, b.sent->handle, &enc);
	} else if (b.sent->handle && b.id == peer->frags->split_seq) {
		enc.head = peer->frags->split_head;
		enc.head_len = RAFT_FRAG_HEAD;
		enc.command = b.sent->handle;
		enc.total = b.total;
	} else if (!raft_encode(link, &b.sent->m, &enc)) {
		return;
	}
	if (enc.total != b.total)
		return;
	point_at(&b, &enc);
	raft_gso_send(link, peer, &b, false);
}

/* Of @m only its receiver and its number are read, not its entries. */
void raft_send_encoded(struct raft_link *link, const struct raft_msg *m,
		       const struct raft_encoded *enc)
{
	struct raft_net_peer *peer = raft_net_peer_find(&link->peers, m->to);

	if (!peer)
		raft_net_lost(link, RAFT_DROP_NODE, m->to);
	else if (enc->total > RAFT_MSG_SHORT)
		queue_long(link, peer, m, enc);
	else
		send_short(link, peer, m, enc);
}

/* A beacon (paths.c) is a heartbeat reply of term 0, which the core of every version ignores. */
void raft_send_beacons(struct raft_link *link, u16 members)
{
	for (; members; members &= members - 1) {
		const struct raft_msg m = {
			.type = RAFT_MSG_HEARTBEAT_RESP,
			.from = link->node_id,
			.from_inc = link->incarnation,
			.to = raft_membership(link->core)->m[__ffs(members)].id,
		};
		struct raft_encoded enc = { };

		if (raft_encode(link, &m, &enc))
			raft_send_encoded(link, &m, &enc);
	}
}

/**
 * raft_net_send_to - send a message of the shell's own to an address
 * @link: the group
 * @m: the message; its sender is filled in
 * @e: its only entry, or NULL
 * @command: bytes of @e
 * @addr: where to
 * @addr_len: bytes of @addr
 *
 * For what is said before the nodes know each other.  It fits into a datagram.
 */
void raft_net_send_to(struct raft_link *link, struct raft_msg *m,
		      const struct raft_entry *e, const void *command,
		      struct sockaddr_storage *addr, int addr_len)
{
	struct raft_frag_msg whole = {
		.group = link->group_id,
		.to = m->to,
		.id = m->seq,
		.frag_size = link->peers.frag_size,
		.head = link->ep->tx,
	};
	struct raft_frag_out frag;
	struct raft_wire_out w;
	int err;

	m->from = link->node_id;
	m->from_inc = link->incarnation;
	trace_raft_msg(link->name, link->node_id, true, m);
	raft_wire_begin(&w, link->ep->tx, whole.frag_size, link->group_id, m);
	if (e)
		raft_wire_add(&w, e, command, raft_command_crc(command, e->len));
	whole.from = m->from;
	whole.from_inc = m->from_inc;
	whole.total = raft_wire_end(&w);
	whole.head_len = whole.total;
	if (!whole.total) {
		raft_net_lost(link, RAFT_DROP_WIRE, RAFT_WIRE_LIMIT);
		return;
	}
	raft_frag_cut(&frag, &whole, 0, 0, false);
	err = send_frag(link, NULL, &frag, addr, addr_len);
	if (err)
		raft_net_lost(link, RAFT_DROP_SEND, -err);
	else
		link->msgs_out++;
	link->dirty = true;
}

static void send_or_lose(struct raft_link *link, const struct raft_msg *m,
			 const struct raft_encoded *enc)
{
	trace_raft_msg(link->name, link->node_id, true, m);
	if (!enc->total)
		raft_net_lost(link, RAFT_DROP_WIRE, RAFT_WIRE_LIMIT);
	else if (!raft_fault_lost(link, m, enc))
		raft_send_encoded(link, m, enc);
}

/**
 * raft_net_send_chunk - send a SNAPSHOT message
 * @link: the group
 * @m: the message, perhaps of an earlier update
 * @payload: its chunk of the snapshot, NULL if it only asks
 */
void raft_net_send_chunk(struct raft_link *link, const struct raft_msg *m,
			 struct raft_payload *payload)
{
	struct raft_encoded enc = { };

	raft_encode_chunk(link, m, payload, &enc);
	send_or_lose(link, m, &enc);
}

/*
 * Does @m make @notify redundant?  A follower caps the commit index of an APPEND at that message's
 * last entry, see raft_handle_append().  It accepts the commit index of a HEARTBEAT as it is.
 */
static bool tells(const struct raft_msg *m, const struct raft_msg *notify)
{
	if (m->type == RAFT_MSG_APPEND)
		return m->commit >= notify->commit &&
		       m->prev_index + m->n_entries >= notify->commit;
	return m->type == RAFT_MSG_HEARTBEAT && m->commit >= notify->commit;
}

/* @m is being sent to @peer, which may make its deferred commit notification redundant. */
void raft_commit_notify_told(struct raft_net_peer *peer, const struct raft_msg *m)
{
	struct raft_commit_notify *n = &peer->notify;

	if (n->m.type && m->term >= n->m.term && tells(m, &n->m))
		n->m.type = 0;
	if (n->commit_at && m->type == RAFT_MSG_APPEND && m->n_entries) {
		n->busy = ktime_get_ns() - n->commit_at < NOTIFY_CLOSE_NS;
		n->commit_at = 0;
	}
}

/* The core was not stepped since it made the message, unless that has no entries. */
static void send_msg(struct raft_link *link, const struct raft_msg *m)
{
	struct raft_net_peer *peer = raft_net_peer_find(&link->peers, m->to);
	struct raft_encoded enc = { };
	struct raft_msg hinted;

	if (peer) {
		raft_commit_notify_told(peer, m);
		m = raft_diagnosis_sent(link, peer, m, &hinted);
	}
	if (m->type == RAFT_MSG_SNAPSHOT) {
		raft_net_send_chunk(link, m, NULL);
		return;
	}
	if (!raft_encode_cached(link, m, &enc))
		enc.total = 0;
	send_or_lose(link, m, &enc);
	if (peer && raft_moved_take_copy(&peer->moved, m)) {
		struct raft_msg copy = *m;

		raft_net_send_to(link, &copy, NULL, NULL, &peer->moved.addr,
				 peer->moved.addr_len);
	}
}

static void send_notify(struct raft_link *link, struct raft_net_peer *peer)
{
	struct raft_msg m = peer->notify.m;

	if (!m.type)
		return;
	peer->notify.m.type = 0;
	send_msg(link, &m);
}

/*
 * Send a commit notification, or defer it if more entries are expected.  It then replaces an older
 * one, whose deadline stands, so that none waits for ever.
 */
static void notify_commit(struct raft_link *link, const struct raft_msg *m)
{
	struct raft_net_peer *peer = raft_net_peer_find(&link->peers, m->to);
	u64 wait = min_t(u64, NOTIFY_DELAY_NS,
			 (u64)raft_settings_heartbeat(link->settings) * NSEC_PER_MSEC / 4);
	struct raft_commit_notify *n;

	if (!peer)
		return;
	n = &peer->notify;
	n->commit_at = ktime_get_ns();
	if (!n->m.type)
		n->due = n->commit_at + wait;
	n->m = *m;
	if (n->busy)
		link->notify_due = min(link->notify_due, n->due);
	else
		send_notify(link, peer);
}

/* Sends all notices. */
void raft_commit_notify_flush(struct raft_link *link)
{
	u32 i;

	for (i = 0; i < RAFT_MAX_PEERS; i++)
		send_notify(link, &link->peers.slot[i]);
	link->notify_due = U64_MAX;
}

/* Sends the notices that have waited long enough. */
void raft_commit_notify_pass(struct raft_link *link, u64 now)
{
	u32 i;

	if (now < link->notify_due)
		return;
	link->notify_due = U64_MAX;
	for (i = 0; i < RAFT_MAX_PEERS; i++) {
		struct raft_net_peer *peer = &link->peers.slot[i];

		if (!peer->notify.m.type)
			continue;
		if (now >= peer->notify.due)
			send_notify(link, peer);
		else
			link->notify_due = min(link->notify_due,
					       peer->notify.due);
	}
}

/* A reader there waits until what he may read is known to be committed. */
static void tell_reader(struct raft_link *link, u32 id)
{
	struct raft_net_peer *peer = raft_net_peer_find(&link->peers, id);

	if (peer)
		send_notify(link, peer);
}

static void send_entries(struct raft_link *link, const struct raft_update *up)
{
	u32 i;

	raft_encode_reset(link->ep);
	for (i = 0; i < up->n_msgs; i++)
		if (up->msgs[i].n_entries && !raft_net_is_chunk(&up->msgs[i]))
			send_msg(link, &up->msgs[i]);
}

/**
 * raft_net_send - send the messages of an update
 * @link: the group
 * @up: what the last step asked for; the core was not stepped since
 *
 * Votes, heartbeats and answers go before messages with entries: what is urgent must not wait
 * for what is long.  Any network may reorder messages, so the core bears it.
 * An empty APPEND overtakes nothing here: no update has one after entries for the same peer.
 *
 * Chunks of a snapshot are left out: their bytes are on a disk, see raft_net_send_chunk().
 */
void raft_net_send(struct raft_link *link, const struct raft_update *up)
{
	bool has_entries = false;
	u32 i;

	if (!up->n_msgs)
		return;
	for (i = 0; i < up->n_msgs; i++)
		if (up->msgs[i].lazy)
			notify_commit(link, &up->msgs[i]);
		else if (!up->msgs[i].n_entries)
			send_msg(link, &up->msgs[i]);
		else
			has_entries = true;
	if (has_entries)
		send_entries(link, up);
	for (i = 0; i < up->n_msgs; i++)
		if (up->msgs[i].type == RAFT_MSG_READ_INDEX_RESP)
			tell_reader(link, up->msgs[i].to);
	link->dirty = true;
}

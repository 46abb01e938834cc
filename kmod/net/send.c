// SPDX-License-Identifier: GPL-2.0
/*
 * send.c - from messages of a core to datagrams.
 *
 * Runs in the owner thread with buffers made beforehand: it allocates nothing and waits for
 * nothing.  A message that cannot be sent is lost, as if the network had lost it; the core
 * sends again.
 *
 * A leader tells the others of each commit.  Under load the next entries do that as well, a
 * moment later.  So a message that only tells of a commit is a notice: it is kept for up to
 * NOTICE_NS, and left out if another one with that commit index goes to the same node.  The
 * core says which message is one (raft_msg.lazy).  To all others it is as if the network had
 * delayed it, or lost it.  No notice is kept without a time at which it leaves.
 */
#include <linux/ktime.h>
#include <linux/limits.h>
#include <linux/minmax.h>
#include <linux/uio.h>

#include "lib/payload.h"
#include "lib/settings.h"
#include "internal.h"
#include "trace.h"

#define NOTICE_NS	(2 * NSEC_PER_MSEC)	/* and no more than a quarter heartbeat */

/* The only command of a message is not copied: its parts are cut from the payload. */
static bool encode_head(struct raft_link *link, const struct raft_msg *m,
			const struct raft_entry *e, struct raft_encoded *enc)
{
	u8 *buf = link->ep->tx;

	enc->command = e->payload;
	enc->head = buf;
	enc->head_len = RAFT_FRAG_HEAD;
	enc->total = raft_wire_head(buf, link->group_id, m, e,
				    raft_payload_crc(enc->command));
	return true;
}

/* False if it cannot be: then it is lost. */
static bool encode(struct raft_link *link, const struct raft_msg *m,
		   struct raft_encoded *enc)
{
	struct raft_payload *payload;
	u8 *buf = link->ep->tx;
	struct raft_wire_out w;
	struct raft_entry e;
	u32 i;

	raft_wire_begin(&w, buf, RAFT_MSG_SHORT, link->group_id, m);
	for (i = 0; i < m->n_entries; i++) {
		if (!raft_msg_entry(link->core, m, i, &e))
			return false;
		if (m->n_entries == 1 && e.len > RAFT_DATAGRAM_MAX)
			return encode_head(link, m, &e, enc);
		payload = e.payload;
		raft_wire_add(&w, &e, payload ? payload->data : NULL,
			      payload ? raft_payload_crc(payload) : 0);
	}
	enc->command = NULL;
	enc->head = buf;
	enc->total = raft_wire_end(&w);
	enc->head_len = enc->total;
	return enc->total;
}

static void encode_chunk(struct raft_link *link, const struct raft_msg *m,
			 struct raft_payload *payload, struct raft_encoded *enc)
{
	struct raft_entry e = raft_msg_chunk(m);
	struct raft_wire_out w;

	raft_wire_begin(&w, link->ep->tx, RAFT_MSG_SHORT, link->group_id, m);
	raft_wire_add(&w, &e, payload ? payload->data : NULL,
		      payload ? raft_payload_crc(payload) : 0);
	enc->head = link->ep->tx;
	enc->total = raft_wire_end(&w);
	enc->head_len = enc->total;
	enc->chunk = payload;
}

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
			 const struct raft_remote *remote)
{
	raft_say_seldom(link->say, LOGLEVEL_WARNING,
			"%s: the path to node %u does not carry datagrams of %u bytes: check its MTU\n",
			link->name, remote->id, RAFT_DATAGRAM_MAX);
}

/* A datagram did not leave; @err is a negative errno. */
void raft_send_refused(struct raft_link *link, const struct raft_remote *remote,
		       int err)
{
	if (err == -EMSGSIZE)
		raft_send_warn_path(link, remote);
	raft_net_lost(link, RAFT_DROP_SEND, -err);
}

/* One small datagram, at once.  Returns 0 or a negative errno. */
static int send_part(struct raft_link *link, const struct raft_frag_part *part,
		     struct sockaddr_storage *addr, int addr_len)
{
	u8 *buf = link->ep->gso.sealed[0];
	u32 len = raft_keys_seal(link, buf, part, false);
	struct kvec vec[2] = { { .iov_base = buf, .iov_len = len } };

	if (!len) {
		vec[0].iov_base = (void *)&part->h;
		vec[0].iov_len = sizeof(part->h);
		vec[1].iov_base = (void *)part->data[0];
		vec[1].iov_len = part->len[0];
		len = sizeof(part->h) + part->len[0];
	}
	return raft_endpoint_send(link->ep, addr, addr_len, vec, ARRAY_SIZE(vec),
				  len, true);
}

/* Asks a node for the missing parts of its message; @ask has @len bytes. */
void raft_send_ask(struct raft_link *link, struct sockaddr_storage *addr, int addr_len,
		   const struct raft_wire_ask *ask, u32 len)
{
	const struct raft_frag_part part = {
		.h = ask->h,
		.data[0] = (const u8 *)ask->got,
		.len[0] = len - sizeof(ask->h),
	};
	int err = -EDESTADDRREQ;

	if (addr_len)
		err = send_part(link, &part, addr, addr_len);
	if (err)
		raft_net_lost(link, RAFT_DROP_SEND, -err);
}

/* Goes on with the long messages to a node: it spoke, or one was queued for it. */
void raft_send_long(struct raft_link *link, struct raft_remote *remote)
{
	struct raft_parts *parts = remote->parts;
	struct raft_frag_burst burst;
	u64 now = ktime_get_ns();

	while (parts) {
		switch (raft_frag_next(&parts->peer, now, &burst)) {
		case RAFT_FRAG_IDLE:
			return;
		case RAFT_FRAG_SEND:
			raft_gso_send(link, remote, &burst, false);
			return;
		case RAFT_FRAG_OVER:
			raft_payload_put(raft_frag_pop(&parts->peer));
			break;
		}
	}
}

static void queue_long(struct raft_link *link, struct raft_remote *remote,
		       const struct raft_msg *m, const struct raft_encoded *enc)
{
	struct raft_frag_long l = {
		.m = *m,
		.total = enc->total,
		.command = enc->command->data,
		.handle = enc->command,
		.since = ktime_get_ns(),
	};

	if (!raft_remote_parts(&link->remotes, remote)) {
		raft_net_lost(link, RAFT_DROP_NOMEM, enc->total);
		return;
	}
	memcpy(l.head, enc->head, sizeof(l.head));
	switch (raft_frag_push(&remote->parts->peer, &l)) {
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
	raft_send_long(link, remote);
}

/* With what other groups have for the same node: a heartbeat, a vote, an answer. */
static void pack(struct raft_link *link, struct raft_remote *remote,
		 const struct raft_frag_burst *b)
{
	struct raft_frag_part part;

	if (!remote->addr_len) {
		raft_send_refused(link, remote, -EDESTADDRREQ);
		return;
	}
	raft_gso_cut(&part, link, remote, b, 0, false);
	raft_pack_add(link, remote, &part);
}

/*
 * An empty APPEND must not overtake the entries that it follows.  The peer would refuse it, and
 * the leader would send them all again, into a queue that is long already.
 */
static bool is_control(const struct raft_msg *m)
{
	return !m->n_entries && m->type != RAFT_MSG_APPEND;
}

static void send_short(struct raft_link *link, struct raft_remote *remote,
		       const struct raft_msg *m, const struct raft_encoded *enc)
{
	u32 n = raft_frag_count(enc->total, link->remotes.part);
	struct raft_frag_burst b = {
		.id = m->seq,
		.total = enc->total,
		.head = enc->head,
		.head_len = enc->head_len,
		.tail = enc->command ? enc->command->data : NULL,
		.want = { U64_MAX >> (64 - n) },
		.polls = n > 1,
	};

	/* Sent all the same, but parts that get lost cannot be sent again. */
	if (n > 1 && raft_remote_parts(&link->remotes, remote)) {
		raft_payload_get(enc->chunk);
		raft_payload_put(raft_frag_keep(&remote->parts->peer, m,
						enc->total, enc->chunk,
						ktime_get_ns()));
	}
	if (n == 1 && is_control(m))
		pack(link, remote, &b);
	else
		raft_gso_send(link, remote, &b, is_control(m));
	link->msgs_out++;
}

/*
 * Sends parts of a short message again, for which its receiver asked: @b is from
 * raft_frag_asked().  If its entries have left the memory, or are not those that this node
 * sent as a leader, nothing is sent: the core will send what is still true.
 */
void raft_send_again(struct raft_link *link, struct raft_remote *remote,
		     struct raft_frag_burst *b)
{
	const struct raft_msg *m = &b->sent->m;
	struct raft_encoded enc = { };

	if (m->type == RAFT_MSG_SNAPSHOT)
		encode_chunk(link, m, b->sent->handle, &enc);
	else if (!encode(link, m, &enc))
		return;
	if (enc.total != b->total)
		return;
	b->head = enc.head;
	b->head_len = enc.head_len;
	b->tail = enc.command ? enc.command->data : NULL;
	raft_gso_send(link, remote, b, false);
}

/* Of @m only its receiver and its number are read, not its entries. */
void raft_send_encoded(struct raft_link *link, const struct raft_msg *m,
		       const struct raft_encoded *enc)
{
	struct raft_remote *remote = raft_remote_find(&link->remotes, m->to);

	if (!remote)
		raft_net_lost(link, RAFT_DROP_NODE, m->to);
	else if (enc->total > RAFT_MSG_SHORT)
		queue_long(link, remote, m, enc);
	else
		send_short(link, remote, m, enc);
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
		.part = link->remotes.part,
		.head = link->ep->tx,
	};
	struct raft_frag_part part;
	struct raft_wire_out w;
	int err;

	m->from = link->node_id;
	m->from_inc = link->incarnation;
	trace_raft_msg(link->name, link->node_id, true, m);
	raft_wire_begin(&w, link->ep->tx, whole.part, link->group_id, m);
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
	raft_frag_cut(&part, &whole, 0, 0, false);
	err = send_part(link, &part, addr, addr_len);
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
 * @payload: its part of the snapshot, NULL if it only asks
 */
void raft_net_send_chunk(struct raft_link *link, const struct raft_msg *m,
			 struct raft_payload *payload)
{
	struct raft_encoded enc = { };

	encode_chunk(link, m, payload, &enc);
	send_or_lose(link, m, &enc);
}

/*
 * Will the receiver know by @m what @notice says?  Of the commit index of an APPEND it
 * believes only what the message itself shows to match, see raft_handle_append().  That of a
 * HEARTBEAT it has.
 */
static bool tells(const struct raft_msg *m, const struct raft_msg *notice)
{
	if (m->type == RAFT_MSG_APPEND)
		return m->commit >= notice->commit &&
		       m->index + m->n_entries >= notice->commit;
	return m->type == RAFT_MSG_HEARTBEAT && m->commit >= notice->commit;
}

/* A message leaves: the notice that is kept for the same node may be of no use any more. */
void raft_notice_told(struct raft_remote *remote, const struct raft_msg *m)
{
	struct raft_notice *n = &remote->notice;

	if (n->m.type && m->term >= n->m.term && tells(m, &n->m))
		n->m.type = 0;
}

/* The core was not stepped since it made the message, unless that has no entries. */
static void send_msg(struct raft_link *link, const struct raft_msg *m)
{
	struct raft_remote *remote = raft_remote_find(&link->remotes, m->to);
	struct raft_encoded enc = { };

	if (remote)
		raft_notice_told(remote, m);
	if (m->type == RAFT_MSG_SNAPSHOT) {
		raft_net_send_chunk(link, m, NULL);
		return;
	}
	if (!encode(link, m, &enc))
		enc.total = 0;
	send_or_lose(link, m, &enc);
	if (remote && raft_moved_take_copy(&remote->moved, m)) {
		struct raft_msg copy = *m;

		raft_net_send_to(link, &copy, NULL, NULL, &remote->moved.addr,
				 remote->moved.addr_len);
	}
}

/*
 * Instead of the notice that is kept for the same node.  The time of the older one stands, so
 * that none waits for ever.
 */
static void keep_notice(struct raft_link *link, const struct raft_msg *m)
{
	struct raft_remote *remote = raft_remote_find(&link->remotes, m->to);
	u64 wait = min_t(u64, NOTICE_NS,
			 (u64)raft_params_heartbeat(link->settings) *
			 NSEC_PER_MSEC / 4);
	struct raft_notice *n;

	if (!remote)
		return;
	n = &remote->notice;
	if (!n->m.type)
		n->due = ktime_get_ns() + wait;
	n->m = *m;
	link->notice_due = min(link->notice_due, n->due);
}

static void send_notice(struct raft_link *link, struct raft_remote *remote)
{
	struct raft_msg m = remote->notice.m;

	if (!m.type)
		return;
	remote->notice.m.type = 0;
	send_msg(link, &m);
}

/* Sends all notices. */
void raft_notice_flush(struct raft_link *link)
{
	u32 i;

	for (i = 0; i < RAFT_MAX_PEERS; i++)
		send_notice(link, &link->remotes.slot[i]);
	link->notice_due = U64_MAX;
}

/* Sends the notices that have waited long enough. */
void raft_notice_pass(struct raft_link *link, u64 now)
{
	u32 i;

	if (now < link->notice_due)
		return;
	link->notice_due = U64_MAX;
	for (i = 0; i < RAFT_MAX_PEERS; i++) {
		struct raft_remote *remote = &link->remotes.slot[i];

		if (!remote->notice.m.type)
			continue;
		if (now >= remote->notice.due)
			send_notice(link, remote);
		else
			link->notice_due = min(link->notice_due,
					       remote->notice.due);
	}
}

/* A reader there waits until what he may read is known to be committed. */
static void tell_reader(struct raft_link *link, u32 id)
{
	struct raft_remote *remote = raft_remote_find(&link->remotes, id);

	if (remote)
		send_notice(link, remote);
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
 * Parts of a snapshot are left out: their bytes are on a disk, see raft_net_send_chunk().
 */
void raft_net_send(struct raft_link *link, const struct raft_update *up)
{
	u32 i;

	for (i = 0; i < up->n_msgs; i++)
		if (up->msgs[i].lazy)
			keep_notice(link, &up->msgs[i]);
		else if (!up->msgs[i].n_entries)
			send_msg(link, &up->msgs[i]);
	for (i = 0; i < up->n_msgs; i++)
		if (up->msgs[i].n_entries && !raft_net_is_chunk(&up->msgs[i]))
			send_msg(link, &up->msgs[i]);
	for (i = 0; i < up->n_msgs; i++)
		if (up->msgs[i].type == RAFT_MSG_READ_INDEX_RESP)
			tell_reader(link, up->msgs[i].to);
	if (up->n_msgs)
		link->dirty = true;
}

// SPDX-License-Identifier: GPL-2.0
/*
 * receive.c - datagrams that arrive: each is refused, or becomes a message.
 *
 * Owns the packet that is being read.  Runs in the owner thread, and never waits, not even
 * for memory.
 *
 * Every datagram is refused until proven good.  A refusal is counted and traced, and the
 * operator is told if it shows a mistake of his.  The source address of a member matters
 * only to clone.c: behind NAT it is not the configured one, and an attacker who can forge
 * a node id can forge an address.  A non-member is answered where its datagrams come from.
 */
#include <linux/gfp.h>
#include <linux/ktime.h>
#include <linux/minmax.h>
#include <linux/mm.h>

#include "lib/payload.h"
#include "internal.h"
#include "trace.h"

/* Bytes of the socket's buffer that even an empty packet takes. */
#define RX_PACKET	512

static void refuse(struct raft_link *link, enum raft_drop why, u32 detail)
{
	link->msgs_bad++;
	link->dirty = true;
	trace_raft_drop(link->name, link->node_id, why, detail);
}

static void refuse_unowned(struct raft_endpoint *ep, enum raft_drop why,
			   enum raft_wire_error err)
{
	ep->bad++;
	ep->bad_by[err]++;
	trace_raft_drop("", 0, why, err);
}

/* Two nodes with one id could vote twice. */
static void duplicate_id(struct raft_link *link, const struct raft_frag *f)
{
	link->dup_id_seen++;
	raft_printk_ratelimited(link->printk, LOGLEVEL_WARNING,
				"%s: another node also has id %u (boot %llu): stop one of the two\n",
				link->name, f->from, f->from_inc);
	refuse(link, RAFT_DROP_NODE, f->from);
}

/*
 * Nothing here waits for memory: a heartbeat may be next.  A message that gets none is lost,
 * and its sender sends it again.  A large command needs pages in a row, of which there may be
 * none for ever.  So a worker that may wait puts one together by scattered pages for the next
 * time.
 */
static struct raft_payload *payload_alloc(struct raft_link *link, struct raft_payload **block,
					  u32 len, u32 rest)
{
	struct raft_payload *payload;

	payload = raft_payload_carve(block, len, rest, GFP_NOWAIT | __GFP_NOWARN);
	if (payload || struct_size(payload, mem, len) <= PAGE_SIZE)
		return payload;
	if (len > RAFT_MSG_SHORT)
		return NULL;
	payload = xchg(&link->spare, NULL);
	raft_queue_work(link->refill);
	if (payload)
		payload->len = len;
	return payload;
}

/*
 * A long message becomes the payload of its command where it was put together.  Without memory
 * for it the sender sends the fragment again, and the worker knows how much it was.
 */
static struct raft_payload *long_alloc(struct raft_link *link, u32 total)
{
	struct raft_payload *payload;

	payload = raft_payload_alloc(total, GFP_NOWAIT | __GFP_NOWARN);
	if (payload)
		return payload;
	payload = xchg(&link->spare_long, NULL);
	if (payload && payload->len < total) {
		raft_payload_put(payload);
		payload = NULL;
	}
	/* Pairs with READ_ONCE() in raft_link_refill(). */
	WRITE_ONCE(link->long_needed, total);
	raft_queue_work(link->refill);
	return payload;
}

static void put_payloads(struct raft_entry *entries, u32 n)
{
	while (n--)
		raft_payload_put(entries[n].payload);
}

/* @whole: the memory of @buf if that is a long message, given to its entry. */
static bool get_payloads(struct raft_net_rx *rx, struct raft_link *link,
			 const u8 *buf, struct raft_payload *whole)
{
	struct raft_payload *payload, *block = NULL;
	u32 i, n = rx->msg.n_entries, rest = 0;

	if (whole && n == 1 && rx->entries[0].len) {
		raft_payload_get(whole);
		whole->data = whole->mem + rx->commands[0].offset;
		whole->len = rx->entries[0].len;
		whole->crc = rx->commands[0].crc;
		whole->summed = true;
		rx->entries[0].payload = whole;
		return true;
	}
	for (i = 0; i < n; i++)
		if (rx->entries[i].len)
			rest += raft_payload_carved(rx->entries[i].len);
	for (i = 0; i < n; i++) {
		if (!rx->entries[i].len)
			continue;
		payload = payload_alloc(link, &block, rx->entries[i].len, rest);
		rest -= raft_payload_carved(rx->entries[i].len);
		/* With one spare all of them might never fit.  So the rest counts as lost. */
		if (!payload) {
			rx->msg.n_entries = i;
			break;
		}
		memcpy(payload->data, buf + rx->commands[i].offset,
		       payload->len);
		payload->crc = rx->commands[i].crc;
		payload->summed = true;
		rx->entries[i].payload = payload;
	}
	raft_payload_put(block);
	return i || !n;
}

static void taken(struct raft_link *link, const struct raft_msg *m)
{
	link->msgs_in++;
	link->dirty = true;
	trace_raft_msg(link->name, link->node_id, false, m);
}

/* True if it is to be handed over; then @whole is kept until the next call. */
static bool take_message(struct raft_net_rx *rx, struct raft_link *link,
			 struct raft_net_peer *peer, const u8 *buf, u32 len,
			 struct raft_payload *whole)
{
	struct raft_msg *m = &rx->msg;
	enum raft_wire_error err;

	err = raft_wire_decode(buf, len, link->group_id, link->node_id, m,
			       rx->entries, rx->commands, RAFT_MAX_BATCH);
	if (!err && m->from != peer->id)
		err = RAFT_WIRE_NODE;
	/* It would get nowhere: there are no files for it. */
	if (!err && m->type == RAFT_MSG_SNAPSHOT && !link->snapshots) {
		raft_printk_ratelimited(link->printk, LOGLEVEL_WARNING,
					"%s: node %u needs a snapshot, but was started without snapshot files: start it again with them\n",
					link->name, link->node_id);
		err = RAFT_WIRE_TYPE;
	}
	if (err) {
		refuse(link, RAFT_DROP_WIRE, err);
		return false;
	}
	if (!get_payloads(rx, link, buf, whole)) {
		refuse(link, RAFT_DROP_NOMEM, len);
		return false;
	}
	peer->heard = rx->now;
	raft_group_mismatch_over(peer);
	raft_diagnosis_received(link, peer, m);
	if (m->type == RAFT_MSG_HEARTBEAT)
		raft_send_beacons(link, raft_paths_note_heartbeat(link, m, peer->heard));
	raft_moved_heard(link, peer, rx);
	if (m->from_inc > peer->incarnation)
		peer->incarnation = m->from_inc;
	taken(link, m);
	rx->peer = peer;
	rx->whole = whole;
	return true;
}

/* The first fragment of a long message that has come; false if there is no memory. */
static bool lend(struct raft_link *link, struct raft_net_peer *peer,
		 const struct raft_frag *f, u64 now)
{
	struct raft_payload *payload = long_alloc(link, f->total);

	/* The fragments go to @payload->mem. */
	static_assert(RAFT_MSG_SHORT >= RAFT_PAYLOAD_APART_MAX);
	if (!payload) {
		refuse(link, RAFT_DROP_NOMEM, f->total);
		return false;
	}
	raft_payload_put(raft_frag_lend(&peer->frags->state, f, now,
					payload->mem, payload));
	return true;
}

/* True if the message is whole, and to be handed over. */
static bool add_frag(struct raft_net_rx *rx, struct raft_link *link,
		     struct raft_net_peer *peer)
{
	struct raft_frag_peer *state = &peer->frags->state;
	const struct raft_frag *f = &rx->frag;
	struct raft_payload *whole = NULL;
	enum raft_frag_result res;
	const u8 *msg;

	res = raft_frag_add(state, f, rx->now, &msg);
	if (res == RAFT_FRAG_WANT && lend(link, peer, f, rx->now))
		res = raft_frag_add(state, f, rx->now, &msg);
	if (res == RAFT_FRAG_FORGED)
		refuse(link, RAFT_DROP_FRAG, f->from);
	if (res != RAFT_FRAG_DONE)
		return false;
	if (f->total > RAFT_MSG_SHORT)
		whole = raft_frag_take(state);
	if (take_message(rx, link, peer, msg, f->total, whole))
		return true;
	raft_payload_put(whole);
	return false;
}

/*
 * Fragments take memory until the message is whole.  The leader of this node may be a non-member,
 * for its configuration may be old, and so may any node be to one that hears no leader.
 */
static bool may_send_frags(const struct raft_link *link,
			   const struct raft_net_peer *peer)
{
	return peer->member || !link->st->leader ||
	       peer->id == link->st->leader;
}

/*
 * A non-member is answered where its datagram says that it came from.  That may be another
 * machine, which must not get more than was spent on it.  A node that sends fragments tries again
 * with one that is long enough.
 */
static bool may_answer(const struct raft_net_peer *peer,
		       const struct raft_frag *f, u32 len)
{
	return peer->member || len <= f->size;
}

static noinline void ask_for_missing(struct raft_net_rx *rx, struct raft_link *link,
				     struct raft_net_peer *peer)
{
	struct raft_wire_ask ask;
	u32 len;

	len = raft_frag_ask(&peer->frags->state, &rx->frag, rx->now,
			    link->incarnation, &ask);
	if (len && may_answer(peer, &rx->frag, len)) {
		raft_send_ask(link, peer, &peer->addr, peer->addr_len, &ask, len);
		if (raft_moved_asks_there(peer, rx, len))
			raft_send_ask(link, peer, &rx->from, rx->from_len, &ask, len);
	}
}

/* After each datagram: ask for fragments that are missing, send more of a long message. */
static void go_on(struct raft_net_rx *rx, struct raft_link *link, struct raft_net_peer *peer)
{
	if (!peer->frags)
		return;
	if (rx->frag.poll || rx->now >= peer->frags->state.look_at)
		ask_for_missing(rx, link, peer);
	raft_send_long(link, peer);
}

/* One fragment of a message, or a request for fragments of ours; true if a message is whole. */
static bool take_frag(struct raft_net_rx *rx, struct raft_link *link,
		      struct raft_net_peer *peer)
{
	const struct raft_frag *f = &rx->frag;
	bool whole = false;

	if (!f->ask && f->len == f->total) {
		whole = take_message(rx, link, peer, f->data, f->total, NULL);
	} else if (!f->ask) {
		if (!may_send_frags(link, peer)) {
			refuse(link, RAFT_DROP_NODE, f->from);
			return false;
		}
		if (!raft_net_peer_get_frags(&link->peers, peer)) {
			refuse(link, RAFT_DROP_NOMEM, f->total);
			return false;
		}
		whole = add_frag(rx, link, peer);
	} else if (peer->frags) {
		raft_offload_asked(link, peer, f, rx->now);
		raft_send_again(link, peer, f, rx->now);
	}
	if (!whole)
		go_on(rx, link, peer);
	return whole;
}

/*
 * A node that speaks of our group is heard, member or not.  To a blank node the leader is a
 * non-member, and to a node that was away one that came meanwhile.  What it may do is for the
 * core to say.
 */
static struct raft_net_peer *find_peer(const struct raft_net_rx *rx,
				       struct raft_link *link)
{
	u32 id = rx->frag.from;
	struct raft_net_peer *peer = raft_net_peer_find(&link->peers, id);
	u64 now;

	if (peer && peer->member)
		return peer;
	if (!id || id == link->peers.self)
		return NULL;
	now = ktime_get_ns();
	if (!peer)
		peer = raft_net_peer_add_nonmember(&link->peers, id, now);
	peer->last_seen = now;
	peer->addr = rx->from;
	peer->addr_len = rx->from_len;
	return peer;
}

/* A single change that adds the sender, or that removes the node which the sender replaces. */
static bool is_join(const struct raft_change *c, u32 id)
{
	u32 op = c->item[0].op;

	if (c->n != 1 || c->joint || c->force)
		return false;
	if (c->item[0].m.id != id)
		return op == RAFT_OP_REMOVE;
	return op == RAFT_OP_JOIN || op == RAFT_OP_ADD_LEARNER || op == RAFT_OP_ADD_WITNESS;
}

static enum raft_wire_error decode_join(struct raft_net_rx *rx,
					const struct raft_link *link)
{
	const struct raft_frag *f = &rx->frag;
	enum raft_wire_error err;

	if (f->ask || f->len != f->total)
		return RAFT_WIRE_LENGTH;
	err = raft_wire_decode(f->data, f->len, link->group_id, 0, &rx->msg,
			       rx->entries, rx->commands, 1);
	if (err)
		return err;
	if (rx->msg.n_entries != 1 || rx->msg.from != f->from ||
	    raft_change_decode(&rx->change, f->data + rx->commands[0].offset,
			       rx->entries[0].len) ||
	    !is_join(&rx->change, f->from))
		return RAFT_WIRE_FIELD;
	return RAFT_WIRE_OK;
}

/* It is for the node at this address, whatever its id, and its sender is unknown here. */
static bool take_join(struct raft_net_rx *rx, struct raft_link *link)
{
	enum raft_wire_error err = decode_join(rx, link);

	if (err) {
		refuse(link, RAFT_DROP_WIRE, err);
		return false;
	}
	taken(link, &rx->msg);
	raft_override_probed(link, rx);
	rx->peer = NULL;
	rx->whole = NULL;
	return true;
}

/* The owner looks at the group in this pass, if only to publish its counters. */
static struct raft_link *find_link(struct raft_links *links, u64 id)
{
	u32 bucket = raft_thread_bucket(id);
	struct raft_link *link;

	hlist_for_each_entry(link, &links->head[bucket], node) {
		if (link->group_id == id) {
			link->now = true;
			__set_bit(bucket, links->now);
			return link;
		}
	}
	return NULL;
}

static void refuse_sealed(struct raft_link *link, enum raft_wire_error err)
{
	/* After a restart without AES-GCM, peers use it for a moment.  Their key is right. */
	link->keys_refused += err != RAFT_WIRE_VERSION;
	link->keys_replayed += err == RAFT_WIRE_COPY;
	refuse(link, RAFT_DROP_WIRE, err);
}

/*
 * Nothing is done for a datagram that is not authentic.  No honest packet has one with a
 * wrong tag, so the rest of such a packet is dropped: it costs its sender more than us.
 */
static bool open_datagram(struct raft_net_rx *rx, struct raft_link *link)
{
	struct raft_frag *f = &rx->frag;
	enum raft_wire_error err;

	err = raft_keys_open(link, rx->buf + rx->at - f->size, f);
	if (!err)
		return true;
	if (err == RAFT_WIRE_TAG)
		rx->at = rx->end;
	refuse_sealed(link, err);
	return false;
}

/* Beacons and answers to probes bypass the replay window, and have a check of their own. */
static noinline bool probe_is_fresh(struct raft_link *link, const struct raft_frag *f)
{
	if (raft_keys_took_probe(link, f))
		return true;
	refuse_sealed(link, RAFT_WIRE_COPY);
	return false;
}

/* The group for which a message is whole, else NULL. */
static struct raft_link *take_datagram(struct raft_endpoint *ep)
{
	struct raft_net_rx *rx = &ep->rx;
	const struct raft_frag *f = &rx->frag;
	struct raft_link *link = find_link(ep->links, f->group);
	struct raft_net_peer *peer;

	if (!link) {
		if (!f->to)
			raft_printk_ratelimited(&ep->printk, LOGLEVEL_INFO,
						"node %u at %pISpc asks to be let into group 0x%016llx, which is not here\n",
						f->from, &rx->from, f->group);
		else
			raft_group_mismatch_came(ep, f->from, f->group);
		refuse_unowned(ep, RAFT_DROP_GROUP, RAFT_WIRE_GROUP);
		return NULL;
	}
	if (!open_datagram(rx, link))
		return NULL;
	if (!f->to)
		return take_join(rx, link) ? link : NULL;
	if (raft_override_is_answer(link, f)) {
		if (probe_is_fresh(link, f))
			raft_override_take_answer(link, f);
		return NULL;
	}
	if (f->from == link->node_id && f->from_inc != link->incarnation) {
		duplicate_id(link, f);
		return NULL;
	}
	if (f->to != link->node_id) {
		refuse(link, RAFT_DROP_NODE, f->to);
		return NULL;
	}
	if (raft_paths_is_beacon(link, f)) {
		if (probe_is_fresh(link, f))
			raft_paths_take_beacon(link, f);
		return NULL;
	}
	peer = f->from_inc <= RAFT_MAX_BOOT ? find_peer(rx, link) : NULL;
	if (!peer || (f->from_inc > peer->incarnation && raft_clone_suspected(link, peer, rx))) {
		refuse(link, RAFT_DROP_NODE, f->from);
		return NULL;
	}
	rx->now = ktime_get_ns();
	raft_keys_took(link, peer, f);
	return take_frag(rx, link, peer) ? link : NULL;
}

static void end_sock(struct raft_net_rx *rx, struct raft_net_in *in, bool more)
{
	in->more |= more;
	in->bytes = max(in->bytes, rx->bytes);
	rx->bytes = 0;
	rx->taken = 0;
	rx->family++;
}

/* False if no socket has one, or each has given its budget. */
static bool next_packets(struct raft_endpoint *ep, struct raft_net_in *in)
{
	struct raft_net_rx *rx = &ep->rx;
	int len;

	while (rx->family < RAFT_FAMILIES) {
		if (rx->taken >= in->budget) {
			end_sock(rx, in, true);
			continue;
		}
		len = raft_endpoint_recv(ep, rx);
		if (len == -EAGAIN) {
			end_sock(rx, in, false);
			continue;
		}
		rx->bytes += RX_PACKET + max(len, 0);
		if (len >= 0) {
			rx->at = 0;
			rx->end = 0;
			rx->len = len;
			return true;
		}
		refuse_unowned(ep, RAFT_DROP_WIRE, RAFT_WIRE_SHORT);
		rx->taken++;
	}
	rx->family = 0;
	return false;
}

/*
 * A packet has RAFT_FRAG_PACKED datagrams at most, one after the other, but for what is too
 * short to be one.  An empty packet counts as a bad one.
 */
static bool next_datagram(struct raft_endpoint *ep, struct raft_net_in *in)
{
	struct raft_net_rx *rx = &ep->rx;
	enum raft_wire_error err;

	do {
		if (rx->at >= rx->len && !next_packets(ep, in))
			return false;
		if (rx->at >= rx->end)
			rx->end = min(rx->end + rx->segment, rx->len);
		err = raft_frag_parse(rx->buf + rx->at, rx->end - rx->at,
				      &rx->frag);
		if (err)
			refuse_unowned(ep, RAFT_DROP_WIRE, err);
		rx->at += rx->frag.size;
		rx->taken++;
	} while (err);
	return true;
}

/* The owner has handled the last message. */
static void end_message(struct raft_net_rx *rx, struct raft_link *link)
{
	put_payloads(rx->entries, rx->msg.n_entries);
	raft_payload_put(rx->whole);
	if (rx->peer)
		go_on(rx, link, rx->peer);
}

/**
 * raft_net_receive - take the next message that has come
 * @ep: the endpoint
 * @in: zeroed but for its budget before the first message, and not changed until there is
 *	no further one
 *
 * Also answers nodes that ask for fragments of a message, or wait to be asked.
 *
 * Return: true with a message; false if no socket has a further one, or the budget is spent.
 */
bool raft_net_receive(struct raft_endpoint *ep, struct raft_net_in *in)
{
	struct raft_net_rx *rx = &ep->rx;

	if (in->link)
		end_message(rx, in->link);
	do {
		in->link = NULL;
		if (!next_datagram(ep, in))
			return false;
		in->link = take_datagram(ep);
	} while (!in->link);
	in->msg = &rx->msg;
	in->change = &rx->change;
	in->from = &rx->from;
	in->from_len = rx->from_len;
	return true;
}

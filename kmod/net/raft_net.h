/* SPDX-License-Identifier: GPL-2.0 */
/*
 * raft_net.h - messages to and from other nodes, over UDP.
 *
 * An endpoint is a UDP port of a network namespace.  Groups share it, and each has a link to
 * it.  The thread that owns these groups takes one whole message after the other:
 *
 *	while (raft_net_receive(ep, &in))
 *		step the core of in.link with in.msg
 *
 * The network calls nobody above it.  Datagrams may be lost, copied, reordered, delayed and
 * forged: one that the network refuses counts as lost, and one that comes is checked by
 * format/frag.c and format/wire.c.
 *
 * Context: the owner thread, unless a function says something else.
 */
#ifndef _RAFT_NET_H
#define _RAFT_NET_H

#include <linux/list.h>
#include <linux/socket.h>
#include <linux/types.h>

#include "../uapi/linux/raft.h"
#include "core/raft_core.h"
#include "lib/thread.h"

struct net;
struct sk_buff;
struct raft_endpoint;
struct raft_faults;
struct raft_gcm;
struct raft_keys;
struct raft_frag_buf;
struct raft_frag_pool;
struct raft_payload;
struct raft_printk;
struct seq_file;
struct work_struct;

/*
 * Of each socket, in bytes as the kernel counts them, about twice those on the
 * wire.  A burst of each other member, all at once, can be received.
 *
 * All peers share the send buffer, and a datagram counts until it leaves its device.  So the buffer
 * is larger than the queue of a device: one that stalls must not silence the paths over others.
 */
#define RAFT_RCVBUF	(4 << 20)
#define RAFT_SNDBUF	(256 << 20)

#define RAFT_NONMEMBERS	(RAFT_MAX_PEERS - RAFT_MAX_NODES)

enum raft_family {
	RAFT_FAMILY_IP4 = 0,
	RAFT_FAMILY_IP6 = 1,
	RAFT_FAMILIES
};

/**
 * struct raft_commit_notify - a commit notification that is deferred for a moment, see send.c
 * @m: the message; its type is 0 if none is kept
 * @due: ktime ns when it leaves at the latest
 * @commit_at: ktime ns of the last notification, or 0 if entries were sent after it
 * @busy: the last entries followed a notification closely, so the next ones are expected to
 */
struct raft_commit_notify {
	struct raft_msg m;
	u64 due;
	u64 commit_at;
	bool busy;
};

/**
 * struct raft_moved - where a member speaks from, if not from its address; see moved.c
 * @addr: the last such place, of family 0 if there was none
 * @addr_len: bytes of @addr in use
 * @owed: copies of answers that may go there
 * @term: the latest one in a message of the node
 * @ahead: the highest index that the node has called committed since, or probed in vain
 * @has_more: it asked for a vote from there, with a last entry that this node lacks
 */
struct raft_moved {
	struct sockaddr_storage addr;
	int addr_len;
	u32 owed;
	u64 term;
	u64 ahead;
	bool has_more;
};

/**
 * struct raft_clone - a suspected copy of a member; see clone.c
 * @incarnation: the incarnation that is ignored
 * @since: when it was first heard
 * @alarm_until: end of the alarm; 0 unless the original was heard meanwhile
 */
struct raft_clone {
	u64 incarnation;
	u64 since;
	u64 alarm_until;
};

/* Why a member cannot take part; see diagnosis.c and struct raft_ioc_peer. */
struct raft_diagnosis {
	u32 cause;		/* RAFT_CAUSE_* */
	u32 key;		/* RAFT_CAUSE_KEY: the member's key. */
	u64 until;		/* ktime ns at which @cause expires. */
	struct raft_ioc_member source;
	bool disk_full;		/* As reported in its last heartbeat reply. */
};

/* A group that sends to an endpoint without running on it; see stray.c.  Times are ktime ns. */
struct raft_stray {
	u64 group;
	u64 since;
	u64 until;
	struct raft_ioc_member sender;	/* All zeros until the traffic has lasted long enough. */
};

/* The paths between followers.  Bits and elements are positions in the configuration. */
struct raft_path_status {
	u16 followers;		/* The members that report to the leader; only these count. */
	u16 missing[RAFT_MAX_NODES];	/* For each member, those whose beacons it lacks. */
};

/* The state of paths.c for one term and one configuration. */
struct raft_paths {
	u64 term;
	u64 config;		/* Index of the configuration. */
	u64 reported_at[RAFT_MAX_NODES];	/* Leader: ktime ns of each member's last report. */
	u64 round;		/* Follower: the last round of beacons. */
	u8 silent_rounds[RAFT_MAX_NODES];	/* Follower: rounds since each member's beacon. */
	struct raft_path_status status;
};

/* The kernel log has named @key, and does not repeat it before @until (ktime ns). */
struct raft_key_warning {
	u64 until;
	u32 key;
};

/* The observations that lead to a diagnosis.  Times are ktime ns. */
struct raft_evidence {
	u64 unanswered;		/* Heartbeats and ballots sent since the member's last reply. */
	u64 asked_at;		/* When the first of them was sent. */
	u64 unheard_since;	/* Since when its heartbeats report missing replies, or 0. */
	struct raft_key_warning key_warning;
};

/* Whether merged packets reach a peer; see offload.c.  Times are ktime ns. */
struct raft_offload {
	u64 acks;		/* raft_window.acks at the last burst. */
	u64 probe_at;		/* Without progress, a burst from this time on gets a probe. */
	u32 losses;		/* Consecutive bursts of which only the probe has arrived. */
	u32 backoff;
	u64 paused_until;	/* Until this time, datagrams must not be merged. */

	/* The burst that waits for an ASK, unless @tail is 0. */
	u64 id;
	u32 total;
	u32 round;
	u32 last;
	u64 tail;		/* Bit n: the burst has fragment @last - n. */
};

/* The two highest counters of the beacons and probe answers from one boot of a node: keys.c. */
struct raft_probe_counts {
	u64 boot;
	u64 highest;
	u64 second;
};

#define RAFT_PROBE_BOOTS	4

/**
 * struct raft_net_peer - another node: how to reach it, and what came from it
 * @id: node id, 0 if the slot is free
 * @member: in the configuration in force
 * @addr: of a member as the configuration says, of a non-member where its last datagram
 *	came from
 * @addr_len: bytes of @addr in use, 0: the node is nowhere
 * @clone: a suspected copy of this member
 * @moved: of a member that speaks from another address
 * @offload: whether merged packets reach it
 * @singly_until: ktime ns until which each datagram to it is a call, see gso.c
 * @narrow_until: ktime ns until which the operator is not told again of a narrow path
 * @last_seen: ktime ns of the last datagram; of a non-member
 * @heard: ktime ns of the last message, 0: never
 * @incarnation: its newest boot that was heard of, 0: none
 * @key: id of the key of its last sealed datagram, 0: none came
 * @offers_gcm: that datagram said that it opens AES-GCM
 * @key_at: ktime ns when that came
 * @probes: for the boots that were heard last, the latest first
 * @other_group: a group that it speaks of instead of ours, 0: none; see group_mismatch.c
 * @other_since: ktime ns when it was first heard to do so
 * @evidence: for @diagnosis
 * @diagnosis: why it cannot take part
 * @notify: the deferred commit notification for this peer
 * @frags: messages of several fragments, from it and to it; NULL if there are none, or no
 *	memory for them: then such messages are lost
 *
 * The protocol's side of the same node is the core's raft_peer.
 */
struct raft_net_peer {
	u32 id;
	bool member;
	struct sockaddr_storage addr;
	int addr_len;
	struct raft_clone clone;
	struct raft_moved moved;
	struct raft_offload offload;
	u64 singly_until;
	u64 narrow_until;
	u64 last_seen;
	u64 heard;
	u64 incarnation;
	u32 key;
	bool offers_gcm;
	u64 key_at;
	struct raft_probe_counts probes[RAFT_PROBE_BOOTS];
	u64 other_group;
	u64 other_since;
	struct raft_evidence evidence;
	struct raft_diagnosis diagnosis;
	struct raft_commit_notify notify;
	struct raft_frag_buf *frags;
};

/**
 * struct raft_net_peers - the other nodes of a group
 * @slot: in no order
 * @self: this node, which is none of them
 * @families: bit n: a member has an address of enum raft_family n
 * @frag_size: bytes of a message in a datagram to them: RAFT_FRAG_DATA or RAFT_FRAG_SEALED
 * @pool: where memory for @slot.frags comes from
 * @rest_at: ktime ns before which no such memory is given back; U64_MAX: there is none
 */
struct raft_net_peers {
	struct raft_net_peer slot[RAFT_MAX_PEERS];
	u32 self;
	u32 families;
	u32 frag_size;
	struct raft_frag_pool *pool;
	u64 rest_at;
};

/* A member's new address; see override.c. */
struct raft_override {
	u32 id;				/* 0 if the slot is free. */
	u8 from[RAFT_ADDR_BYTES];	/* The configured address that it replaces. */
	u8 to[RAFT_ADDR_BYTES];
	bool in_use;	/* Messages go to @to. */
	bool answers;	/* The last round verified @to. */
	bool has_left;	/* In the last round, the member answered only at @to. */
	u8 contested;	/* Recent rounds in which an incarnation answered, but not at @to. */
	u8 clear;	/* Rounds since the last contested one. */
	u64 at_old;	/* The incarnations that have answered in this round, or 0. */
	u64 at_new;
};

struct raft_override_table {
	struct raft_override slot[RAFT_MAX_NODES];
};

/* The group clears the three flags when it has acted on them. */
struct raft_overrides {
	u64 due;	/* ktime ns of the next round of probes; U64_MAX without overrides. */
	u64 nonce;	/* Identifies the probes; 0 if there never were any. */
	u64 since;	/* Index of the configuration at the installation of @table. */
	bool judged;	/* A round has ended. */
	bool changed;	/* @table must be published. */
	bool unsaved;	/* It must also be stored. */
	struct raft_override_table table;
};

/**
 * struct raft_links - the groups that a thread serves, by their ids
 * @head: struct raft_link.node, in the bucket of struct raft_wakeup
 * @now: buckets with a group that this pass of the thread looks at
 */
struct raft_links {
	struct hlist_head head[RAFT_THREAD_BUCKETS];
	DECLARE_BITMAP(now, RAFT_THREAD_BUCKETS);
};

/**
 * struct raft_link - a group, as far as the network has to do with it
 * @node: in struct raft_links
 * @now: this pass of the owner looks at the group; a datagram for it sets this, too
 * @wakeup: how the owner is woken for the group
 * @ep: its endpoint
 * @name: of the group
 * @group_id: of the group
 * @node_id: this node
 * @incarnation: this boot; only the owner changes it
 * @snapshots: the group has files for snapshots
 * @listen: this node's address
 * @settings: those in force
 * @st: what the core said of itself last
 * @core: has the entries of messages that are sent, and the congestion windows
 * @printk: lines for the operator
 * @peers: the other nodes
 * @shared: the shared path to each slot of @peers, or NULL; see shared.c
 * @shared_at: ktime ns of the next visit to @shared
 * @paths: which followers reach each other
 * @notify_due: ktime ns when the first message that is kept leaves; U64_MAX: none is kept
 * @long_due: ktime ns when a long message next needs its timer; U64_MAX: none does
 * @dirty: a counter or a node changed since the last publication
 * @refill: work of the group that calls raft_link_refill()
 * @spare: a payload for a command of some pages, RAFT_MSG_SHORT bytes, for times without
 *	memory; xchg() only
 * @spare_long: the same for a long message
 * @long_needed: bytes that such a message had when there was no memory
 * @sockets_at: ktime ns before which no missing socket is tried again
 * @sockets_err: why one could not be opened, as was said last; the worker's
 * @msgs_in: messages taken
 * @msgs_out: messages sent
 * @msgs_bad: datagrams refused
 * @send_errors: messages that the network layer refused
 * @dup_id_seen: datagrams of another node with this node's id
 * @keys: the keys of the group, see keys.c; NULL: datagrams have none
 * @gcm: NULL unless this node offers AES-GCM; set once
 * @sealed: datagrams that this boot has sealed: small ones, and bulk data
 * @foreign_key: id of the last key that came and is not in @keys, 0: none did
 * @keys_refused: datagrams refused for their key, and copies
 * @keys_replayed: the copies among them
 * @stray: the record of the endpoint, NULL until it has had a stray group
 * @key_warning: about senders that are not at a member's address
 * @disk_full: RAFT_SNAPSHOT_NO_SPACE, to be reported to the leader; set by the group
 * @overrides: new addresses of members
 * @faults: of debug builds, see fault.c
 *
 * Whoever makes a group fills in what the network is to know: @wakeup to @printk, @refill and
 * @keys.
 */
struct raft_link {
	struct hlist_node node;
	bool now;
	struct raft_wakeup *wakeup;
	struct raft_endpoint *ep;
	const char *name;
	u64 group_id;
	u32 node_id;
	u64 incarnation;
	bool snapshots;
	const struct raft_ioc_member *listen;
	const struct raft_ioc_start *settings;
	const struct raft_status *st;
	struct raft *core;
	struct raft_printk *printk;
	struct raft_net_peers peers;
	struct raft_shared *shared[RAFT_MAX_PEERS];
	u64 shared_at;
	struct raft_paths paths;
	u64 notify_due;
	u64 long_due;
	bool dirty;
	struct work_struct *refill;
	struct raft_payload *spare;
	struct raft_payload *spare_long;
	u32 long_needed;
	u64 sockets_at;
	int sockets_err;
	u64 msgs_in;
	u64 msgs_out;
	u64 msgs_bad;
	u64 send_errors;
	u64 dup_id_seen;
	struct raft_keys *keys;
	struct raft_gcm *gcm;
	u64 sealed[2];
	u32 foreign_key;
	u64 keys_refused;
	u64 keys_replayed;
	const struct raft_stray *stray;
	struct raft_key_warning key_warning;
	bool disk_full;
	struct raft_overrides overrides;
	struct raft_faults *faults;
};

/**
 * struct raft_net_in - messages that come, one after the other
 * @budget: datagrams to take of each socket, and the rest of the last packet; the caller's
 * @link: the group that @msg is for
 * @msg: the message; its entries have payloads until the next call
 * @change: of a JOIN: what its sender asks for
 * @from: where the message came from
 * @from_len: bytes of @from in use
 * @more: there may be more datagrams than @budget
 * @bytes: what the datagrams took of the buffer of their socket, or less; of the socket
 *	with most
 *
 * @more and @bytes are there when no further message is.
 */
struct raft_net_in {
	u32 budget;
	struct raft_link *link;
	const struct raft_msg *msg;
	const struct raft_change *change;
	const struct sockaddr_storage *from;
	int from_len;
	bool more;
	u32 bytes;
};

/**
 * raft_family - which socket an address needs
 * @family: AF_INET or AF_INET6
 *
 * Context: any.
 * Return: enum raft_family.
 */
static inline enum raft_family raft_family(int family)
{
	return family == AF_INET6 ? RAFT_FAMILY_IP6 : RAFT_FAMILY_IP4;
}

/**
 * raft_net_is_chunk - does a message have bytes of a snapshot?
 * @m: the message, out of an update
 *
 * They are on a disk: whoever has read them calls raft_net_send_chunk().  A progress query in the
 * middle of a transfer counts, too: if it overtook chunks, they would seem to be lost.
 *
 * Context: any.
 * Return: true if so.
 */
static inline bool raft_net_is_chunk(const struct raft_msg *m)
{
	return m->type == RAFT_MSG_SNAPSHOT && (m->chunk.len || m->chunk.offset);
}

/* socket.c: may sleep */
struct raft_endpoint *raft_endpoint_new(struct net *net, u16 port,
					struct raft_thread *thread,
					struct raft_links *links);
int raft_endpoint_open(struct raft_endpoint *ep, u32 families);
void raft_endpoint_quiet(struct raft_endpoint *ep);
void raft_net_count_floating(int change);
bool raft_net_is_sender(const struct sk_buff *skb);
void raft_endpoint_free(struct raft_endpoint *ep);
/* any context */
bool raft_endpoint_has(struct raft_endpoint *ep, u32 families);

/* link.c: may sleep */
int raft_link_init(struct raft_link *link, struct raft_endpoint *ep);
void raft_link_free(struct raft_link *link);
void raft_link_refill(struct raft_link *link);
void raft_link_open(struct raft_link *link);
/* the owner */
void raft_link_attach(struct raft_link *link);
void raft_link_detach(struct raft_link *link);
void raft_link_configure(struct raft_link *link, const struct raft_membership *c);
void raft_link_rekey(struct raft_link *link, struct raft_keys **keys);
void raft_link_pass(struct raft_link *link, u64 now);
u64 raft_link_bad(const struct raft_link *link);

/* override.c */
struct raft_override *raft_override_find(const struct raft_override_table *table, u32 id);
void raft_override_install(struct raft_link *link, const struct raft_override_table *table);

/* receive.c */
bool raft_net_receive(struct raft_endpoint *ep, struct raft_net_in *in);

/* send.c, coalesce.c */
void raft_net_send(struct raft_link *link, const struct raft_update *up);
void raft_net_send_chunk(struct raft_link *link, const struct raft_msg *m,
			 struct raft_payload *payload);
void raft_net_send_to(struct raft_link *link, struct raft_msg *m,
		      const struct raft_entry *e, const void *command,
		      struct sockaddr_storage *addr, int addr_len);
void raft_net_lost(struct raft_link *link, u32 why, u32 detail);
void raft_net_flush(struct raft_endpoint *ep);

/**
 * struct raft_keys_view - what everybody may know of the keys of a group
 * @n: how many; 0 is the same as one that is none
 * @id: their ids, the one to send with first; 0: none
 * @foreign: id of the last key that came and is not here, 0 if none did
 * @refused: datagrams refused for their key
 * @replayed: the part of @refused that the replay protection rejected
 */
struct raft_keys_view {
	u32 n;
	u32 id[RAFT_KEYS_MAX];
	u32 foreign;
	u64 refused;
	u64 replayed;
};

/* keys.c: may sleep */
int raft_keys_new(struct raft_keys **keys, const struct raft_ioc_key *key, u32 n);
/* any context but interrupts */
void raft_keys_free(struct raft_keys *keys);
/* the owner */
void raft_keys_status(const struct raft_link *link, struct raft_keys_view *v);
u32 raft_keys_cipher(const struct raft_link *link, const struct raft_net_peer *peer);
u32 raft_keys_spoken(const struct raft_link *link,
		     const struct raft_net_peer *peer);

/* peer.c, group_mismatch.c */
struct raft_net_peer *raft_net_peer_find(struct raft_net_peers *rs, u32 id);
void raft_net_peer_configure(struct raft_net_peers *rs,
			     const struct raft_membership *c);
void raft_paths_status(const struct raft_link *link, const struct raft_status *st,
		       struct raft_path_status *out);
bool raft_clone_runs(const struct raft_net_peer *peer);
u64 raft_group_mismatch_id(const struct raft_link *link, struct raft_net_peer *peer);

/* fault.c */
#ifdef RAFT_FAULTS
#define RAFT_FAULT_NAME	32

int raft_net_drop(struct raft_link *link, const char *name, u8 type, u32 to,
		  u32 count);
void raft_net_undrop(struct raft_link *link);
int raft_net_release(struct raft_link *link, const char *name, bool release);
int raft_net_cut(struct raft_link *link, u32 id, bool cut);
void raft_net_pause(struct raft_link *link, bool pause);
bool raft_net_paused(const struct raft_link *link);
void raft_net_show_faults(struct raft_link *link, struct seq_file *m);
#else
static inline bool raft_net_paused(const struct raft_link *link)
{
	return false;
}
#endif

#endif /* _RAFT_NET_H */

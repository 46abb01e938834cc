/* SPDX-License-Identifier: GPL-2.0 */
/*
 * internal.h - what the files of the network share, and no other folder sees.
 *
 * Context: the owner thread, unless a function says something else.
 */
#ifndef _RAFT_NET_INTERNAL_H
#define _RAFT_NET_INTERNAL_H

#include <linux/llist.h>
#include <linux/mutex.h>
#include <linux/siphash.h>
#include <linux/socket.h>
#include <linux/types.h>
#include <linux/uio.h>
#include <linux/workqueue.h>

#include "compat.h"
#include "core/raft_core.h"
#include "transport/fragments.h"
#include "format/seal.h"
#include "format/wire.h"
#include "lib/printk.h"
#include "raft_net.h"

struct net;
struct socket;

/* frag_pool.c */

#define RAFT_FRAG_POOL_SPARE	2	/* kept by an endpoint: one for each peer of three */

/**
 * struct raft_frag_buf - messages of several fragments, from and to another node
 * @state: reassembly and retransmission state
 * @mem: where its bytes are
 * @split_seq: the last short message of one command that needed several bursts
 * @split_head: that message up to its command, since the entry may be evicted meanwhile
 * @node: in struct raft_frag_pool.unused
 */
struct raft_frag_buf {
	struct raft_frag_peer state;
	struct raft_frag_mem mem;
	u64 split_seq;
	u8 split_head[RAFT_FRAG_HEAD];
	struct llist_node node;
};

/**
 * struct raft_frag_pool - fragment buffers that no peer uses
 * @spare: to be taken; xchg() and cmpxchg() only
 * @unused: more than is kept
 * @work: frees @unused and fills @spare
 */
struct raft_frag_pool {
	struct raft_frag_buf *spare[RAFT_FRAG_POOL_SPARE];
	struct llist_head unused;
	struct work_struct work;
};

int raft_frag_pool_init(struct raft_frag_pool *pool);
void raft_frag_pool_exit(struct raft_frag_pool *pool);
struct raft_frag_buf *raft_frag_pool_get(struct raft_frag_pool *pool, u32 frag_size);
void raft_frag_pool_put(struct raft_frag_pool *pool, struct raft_frag_buf *frags);
void raft_frag_pool_free(struct raft_frag_buf *frags);

/* peer.c */
struct raft_net_peer *raft_net_peer_add_nonmember(struct raft_net_peers *rs, u32 id,
						  u64 now);
bool raft_net_peer_get_frags(struct raft_net_peers *rs, struct raft_net_peer *peer);
void raft_net_peer_rest(struct raft_net_peers *rs, u64 now);
void raft_net_peer_recut(struct raft_net_peers *rs);
void raft_net_peer_free(struct raft_net_peers *rs);

/* salt.c */

/* Room for one sealed datagram, which never crosses a page. */
struct raft_frame {
	union {
		u8 bytes[RAFT_DATAGRAM_MAX];
		u64 words[RAFT_DATAGRAM_MAX / sizeof(u64)];
	};
} __aligned(2048);

struct raft_salt_key {
	siphash_key_t sip;
	u64 nh[RAFT_DATAGRAM_MAX / sizeof(u64)];
};

u64 raft_salt(const struct raft_salt_key *key, struct raft_frame *frame, u32 len);

/* gcm.c */
struct raft_gcm *raft_gcm_new(void);
void raft_gcm_free(struct raft_gcm *g);
void raft_gcm_wipe(struct raft_gcm *g);
bool raft_gcm_seal(struct raft_gcm *g, struct raft_frame *frame, u32 size, u64 count,
		   const struct raft_key *key);
bool raft_gcm_open(struct raft_link *link, const struct raft_net_peer *peer, u8 *buf,
		   struct raft_frag *f, const struct raft_key *key);

/* keys.c */

/**
 * struct raft_keys - the keys of a group
 * @n: how many there are
 * @key: the first seals what is sent, all are accepted
 * @windows: one replay window for each slot of struct raft_net_peers; NULL if no key has a secret
 * @gcm: for a link that has none yet, or NULL
 * @salt: random, and known only to this node
 */
struct raft_keys {
	u32 n;
	struct raft_key key[RAFT_KEYS_MAX];
	struct raft_replay_window *windows;
	struct raft_gcm *gcm;
	struct raft_salt_key salt;
};

u32 raft_keys_frag_size(const struct raft_link *link);
void raft_keys_installed(struct raft_link *link);
u32 raft_keys_seal(struct raft_link *link, const struct raft_net_peer *peer,
		   struct raft_frame *frame, const struct raft_frag_out *frag, bool bulk);
enum raft_wire_error raft_keys_open(struct raft_link *link, u8 *buf, struct raft_frag *f);
void raft_keys_forget(struct raft_link *link, const struct raft_net_peer *peer);
bool raft_keys_took_probe(struct raft_link *link, const struct raft_frag *f);
void raft_keys_took(struct raft_link *link, struct raft_net_peer *peer,
		    const struct raft_frag *f);

/* coalesce.c */

#define RAFT_COALESCE_DESTS	RAFT_MAX_NODES	/* addresses: those of the largest group */

/**
 * struct raft_coalesce_dest - a destination, and the packet that is being filled for it
 * @to: where it goes
 * @to_len: bytes of @to in use
 * @version: of all its datagrams, because an older module drops all that follows an unknown version
 * @packet: the datagrams in it
 * @of: of each of them, whose it is
 */
struct raft_coalesce_dest {
	struct sockaddr_storage to;
	int to_len;
	u8 version;
	struct raft_frag_packet packet;
	struct raft_coalesce_source {
		struct raft_link *link;
		const struct raft_net_peer *peer;
	} of[RAFT_FRAG_PACKED];
};

/**
 * struct raft_coalesce - the packets that an endpoint is filling
 * @n: how many of @open are in use
 * @open: one for each address
 */
struct raft_coalesce {
	u32 n;
	struct raft_coalesce_dest open[RAFT_COALESCE_DESTS];
};

void raft_coalesce_add(struct raft_link *link, struct raft_net_peer *peer,
		       const struct raft_frag_out *frag);

/* gso.c */

/* In one call of the network, which takes 64 KiB with its headers. */
#define RAFT_GSO_MAX	(65000 / RAFT_DATAGRAM_MAX)
#define RAFT_GSO_VECS	3	/* of a fragment: header, two pieces of data */

/**
 * struct raft_gso - fragments of a message that leave in one call
 * @n: how many
 * @frag: the fragments
 * @vec: RAFT_GSO_VECS of each
 * @sealed: the fragments of a group with a key
 */
struct raft_gso {
	u32 n;
	struct raft_frag_out frag[RAFT_GSO_MAX];
	struct kvec vec[RAFT_GSO_MAX * RAFT_GSO_VECS];
	struct raft_frame sealed[RAFT_GSO_MAX];
};

void raft_gso_cut(struct raft_frag_out *frag, const struct raft_link *link,
		  const struct raft_net_peer *peer,
		  const struct raft_frag_burst *b, u32 i, bool poll);
void raft_gso_send(struct raft_link *link, struct raft_net_peer *peer,
		   const struct raft_frag_burst *b, bool control);

/* offload.c */
bool raft_offload_wants_probe(struct raft_link *link, struct raft_net_peer *peer,
			      const struct raft_frag_burst *b, u32 last);
void raft_offload_asked(struct raft_link *link, struct raft_net_peer *peer,
			const struct raft_frag *ask, u64 now);

/* socket.c */

/**
 * struct raft_sock - one UDP socket of an endpoint
 * @sock: the socket, NULL if no group needs the family.  Published with
 *	smp_store_release(), read by the owner with smp_load_acquire()
 * @data_ready: the callback that was there before ours
 * @control: the socket is set up for small messages; the owner's
 */
struct raft_sock {
	struct socket *sock;
	void (*data_ready)(struct sock *sk);
	bool control;
};

/**
 * struct raft_net_rx - the state of raft_net_receive() between calls
 * @family: the socket that is read
 * @taken: datagrams of it
 * @bytes: what they took of its buffer
 * @at: the next datagram in @buf
 * @end: where the packet of that datagram ends
 * @len: bytes in @buf
 * @segment: bytes of each packet in @buf, of which the last may be shorter
 * @buf: one packet, or several that the network has merged
 * @from: where they came from
 * @from_len: bytes of @from in use
 * @now: ktime ns when @frag was looked at
 * @frag: the datagram that made a message whole
 * @peer: its sender; NULL of a JOIN, and if no message was handed over
 * @msg: the message
 * @entries: its entries
 * @commands: where those of @entries are in the message
 * @change: of a JOIN
 * @whole: memory of a long message
 */
struct raft_net_rx {
	int family;
	u32 taken;
	u32 bytes;
	u32 at;
	u32 end;
	u32 len;
	u32 segment;
	u8 buf[U16_MAX];
	struct sockaddr_storage from;
	int from_len;
	u64 now;
	struct raft_frag frag;
	struct raft_net_peer *peer;
	struct raft_msg msg;
	struct raft_entry entries[RAFT_MAX_BATCH];
	struct raft_wire_command commands[RAFT_MAX_BATCH];
	struct raft_change change;
	struct raft_payload *whole;
};

/* An APPEND of @len bytes in struct raft_append_cache. */
struct raft_cached_append {
	u64 prev_index;
	u32 n_entries;
	u32 len;
};

/**
 * struct raft_append_cache - the first APPENDs of an update, encoded
 * @n: number of @msgs
 * @used: bytes of @buf that are unavailable
 * @msgs: the messages
 * @buf: their bytes, back to back
 */
struct raft_append_cache {
	u32 n;
	u32 used;
	struct raft_cached_append msgs[8];
	u8 buf[RAFT_MSG_SHORT];
};

/**
 * struct raft_endpoint - where the groups of a namespace meet the network
 * @net: its namespace; not referenced: its exit stops the groups
 * @port: UDP port in host byte order
 * @thread: the owner of the groups, woken by what comes
 * @links: the groups
 * @lock: taken to open a socket
 * @socks: by enum raft_family
 * @bad: datagrams that belong to no group here
 * @bad_by: the same, by enum raft_wire_error
 * @mismatch_at: ktime ns before which no datagram of another group is looked at
 * @stray: see stray.c
 * @unmerged: number of datagrams sent with RAFT_SEND_UNMERGED
 * @nudge: runs softirqs that would otherwise wait for ksoftirqd
 * @frag_pool: memory for messages of several fragments
 * @printk: what the operator is to know of groups that are not here
 * @rx: for raft_net_receive()
 * @appends: encoded messages, for reuse with the next follower
 * @tx: an encoded message that is not long
 * @coalesce: datagrams that leave with the next raft_net_flush()
 * @gso: fragments of a message that leave in one call
 * @opened: the current datagram of @rx, if raft_gcm_open() had to move it
 */
struct raft_endpoint {
	struct net *net;
	u16 port;
	struct raft_thread *thread;
	struct raft_links *links;
	struct mutex lock;	/* see above */
	struct raft_sock socks[RAFT_FAMILIES];
	u64 bad;
	u64 bad_by[RAFT_WIRE_ERRORS];
	u64 mismatch_at;
	struct raft_stray stray;
	u32 unmerged;
	struct raft_softirq_nudge nudge;
	struct raft_frag_pool frag_pool;
	struct raft_printk printk;
	struct raft_net_rx rx;
	struct raft_append_cache appends;
	u8 tx[RAFT_MSG_SHORT];
	struct raft_coalesce coalesce;
	struct raft_gso gso;
	struct raft_frame opened;
};

#define RAFT_SEND_CONTROL	BIT(0)	/* a small message that must not wait for bulk data */
#define RAFT_SEND_UNMERGED	BIT(1)	/* one datagram, which the receiver must not merge */

int raft_endpoint_send(const struct raft_link *link, struct sockaddr_storage *addr,
		       int addr_len, struct kvec *vec, size_t n, size_t len,
		       u32 flags);
void raft_endpoint_forget_path(struct raft_endpoint *ep, bool forget);
int raft_endpoint_recv(struct raft_endpoint *ep, struct raft_net_rx *rx);

/* shared.c */
void raft_shared_pass(struct raft_link *link, u64 now);
void raft_shared_leave(struct raft_link *link);

/* clone.c */
bool raft_clone_suspected(struct raft_link *link, struct raft_net_peer *peer,
			  const struct raft_net_rx *rx);

/* moved.c */
bool raft_same_host(const struct sockaddr_storage *a, const struct sockaddr_storage *b);
bool raft_same_place(const struct sockaddr_storage *a, const struct sockaddr_storage *b);
void raft_moved_heard(struct raft_link *link, struct raft_net_peer *peer,
		      const struct raft_net_rx *rx);
void raft_moved_tell(struct raft_link *link, const struct raft_net_peer *peer,
		     const struct raft_net_rx *rx);
bool raft_moved_is_known(const struct raft_net_peer *peer, const struct raft_net_rx *rx);
bool raft_moved_take_copy(struct raft_moved *v, const struct raft_msg *m);
bool raft_moved_asks_there(const struct raft_net_peer *peer, const struct raft_net_rx *rx,
			   u32 len);

/* override.c */
void raft_override_route(struct raft_link *link);
void raft_override_probed(struct raft_link *link, const struct raft_net_rx *rx);
bool raft_override_is_answer(const struct raft_link *link, const struct raft_frag *f);
void raft_override_take_answer(struct raft_link *link, const struct raft_frag *f);
void raft_override_pass(struct raft_link *link, u64 now);

/* encode.c */

/**
 * struct raft_encoded - an encoded message
 * @head: all of it, or all but the command of the only entry
 * @head_len: bytes of @head
 * @total: bytes of the message
 * @command: what follows @head, NULL if nothing does
 * @chunk: the chunk of a snapshot that is in the message, else NULL
 */
struct raft_encoded {
	const u8 *head;
	u32 head_len;
	u32 total;
	struct raft_payload *command;
	struct raft_payload *chunk;
};

bool raft_encode(struct raft_link *link, const struct raft_msg *m, struct raft_encoded *enc);
void raft_encode_chunk(struct raft_link *link, const struct raft_msg *m,
		       struct raft_payload *payload, struct raft_encoded *enc);
void raft_encode_reset(struct raft_endpoint *ep);
bool raft_encode_cached(struct raft_link *link, const struct raft_msg *m, struct raft_encoded *enc);

/* send.c */
void raft_commit_notify_told(struct raft_net_peer *peer, const struct raft_msg *m);
void raft_commit_notify_pass(struct raft_link *link, u64 now);
void raft_commit_notify_flush(struct raft_link *link);
void raft_send_encoded(struct raft_link *link, const struct raft_msg *m,
		       const struct raft_encoded *enc);
void raft_send_beacons(struct raft_link *link, u16 members);
void raft_send_again(struct raft_link *link, struct raft_net_peer *peer,
		     const struct raft_frag *ask, u64 now);
void raft_send_ask(struct raft_link *link, const struct raft_net_peer *peer,
		   struct sockaddr_storage *addr, int addr_len,
		   const struct raft_wire_ask *ask, u32 len);
void raft_send_long(struct raft_link *link, struct raft_net_peer *peer);
void raft_send_long_pass(struct raft_link *link, u64 now);
void raft_send_refused(struct raft_link *link, const struct raft_net_peer *peer,
		       int err);
void raft_send_warn_path(struct raft_link *link,
			 const struct raft_net_peer *peer);

static inline u64 raft_link_timeout(const struct raft_link *link)
{
	return (u64)link->settings->election_timeout_ms * NSEC_PER_MSEC;
}

/* paths.c */
u64 raft_paths_heartbeat_bits(struct raft_link *link, const struct raft_msg *m, u64 now);
u64 raft_paths_reply_bits(struct raft_link *link, const struct raft_msg *m);
void raft_paths_note_reply(struct raft_link *link, const struct raft_msg *m, u64 now);
u16 raft_paths_note_heartbeat(struct raft_link *link, const struct raft_msg *m, u64 now);
bool raft_paths_is_beacon(const struct raft_link *link, const struct raft_frag *f);
void raft_paths_take_beacon(struct raft_link *link, const struct raft_frag *f);

/* diagnosis.c */
void raft_diagnosis_unreached(struct raft_link *link, struct raft_net_peer *peer);
void raft_diagnosis_wrong_key(struct raft_link *link, u32 key);
const struct raft_msg *raft_diagnosis_sent(struct raft_link *link, struct raft_net_peer *peer,
					   const struct raft_msg *m, struct raft_msg *hinted);
void raft_diagnosis_received(struct raft_link *link, struct raft_net_peer *peer,
			     const struct raft_msg *m);

/* stray.c */
void raft_stray_received(struct raft_endpoint *ep);

/* group_mismatch.c */
void raft_group_mismatch_came(struct raft_endpoint *ep, u32 from, u64 group);
void raft_group_mismatch_over(struct raft_net_peer *peer);

/* fault.c */
#ifdef RAFT_FAULTS
/* User-mode Linux has only the generic AES-GCM, which is good enough for tests. */
#define RAFT_GCM_GENERIC	IS_ENABLED(CONFIG_UML)

int raft_fault_init(struct raft_link *link);
void raft_fault_free(struct raft_link *link);
bool raft_fault_lost(struct raft_link *link, const struct raft_msg *m,
		     const struct raft_encoded *enc);
#else
#define RAFT_GCM_GENERIC	false

static inline int raft_fault_init(struct raft_link *link)
{
	return 0;
}

static inline void raft_fault_free(struct raft_link *link)
{
}

static inline bool raft_fault_lost(struct raft_link *link,
				   const struct raft_msg *m,
				   const struct raft_encoded *enc)
{
	return false;
}
#endif

#endif /* _RAFT_NET_INTERNAL_H */

// SPDX-License-Identifier: GPL-2.0
/*
 * keys.c - the keys of a group, and the datagrams that they seal.
 *
 * Owns the secrets, the counts of what was sealed and what is known of copies.  The first
 * key seals what this node sends, and each is accepted.  A group without keys sends plain
 * datagrams and takes no others.  The owner thread seals and opens, so there is no lock.
 *
 * Before the tag of a datagram is right, nothing is allocated, sent or remembered for it but
 * counters and the id of its key: anybody can send one.
 */
#include <linux/ktime.h>
#include <linux/limits.h>
#include <linux/random.h>
#include <linux/slab.h>
#include <linux/string.h>

#include "internal.h"
#include "raft_cipher.h"

static_assert(RAFT_KEY_SECRET == RAFT_KEY_BYTES);

static bool is_known(const struct raft_keys *ks, u32 id)
{
	u32 i;

	for (i = 0; i < ks->n; i++)
		if (ks->key[i].id == id)
			return true;
	return false;
}

/* -EINVAL: it cannot be a key, or is there already. */
static int add_key(struct raft_keys *ks, const struct raft_ioc_key *from)
{
	bool none = from->flags & RAFT_KEY_NONE;
	bool zero = !memchr_inv(from->key, 0, sizeof(from->key));
	struct raft_key *key = &ks->key[ks->n];

	if (from->flags & ~RAFT_KEY_NONE || from->reserved || none != zero)
		return -EINVAL;
	if (!none && !RAFT_CIPHER_HERE)
		return -EOPNOTSUPP;
	key->id = 0;
	if (!none) {
		memcpy(key->secret, from->key, sizeof(key->secret));
		key->id = raft_key_id(key->secret);
		if (!key->id)
			return -EINVAL;
	}
	if (is_known(ks, key->id))
		return -EINVAL;
	ks->n++;
	return 0;
}

static int fill_keys(struct raft_keys *ks, const struct raft_ioc_key *key, u32 n)
{
	bool secret = false;
	int err;
	u32 i;

	for (i = 0; i < n; i++) {
		err = add_key(ks, &key[i]);
		if (err)
			return err;
		secret |= ks->key[i].id;
	}
	if (!secret)
		return 0;
	ks->windows = kvcalloc(RAFT_MAX_PEERS, sizeof(*ks->windows), GFP_KERNEL_ACCOUNT);
	if (!ks->windows)
		return -ENOMEM;
	/* Nonces need it; only right after a boot is it not ready. */
	return wait_for_random_bytes();
}

/**
 * raft_keys_new - make the keys of a group
 * @keys: set to them; NULL after an error, and with @n 0: the group has none
 * @key: from user space; the caller wipes them
 * @n: at most RAFT_KEYS_MAX
 *
 * Context: process, may sleep.
 * Return: 0; -EINVAL: one is no key, or comes twice; -EOPNOTSUPP: this kernel has no cipher
 *	for them; -ENOMEM; -ERESTARTSYS.
 */
int raft_keys_new(struct raft_keys **keys, const struct raft_ioc_key *key, u32 n)
{
	struct raft_keys *ks;
	int err;

	*keys = NULL;
	if (!n)
		return 0;
	ks = kzalloc(sizeof(*ks), GFP_KERNEL_ACCOUNT);
	if (!ks)
		return -ENOMEM;
	err = fill_keys(ks, key, n);
	if (err)
		raft_keys_free(ks);
	else
		*keys = ks;
	return err;
}

/**
 * raft_keys_free - wipe keys and free them
 * @keys: nobody uses them any more; may be NULL
 *
 * Context: may sleep.
 */
void raft_keys_free(struct raft_keys *keys)
{
	if (keys)
		kvfree(keys->windows);
	kfree_sensitive(keys);
}

/* Does the group seal what it sends? */
static bool is_sealing(const struct raft_link *link)
{
	return link->keys && link->keys->key[0].id;
}

/* Bytes of a message that a datagram of this node has. */
u32 raft_keys_frag_size(const struct raft_link *link)
{
	return is_sealing(link) ? RAFT_FRAG_SEALED : RAFT_FRAG_DATA;
}

/* A message may end with its own CRC, which would make the CRC of all its bytes a constant. */
static u64 checksum(const u8 *data, u32 len)
{
	u32 tail = 0, head = len - min_t(u32, len, sizeof(tail));

	if (!len)
		return 0;
	memcpy(&tail, data + head, len - head);
	return (u64)raft_command_crc(data, head) << 32 | tail;
}

/*
 * Return the random part of a datagram's nonce.  A virtual machine that is resumed twice repeats
 * its counters, its random numbers and perhaps its clock, so the content is mixed in.  Checksums
 * stand in for the content, because hashing all of it would cost about as much as the cipher.
 */
u64 raft_keys_nonce(const struct raft_frag_out *frag, const siphash_key_t *entropy)
{
	return siphash_3u64(raft_command_crc(&frag->h, offsetof(struct raft_wire_frag, crc)),
			    checksum(frag->data[0], frag->len[0]),
			    checksum(frag->data[1], frag->len[1]), entropy);
}

/*
 * Seals a datagram into @buf, which has RAFT_DATAGRAM_MAX bytes.  Returns its bytes, 0 if the
 * group sends plain ones.  @bulk: it may be late by many others.
 */
u32 raft_keys_seal(struct raft_link *link, u8 *buf,
		   const struct raft_frag_out *frag, bool bulk)
{
	siphash_key_t entropy;
	u64 count;

	if (!is_sealing(link))
		return 0;
	count = ++link->sealed[bulk] | (bulk ? RAFT_SEAL_BULK : 0);
	entropy.key[0] = get_random_u64();
	entropy.key[1] = ktime_get_real_ns();
	return raft_seal(buf, frag, &link->keys->key[0], count, raft_keys_nonce(frag, &entropy));
}

static const struct raft_key *find_key(const struct raft_link *link, u32 id)
{
	const struct raft_keys *ks = link->keys;
	u32 i;

	for (i = 0; ks && i < ks->n; i++)
		if (ks->key[i].id == id)
			return &ks->key[i];
	return NULL;
}

static struct raft_replay_window *window_of(const struct raft_link *link,
					    const struct raft_net_peer *peer)
{
	return &link->keys->windows[peer - link->peers.slot];
}

static enum raft_wire_error refuse_foreign(struct raft_link *link, u32 id)
{
	raft_diagnosis_wrong_key(link, id);
	if (!id)
		return RAFT_WIRE_PLAIN;
	link->foreign_key = id;
	return RAFT_WIRE_KEY;
}

/*
 * Opens a datagram for the group, in place at @buf.  Its sender is who it says, or another
 * node with the key, if there is one.
 */
enum raft_wire_error raft_keys_open(struct raft_link *link, u8 *buf, const struct raft_frag *f)
{
	bool sealed = f->frag_size == RAFT_FRAG_SEALED;
	const struct raft_net_peer *peer;
	const struct raft_key *key;
	u32 id = 0;

	/* Most groups: no key here, and none there. */
	if (!sealed && !link->keys)
		return RAFT_WIRE_OK;
	if (sealed)
		id = raft_seal_key(f);
	/* A sealed datagram cannot have the key "none". */
	key = sealed && !id ? NULL : find_key(link, id);
	if (!key)
		return refuse_foreign(link, id);
	if (!sealed)
		return RAFT_WIRE_OK;
	/*
	 * What this node said itself, and somebody recorded, is no other node with its id.  Only
	 * another one answers this id.
	 */
	if (f->from == link->node_id && f->from_inc <= link->incarnation &&
	    f->to != link->node_id)
		return RAFT_WIRE_COPY;
	/*
	 * A node that asks to join (JOIN, without a receiver) may have a clock that is behind,
	 * or by mistake the id of a member.  So nothing is learned from its boot.  An old JOIN has
	 * no valid ticket, and does nothing.
	 */
	peer = f->to ? raft_net_peer_find(&link->peers, f->from) : NULL;
	if (peer && raft_replay_window_rejects(window_of(link, peer), f))
		return RAFT_WIRE_COPY;
	return raft_seal_open(buf, f, key) ? RAFT_WIRE_OK : RAFT_WIRE_TAG;
}

/*
 * A non-member becomes a member.  It may have a new log, and a boot below the one that was heard.
 * The core tells it of later boots, but has not seen all that a non-member sent.
 */
void raft_keys_forget(struct raft_link *link, const struct raft_net_peer *peer)
{
	if (link->keys && link->keys->windows)
		memset(window_of(link, peer), 0, sizeof(struct raft_replay_window));
}

/* A datagram of a node was opened: it counts once, and tells which key the node has. */
void raft_keys_took(struct raft_link *link, struct raft_net_peer *peer,
		    const struct raft_frag *f)
{
	if (f->frag_size != RAFT_FRAG_SEALED)
		return;
	raft_replay_window_mark(window_of(link, peer), f);
	peer->key = raft_seal_key(f);
	peer->key_at = ktime_get_ns();
}

/**
 * raft_keys_spoken - with which key does a node speak?
 * @link: the group
 * @peer: the node
 *
 * Plain datagrams count only if no sealed one came for an election time-out: anybody can
 * send them.
 *
 * Return: the id of the key, 0: without one.
 */
u32 raft_keys_spoken(const struct raft_link *link,
		     const struct raft_net_peer *peer)
{
	return peer->heard > peer->key_at + raft_link_timeout(link) ? 0 : peer->key;
}

/**
 * raft_keys_status - what may be known of the keys
 * @link: the group
 * @v: filled in
 */
void raft_keys_status(const struct raft_link *link, struct raft_keys_view *v)
{
	const struct raft_keys *ks = link->keys;
	u32 i;

	memset(v, 0, sizeof(*v));
	v->n = ks ? ks->n : 0;
	for (i = 0; i < v->n; i++)
		v->id[i] = ks->key[i].id;
	v->foreign = link->foreign_key;
	v->refused = link->keys_refused;
	v->replayed = link->keys_replayed;
}

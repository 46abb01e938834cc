// SPDX-License-Identifier: GPL-2.0
/*
 * nonce_kunit.c - tests that different datagrams get different nonces, even after a VM rollback.
 */
#include <kunit/test.h>
#include <linux/vmalloc.h>

#include "net/internal.h"

struct sender {
	struct raft_endpoint ep;
	struct raft_frame frame;
	struct raft_link link;
	struct raft_ioc_start settings;
	struct raft_net_peer peer;
};

static int sender_init(struct kunit *test)
{
	const struct raft_ioc_key key = { .key = { 1 } };
	struct sender *s = vzalloc(sizeof(*s));

	test->priv = s;
	if (!s || raft_keys_new(&s->link.keys, &key, 1))
		return -ENOMEM;
	s->link.ep = &s->ep;
	s->link.settings = &s->settings;
	s->peer.offers_gcm = true;
	s->peer.key_at = S64_MAX;
	raft_keys_installed(&s->link);
	return 0;
}

static void sender_exit(struct kunit *test)
{
	struct sender *s = test->priv;

	if (!s)
		return;
	raft_keys_free(s->link.keys);
	raft_gcm_free(s->link.gcm);
	vfree(s);
}

static u32 seal(struct sender *s, const void *data, u32 len, bool bulk)
{
	const struct raft_frag_msg m = {
		.group = 1, .from = 1, .to = 2, .from_inc = 1, .frag_size = RAFT_FRAG_SEALED,
		.total = len, .head_len = len, .head = data,
	};
	struct raft_frag_out frag;

	raft_frag_cut(&frag, &m, 0, 0, false);
	return raft_keys_seal(&s->link, &s->peer, &s->frame, &frag, bulk);
}

/*
 * Encrypt @data and return the salt, the part of the nonce that is a hash of the datagram.  Then
 * rewind the nonce counter, as restoring a VM snapshot would.
 */
static u64 salt_after_rollback(struct sender *s, const void *data, u32 len)
{
	u64 salt;

	seal(s, data, len, false);
	s->link.sealed[false]--;
	memcpy(&salt, s->frame.bytes + RAFT_SEAL_HEAD - sizeof(salt), sizeof(salt));
	return salt;
}

static bool opens(struct sender *s, u32 size)
{
	struct raft_frag f;

	return !raft_frag_parse(s->frame.bytes, size, &f) &&
	       !raft_keys_open(&s->link, s->frame.bytes, &f);
}

/* The salt (the hashed part of a nonce) depends on a datagram's length and on all its bytes. */
static void raft_nonce_test_bytes(struct kunit *test)
{
	struct sender *s = test->priv;
	u32 len, i;
	u64 salt;

	for (len = RAFT_DATAGRAM_MAX - 32; len <= RAFT_DATAGRAM_MAX - RAFT_SEAL_TAG; len++) {
		salt = raft_salt(&s->link.keys->salt, &s->frame, len);
		KUNIT_EXPECT_NE(test, raft_salt(&s->link.keys->salt, &s->frame, len - 1), salt);
		for (i = 0; i < len; i++) {
			s->frame.bytes[i] ^= 1;
			KUNIT_ASSERT_NE(test, raft_salt(&s->link.keys->salt, &s->frame, len), salt);
			s->frame.bytes[i] ^= 1;
		}
	}
}

/*
 * Two messages with equal CRCs get different nonces, even if the nonce counter repeats.
 *
 * Such messages are common: all records that end with their own CRC have the same overall CRC.
 */
static void raft_nonce_test_equal_crcs(struct kunit *test)
{
	__le32 data[40] = {};
	u64 salt[2];
	u32 i;

	for (i = 0; i < 2; i++) {
		data[0] = cpu_to_le32(i);
		data[1] = cpu_to_le32(raft_command_crc(data, sizeof(data[0])));
		salt[i] = salt_after_rollback(test->priv, data, sizeof(data));
	}
	KUNIT_EXPECT_NE(test, salt[0], salt[1]);
}

/* AES-GCM switches to a new subkey when the 28 counter bits in its nonce wrap around. */
static void raft_nonce_test_epoch(struct kunit *test)
{
	struct sender *s = test->priv;
	const u8 data[160] = {};
	u32 i, size;
	u8 tag[2][RAFT_SEAL_TAG];

	if (!s->link.gcm)
		kunit_skip(test, "no AES-GCM");
	s->link.sealed[true] += RAFT_SEAL_EPOCH - 2;
	for (i = 0; i < 6; i++)
		KUNIT_EXPECT_TRUE(test, opens(s, seal(s, data, sizeof(data), i % 2)));
	KUNIT_EXPECT_EQ(test, s->link.sealed[false], RAFT_SEAL_OFFER + RAFT_SEAL_EPOCH + 1);
	for (i = 0; i < 2; i++) {
		size = RAFT_SEAL_HEAD + RAFT_SEAL_TAG;
		KUNIT_EXPECT_TRUE(test, raft_gcm_seal(s->link.gcm, &s->frame, size,
						      i * RAFT_SEAL_EPOCH, s->link.keys->key));
		memcpy(tag[i], s->frame.bytes + RAFT_SEAL_HEAD, RAFT_SEAL_TAG);
	}
	KUNIT_EXPECT_NE(test, memcmp(tag[0], tag[1], RAFT_SEAL_TAG), 0);
}

/* A datagram fails authentication if its nonce, ciphertext or tag has been changed. */
static void raft_nonce_test_forgery(struct kunit *test)
{
	struct sender *s = test->priv;
	const u8 data[160] = {};
	u32 i, size;

	/*
	 * Leave the key id intact.  An unknown key id causes a kernel log message, which needs a
	 * Raft group that this test does not set up.
	 */
	for (i = RAFT_SEAL_HEAD - 16; i < RAFT_SEAL_HEAD + sizeof(data) + RAFT_SEAL_TAG; i++) {
		size = seal(s, data, sizeof(data), false);
		s->frame.bytes[i] ^= 0x10;
		KUNIT_EXPECT_FALSE(test, opens(s, size));
	}
	KUNIT_EXPECT_TRUE(test, opens(s, seal(s, data, sizeof(data), false)));
}

static struct kunit_case raft_nonce_cases[] = {
	KUNIT_CASE(raft_nonce_test_bytes),
	KUNIT_CASE(raft_nonce_test_equal_crcs),
	KUNIT_CASE(raft_nonce_test_epoch),
	KUNIT_CASE(raft_nonce_test_forgery),
	{}
};

static struct kunit_suite raft_nonce_suite = {
	.name = "raft_nonce",
	.init = sender_init,
	.exit = sender_exit,
	.test_cases = raft_nonce_cases,
};

kunit_test_suite(raft_nonce_suite);

// SPDX-License-Identifier: GPL-2.0
/*
 * seal_test.c - tests sealed (encrypted) datagrams: round trips, tamper detection and replay
 * protection.  TAP.
 */
#include <string.h>

#include "format/seal.h"
#include "tap.h"
#include "tests/seal_golden.h"

/* The heartbeat of tests/golden/wire.hex, sealed. */
static const char heartbeat[] = "524654440200ac0088776655443322110100000002000000";
static const char heartbeat_key[] = "c4c4aa6d404142434445464748494a4b4c4d4e4f";
static const char heartbeat_data[] = "b0e537d4b8dd8a6c0105cccf3c2830ab";
static const char heartbeat_tag[] = "6a4db463e47748b73ffb8a5d56b9e39e";

static u32 from_hex(u8 *to, const char *hex)
{
	unsigned int byte;
	u32 n = 0;

	while (sscanf(hex + 2 * n, "%2x", &byte) == 1)
		to[n++] = (u8)byte;
	return n;
}

static bool is_hex(const u8 *bytes, const char *hex)
{
	u8 want[RAFT_DATAGRAM_MAX];

	return !memcmp(bytes, want, from_hex(want, hex));
}

/* Read the unencrypted heartbeat from the golden file.  Returns its length. */
static u32 read_heartbeat(u8 *gram)
{
	FILE *f = fopen("tests/golden/wire.hex", "r");
	char line[4096];
	u32 n = 0;

	while (f && !n && fgets(line, sizeof(line), f))
		if (!strncmp(line, "heartbeat ", 10))
			n = from_hex(gram, line + 10);
	if (f)
		fclose(f);
	return n;
}

static void test_golden(void)
{
	u8 plain[RAFT_DATAGRAM_MAX], buf[RAFT_DATAGRAM_MAX], data[SEAL_GOLDEN_LEN];
	struct raft_frag_out part = { .len[0] = read_heartbeat(plain) };
	struct raft_key key;
	struct raft_frag f;
	u64 tag = 0;
	u32 i, len;

	len = seal_golden(buf, data, &key);
	for (i = 0; i < 8; i++)
		tag = tag << 8 | buf[len - RAFT_SEAL_TAG + i];
	if (tag != SEAL_GOLDEN_TAG)
		printf("# the tag begins with 0x%016llx\n", (unsigned long long)tag);
	ok(tag == SEAL_GOLDEN_TAG, "the golden datagram of KUnit");
	ok(key.id == 0xc4c4aa6d, "the id of a key");
	ok(len == sizeof(part.h) + RAFT_SEAL_BYTES + SEAL_GOLDEN_LEN &&
	   !raft_frag_parse(buf, len, &f) && raft_seal_key(&f) == key.id &&
	   raft_seal_open(buf, &f, &key) && f.len == SEAL_GOLDEN_LEN &&
	   !memcmp(f.data, data, f.len), "the golden datagram is opened");

	memcpy(&part.h, plain, sizeof(part.h));
	part.data[0] = plain + sizeof(part.h);
	part.len[0] -= sizeof(part.h);
	len = raft_seal(buf, &part, &key, 0x4746454443424140ULL, 0x4f4e4d4c4b4a4948ULL);
	ok(is_hex(buf, heartbeat) && is_hex(buf + 56, heartbeat_key) &&
	   is_hex(buf + 76, heartbeat_data) &&
	   is_hex(buf + len - RAFT_SEAL_TAG, heartbeat_tag),
	   "a sealed heartbeat");
}

static const struct raft_key mine = { .id = 7, .secret = "mine" };
static const struct raft_key other = { .id = 7, .secret = "other" };

static u32 seal(u8 *buf, u32 from, u64 boot, u64 count, const u8 *data, u32 len)
{
	const struct raft_frag_msg m = {
		.group = 5, .from = from, .to = 2, .from_inc = boot, .id = count,
		.frag_size = RAFT_FRAG_SEALED, .total = len, .head = data, .head_len = len,
	};
	struct raft_frag_out part;

	raft_frag_cut(&part, &m, 0, 0, false);
	return raft_seal(buf, &part, &mine, count, 3);
}

static void test_each_length(void)
{
	u8 buf[RAFT_DATAGRAM_MAX], data[RAFT_FRAG_SEALED];
	struct raft_frag f;
	bool good = true;
	u32 len, size;

	for (len = 0; len < sizeof(data); len++)
		data[len] = (u8)(len * 13);
	for (len = 1; len <= sizeof(data); len++) {
		size = seal(buf, 1, 4, len, data, len);
		good &= size <= RAFT_DATAGRAM_MAX && !raft_frag_parse(buf, size, &f) &&
			f.size == size && f.len == len && f.frag_size == RAFT_FRAG_SEALED &&
			raft_seal_count(&f) == len && memcmp(f.data, data, len) &&
			raft_seal_open(buf, &f, &mine) && !memcmp(f.data, data, len);
	}
	ok(good, "a datagram of each length is sealed and opened");
	ok(size == RAFT_DATAGRAM_MAX, "a full one is as long as a plain one");
	for (len = 0; len < sizeof(struct raft_wire_frag) + RAFT_SEAL_BYTES + 1; len++)
		good &= raft_frag_parse(buf, len, &f) != RAFT_WIRE_OK;
	ok(good, "one that is cut off is refused");
}

/* Fix the header checksum, so that a modified datagram reaches authentication. */
static void mend_sum(u8 *buf)
{
	struct raft_wire_frag h;

	memcpy(&h, buf, sizeof(h));
	h.crc = cpu_to_le32(raft_frag_crc(&h, NULL, 0));
	memcpy(buf, &h, sizeof(h));
}

static void test_changed(void)
{
	static const u8 data[200] = "what only members may read";
	u8 buf[RAFT_DATAGRAM_MAX], changed[sizeof(buf)];
	u32 i, len = seal(buf, 1, 4, 9, data, sizeof(data));
	struct raft_frag f;
	bool good = true;

	for (i = 0; i < 8 * len; i++) {
		memcpy(changed, buf, len);
		changed[i / 8] ^= (u8)(1 << i % 8);
		if (i / 8 < offsetof(struct raft_wire_frag, crc))
			mend_sum(changed);
		if (!raft_frag_parse(changed, len, &f) && f.frag_size == RAFT_FRAG_SEALED)
			good &= !raft_seal_open(changed, &f, &mine);
	}
	ok(good, "a changed bit anywhere is noticed");
	raft_frag_parse(buf, len, &f);
	ok(!raft_seal_open(buf, &f, &other), "another key of the same id does not open it");
}

static struct raft_replay_window seen;

/* Pass a datagram through the replay window as the module does.  Returns false if rejected. */
static bool come(u32 from, u64 boot, u64 count)
{
	static const u8 data[1];
	u8 buf[RAFT_DATAGRAM_MAX];
	struct raft_frag f;

	raft_frag_parse(buf, seal(buf, from, boot, count, data, 1), &f);
	if (raft_replay_window_rejects(&seen, &f))
		return false;
	raft_replay_window_mark(&seen, &f);
	return true;
}

/* Within the window, each datagram is accepted exactly once, in any order. */
static void test_order(void)
{
	bool good = true;
	u64 i, n;

	for (i = 0; i < 5 * RAFT_REPLAY_WINDOW; i++) {
		n = i ^ 1023;
		good &= come(1, 4, n + 1) && !come(1, 4, n + 1);
	}
	for (i = 0; i < 5 * RAFT_REPLAY_WINDOW; i++)
		good &= !come(1, 4, i + 1);
	ok(good, "datagrams that overtake each other count once each");
	good = come(1, 4, 20 * RAFT_REPLAY_WINDOW) && come(1, 4, 19 * RAFT_REPLAY_WINDOW + 1) &&
	       !come(1, 4, 19 * RAFT_REPLAY_WINDOW) && come(1, 4, 20 * RAFT_REPLAY_WINDOW - 1) &&
	       come(1, 4, 20 * RAFT_REPLAY_WINDOW + RAFT_REPLAY_WINDOW - 1) &&
	       !come(1, 4, 20 * RAFT_REPLAY_WINDOW) &&
	       come(1, 4, 20 * RAFT_REPLAY_WINDOW + 1);
	ok(good, "one that is too old to be known is refused");
	good = true;
	for (i = 0; i < RAFT_REPLAY_WINDOW; i++)
		good &= come(1, 4, 30 * RAFT_REPLAY_WINDOW - i);
	ok(good, "after a jump, the whole window is open");
}

static void test_boots(void)
{
	ok(come(1, 5, 1) && !come(1, 4, 100 * RAFT_REPLAY_WINDOW) && !come(1, 5, 1) &&
	   come(1, 5, 2),
	   "a later boot counts anew, and an earlier one is over");
	ok(come(3, 1, 1) && !come(3, 1, 1), "another node at this place counts anew");
}

/* A heartbeat overtakes 20,000 fragments in flight, and vice versa. */
static void test_bulk(void)
{
	bool good = come(1, 9, 1);
	u64 i;

	for (i = 1; i <= 20000; i++)
		good &= come(1, 9, RAFT_SEAL_BULK | i);
	good &= come(1, 9, 2) && come(1, 9, 30000) && come(1, 9, RAFT_SEAL_BULK | 20001) &&
		!come(1, 9, RAFT_SEAL_BULK | 20001) && !come(1, 9, 2);
	ok(good, "bulk data and small messages do not make each other old");
}

int main(void)
{
	test_golden();
	test_each_length();
	test_changed();
	test_order();
	test_boots();
	test_bulk();
	return tap_done();
}

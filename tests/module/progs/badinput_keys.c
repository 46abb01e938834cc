// SPDX-License-Identifier: GPL-2.0
/*
 * badinput_keys.c - bad keys for START and SET.  Also checks that STATUS never reveals a key.
 */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "badinput.h"

/* A SET argument, followed by its array of keys. */
struct keys {
	struct raft_ioc_set s;
	struct raft_ioc_key k[RAFT_KEYS_MAX + 1];
};

/* Fill in a valid SET with two keys: RAFT_KEY_NONE and a real key. */
static void keys_init(struct keys *ks)
{
	memset(ks, 0, sizeof(*ks));
	ks->s.size = sizeof(ks->s);
	ks->s.mask = RAFT_SET_KEYS;
	ks->s.n_keys = 2;
	ks->s.key_size = sizeof(ks->k[0]);
	ks->s.keys = (uintptr_t)ks->k;
	ks->k[0].flags = RAFT_KEY_NONE;
	memset(ks->k[1].key, 0xa5, RAFT_KEY_BYTES);
}

#define KEYS(field, val, err)	FIELD(struct keys, field, val, err)

static const struct field_case keys_cases[] = {
	KEYS(s.n_keys, RAFT_KEYS_MAX + 1, -EINVAL),
	KEYS(s.n_keys, 0xffffffff, -EINVAL),
	KEYS(s.n_keys, 3, -EINVAL),			/* the third is all zero */
	KEYS(s.key_size, 0, -EINVAL),
	KEYS(s.key_size, 39, -EINVAL),
	KEYS(s.key_size, 4097, -E2BIG),
	KEYS(s.keys, 0, -EFAULT),
	KEYS(s.keys, UINT64_MAX, -EFAULT),
	KEYS(k[0].flags, 0, -EINVAL),			/* a key of zeros */
	KEYS(k[0].flags, 2, -EINVAL),
	KEYS(k[0].flags, 0x80000001, -EINVAL),
	KEYS(k[0].reserved, 1, -EINVAL),
	KEYS(k[0].key[31], 1, -EINVAL),			/* RAFT_KEY_NONE with key bytes */
	KEYS(k[1].flags, RAFT_KEY_NONE, -EINVAL),
	KEYS(k[1].reserved, 1, -EINVAL),
};

static bool has_secret(const void *data, size_t size)
{
	uint8_t key[RAFT_KEY_BYTES / 4];

	memset(key, 0xa5, sizeof(key));
	return memmem(data, size, key, sizeof(key));
}

static void test_start_keys(int dev, int log)
{
	struct raft_ioc_status s = { .size = sizeof(s) };
	struct start st;
	struct keys ks;

	keys_init(&ks);
	start_init(&st, "keys", 7, log);
	st.s.keys = (uintptr_t)ks.k;
	st.s.n_keys = 3;
	st.s.key_size = sizeof(ks.k[0]);
	expect(do_ioctl(dev, RAFT_IOC_START, &st), -EINVAL, "START with a key of zeros");
	st.s.n_keys = 0;
	expect(do_ioctl(dev, RAFT_IOC_START, &st), -ENOKEY, "START without keys");
	st.s.n_keys = 1;
	st.s.keys = (uintptr_t)&ks.k[1];
	expect(do_ioctl(dev, RAFT_IOC_START, &st), 0, "START with a key");
	expect(do_ioctl(dev, RAFT_IOC_STATUS, &s), 0, "STATUS");
	check(s.n_keys == 1 && s.keys[0], "its id is told");
	check(!has_secret(&s, sizeof(s)), "the key is not");
	expect(group_stop(dev, "keys"), 0, "STOP");
}

void test_keys(void)
{
	struct raft_ioc_status s = { .size = sizeof(s) };
	int dev = fresh_group(O_RDWR), log;
	struct keys ks;
	unsigned int i;
	uint32_t id;

	for (i = 0; i < sizeof(keys_cases) / sizeof(*keys_cases); i++) {
		keys_init(&ks);
		field_set(&ks, &keys_cases[i]);
		expect(do_ioctl(dev, RAFT_IOC_SET, &ks), keys_cases[i].want,
		       "SET of keys with %s", keys_cases[i].what);
	}
	keys_init(&ks);
	ks.s.n_keys = 3;
	ks.k[2] = ks.k[1];
	expect(do_ioctl(dev, RAFT_IOC_SET, &ks), -EINVAL, "SET of a key twice");
	expect(do_ioctl(dev, RAFT_IOC_STATUS, &s), 0, "STATUS");
	check(!s.n_keys || (s.n_keys == 1 && !s.keys[0]), "nothing of it is in force");

	keys_init(&ks);
	expect(do_ioctl(dev, RAFT_IOC_SET, &ks), 0, "SET of keys");
	s.n_peers = 0;
	expect(do_ioctl(dev, RAFT_IOC_STATUS, &s), 0, "STATUS");
	id = s.keys[1];
	check(s.n_keys == 2 && !s.keys[0] && id, "ids are told");
	check(!has_secret(&s, sizeof(s)), "keys are not");
	ks.s.n_keys = 1;
	ks.s.keys = (uintptr_t)&ks.k[1];
	expect(do_ioctl(dev, RAFT_IOC_SET, &ks), 0, "SET of one key");
	ks.s.n_keys = 0;
	expect(do_ioctl(dev, RAFT_IOC_SET, &ks), 0, "SET of no key");
	s.n_peers = 0;
	expect(do_ioctl(dev, RAFT_IOC_STATUS, &s), 0, "STATUS");
	check(!s.n_keys || (s.n_keys == 1 && !s.keys[0]), "there is none any more");
	expect(group_stop(dev, "io"), 0, "STOP io");
	close(dev);

	log = log_new("log", O_RDWR, LOG_BYTES);
	dev = dev_open(O_RDWR);
	test_start_keys(dev, log);
	close(log);
	close(dev);
}

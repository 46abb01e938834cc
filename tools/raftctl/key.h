/* SPDX-License-Identifier: GPL-2.0 */
/*
 * key.h - the keys of a group: their ids, and the file that has them.
 *
 * A key is a secret, and is called by its id everywhere.  Nothing here prints a key.  Whoever
 * has read some wipes them.
 */
#ifndef _RAFT_KEY_H
#define _RAFT_KEY_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "../../uapi/linux/raft.h"

#define RAFT_KEY_WORD		9	/* 8 hex digits or "none", and NUL */
#define RAFT_KEYS_WORDS		(RAFT_KEYS_MAX * (RAFT_KEY_WORD + 1))

/**
 * struct raft_keyring - the keys of a group, the one to send with first
 * @n: how many, at least one once it is read
 * @key: they, as the kernel takes them
 * @id: their ids, 0: none
 */
struct raft_keyring {
	uint32_t n;
	struct raft_ioc_key key[RAFT_KEYS_MAX];
	uint32_t id[RAFT_KEYS_MAX];
};

/* kmod/format/key.c */
uint32_t raft_key_id(const uint8_t *secret);

/* key.c */
const char *raft_key_word(uint32_t id, char word[RAFT_KEY_WORD]);
const char *raft_keys_words(const uint32_t *id, uint32_t n, const char *between,
			    char words[RAFT_KEYS_WORDS]);

/* key_file.c */
unsigned int raft_keyring_parse(struct raft_keyring *ring, const char *file,
				const char *text, size_t len, FILE *err);
int raft_keyring_load(struct raft_keyring *ring, const char *file, FILE *err);
void raft_keyring_wipe(struct raft_keyring *ring);

#endif /* _RAFT_KEY_H */

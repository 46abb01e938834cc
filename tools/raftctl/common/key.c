// SPDX-License-Identifier: GPL-2.0
/*
 * key.c - what a key is called: by its id, the same in the kernel and here.
 *
 * Keeps no key, and prints nothing.
 */
#include "common.h"

/**
 * raft_key_word() - an id as people see it
 * @id: of a key, 0: none
 * @word: room for it
 *
 * Return: @word.
 */
const char *raft_key_word(uint32_t id, char word[RAFT_KEY_WORD])
{
	if (id)
		snprintf(word, RAFT_KEY_WORD, "%08x", id);
	else
		snprintf(word, RAFT_KEY_WORD, "none");
	return word;
}

/**
 * raft_keys_words() - the ids of a group's keys
 * @id: the ids
 * @n: how many; 0 is the same as one that is none
 * @between: two characters at most
 * @words: room for them
 *
 * Return: @words.
 */
const char *raft_keys_words(const uint32_t *id, uint32_t n, const char *between,
			    char words[RAFT_KEYS_WORDS])
{
	char word[RAFT_KEY_WORD];
	size_t len;
	uint32_t i;

	len = snprintf(words, RAFT_KEYS_WORDS, "%s", raft_key_word(n ? id[0] : 0, word));
	for (i = 1; i < n && i < RAFT_KEYS_MAX; i++)
		len += snprintf(words + len, RAFT_KEYS_WORDS - len, "%s%s", between,
				raft_key_word(id[i], word));
	return words;
}

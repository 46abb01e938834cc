// SPDX-License-Identifier: GPL-2.0
/*
 * key.c - formats key ids in the same way as the kernel.
 *
 * This file stores no keys and prints nothing.
 */
#include "common.h"

/**
 * raft_key_word() - format a key id
 * @id: the key id, or 0 for "none"
 * @word: output buffer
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
 * raft_keys_words() - format a list of key ids
 * @id: the ids
 * @n: number of ids; 0 yields "none"
 * @between: a separator of at most two characters
 * @words: output buffer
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

// SPDX-License-Identifier: GPL-2.0
/*
 * lineage.c - the upper half of a restored group's id, which tells where its data came from.
 */
#include "common.h"

#include <sodium.h>
#include <string.h>

#include "format/frag.h"

/* The lineage of every group that is restored under @name from the data of the group @old_id. */
uint64_t ctl_lineage(const char *name, uint64_t old_id)
{
	unsigned char hash[crypto_hash_sha256_BYTES];
	char text[RAFT_NAME_LEN + 20];
	uint64_t lineage = 0;

	snprintf(text, sizeof(text), "%016jx %s", (uintmax_t)old_id, name);
	crypto_hash_sha256(hash, (unsigned char *)text, strlen(text));
	for (int i = 0; i < 8; i++)
		lineage = lineage << 8 | hash[i];
	return lineage & RAFT_LINEAGE_MASK ?: RAFT_LINEAGE_MASK;
}

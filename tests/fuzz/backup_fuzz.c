// SPDX-License-Identifier: GPL-2.0
/*
 * backup_fuzz.c - fuzzes the reader of backups, and their replay for raft-etcd history and undo.
 *
 * The input is a backup whose two checksums are corrected, so that the fuzzer gets past them.
 */
#include <stdlib.h>

#include "history/history.h"

int LLVMFuzzerTestOneInput(const unsigned char *data, size_t size);

/* Set the checksum that ends the first @len bytes of @file. */
static void checksum_correct(unsigned char *file, size_t len)
{
	crypto_hash_sha256(file + len - BACKUP_HASH, file, len - BACKUP_HASH);
}

/* Reads the changes as replay.c does. */
static void changes_read(void *store, const struct entry *e, const struct outcome *o)
{
	const struct store *s = store;

	(void)e;
	(void)o;
	for (size_t i = history_from(s, s->revision); i < s->last; i++)
		version_verify(version_older(history_at(s, i)));
}

int LLVMFuzzerTestOneInput(const unsigned char *data, size_t size)
{
	struct arena a = {};
	unsigned char *file = (void *)arena_copy(&a, data, size).data;
	struct contents c;
	struct store s;

	if (size >= BACKUP_BLOCK + BACKUP_HASH) {
		checksum_correct(file, BACKUP_BLOCK);
		checksum_correct(file, size);
	}
	store_init(&s);
	if (!contents_open(&c, fmemopen(file, size, "r")) &&
	    (c.reader.info.follows_ms || !contents_load(&c, &s)))
		contents_apply(&c, &s, changes_read, &s);
	contents_close(&c);
	store_free(&s);
	arena_free(&a);
	return 0;
}

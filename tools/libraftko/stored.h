/* SPDX-License-Identifier: GPL-2.0 OR MIT */
/*
 * stored.h - the library's stored formats, which raft-etcd also reads in backups.  Not installed.
 */
#ifndef RAFTKO_STORED_H
#define RAFTKO_STORED_H

#include <stdbool.h>
#include <stdio.h>

/* pack.c */
#define RKO_PACK_HEADER	8
#define RKO_PACK_PREFIX	4
bool rko_pack_has_mark(const char *data, size_t len);
char *rko_pack_begin(char *to);
char *rko_pack_add(char *to, const char *data, size_t len);
int rko_pack_count(const char *data, size_t len);
size_t rko_pack_len(const char *prefix);

/* snapshot_header.c */
int rko_header_skip(FILE *in, const char *name);

#endif /* RAFTKO_STORED_H */

/* SPDX-License-Identifier: GPL-2.0 */
/*
 * raftdump.h - shared by the parts of raftdump: logs, snapshots and backups.
 */
#ifndef _RAFTDUMP_H
#define _RAFTDUMP_H

#include <stdbool.h>
#include <stdint.h>

#include "text.h"

enum {
	EXIT_CLEAN = 0,
	EXIT_TORN = 1,		/* usable; a torn tail or a bad copy is noted */
	EXIT_DAMAGED = 2,
	EXIT_NOT_A_LOG = 3,
	EXIT_TROUBLE = 4,	/* usage, or the file cannot be read */
};

/**
 * struct dump - options and state of a dump
 * @fd: the file
 * @check: print no entries
 * @raw: print commands only, each followed by a newline
 * @json: print one JSON object
 * @first: first index to print
 * @last: last index to print
 * @illegible: index of the first configuration that cannot be decoded, 0 if none
 * @j: the JSON writer
 */
struct dump {
	int fd;
	bool check;
	bool raw;
	bool json;
	uint64_t first;
	uint64_t last;
	uint64_t illegible;
	struct raft_json j;
};

bool is_backup(int fd);
int backup_dump(struct dump *d, const char *path);

bool is_snapshot(int fd, uint64_t size);
int snapshot_dump(int fd, bool raw, bool json);

void id_json(struct raft_json *j, const char *key, uint64_t id);

#endif /* _RAFTDUMP_H */

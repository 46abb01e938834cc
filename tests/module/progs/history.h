/* SPDX-License-Identifier: GPL-2.0 */
/*
 * history.h - what history.c and the replicas that its clients use agree on.
 */
#ifndef _HISTORY_H
#define _HISTORY_H

#include <stdbool.h>
#include <stdint.h>
#include <raftko.h>

#define HISTORY_KEYS	16	/* at most */

/**
 * struct replica_view - a key as of an index
 * @n: commands on it
 * @value: of the last one
 * @hash: lin_list_hash() over the values of all
 * @values: of all, to be freed, if they were asked for
 */
struct replica_view {
	uint64_t n;
	uint64_t value;
	uint64_t hash;
	uint64_t *values;
};

/* A client's session; all zero at first. */
struct replica_session {
	uint64_t id, number;
};

enum replica_read { READ_BARRIER, READ_LEASE, READ_STALE };

struct replica;

struct replica *replica_start(const char *group, const char *netns, bool released);
bool replica_is_up(struct replica *r);
bool replica_read(struct replica *r, unsigned int key, enum replica_read how, bool all,
		  struct replica_view *view);
enum raftko_outcome replica_write(struct replica *r, struct replica_session *session,
				  unsigned int key, uint64_t value, uint64_t *place);

#endif /* _HISTORY_H */

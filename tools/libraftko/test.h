/* SPDX-License-Identifier: GPL-2.0 OR MIT */
/*
 * test.h - a group in shared memory, for tests without the module.
 *
 * There is one log, and an entry is committed when it is appended.  A node that is not connected
 * sees only a prefix of that log.
 */
#ifndef RAFTKO_TEST_H
#define RAFTKO_TEST_H

#include "internal.h"

#include <pthread.h>
#include <stdatomic.h>

/* These limits only reserve address space.  A page takes no memory until it is used. */
#define RKO_TEST_ENTRIES	(1 << 22)
#define RKO_TEST_BYTES		(sizeof(void *) * (64 << 20))

/* Entries that read() skips, such as no-ops, have record.len 0. */
struct rko_test_entry {
	uint64_t hash;		/* hash of the results; 0 until a replica has applied the entry */
	struct raft_record record;
	struct raft_record_session session;
	char data[];
};

/**
 * struct rko_test_node - the part of a node that survives its state machine
 * @faults: a bit for each enum raftko_test_event in force
 * @event_fd: eventfd that wakes its replicas
 * @snapshot_fd: memfd with its snapshot, whose last index is @snapshot
 * @applied: last index that it has received
 * @serial: the serial number of the node's last proposal
 * @decided: serial of its last proposal up to @applied
 */
struct rko_test_node {
	uint32_t faults, leader;
	int event_fd, snapshot_fd;
	uint64_t term, snapshot, applied, serial, decided;
};

struct rko_test_session {
	uint64_t id, number, used;
};

struct rko_test_group {
	pthread_mutex_t lock;	/* protects all fields */
	uint32_t n_nodes, leader;
	uint64_t history, term, last, used;
	struct rko_test_node nodes[RAFTKO_MEMBERS_MAX + 1];
	struct rko_test_session sessions[RAFT_SESSIONS_MAX];
	struct rko_test_entry *entries[RKO_TEST_ENTRIES];
	char bytes[RKO_TEST_BYTES];
};

/* One process's handle of the group. */
struct raftko_test {
	struct rko_test_group *group;
	atomic_int references;
};

/**
 * struct rko_test_replica - the equivalent of an open /dev/raft
 * @limit: entries after this index are held back, for test_twin.c
 * @twin: the hidden second replica that raftko_open_test() creates, or NULL
 * @round: the current round of the twin's schedule; see test_twin.c
 * @snapshot_at: index of this round's snapshot
 */
struct rko_test_replica {
	struct raftko_test *test;
	struct rko_test_group *group;
	struct rko_test_node *node;
	uint64_t cursor, limit;
	struct raftko *twin;
	uint64_t round, snapshot_at;
};

static inline bool rko_test_has(const struct rko_test_node *node, enum raftko_test_event fault)
{
	return node->faults & 1 << fault;
}

static inline bool rko_test_is_connected(const struct rko_test_node *node)
{
	return !rko_test_has(node, RAFTKO_TEST_CUT) && !rko_test_has(node, RAFTKO_TEST_DEAF);
}

/* test_group.c */
void rko_test_lock(struct rko_test_group *g);
struct rko_test_entry *rko_test_append(struct rko_test_group *g, size_t len);
void rko_test_replicate(struct rko_test_group *g);
int rko_test_copy(int to, int from);
int rko_test_install(struct rko_test_node *node, int fd, uint64_t index);

/* test_twin.c */
void rko_twin_turn(struct raftko *r);

#endif /* RAFTKO_TEST_H */

/* SPDX-License-Identifier: GPL-2.0 */
/*
 * log.h - the replicated log, as the daemon needs it.
 *
 * log.c speaks to /dev/raft.  tests/etcd/solo_log.c keeps a log in memory instead, for tests
 * without the module.
 */
#ifndef _RAFT_ETCD_LOG_H
#define _RAFT_ETCD_LOG_H

#include "store.h"

#define LOG_BATCH	64		/* commands proposed together */
#define LOG_BATCH_BYTES	4194304
#define LOG_COMMAND_MAX	1048576

/**
 * struct log_user - what the log tells, in the thread that calls log_turn()
 * @record: the next record; @serial: as log_propose() gave it, 0 if another process or node
 *	proposed it
 * @load: replaces the state by that of a snapshot; returns NULL or what is wrong with it
 * @save: writes the state
 * @barrier: the answer to log_barrier(): everything that was acknowledged before is in the
 *	records before @index; 0: it is not known, ask again
 */
struct log_user {
	void (*record)(const struct record *r, uint64_t serial);
	const char *(*load)(struct bytes state);
	void (*save)(struct buffer *state);
	void (*barrier)(uint64_t index);
};

struct log_status {
	uint64_t group, term, last, applied;
	uint32_t node, leader, election_ms;
	bool is_learner;
};

void log_open(const char *group, const struct log_user *user, int epoll);
bool log_turn(void);
uint64_t log_next(void);
size_t log_propose(const struct bytes *commands, size_t n, uint64_t *serials);
bool log_decided(uint64_t serial);
void log_barrier(void);
uint32_t log_leader(void);
void log_status(struct log_status *status);
struct list log_members(struct arena *a);

#endif /* _RAFT_ETCD_LOG_H */

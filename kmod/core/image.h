/* SPDX-License-Identifier: GPL-2.0 */
/*
 * image.h - the replicated state that the core itself has, as of an index.
 *
 * It has the members, and the last applied command of each origin and client.  It is the same at
 * the same index on every node, and every snapshot begins with it.
 */
#ifndef _RAFT_CORE_IMAGE_H
#define _RAFT_CORE_IMAGE_H

#include "raft_env.h"
#include "raft_core.h"

struct raft_peer;

/* Origins of applied proposals that are remembered: members, and as many that
 * left and may come back.
 */
#define RAFT_MAX_ORIGINS	(2 * RAFT_MAX_NODES)

/**
 * struct raft_dedup_record - what is applied of one origin; replicated state
 * @origin: node id, 0 if the slot is free
 * @incarnation: boot of its last applied proposal
 * @serial: its serial
 * @index: its index
 */
struct raft_dedup_record {
	u32 origin;
	u64 incarnation;
	u64 serial;
	u64 index;
};

/**
 * struct raft_client - an open client session; replicated state
 * @id: its id: the index of the entry that opened it
 * @serial: of its last applied command, 0 if none
 * @index: index of that
 * @term: term of that
 * @used: index of the last entry of this client
 */
struct raft_client {
	u64 id;
	u64 serial;
	u64 index;
	u64 term;
	u64 used;
};

/**
 * struct raft_tables - what is applied, by who proposed it; replicated state
 * @sessions: by origin
 * @clients: open client sessions, in ascending order of id
 * @n_clients: their number
 */
struct raft_tables {
	struct raft_dedup_record origins[RAFT_MAX_ORIGINS];
	struct raft_client clients[RAFT_MAX_CLIENTS];
	u32 n_clients;
};

/**
 * struct raft_given_up - the last node that was given up and is no voter yet
 * @index: of the configuration that says so
 * @subject: the node, 0 if there is none
 * @result: enum raft_change_result
 */
struct raft_given_up {
	u64 index;
	u32 subject;
	u8 result;
};

/**
 * struct raft_image - the core's own replicated state as of an index
 * @index: the index, 0: before the first entry
 * @term: its term
 * @conf: the last configuration up to there
 * @origin: node that asked for that, 0 if none
 * @incarnation: boot of @origin
 * @serial: number of the request
 * @given_up: by the configurations up to there
 * @left: nodes that left and are not back, the last one first; 0: no more
 * @tables: what was applied
 */
struct raft_image {
	u64 index;
	u64 term;
	struct raft_membership conf;
	u32 origin;
	u64 incarnation;
	u64 serial;
	struct raft_given_up given_up;
	u32 left[RAFT_MAX_NODES];
	struct raft_tables tables;
};

/* dedup.c */
bool raft_entry_is_proposal(const struct raft_entry *e);
bool raft_dedup_is_next(u64 inc, u64 serial, const struct raft_entry *e);
struct raft_dedup_record *raft_dedup_find(struct raft_tables *t, u32 origin);
bool raft_dedup_forgotten(struct raft_tables *t, u64 inc);
bool raft_dedup_apply(struct raft_tables *t, const struct raft_membership *conf,
		      const struct raft_entry *e, u64 index);
void raft_dedup_init_peer(struct raft *r, struct raft_peer *p);
void raft_dedup_logged(struct raft_peer *p, const struct raft_entry *e);

/* client_session.c */
void raft_client_session_open(struct raft_tables *t, u64 index);
bool raft_client_session_apply(struct raft_tables *t, const struct raft_entry *e, u64 index,
			       struct raft_repeated *out);

/* image.c */
u8 raft_image_apply(struct raft_image *img, const struct raft_entry *e);
void raft_image_advance(struct raft *r, u64 index);
bool raft_image_left(const struct raft_image *img, u32 id);
u32 raft_image_encode(const struct raft_image *img, u8 *buf);
int raft_image_decode(struct raft_image *img, const struct raft_snapshot *s,
		      const u8 *buf, u64 len);

#endif /* _RAFT_CORE_IMAGE_H */

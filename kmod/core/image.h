/* SPDX-License-Identifier: GPL-2.0 */
/*
 * image.h - the image: the core's own replicated state as of a log index.
 *
 * The image holds the configuration and the last applied command of each origin (proposing node)
 * and of each client session. All nodes have the same image at a given index, and every snapshot
 * starts with one.
 */
#ifndef _RAFT_CORE_IMAGE_H
#define _RAFT_CORE_IMAGE_H

#include "raft_env.h"
#include "raft_core.h"

struct raft_peer;

/* The dedup table has room for all members and equally many removed nodes, which may return. */
#define RAFT_MAX_ORIGINS	(2 * RAFT_MAX_NODES)

/* The last applied proposal of one origin. This is replicated state. */
struct raft_dedup_record {
	u32 origin;		/* Id of the proposing node; 0 if the record is unused. */
	u64 incarnation;	/* Identifies which start of that node made the proposal. */
	u64 serial;		/* Number of the proposal within that start, from 1. */
	u64 index;		/* Log index of the proposal. */
};

/* An open client session. This is replicated state. */
struct raft_client {
	u64 id;			/* Session id: the index of the entry that opened the session. */
	u64 serial;		/* Serial of the last applied command, or 0. */
	u64 index;		/* Log index of the last applied command. */
	u64 term;		/* Term of the last applied command. */
	u64 used;		/* Log index of the session's last use, for LRU eviction. */
};

/* The replicated tables that detect duplicate commands. */
struct raft_tables {
	struct raft_dedup_record origins[RAFT_MAX_ORIGINS];	/* One record per origin. */
	struct raft_client clients[RAFT_MAX_CLIENTS];	/* Open sessions, sorted by id. */
	u32 n_clients;		/* Number of open sessions. */
};

/* The last node whose promotion failed, unless it has become a voter since. */
struct raft_given_up {
	u64 index;		/* Index of the configuration that ended the promotion. */
	u32 subject;		/* Id of the node; 0 if there is none. */
	u8 result;		/* enum raft_change_result */
};

/* The core's replicated state after applying the log up to @index. */
struct raft_image {
	u64 index;		/* Last applied index; 0 before the first entry. */
	u64 term;		/* Term of the entry at @index. */
	struct raft_membership conf;	/* The last configuration at or before @index. */
	u32 origin;		/* Node that requested @conf, or 0. */
	u64 incarnation;	/* Identifies which start of that node requested @conf. */
	u64 serial;		/* Serial of the request for @conf. */
	struct raft_given_up given_up;	/* The last failed promotion. */
	u32 left[RAFT_MAX_NODES];	/* Removed nodes, newest first, padded with zeros. */
	struct raft_tables tables;	/* Dedup records and client sessions. */
};

/* Commands and requests to open a client session are proposals, and are deduplicated. */
static inline bool raft_entry_is_proposal(const struct raft_entry *e)
{
	return e->type == RAFT_ENTRY_COMMAND || e->type == RAFT_ENTRY_OPEN;
}

/* dedup.c */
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

/* image_apply.c */
u8 raft_image_apply(struct raft_image *img, const struct raft_entry *e);
void raft_image_advance(struct raft *r, u64 index);
bool raft_image_left(const struct raft_image *img, u32 id);

/* image.c */
u32 raft_image_encode(const struct raft_image *img, u8 *buf);
int raft_image_decode(struct raft_image *img, const struct raft_snapshot *s,
		      const u8 *buf, u64 len);

#endif /* _RAFT_CORE_IMAGE_H */

/* SPDX-License-Identifier: GPL-2.0 */
/*
 * log.h - the core's log: the entries in memory, and the terms of all entries.
 *
 * This is the interface of log.c, terms.c and extent.c. It is independent of peers, roles and the
 * commit index. See internal.h for access from other threads.
 *
 * Memory comes in blocks of 16 KiB, called extents. An evicted entry has been dropped from memory,
 * but is still in the log on disk.
 */
#ifndef _RAFT_CORE_LOG_H
#define _RAFT_CORE_LOG_H

#include "raft_env.h"
#include "raft_core.h"

/* Free extents reserved for one step's appends: a message or batch of proposals, and a no-op. */
#define RAFT_LOG_SPARE		4
/* Free extents reserved for one step's other needs: pending proposals and fetched entries. */
#define RAFT_CORE_SPARE		3
/* Maximum number of distinct terms among the evicted entries. */
#define RAFT_LOG_TERMS		4096

/* Consecutive entries with the same term. A run ends where the next run starts. */
struct raft_term_run {
	u64 first;		/* Index of the first entry. */
	u64 term;		/* Term of all entries in the run. */
};

#define RAFT_EXTENT_RUNS \
	(RAFT_EXTENT_ENTRIES * sizeof(struct raft_entry) / sizeof(struct raft_term_run))

/* An APPEND with entries that has not been acknowledged yet. */
struct raft_inflight {
	u64 last;		/* Index of the last entry in the message. */
	u32 bytes;		/* Total payload size of the message. */
	u32 encoded;		/* Size of the encoded message. */
};

/*
 * The core's unit of memory, 16 KiB. Extents hold the log and everything else whose size varies
 * widely, such as pending proposals, fetched entries and the rings that track each peer's
 * unacknowledged APPENDs.
 */
struct raft_extent {
	union {
		struct raft_extent *next;	/* Link in the free pool. */
		struct raft_entry entries[RAFT_EXTENT_ENTRIES];	/* Consecutive entries. */
		struct raft_term_run runs[RAFT_EXTENT_RUNS];	/* Terms of evicted entries. */
		/* A peer's in-flight ring. */
		struct raft_inflight inflight[RAFT_MAX_INFLIGHT];
	};
};

static_assert(sizeof(struct raft_extent) == RAFT_EXTENT_ENTRIES * sizeof(struct raft_entry));

/* The terms of the evicted entries. */
struct raft_terms {
	u32 n;			/* Number of runs. */
	/* The runs in index order. Extents are allocated only for runs in use. */
	struct raft_extent *extents[RAFT_LOG_TERMS / RAFT_EXTENT_RUNS];
};

/* The log. See the top of log.c for the meaning of @base, @evicted and @last. */
struct raft_log {
	struct raft_extent **table;	/* Ring of the extents in use; passed to raft_init(). */
	u32 table_size;		/* Number of elements in @table; a power of two. */
	u64 first_extent;	/* Number of the first extent in use; index 1 is in extent 0. */
	u32 n_extents;		/* Number of extents in use. */
	struct raft_extent_pool *spare;	/* The free pool in use: @own, or a shared pool. */
	struct raft_extent_pool own;	/* This core's private free pool. */
	u64 base;		/* Last compacted index, or 0. */
	u64 base_term;		/* Term of the entry at @base. */
	u64 evicted;		/* Last index that is only on disk; @base if there is none. */
	u64 bytes;		/* Total payload size of the entries in memory. */
	struct raft_terms terms;	/* Terms of the evicted entries. */
	u64 last;		/* Last index; @base if the log is empty. */
};

/*
 * Extent 0 starts at log index 1, and the table is a ring of the extents in use. An extent's
 * position in the table depends only on its number, so another thread can read an entry while
 * earlier entries are being dropped.
 */
static inline u64 raft_extent_of(u64 index)
{
	return (index - 1) / RAFT_EXTENT_ENTRIES;
}

static inline struct raft_extent **raft_extent_slot(const struct raft_log *log, u64 extent)
{
	return &log->table[extent & (log->table_size - 1)];
}

static inline struct raft_entry *raft_extent_entry(struct raft_extent *c, u64 index)
{
	return &c->entries[(index - 1) % RAFT_EXTENT_ENTRIES];
}

/* Return the entry at @index, or NULL if it is not in memory. Other threads use raft_entry_at(). */
static inline struct raft_entry *raft_log_entry(const struct raft_log *log, u64 index)
{
	if (index <= log->evicted || index > log->last)
		return NULL;
	return raft_extent_entry(*raft_extent_slot(log, raft_extent_of(index)), index);
}

/* log.c */
u64 raft_log_term(const struct raft_log *log, u64 index);
bool raft_log_append(struct raft_log *log, const struct raft_entry *e);
void raft_log_truncate(struct raft_log *log, u64 from);
u64 raft_log_evict(struct raft_log *log, u64 index);
void raft_log_compact(struct raft_log *log, u64 index);
void raft_log_reset(struct raft_log *log, u64 index, u64 term);
u64 raft_log_find_by_term(const struct raft_log *log, u64 index, u64 term);
bool raft_log_up_to_date(const struct raft_log *log, u64 last, u64 last_term);

/* extent.c */
struct raft_extent *raft_extent_get(struct raft_log *log);
void raft_extent_put(struct raft_log *log, struct raft_extent *c);

/* terms.c */
bool raft_terms_add(struct raft_log *log, u64 index, u64 term);
u64 raft_terms_at(const struct raft_terms *t, u64 index);
u64 raft_terms_last(const struct raft_terms *t);
void raft_terms_drop(struct raft_log *log, u64 index, u64 last);

#endif /* _RAFT_CORE_LOG_H */

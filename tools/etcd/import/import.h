/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * import.h - "raft-etcd import": a gRPC client that copies etcd into a raft-etcd.
 *
 *   copy.c     the steps of an import
 *   changes.c  noticing a client of etcd
 *   source.c   reading etcd at one revision
 *   cursor.c   the range of each page of keys
 *
 * All of it blocks.  A function that cannot return an error prints it, and exits.
 */
#ifndef _RAFT_ETCD_IMPORT_H
#define _RAFT_ETCD_IMPORT_H

#include "../remote/remote.h"
#include "cursor.h"

#define STOP_CLIENTS	"during the import: stop all clients of the source"

/**
 * struct source_lease - a lease of etcd
 * @ttl: as granted, or 0 once it has expired
 * @deadline_ms: it cannot expire before this time of clock_ms()
 * @latest_ms: it expires before this time, unless a client or an election renews it
 * @has_keys: a scan has found a key with this lease
 * @has_lost_keys: one of its keys was deleted after the deadline
 */
struct source_lease {
	int64_t id, ttl, deadline_ms, latest_ms;
	bool has_keys, has_lost_keys;
};

/**
 * struct source - etcd
 * @origin: its revision when the import began
 * @revision: the revision at which the keys are read; @origin, unless etcd has compacted it
 * @checked: the revisions after @origin, up to this one, were expiries of leases
 * @leases: sorted by id
 * @is_scanned: a scan has been completed
 * @term: etcd's Raft term, which was read before each lease's @latest_ms
 * @is_new_term: the term has changed, and @until_ms has not been extended yet
 * @extensions: how often the term has changed
 * @began_ms: start of the observation
 * @until_ms: earliest end of the observation
 */
struct source {
	struct remote *remote;
	int64_t origin, revision, checked, n_keys;
	struct source_lease *leases;
	size_t n_leases;
	bool is_scanned, is_new_term;
	uint64_t term;
	unsigned int extensions;
	int64_t began_ms, until_ms;
};

/* copy.c */
void import_run(struct remote *from, struct remote *to);
void import_cancel(struct remote *to);

/* changes.c */
extern int64_t observation_ms;
void changes_begin(struct source *s);
bool changes_check(struct source *s, int64_t newest);
bool changes_observe(struct source *s);
void changes_resume(struct source *s);

/* source.c */
int64_t clock_ms(void);
_Noreturn void key_fail(struct bytes key, const char *problem);
struct source_lease *source_lease(const struct source *s, int64_t id);
void source_set_leases(struct source *s, const struct list *ids);
bool source_is_compacted(struct source *s, int64_t revision);
void source_pin(struct source *s);
bool source_scan(struct source *s, void (*visit)(const struct list *kvs));
bool source_has_users(struct source *s);
void source_note_corruption(struct source *s);

#endif /* _RAFT_ETCD_IMPORT_H */

/* SPDX-License-Identifier: GPL-2.0 */
/*
 * snapshot.h - snapshots that are here, come from a leader, or go to peers.
 */
#ifndef _RAFT_CORE_SNAPSHOT_H
#define _RAFT_CORE_SNAPSHOT_H

#include "raft_env.h"
#include "peer.h"

/**
 * struct raft_incoming_snapshot - a snapshot on its way from a leader
 * @of: which, @of.index 0: none
 * @from_term: term of the leader that sent the last part; 0 once it sends entries
 * @received: bytes that came, from 0
 * @stored: those of them that are durable
 * @installing: all parts came, and the shell says whether it is current
 */
struct raft_incoming_snapshot {
	struct raft_snapshot of;
	u64 from_term;
	u64 received;
	u64 stored;
	bool installing;
};

/* snapshot.c */
bool raft_snapshot_send(struct raft *r, struct raft_peer *p);
void raft_snapshot_reconnect(struct raft *r, struct raft_peer *p);
void raft_handle_snapshot(struct raft *r, const struct raft_msg *m);
void raft_handle_snapshot_resp(struct raft *r, struct raft_peer *p,
			       const struct raft_msg *m);
void raft_snapshot_taken(struct raft *r, const struct raft_snapshot *s);
void raft_snapshot_stored(struct raft *r, const struct raft_snapshot *s,
			  u64 bytes);
void raft_snapshot_installed(struct raft *r, const struct raft_event *ev);
void raft_snapshot_start(struct raft *r);
void raft_compact(struct raft *r, u64 index);

/* snapshot_take.c */
bool raft_snapshot_allowed(const struct raft *r);

/* snapshot_lost.c */
bool raft_snapshot_lost(const struct raft *r);
u64 raft_snapshot_wants(const struct raft *r);
u64 raft_snapshot_needed(const struct raft *r);
void raft_snapshot_damaged(struct raft *r, const struct raft_snapshot *s);
void raft_snapshot_note_wants(struct raft_peer *p, const struct raft_msg *m);
bool raft_snapshot_serves(const struct raft *r, const struct raft_peer *p);
u64 raft_snapshot_asked(const struct raft *r);
bool raft_snapshot_unfit(const struct raft *r);

#endif /* _RAFT_CORE_SNAPSHOT_H */

/* SPDX-License-Identifier: GPL-2.0 */
/*
 * snapshot.h - taking, sending and receiving snapshots.
 */
#ifndef _RAFT_CORE_SNAPSHOT_H
#define _RAFT_CORE_SNAPSHOT_H

#include "raft_env.h"
#include "peer.h"

/* A snapshot that is being received from a leader. */
struct raft_incoming_snapshot {
	struct raft_snapshot of;	/* The snapshot; its index is 0 if there is none. */
	/* Term of the leader that sent the last chunk; 0 once a leader sends entries instead. */
	u64 from_term;
	u64 received;		/* Number of bytes received, without gaps. */
	u64 stored;		/* Number of bytes that are durable. */
	bool installing;	/* All chunks have arrived, and are being installed. */
};

/* snapshot_send.c */
void raft_snapshot_track_log(struct raft *r, struct raft_peer *p);
bool raft_snapshot_send(struct raft *r, struct raft_peer *p);
void raft_snapshot_reconnect(struct raft *r, struct raft_peer *p);
void raft_handle_snapshot_resp(struct raft *r, struct raft_peer *p,
			       const struct raft_msg *m);

/* snapshot.c */
bool raft_snapshot_same(const struct raft_snapshot *a, const struct raft_snapshot *b);
void raft_handle_snapshot(struct raft *r, const struct raft_msg *m);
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
bool raft_evicts_unapplied(const struct raft *r);
u64 raft_snapshot_wants(const struct raft *r);
u64 raft_snapshot_needed(const struct raft *r);
void raft_snapshot_damaged(struct raft *r, const struct raft_snapshot *s);
void raft_snapshot_note_wants(struct raft_peer *p, const struct raft_msg *m);
bool raft_snapshot_serves(const struct raft *r, const struct raft_peer *p);
u64 raft_snapshot_asked(const struct raft *r);
bool raft_snapshot_unfit(const struct raft *r);

#endif /* _RAFT_CORE_SNAPSHOT_H */

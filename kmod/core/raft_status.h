/* SPDX-License-Identifier: GPL-2.0 */
/*
 * raft_status.h - what raft_status() tells of a core.  Part of raft_core.h.
 */
#ifndef _RAFT_CORE_STATUS_H
#define _RAFT_CORE_STATUS_H

#include "raft_env.h"
#include "format/members.h"

enum raft_role {
	RAFT_FOLLOWER = 0,	/* also blank and removed nodes */
	RAFT_PRECANDIDATE = 1,
	RAFT_CANDIDATE = 2,
	RAFT_LEADER = 3,
	RAFT_LEARNER = 4,	/* a follower without a vote in its configuration */
	RAFT_WITNESS = 5,	/* a follower that votes and gets no commands */
};

enum raft_fail {
	RAFT_OK = 0,
	RAFT_FAIL_DISK = 1,		/* a write or sync failed */
	RAFT_FAIL_INVARIANT = 2,	/* own state is inconsistent */
};

enum raft_progress_state {
	RAFT_PROBE = 0,		/* one append at a time, to find the match */
	RAFT_REPLICATE = 1,	/* pipelined */
	RAFT_SNAPSHOT = 2,	/* gets a snapshot, no entries */
};

/**
 * struct raft_peer_status - how the leader sees one peer
 * @id: node id
 * @flags: RAFT_MEMBER_*
 * @state: enum raft_progress_state
 * @match: highest index known to be durable there
 * @next: next index to send
 * @inflight: AppendEntries on the way
 * @active: heard within an election timeout, and not @lost
 * @lost: it may have lost its log, and does not count yet
 * @full: it is heard and takes no more entries, for want of room on its disk, or of memory
 * @last_heard: ns of the last response, 0 if none
 * @priority: its election priority, as it said last
 * @election_timeout: ns, as it said last; 0 if it did not, as without
 *	CheckQuorum.  Of all peers at a leader, else of the leader only
 */
struct raft_peer_status {
	u32 id;
	u32 flags;
	u8 state;
	u64 match;
	u64 next;
	u32 inflight;
	bool active;
	bool lost;
	bool full;
	u64 last_heard;
	u32 priority;
	u64 election_timeout;
};

/**
 * struct raft_status - the state of a group at this node
 * @role: enum raft_role; RAFT_LEARNER or RAFT_WITNESS for a follower that is one
 * @leader: node id, 0 if unknown
 * @term: current term
 * @vote: voted for in @term, 0 if none
 * @first: first index in the log, 1 unless compacted
 * @window: first index in memory: the entries before are on disk only
 * @window_bytes: of the commands in memory
 * @last: last index in memory
 * @last_term: its term
 * @durable: last index known to be on this node's disk
 * @commit: commit index
 * @applied: applied index, 0 as long as the snapshot is gone
 * @snapshot: last index in the snapshot, 0 if there is none
 * @wants: the snapshot is damaged, or gone if that is above @snapshot: from this
 *	index on one of another node is of use; 0: it is not
 * @asked: leader: a member wants a snapshot from this index on, 0: none does
 * @pending: own proposals that are undecided
 * @clients: client sessions that are open
 * @uncommitted_bytes: leader: payload bytes that wait for commit
 * @conflicts: messages refused because they contradict a committed entry: an
 *	alarm, somebody lost data or forges (trap 12)
 * @failed: enum raft_fail
 * @error: errno with RAFT_FAIL_DISK
 * @flags: RAFT_MEMBER_* of this node
 * @member: this node is in the configuration in force
 * @removed: it is not, and was before
 * @reach: index without which this node neither leads nor votes as it likes, 0 if
 *	it has that or may not take anything yet: see @unproven
 * @unproven: its log is new, or was lost, and no leader has let it in; not said of a
 *	node that waits to be added
 * @lost: ... and the group is older than its log
 * @bare: first entry whose command was left out, 0 if none was, 1 if the
 *	snapshot has no state machine
 * @config_index: entry of the configuration in force, 0 for the initial one
 * @joint: that is joint
 * @catching_up: leader: node that is to vote when it has caught up, 0 if none
 * @round: leader: of its catching up, from 1; 0: a joint configuration waits for it
 * @given_up: the last node that did not catch up and is none of the voters
 *	since, 0 if none
 * @given_up_why: RAFT_CHANGE_GIVEN_UP or _TOO_SLOW
 * @given_up_index: entry of the configuration by which it was given up
 * @transferring: leader: node that is to lead, 0 if none
 * @lease_until: leader: ns on the clock of leases, 0 if it has none
 * @read_rounds: leader: heartbeat rounds that were sent for reads
 * @n_peers: entries of @peers; members other than this node, ascending ids
 * @peers: progress, meaningful at a leader
 */
struct raft_status {
	enum raft_role role;
	u32 leader;
	u64 term;
	u32 vote;
	u64 first;
	u64 window;
	u64 window_bytes;
	u64 last;
	u64 last_term;
	u64 durable;
	u64 commit;
	u64 applied;
	u64 snapshot;
	u64 wants;
	u64 asked;
	u32 pending;
	u32 clients;
	u64 uncommitted_bytes;
	u64 conflicts;
	enum raft_fail failed;
	int error;
	u32 flags;
	bool member;
	bool removed;
	u64 reach;
	bool unproven;
	bool lost;
	u64 bare;
	u64 config_index;
	bool joint;
	u32 catching_up;
	u32 round;
	u32 given_up;
	u8 given_up_why;
	u64 given_up_index;
	u32 transferring;
	u64 lease_until;
	u64 read_rounds;
	u32 n_peers;
	struct raft_peer_status peers[RAFT_MAX_NODES];
};

#endif /* _RAFT_CORE_STATUS_H */

/* SPDX-License-Identifier: GPL-2.0 */
/*
 * members.h - configurations and membership changes.
 *
 * members.c encodes these types.  They do not depend on the core or on a running group.
 */
#ifndef _RAFT_FORMAT_MEMBERS_H
#define _RAFT_FORMAT_MEMBERS_H

#include "raft_env.h"

#define RAFT_MAX_NODES		16	/* members of a group, including learners */
#define RAFT_ADDR_BYTES		24	/* size of an address; opaque to the core */
#define RAFT_CONFIG_BYTES	528	/* size of an encoded configuration or change */

/*
 * A member without flags is a voter.  A configuration is joint (Raft 6, thesis 4.3) while any
 * member has RAFT_MEMBER_OLD.  A quorum then needs a majority of the old voters (C_old) and a
 * majority of the new voters (C_new).
 */
#define RAFT_MEMBER_LEARNER	0x1	/* receives the log, has no vote */
#define RAFT_MEMBER_OLD		0x2	/* joint: a voter in C_old */
#define RAFT_MEMBER_GONE	0x4	/* joint: not a member of C_new, in any role */
#define RAFT_MEMBER_PROMOTE	0x8	/* a learner that becomes a voter once caught up */
#define RAFT_MEMBER_KEEP	0x10	/* with PROMOTE: stays a learner if that fails */
#define RAFT_MEMBER_WITNESS	0x20	/* gets the log without the commands */

/**
 * struct raft_member - one member of a configuration
 * @id: node id, not 0
 * @flags: RAFT_MEMBER_*
 * @addr: the address that the member listens on.  The core replicates it without interpreting it
 */
struct raft_member {
	u32 id;
	u32 flags;
	u8 addr[RAFT_ADDR_BYTES];
};

/* Why a configuration replaced the previous one. */
enum raft_change_result {
	RAFT_CHANGE_DONE = 0,		/* the requested change, or a step towards it */
	RAFT_CHANGE_ABORTED = 1,	/* the operator aborted the change */
	RAFT_CHANGE_GIVEN_UP = 2,	/* abandoned: a new node made no progress */
	RAFT_CHANGE_TOO_SLOW = 3,	/* abandoned: a new node never caught up */
};

/**
 * struct raft_membership - a configuration
 * @index: log index of the configuration's entry, 0 for the initial configuration
 * @n: number of members
 * @result: enum raft_change_result
 * @subject: with GIVEN_UP or TOO_SLOW, the node that failed to catch up.  With DONE, the node that
 *	was removed without a joint configuration.  Otherwise 0
 * @m: members in ascending order of id
 */
struct raft_membership {
	u64 index;
	u32 n;
	u8 result;
	u32 subject;
	struct raft_member m[RAFT_MAX_NODES];
};

enum raft_change_op {
	RAFT_OP_ADD_LEARNER = 1,
	RAFT_OP_ADD_VOTER = 2,	/* catches up as a learner (thesis 4.2.1), unless joint */
	RAFT_OP_PROMOTE = 3,	/* make a learner a voter once it has caught up */
	RAFT_OP_DEMOTE = 4,
	RAFT_OP_REMOVE = 5,
	RAFT_OP_ADDRESS = 6,	/* change a member's address */
	RAFT_OP_ABORT = 7,	/* undo a change that is uncommitted or still catching up */
	RAFT_OP_ADD_WITNESS = 8,	/* like ADD_VOTER, but only for a non-member */
	RAFT_OP_JOIN = 9,	/* ADD_VOTER, requested by the non-member itself */
};

/**
 * struct raft_change - a membership change that an operator requests
 * @joint: apply all operations at once, by joint consensus.  Otherwise @n must be 1
 * @force: make the change even if the voters that respond are no quorum afterwards
 * @verified: the leader itself logs an address at which it reaches the node.  Never encoded
 * @n: number of operations
 * @item: the operations, at most one for each node.  @item.m.id names the node.  The ADD
 *	operations, JOIN and ADDRESS also use @item.m.addr
 */
struct raft_change {
	bool joint;
	bool force;
	bool verified;
	u32 n;
	struct raft_change_item {
		enum raft_change_op op;
		struct raft_member m;
	} item[RAFT_MAX_NODES];
};

const struct raft_member *raft_member_of(const struct raft_membership *c,
					 u32 id);
void raft_membership_encode(const struct raft_membership *c, u8 *buf);
int raft_membership_decode(struct raft_membership *c, const u8 *buf, u32 len);
void raft_change_encode(const struct raft_change *c, u8 *buf);
int raft_change_decode(struct raft_change *c, const u8 *buf, u32 len);
bool raft_is_joint(const struct raft_membership *c);
int raft_change_check(const struct raft_change *c);
bool raft_witnesses_fit(const struct raft_member *m, u32 n);

#endif /* _RAFT_FORMAT_MEMBERS_H */

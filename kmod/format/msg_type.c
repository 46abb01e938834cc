// SPDX-License-Identifier: GPL-2.0
/*
 * msg_type.c - the table of message types: name, permitted flags and properties.
 *
 * The decoder, the core, the traces and the scenario language all use this one table.
 *
 * Runs in any thread, unless a function says otherwise.
 */
#include "raft_types.h"

static const struct raft_msg_kind kinds[RAFT_MSG_TYPES] = {
	[RAFT_MSG_PREVOTE] = {
		"prevote", 0, RAFT_KIND_BALLOT | RAFT_KIND_COMMIT,
	},
	[RAFT_MSG_PREVOTE_RESP] = {
		"prevote_resp", RAFT_MSG_REJECT, RAFT_KIND_ANSWER | RAFT_KIND_COMMIT,
	},
	[RAFT_MSG_VOTE] = {
		"vote", RAFT_MSG_TRANSFER, RAFT_KIND_BALLOT | RAFT_KIND_COMMIT,
	},
	[RAFT_MSG_VOTE_RESP] = {
		"vote_resp", RAFT_MSG_REJECT, RAFT_KIND_ANSWER | RAFT_KIND_COMMIT,
	},
	[RAFT_MSG_APPEND] = {
		"append", RAFT_MSG_LOST, RAFT_KIND_LEADER | RAFT_KIND_COMMIT,
	},
	[RAFT_MSG_APPEND_RESP] = {
		"append_resp", RAFT_MSG_REJECT | RAFT_MSG_LOST | RAFT_MSG_BARE,
		RAFT_KIND_ANSWER,
	},
	[RAFT_MSG_HEARTBEAT] = {
		"heartbeat", RAFT_MSG_QUIET, RAFT_KIND_LEADER | RAFT_KIND_COMMIT,
	},
	[RAFT_MSG_HEARTBEAT_RESP] = {
		"heartbeat_resp",
		RAFT_MSG_REJECT | RAFT_MSG_LOST | RAFT_MSG_BARE | RAFT_MSG_WANTS,
		RAFT_KIND_ANSWER,
	},
	[RAFT_MSG_SNAPSHOT] = {
		"snapshot", RAFT_MSG_LOST, RAFT_KIND_LEADER | RAFT_KIND_COMMIT,
	},
	[RAFT_MSG_SNAPSHOT_RESP] = {
		"snapshot_resp", RAFT_MSG_REJECT | RAFT_MSG_LOST, RAFT_KIND_ANSWER,
	},
	[RAFT_MSG_TIMEOUT_NOW] = { "timeout_now", 0, RAFT_KIND_LEADER },
	[RAFT_MSG_FORWARD] = { "forward", RAFT_MSG_TRANSFER | RAFT_MSG_CHANGE, 0 },
	[RAFT_MSG_READ_INDEX] = { "read_index", RAFT_MSG_LEASE, 0 },
	[RAFT_MSG_READ_INDEX_RESP] = { "read_index_resp", 0, RAFT_KIND_ANSWER },
	[RAFT_MSG_FORWARD_RESP] = {
		"forward_resp", RAFT_MSG_REJECT | RAFT_MSG_TRANSFER | RAFT_MSG_CHANGE,
		RAFT_KIND_ANSWER,
	},
	[RAFT_MSG_JOIN] = { "join", 0, 0 },
	[RAFT_MSG_JOIN_RESP] = { "join_resp", RAFT_MSG_REJECT, 0 },
};

/* Returns the table row for @type, or NULL if the type is unknown. */
const struct raft_msg_kind *raft_msg_kind(u8 type)
{
	return type < RAFT_MSG_TYPES && kinds[type].name ? &kinds[type] : NULL;
}

/* The name of @type in scenarios and traces, or "unknown". */
const char *raft_msg_name(enum raft_msg_type type)
{
	const struct raft_msg_kind *kind = raft_msg_kind((u8)type);

	return kind ? kind->name : "unknown";
}

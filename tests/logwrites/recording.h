/* SPDX-License-Identifier: GPL-2.0 */
/*
 * recording.h - a timeline of a node's disk writes and promises.
 *
 * A recording consists of two files from the node's machine.  The dm-log-writes log has the data of
 * each write and its FUA and flush flags.  The trace orders, on one clock ("counter"), the
 * submission and completion of each write and the messages of the node and its clients.
 * dm-log-writes alone does not show which writes were in flight together.
 */
#ifndef _LOGWRITES_RECORDING_H
#define _LOGWRITES_RECORDING_H

#include "raft_env.h"

#define SECTOR		512

/* Types of trace events.  The @names are members of struct step. */
enum step_kind {
	STEP_SUBMIT,		/* @write goes to the device */
	STEP_COMPLETE,		/* @write is done: durable if it is FUA */
	STEP_FLUSH,		/* a flush begins; it covers the writes completed so far */
	STEP_FLUSHED,		/* the flush ends; the writes that it covers are durable */
	STEP_TRY,		/* @name, of @value bytes, is about to be proposed */
	STEP_ACK,		/* a client was told that @name is at index @value */
	STEP_MATCH,		/* the node confirmed its log up to index @value */
	STEP_VOTE,		/* the node announced a vote for @node in term @value */
	STEP_TERM,		/* the node replied in term @value */
	STEP_TRUNCATE,		/* the log is about to be truncated from index @value */
	STEP_KINDS
};

/**
 * struct written - a write to the device
 * @pos: byte position
 * @len: bytes, a multiple of SECTOR; 0: a flush
 * @data: the bytes written
 * @fua: durable when it is complete
 * @flush: makes all writes durable that completed before its submission
 * @matched: the write was found in the trace
 */
struct written {
	u64 pos;
	u32 len;
	const u8 *data;
	bool fua;
	bool flush;
	bool matched;
};

/**
 * struct step - an event of the trace
 * @kind: enum step_kind
 * @node: node id; see enum step_kind
 * @line: line number in the trace, for messages
 * @value: length, index or term; see enum step_kind
 * @write: the write that is submitted or completed
 * @name: name of the command
 */
struct step {
	enum step_kind kind;
	u32 node;
	u32 line;
	u64 value;
	struct written *write;
	char *name;
};

/**
 * struct recording - the parsed write log and trace
 * @writes: the writes, in the order of the dm-log-writes log
 * @n_writes: length of @writes
 * @steps: the trace events, in time order
 * @n_steps: length of @steps
 * @end: highest end offset of any write
 */
struct recording {
	struct written *writes;
	u32 n_writes;
	struct step *steps;
	u32 n_steps;
	u64 end;
};

void recording_load(struct recording *rec, const char *log, const char *trace);
__attribute__((noreturn, format(printf, 1, 2)))
void recording_bad(const char *format, ...);

#endif /* _LOGWRITES_RECORDING_H */

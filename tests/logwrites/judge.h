/* SPDX-License-Identifier: GPL-2.0 */
/*
 * judge.h - tracks a node's promises, and checks a disk image against them.
 *
 * The verdict must never depend on how the image was produced.
 */
#ifndef _LOGWRITES_JUDGE_H
#define _LOGWRITES_JUDGE_H

#include "format/disk.h"
#include "recording.h"

struct command;
struct known;
struct seen;

/**
 * struct judge - the checker's state: the node's promises and the known entries
 * @image: contents of the disk
 * @size: size of @image in bytes
 * @now: number of the current step
 * @acked: highest index that was committed with this node in the quorum
 * @match: highest index that the node has reported as durable
 * @term: highest term in which the node sent a message
 * @vote: the node's vote in @term, or 0 if it announced none
 * @final: this is the pass over the final image, which identifies the committed entries
 * @laps: statistics: times that the log has wrapped around
 * @cut: statistics: entries dropped by compaction
 * @acks: statistics: acknowledged commands
 * @votes: statistics: terms with a vote
 * @truncations: statistics: log truncations
 *
 * @why: error message of the last failed check
 * @known: private: the entries found at each index
 * @n_known: private: length of @known
 * @first: private: index of the first entry in the final log, 0 if none
 * @first_chain: private: header CRC of the record before it
 * @seen: private: the records that were written
 * @n_seen: private: length of @seen
 * @commands: private: tree of the proposed commands, by name
 * @scan: private: recovery state
 * @buf: private: buffer for recovery
 */
struct judge {
	u8 *image;
	u64 size;
	u32 now;
	u64 acked;
	u64 match;
	u64 term;
	u32 vote;
	bool final;
	u32 laps;
	u64 cut;
	u32 acks;
	u32 votes;
	u32 truncations;
	char why[256];

	struct known **known;
	u64 n_known;
	u64 first;
	u32 first_chain;
	struct seen *seen;
	u32 n_seen;
	void *commands;
	struct raft_disk_scan scan;
	u8 buf[RAFT_DISK_BUF];
};

void judge_learn(struct judge *j, const struct step *s);
bool judge_step(struct judge *j, const struct step *s);
bool judge_image(struct judge *j);
bool judge_write(struct judge *j, u64 pos, u32 len);
void judge_trace_back(struct judge *j);

#endif /* _LOGWRITES_JUDGE_H */

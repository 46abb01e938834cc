// SPDX-License-Identifier: GPL-2.0
/*
 * snapshot.c - verifies and prints a snapshot file for raftdump(8).
 *
 * kmod/format/snapshot_head.c decodes the header, and the data is verified against the id in that
 * header.  raftdump must never write to the file.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "raftdump.h"
#include "offline.h"
#include "text.h"

/**
 * is_snapshot() - does a file start with a snapshot header?
 * @fd: the file
 * @size: size of the file
 *
 * Return: true if so, even if the snapshot is incomplete or damaged.
 */
bool is_snapshot(int fd, uint64_t size)
{
	u8 magic[sizeof(RAFT_SNAPSHOT_HEAD_MAGIC)];
	u32 i;

	for (i = 0; i < RAFT_SNAPSHOT_HEAD_COPIES; i++)
		if (size >= RAFT_SNAPSHOT_HEAD_BYTES &&
		    !raft_pread(fd, i * RAFT_SNAPSHOT_HEAD_COPY, magic, sizeof(magic)) &&
		    !memcmp(magic, RAFT_SNAPSHOT_HEAD_MAGIC, sizeof(magic)))
			return true;
	return false;
}

/* Print only the state machine's bytes, which follow the image. */
static int print_raw(void *ctx, u64 offset, const void *data, size_t len)
{
	const struct raft_snapshot_head *slot = ctx;

	return offset < slot->image || fwrite(data, 1, len, stdout) == len ? 0 : -EIO;
}

static const char *verdict(const struct raft_snapshot_head *slot, int err)
{
	if (err == -EPROTO)
		return "of another version";
	if (err == -EILSEQ)
		return "damaged";
	if (err)
		return "unreadable";
	return slot->state == RAFT_SLOT_COMPLETE ? "whole" : "incomplete";
}

static void print_json(const struct raft_snapshot_head *slot, int err)
{
	struct raft_json j;

	raft_json_init(&j, stdout);
	raft_json_open(&j, NULL, '{');
	raft_json_str(&j, "snapshot", verdict(slot, err));
	id_json(&j, "group_id", slot->group_id);
	raft_json_u64(&j, "node_id", slot->node_id);
	id_json(&j, "log_id", slot->log_id);
	raft_json_u64(&j, "generation", slot->generation);
	raft_json_u64(&j, "index", slot->of.index);
	raft_json_u64(&j, "term", slot->of.term);
	id_json(&j, "id", slot->of.id);
	raft_json_u64(&j, "bytes", slot->of.total);
	raft_json_u64(&j, "stored", slot->stored);
	raft_json_u64(&j, "image", slot->image);
	raft_json_close(&j, '}');
	raft_json_end(&j);
}

static void print_text(FILE *out, const struct raft_snapshot_head *slot, int err)
{
	if (slot->of.index)
		fprintf(out, "snapshot of index %" PRIu64 " term %" PRIu64
			", group %" PRIx64 " node %u, log id %" PRIx64
			", generation %" PRIu64 "\n%" PRIu64 " of %" PRIu64
			" bytes, id %" PRIx64 ", %" PRIu64
			" of the state machine behind %u\n",
			slot->of.index, slot->of.term, slot->group_id,
			slot->node_id, slot->log_id, slot->generation,
			slot->stored, slot->of.total, slot->of.id,
			slot->image ? slot->of.total - slot->image : 0,
			slot->image);
	fprintf(out, "%s\n", verdict(slot, err));
}

/**
 * snapshot_dump() - check a snapshot and print its description
 * @fd: a file for which is_snapshot() is true
 * @raw: write the state machine's bytes to stdout, and the rest to stderr
 * @json: print one JSON object
 *
 * Return: EXIT_*; EXIT_TORN if the snapshot is incomplete.
 */
int snapshot_dump(int fd, bool raw, bool json)
{
	struct raft_snapshot_head slot = { 0 };
	int err;

	err = offline_snapshot_head(fd, &slot);
	if (!err && slot.state == RAFT_SLOT_COMPLETE)
		err = offline_snapshot_read(fd, &slot, raw ? print_raw : NULL, &slot, NULL);
	if (json)
		print_json(&slot, err);
	else
		print_text(raw ? stderr : stdout, &slot, err);
	if (fflush(stdout) || ferror(stdout)) {
		perror("raftdump: stdout");
		return EXIT_TROUBLE;
	}
	if (err == -EPROTO)
		return EXIT_NOT_A_LOG;
	if (err)
		return err == -EILSEQ ? EXIT_DAMAGED : EXIT_TROUBLE;
	return slot.state == RAFT_SLOT_COMPLETE ? EXIT_CLEAN : EXIT_TORN;
}

// SPDX-License-Identifier: GPL-2.0
/*
 * stamp.c - makes a log or snapshot file look as if another version had written it.
 *
 *   module-stamp FILE OFFSET VALUE
 *	writes 32 bits into both copies of the header, and fixes their checksums
 *
 * A log's superblock and a snapshot file's header use the same offsets for their two copies, and
 * for the version, features and checksum.
 */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "format/disk.h"
#include "format/snapshot_head.h"

static_assert(sizeof(struct raft_snapshot_head_le) == sizeof(struct raft_disk_super_le));
static_assert(offsetof(struct raft_snapshot_head_le, crc) ==
	      offsetof(struct raft_disk_super_le, crc));
static_assert(offsetof(struct raft_snapshot_head_le, version) ==
	      offsetof(struct raft_disk_super_le, version));
static_assert(offsetof(struct raft_snapshot_head_le, incompat) ==
	      offsetof(struct raft_disk_super_le, incompat));

static int stamp(int fd, off_t at, size_t offset, u32 value)
{
	u8 head[sizeof(struct raft_snapshot_head_le)];
	__le32 le = cpu_to_le32(value), crc;

	if (pread(fd, head, sizeof(head), at) != sizeof(head))
		return 1;
	memcpy(head + offset, &le, sizeof(le));
	crc = cpu_to_le32(~crc32c(~0u, head, sizeof(head) - sizeof(crc)));
	memcpy(head + sizeof(head) - sizeof(crc), &crc, sizeof(crc));
	return pwrite(fd, head, sizeof(head), at) != sizeof(head);
}

int main(int argc, char **argv)
{
	size_t offset = argc == 4 ? strtoul(argv[2], NULL, 0) : 0;
	int fd, i;

	if (!offset || offset > sizeof(struct raft_snapshot_head_le) - 8) {
		fprintf(stderr, "module-stamp: see the top of stamp.c\n");
		return 2;
	}
	fd = open(argv[1], O_RDWR | O_CLOEXEC);
	for (i = 0; fd >= 0 && i < RAFT_SNAPSHOT_HEAD_COPIES; i++)
		if (stamp(fd, i * RAFT_SNAPSHOT_HEAD_COPY, offset,
			  (u32)strtoul(argv[3], NULL, 0)))
			break;
	if (i == RAFT_SNAPSHOT_HEAD_COPIES && !fsync(fd))
		return 0;
	perror(argv[1]);
	return 1;
}

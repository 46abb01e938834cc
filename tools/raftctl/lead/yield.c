// SPDX-License-Identifier: GPL-2.0
/*
 * yield.c - how raftctl down asks the keeper to end the program, although its node still leads.
 *
 * Each side locks one byte of the keeper's lock file, and tests the other side's byte.  A lock ends
 * with its process, so a command that fails or is killed leaves no request behind.  These locks are
 * independent of the flock(2) that excludes other keepers.
 */
#include "node.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

enum byte { REQUEST, CLAIM };

static int byte_lock(int fd, enum byte byte, short type)
{
	struct flock lock = { .l_type = type, .l_start = byte, .l_len = 1 };

	return fcntl(fd, F_OFD_SETLK, &lock);
}

static bool byte_is_locked(int fd, enum byte byte)
{
	struct flock lock = { .l_type = F_WRLCK, .l_start = byte, .l_len = 1 };

	return !fcntl(fd, F_OFD_GETLK, &lock) && lock.l_type != F_UNLCK;
}

/*
 * Ask the keeper and the guard to treat the lease as ended, until the returned file is closed.
 * Returns a negative errno on failure.
 */
int lead_yield_ask(const struct lead_node *node)
{
	const struct raft_ioc_status *st = &node->snap.st;
	char path[PATH_MAX];
	int fd = open(lead_node_file(st->name, st->node_id, "lead", path), O_RDONLY | O_CLOEXEC);
	int ret = fd < 0 || byte_lock(fd, REQUEST, F_RDLCK) ? -errno : fd;

	if (ret < 0 && fd >= 0)
		close(fd);
	return ret;
}

bool lead_yield_is_asked(const struct lead_node *node)
{
	return byte_is_locked(node->lock, REQUEST);
}

/* The keeper says whether it has yet to release a claim for a program. */
void lead_yield_note_claim(const struct lead_node *node, bool has_claim)
{
	byte_lock(node->lock, CLAIM, has_claim ? F_RDLCK : F_UNLCK);
}

bool lead_yield_has_claim(const struct lead_node *node)
{
	return byte_is_locked(node->lock, CLAIM);
}

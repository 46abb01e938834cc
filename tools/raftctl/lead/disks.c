// SPDX-License-Identifier: GPL-2.0
/*
 * disks.c - /run/raft/NAME.NODE.disks, the list of the disks that the program has used.
 *
 * The list exists from just before the program starts until the service is gone.  Only the keeper
 * writes it.  The guard, the next keeper and other commands read it.  It is an array of fixed size
 * whose entries never move, so a reader misses none, and an addition needs no space in /run.
 */
#include "node.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

struct disk_list {
	struct lead_disk slot[RAFT_DISKS_MAX];
};

static char *list_path(const struct lead_node *node, char path[PATH_MAX])
{
	return lead_node_file(node->snap.st.name, node->snap.st.node_id, "disks", path);
}

static void list_read(const struct lead_node *node, struct disk_list *list)
{
	char path[PATH_MAX];
	int fd = open(list_path(node, path), O_RDONLY | O_CLOEXEC);

	if (fd < 0 || read(fd, list, sizeof(*list)) != sizeof(*list))
		*list = (struct disk_list) { };
	if (fd >= 0)
		close(fd);
}

static void list_write(const struct lead_node *node, const struct disk_list *list)
{
	char path[PATH_MAX];
	int fd = open(list_path(node, path), O_WRONLY | O_CREAT | O_CLOEXEC, 0644);

	if (fd < 0 || write(fd, list, sizeof(*list)) != sizeof(*list))
		lead_tell("%s: %s: a move will not wait for the program's disks", path,
			  strerror(errno));
	if (fd >= 0)
		close(fd);
}

/* A disk that was removed takes no more writes, and its number may now belong to another. */
static bool still_exists(const struct lead_disk *disk)
{
	return disk->id.dev && disk->sequence == lead_block_sequence(disk->id.dev);
}

void lead_disks_create(const struct lead_node *node)
{
	list_write(node, &(struct disk_list) { });
}

/* Has a program started on this node, whose end no keeper has seen? */
bool lead_disks_are_listed(const struct lead_node *node)
{
	char path[PATH_MAX];

	return !access(list_path(node, path), F_OK);
}

void lead_disks_add(const struct lead_node *node, struct raft_ioc_disk id)
{
	struct lead_disk disk = { id, lead_block_sequence(id.dev) }, *unused = NULL;
	struct disk_list list;

	if (!disk.sequence)
		return;
	list_read(node, &list);
	for (size_t i = 0; i < RAFT_DISKS_MAX; i++)
		if (!memcmp(&list.slot[i], &disk, sizeof(disk)))
			return;
	for (size_t i = 0; i < RAFT_DISKS_MAX && !unused; i++)
		if (!still_exists(&list.slot[i]))
			unused = &list.slot[i];
	if (!unused) {
		lead_tell("the program uses over %d disks: a move will not wait for the others",
			  RAFT_DISKS_MAX);
		return;
	}
	*unused = disk;
	list_write(node, &list);
}

static bool has_need(const struct lead_disk *disk, enum lead_disk_need need)
{
	if (need == LEAD_DISK_IDLE)
		return disk->id.flags != LEAD_DISK_NO_URING;
	return disk->id.flags & (RAFT_DISK_RAW | LEAD_DISK_NO_URING);
}

/* Fill @own with the listed disks that have @need and still exist, except the host's mounts. */
void lead_disks_read(const struct lead_node *node, enum lead_disk_need need,
		     struct raft_ioc_disks *own)
{
	struct lead_devices of_host = { };
	struct disk_list list;

	*own = (struct raft_ioc_disks) { };
	list_read(node, &list);
	/* The slots fill from the first. */
	if (list.slot[0].id.dev)
		lead_mounts_of_host(&of_host);
	for (const struct lead_disk *d = list.slot; d < list.slot + RAFT_DISKS_MAX; d++)
		if (has_need(d, need) && still_exists(d) && !lead_devices_have(&of_host, d->id.dev))
			own->disks[own->n_disks++] = d->id;
	free(of_host.all);
}

void lead_disks_delete(const struct lead_node *node)
{
	char path[PATH_MAX];

	unlink(list_path(node, path));
}

// SPDX-License-Identifier: GPL-2.0 OR MIT
/*
 * test_group.c - the nodes of a group in memory: replication, elections and faults.
 */
#include "test.h"

#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/sendfile.h>

#define for_each_node(g, node) \
	for (struct rko_test_node *node = (g)->nodes + 1; node <= (g)->nodes + (g)->n_nodes; node++)

/* Lock the group.  Recover the mutex if a test has killed the process that held it. */
void rko_test_lock(struct rko_test_group *g)
{
	if (pthread_mutex_lock(&g->lock) == EOWNERDEAD)
		pthread_mutex_consistent(&g->lock);
}

/*
 * Append an entry with room for @len bytes.  read() skips the entry until the caller sets
 * record.len.  Returns NULL if the log is full.
 */
struct rko_test_entry *rko_test_append(struct rko_test_group *g, size_t len)
{
	struct rko_test_entry *entry = (void *)(g->bytes + g->used);
	size_t size = roundup(sizeof(*entry) + len, 8);

	if (g->last + 1 == RKO_TEST_ENTRIES || size > RKO_TEST_BYTES - g->used)
		return NULL;
	g->used += size;
	entry->record.size = sizeof(entry->record) + sizeof(entry->session);
	entry->record.index = g->last + 1;
	entry->record.term = g->term;
	g->entries[g->last + 1] = entry;
	g->last++;
	return entry;
}

/*
 * Wake the programs on @node.  A write to the eventfd wakes the replicas.  Clients wait only for
 * EPOLLOUT, which an eventfd signals when it is read.
 */
void rko_test_wake(const struct rko_test_group *g, const struct rko_test_node *node)
{
	eventfd_t count;

	eventfd_write(node->event_fd, 1);
	if (g->clients.exist)
		eventfd_read(node->event_fd, &count);
}

/* Bring the connected nodes up to date, and wake all programs. */
void rko_test_replicate(struct rko_test_group *g)
{
	for_each_node(g, node) {
		node->leader = rko_test_has(node, RAFTKO_TEST_CUT) ? 0 : g->leader;
		if (rko_test_is_connected(node)) {
			node->term = g->term;
			node->applied = g->last;
			node->decided = node->serial;
		}
		rko_test_wake(g, node);
	}
}

int rko_test_copy(int to, int from)
{
	off_t offset = 0;
	ssize_t len;

	do
		len = sendfile(to, from, &offset, 1 << 30);
	while (len > 0);
	return len || ftruncate(to, offset) || lseek(to, 0, SEEK_SET) ? -errno : 0;
}

/* Make the file @fd the snapshot of @node. */
int rko_test_install(struct rko_test_node *node, int fd, uint64_t index)
{
	int error;

	if (index <= node->snapshot)
		return -EEXIST;
	/* All entries are still in memory, so a node whose copy fails can do without a snapshot. */
	node->snapshot = 0;
	lseek(node->snapshot_fd, 0, SEEK_SET);
	error = rko_test_copy(node->snapshot_fd, fd);
	if (!error)
		node->snapshot = index;
	return error;
}

/* Elect @candidate.  If it is 0, keep the leader if possible.  Without a quorum, no node leads. */
static void elect(struct rko_test_group *g, uint32_t candidate)
{
	uint32_t reachable = 0, first = 0;

	for_each_node(g, node) {
		if (rko_test_has(node, RAFTKO_TEST_CUT))
			continue;
		reachable++;
		first = first ?: node - g->nodes;
	}
	if (reachable <= g->n_nodes / 2) {
		g->leader = 0;
	} else if (candidate || !g->leader || rko_test_has(&g->nodes[g->leader], RAFTKO_TEST_CUT)) {
		g->leader = candidate ?: first;
		g->term++;
		rko_test_append(g, 0);
	}
	rko_test_replicate(g);
}

static void heal(struct rko_test_group *g, struct rko_test_node *node)
{
	node->faults = 0;
	for_each_node(g, other)
		if (other->snapshot > node->applied)
			rko_test_install(node, other->snapshot_fd, other->snapshot);
}

int raftko_test_inject(struct raftko_test *t, unsigned int id, enum raftko_test_event event)
{
	struct rko_test_group *g = t->group;
	int error = 0;

	if (!id || id > g->n_nodes || (unsigned int)event > RAFTKO_TEST_LEAD)
		return -EINVAL;
	rko_test_lock(g);
	if (event == RAFTKO_TEST_HEAL)
		heal(g, &g->nodes[id]);
	else if (event != RAFTKO_TEST_LEAD)
		g->nodes[id].faults |= 1 << event;
	else if (!g->nodes[id].leader)
		error = -ENOLINK;
	if (!error)
		elect(g, event == RAFTKO_TEST_LEAD ? id : 0);
	pthread_mutex_unlock(&g->lock);
	return error;
}

static int group_init(struct rko_test_group *g, unsigned int nodes)
{
	pthread_mutexattr_t shared;

	pthread_mutexattr_init(&shared);
	pthread_mutexattr_setpshared(&shared, PTHREAD_PROCESS_SHARED);
	pthread_mutexattr_setrobust(&shared, PTHREAD_MUTEX_ROBUST);
	pthread_mutex_init(&g->lock, &shared);
	pthread_mutexattr_destroy(&shared);
	while (g->n_nodes < nodes) {
		struct rko_test_node *node = &g->nodes[++g->n_nodes];

		node->event_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
		node->snapshot_fd = memfd_create("raftko-snapshot", MFD_CLOEXEC);
		if (node->event_fd < 0 || node->snapshot_fd < 0)
			return -errno;
	}
	if (getrandom(&g->history, sizeof(g->history), 0) < 0)
		return -errno;
	elect(g, 1);
	return 0;
}

int raftko_test_create(struct raftko_test **out, unsigned int nodes)
{
	struct raftko_test *t;
	int error;

	*out = NULL;
	if (!nodes || nodes > RAFTKO_MEMBERS_MAX)
		return -EINVAL;
	t = malloc(sizeof(*t));
	if (!t)
		return -ENOMEM;
	atomic_init(&t->references, 1);
	t->group = mmap(NULL, sizeof(*t->group), PROT_READ | PROT_WRITE,
			MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
	if (t->group == MAP_FAILED) {
		free(t);
		return -ENOMEM;
	}
	error = group_init(t->group, nodes);
	if (error)
		raftko_test_destroy(t);
	else
		*out = t;
	return error;
}

void raftko_test_destroy(struct raftko_test *t)
{
	if (!t || --t->references)
		return;
	for_each_node(t->group, node) {
		close(node->event_fd);
		close(node->snapshot_fd);
	}
	munmap(t->group, sizeof(*t->group));
	free(t);
}

// SPDX-License-Identifier: GPL-2.0
/*
 * shutdown.c - ends a service's program before its node stops, and forgets the service afterwards.
 */
#include "keeper.h"

#include <poll.h>
#include <unistd.h>

#define NAP_MS		100
/* How long raftctl down waits beyond --stop, because an unmount writes all dirty pages. */
#define UNMOUNT_MS	30000
/* How long it then waits for the release of the claim, which cannot commit without a majority. */
#define RELEASE_MS	2000

/*
 * Wait for the program that the keeper was asked to end.  Only a program has a list of disks: a
 * check or a hook of a standby is no reason to wait.  Returns an exit code.
 */
static int program_await(struct lead_node *node)
{
	struct lead_record record = { };
	uint64_t kill_at;

	lead_record_read(&node->snap.st, &record);
	kill_at = lead_clock() + (record.traits.stop_ms + LEAD_LEASE_MS_MAX) * RAFT_NS_PER_MS;
	while (lead_disks_are_listed(node) && lead_has_remains(node)) {
		if (lead_clock() >= kill_at + UNMOUNT_MS * RAFT_NS_PER_MS)
			return lead_remains_refuse(node,
						   ".  The node keeps running.  Use raftctl down --force only if nothing of the service can write");
		/* Keeper and guard have killed it by now, unless they are frozen or dead. */
		if (lead_clock() >= kill_at) {
			lead_cgroup_kill(node);
			lead_remains_report(node);
		}
		poll(NULL, 0, NAP_MS);
	}
	return CTL_OK;
}

/**
 * ctl_service_end() - end the service's program on a node that is about to stop
 * @fd: the device, attached to the node and open for writing
 * @request: set to an open file, or -1.  No program starts until the caller closes that file
 *
 * A stopped node could not make the next leader wait for a program that does not end.
 *
 * Return: CTL_OK if no program remains, or an exit code after printing an error.
 */
int ctl_service_end(int fd, int *request)
{
	struct lead_node node = { .fd = fd };
	int code = ctl_snapshot(fd, NULL, &node.snap);

	*request = -1;
	if (code)
		return code;
	node.lock = lead_yield_ask(&node);
	if (node.lock < 0 && !lead_disks_are_listed(&node))
		return CTL_OK;
	if (node.lock < 0) {
		ctl_warn("%s: cannot ask raftctl lead to end its program: %s", node.snap.st.name,
			 strerror(-node.lock));
		return CTL_FAILED;
	}
	*request = node.lock;
	code = program_await(&node);
	/* Without the release, the next leader would wait as long as after a crash. */
	for (int ms = 0; !code && ms < RELEASE_MS && lead_yield_has_claim(&node); ms += NAP_MS)
		poll(NULL, 0, NAP_MS);
	return code;
}

/* A new group with this name must inherit no failure history, disks or maintenance marker. */
void ctl_service_forget(const char *name, uint32_t id)
{
	char path[PATH_MAX];

	lead_record_delete(name, id);
	unlink(lead_node_file(name, id, "disks", path));
	snprintf(path, sizeof(path), CTL_MAINTENANCE, name);
	unlink(path);
}

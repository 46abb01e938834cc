// SPDX-License-Identifier: GPL-2.0
/*
 * read.c - the read barrier.
 */
#include "log.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#define POLL_US		50000

/*
 * Wait until this node knows that it is a member. A node with a new log learns that from the
 * leader. Give up if no leader contacts it within an election timeout, unless the node knows that
 * it has lost its log. Returns the rest of @timeout_ms, or 0 on failure.
 */
static uint32_t membership_wait(int fd, uint32_t timeout_ms)
{
	uint64_t since = raft_clock_ns(), ms;
	struct raft_ioc_status st;

	while (!raft_ioc_status(fd, &st, NULL) && !(st.state & RAFT_STATUS_REMOVED)) {
		ms = (raft_clock_ns() - since) / RAFT_NS_PER_MS;
		timeout_ms = timeout_ms ?: st.propose_timeout_ms;
		if (ms >= timeout_ms)
			break;
		if (st.state & RAFT_STATUS_MEMBER)
			return timeout_ms - ms;
		if (!st.leader && !(st.state & RAFT_STATUS_LOST) && ms >= st.election_timeout_ms)
			break;
		usleep(POLL_US);
	}
	return 0;
}

/* Like raft_ioc_read(), but also works on a node whose log is new. */
int ctl_barrier(int fd, uint32_t flags, uint32_t timeout_ms, uint64_t *index)
{
	int ret = raft_ioc_read(fd, flags, timeout_ms, index);

	if (ret != -ENOTCONN)
		return ret;
	timeout_ms = membership_wait(fd, timeout_ms);
	return timeout_ms ? raft_ioc_read(fd, flags, timeout_ms, index) : ret;
}

static int ctl_read(int argc, char **argv)
{
	uint32_t timeout_ms = 0, flags = 0;
	const char *group = NULL;
	int c, fd, code, ret;
	uint64_t index;

	while ((c = ctl_getopt(argc, argv)) != -1) {
		if (c == 'g')
			group = optarg;
		else if (c == 'l')
			flags = RAFT_READ_LEASE;
		else if (c != 't' ||
			 ctl_ms_parse("--timeout", optarg, &timeout_ms))
			return CTL_USAGE;
	}
	if (ctl_group_arg(argc, argv, &group))
		return CTL_USAGE;
	code = ctl_attach(group, O_RDONLY, &fd);
	if (code)
		return code;
	ret = ctl_barrier(fd, flags, timeout_ms, &index);
	close(fd);
	if (ret)
		return ctl_fail(RAFT_OP_BARRIER, ret, group, NULL);
	printf("%llu\n", (unsigned long long)index);
	return CTL_OK;
}

const struct ctl_command ctl_read_command = {
	.name = "read",
	.run = ctl_read,
	.args = "[NAME] [--lease] [--timeout T]",
	.help = "read barrier: wait for all acknowledged commands",
	.options = (const struct ctl_option[]) {
		CTL_GROUP_OPTION,
		{ 'l', "-l, --lease", NULL, "the leader may answer by its lease" },
		{ 't', "-t, --timeout", "T", "default the propose timeout of the group" },
		{ }
	},
};

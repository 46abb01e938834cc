// SPDX-License-Identifier: GPL-2.0
/*
 * wait.c - wait for a leader or for an index.
 */
#include "status.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#define LOOK_MS	2000	/* interval between checks of why there is no leader */

struct wait_args {
	const char *group;
	uint32_t timeout_ms;
};

static int options_read(int argc, char **argv, struct wait_args *args)
{
	int c;

	args->group = NULL;
	args->timeout_ms = RAFT_WAIT_FOREVER;
	while ((c = ctl_getopt(argc, argv)) != -1) {
		if (c == 'g')
			args->group = optarg;
		else if (c != 't' ||
			 ctl_ms_parse("--timeout", optarg, &args->timeout_ms))
			return CTL_USAGE;
	}
	return CTL_OK;
}

/*
 * The explanation that was last printed, kept to avoid repeating it.  Durations are left out,
 * because they differ at every poll.
 */
struct told {
	char quorum[CTL_VOTERS_LEN];
	const char *words[RAFT_NODES_MAX];
};

/* Explain why there is no leader, unless the explanation is still the same. */
static void waiting_tell(int fd, struct told *told)
{
	struct ctl_snapshot snap;
	struct told now = { };
	struct ctl_health h;
	unsigned int i;

	if (raft_ioc_status(fd, &snap.st, snap.peers) || snap.st.leader)
		return;
	if (!ctl_quorum(&snap, now.quorum, sizeof(now.quorum)))
		strcpy(now.quorum, "this node is not a member yet");
	for (i = 0; i < snap.st.n_peers; i++) {
		ctl_health_now(&snap, i, &h);
		now.words[i] = h.word;
	}
	if (!memcmp(&now, told, sizeof(now)))
		return;
	*told = now;
	ctl_warn("%s: waiting for a leader: %s", snap.st.name, now.quorum);
	ctl_causes_print(stderr, &snap);
}

static int leader_wait(int fd, uint32_t timeout_ms, struct raft_ioc_wait *result)
{
	struct told told = { };
	uint32_t left = timeout_ms, ms;
	int ret;

	do {
		ms = left < LOOK_MS ? left : LOOK_MS;
		ret = ctl_wait(fd, RAFT_WAIT_LEADER, 0, ms, result);
		if (ret != -ETIMEDOUT)
			return ret;
		waiting_tell(fd, &told);
		if (timeout_ms != RAFT_WAIT_FOREVER)
			left -= ms;
	} while (left);
	return ret;
}

static int group_wait(const struct wait_args *args, uint32_t what,
		      uint64_t value, struct raft_ioc_wait *result)
{
	int fd, code, ret;

	code = ctl_attach(args->group, O_RDONLY, &fd);
	if (code)
		return code;
	if (what == RAFT_WAIT_LEADER)
		ret = leader_wait(fd, args->timeout_ms, result);
	else
		ret = ctl_wait(fd, what, value, args->timeout_ms, result);
	close(fd);
	return ret ? ctl_fail(RAFT_OP_WAIT, ret, args->group, NULL) : CTL_OK;
}

static int ctl_wait_leader(int argc, char **argv)
{
	struct raft_ioc_wait result;
	struct wait_args args;
	int code;

	if (options_read(argc, argv, &args) ||
	    ctl_group_arg(argc, argv, &args.group))
		return CTL_USAGE;
	code = group_wait(&args, RAFT_WAIT_LEADER, 0, &result);
	if (!code)
		printf("%u\n", result.leader);
	return code;
}

static int ctl_wait_applied(int argc, char **argv)
{
	struct raft_ioc_wait result;
	struct wait_args args;
	uint64_t index;

	if (options_read(argc, argv, &args))
		return CTL_USAGE;
	if (argc - optind == 2 && !args.group)
		args.group = argv[optind++];
	if (optind + 1 != argc)
		return ctl_usage("wait-applied: expected one INDEX");
	if (ctl_u64_parse("INDEX", argv[optind], 0, UINT64_MAX, &index))
		return CTL_USAGE;
	return group_wait(&args, RAFT_WAIT_APPLIED, index, &result);
}

static const struct ctl_option options[] = {
	CTL_GROUP_OPTION,
	{ 't', "-t, --timeout", "T", "default: no timeout" },
	{ }
};

const struct ctl_command ctl_wait_leader_command = {
	.name = "wait-leader",
	.run = ctl_wait_leader,
	.args = "[NAME] [--timeout T]",
	.help = "wait until a leader is known, print its id",
	.options = options,
};

const struct ctl_command ctl_wait_applied_command = {
	.name = "wait-applied",
	.run = ctl_wait_applied,
	.args = "[NAME] INDEX [--timeout T]",
	.help = "wait until this node has applied an index",
	.options = options,
};

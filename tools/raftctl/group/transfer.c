// SPDX-License-Identifier: GPL-2.0
/*
 * transfer.c - transfers leadership to another node.
 */
#include "group.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#define PATIENCE_MS_MAX	10000
#define HEIR_MS		50
#define HEIR_MS_MAX	1000
#define HOLD_MS_MAX	60000	/* see RAFT_FIT_HOLD */

/*
 * How long to wait for a leadership transfer. The wait is capped because the kernel gives up only
 * after an election timeout, which may be as long as an hour.
 */
static uint32_t patience_ms(const struct raft_ioc_status *st)
{
	if (st->election_timeout_ms > PATIENCE_MS_MAX / 2 - 500)
		return PATIENCE_MS_MAX;
	return 2 * st->election_timeout_ms + 1000;
}

static int ctl_transfer(int argc, char **argv)
{
	struct raft_ioc_transfer result;
	const char *group = NULL;
	uint32_t timeout_ms = 0;
	uint64_t target = 0;
	int c, fd, code, ret;

	while ((c = ctl_getopt(argc, argv)) != -1) {
		if (c == 'g')
			group = optarg;
		else if (c != 't' ||
			 ctl_ms_parse("--timeout", optarg, &timeout_ms))
			return CTL_USAGE;
	}
	/* A single argument is a node id if it starts with a digit, and otherwise a group. */
	if (optind < argc && !group &&
	    (optind + 1 < argc || !isdigit((unsigned char)*argv[optind])))
		group = argv[optind++];
	if (optind < argc &&
	    ctl_u64_parse("ID", argv[optind++], 1, UINT32_MAX, &target))
		return CTL_USAGE;
	if (optind < argc)
		return ctl_usage("unexpected argument \"%s\", expected one ID at most",
				 argv[optind]);
	code = ctl_attach(group, O_RDWR, &fd);
	if (code)
		return code;
	ret = raft_ioc_transfer(fd, target, timeout_ms, &result);
	close(fd);
	if (ret)
		return ctl_outcome(RAFT_OP_TRANSFER, result.outcome, ret, group);
	ctl_changed();
	printf("%u\n", result.leader);
	return CTL_OK;
}

static bool has_heir(const struct ctl_snapshot *snap)
{
	const struct raft_ioc_peer *p;

	for (p = snap->peers; p < snap->peers + snap->st.n_peers; p++)
		if (!(p->flags & (RAFT_PEER_SELF | RAFT_MEMBER_LEARNER |
				  RAFT_MEMBER_WITNESS | RAFT_MEMBER_GONE)))
			return true;
	return false;
}

/* Retry briefly, because a new leader does not know yet which followers are up to date. */
static int transfer_soon(int fd, uint32_t timeout_ms, struct raft_ioc_transfer *result)
{
	int ret, tries = HEIR_MS_MAX / HEIR_MS;

	while ((ret = raft_ioc_transfer(fd, 0, timeout_ms, result)) == -EAGAIN && tries--)
		usleep(HEIR_MS * 1000);
	return ret;
}

/*
 * Is the leader delaying a transfer on purpose, for example while the --pre-down hook of raftctl
 * lead runs? A leader keeps its lease during such a delay.
 */
static bool is_held(const struct raft_ioc_status *st)
{
	return st->role == RAFT_ROLE_LEADER && st->transferring && st->lease_left_ns;
}

/* If the leader is delaying a transfer, wait for it. Returns true if leadership then moved. */
static bool held_transfer_succeeds(int fd)
{
	int tries = HOLD_MS_MAX / HEIR_MS;
	struct ctl_snapshot snap;

	if (raft_ioc_status(fd, &snap.st, snap.peers) || !is_held(&snap.st))
		return false;
	do
		usleep(HEIR_MS * 1000);
	while (!raft_ioc_status(fd, &snap.st, snap.peers) && snap.st.transferring && tries--);
	return snap.st.role != RAFT_ROLE_LEADER;
}

/**
 * ctl_hand_over() - if this node is the leader, transfer leadership to the best follower
 * @group: name of the group, NULL for the only one
 *
 * Called before a stop, so that the other nodes need not wait for an election timeout. Warns if the
 * transfer fails, and is silent if there is nothing to transfer.
 *
 * Return: false if the transfer has failed.
 */
bool ctl_hand_over(const char *group)
{
	struct raft_ioc_transfer result;
	struct ctl_snapshot snap;
	const char *text = NULL;
	int fd, ret;

	fd = raft_ioc_open(O_RDWR);
	if (fd < 0)
		return true;
	ret = raft_ioc_attach(fd, group);
	if (!ret)
		ret = raft_ioc_status(fd, &snap.st, snap.peers);
	if (ret || snap.st.failed || snap.st.role != RAFT_ROLE_LEADER ||
	    !has_heir(&snap))
		goto out;
	ret = transfer_soon(fd, patience_ms(&snap.st), &result);
	if (ret == -ETIMEDOUT && held_transfer_succeeds(fd))
		goto out;
	text = ret ? raft_ioc_outcome(RAFT_OP_TRANSFER, result.outcome, ret) :
		     NULL;
	if (text)
		ctl_warn("%s: no other node took over: %s", snap.st.name, text);
out:
	close(fd);
	return !text;
}

const struct ctl_command ctl_transfer_command = {
	.name = "transfer",
	.run = ctl_transfer,
	.args = "[NAME] [ID] [--timeout T]",
	.help = "make another node the leader, and print who leads",
	.options = (const struct ctl_option[]) {
		CTL_GROUP_OPTION,
		{ 't', "-t, --timeout", "T", "default the propose timeout of the group" },
		{ }
	},
};

// SPDX-License-Identifier: GPL-2.0
/*
 * down.c - raftctl down and stop: end the service's program on this node, and then stop the node.
 */
#include "group.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "../lead/lead.h"

struct down_options {
	bool transfer;
	bool force;
};

static bool is_fenced(const char *group)
{
	int fd = raft_ioc_open(O_RDONLY);
	bool armed;

	if (fd < 0)
		return false;
	armed = !raft_ioc_attach(fd, group) && raft_ioc_fence_token(fd);
	close(fd);
	return armed;
}

/* Stop this node of @group (NULL: the only group), even beside a service.  Returns an exit code. */
static int node_stop(const char *group, bool transfer)
{
	int fd, ret;

	fd = raft_ioc_open(O_RDWR);
	if (fd < 0)
		return ctl_fail(RAFT_OP_OPEN, fd, group, NULL);
	/*
	 * The kernel refuses to stop a node whose fence (the reboot timer of raftctl lead) is
	 * armed. Skip the transfer then, because it would cause a needless failover of the service.
	 */
	if (transfer && !is_fenced(group))
		ctl_hand_over(group);
	ret = ctl_place_stop(fd, group);
	close(fd);
	if (!ret)
		return CTL_OK;
	return ctl_fail(group || ret == -EBUSY ? RAFT_OP_STOP : RAFT_OP_STATUS, ret, group, NULL);
}

/*
 * Hand over first, because --pre-down runs only while the keeper still uses its lease.  A preferred
 * node may lead again by the time that its program has ended, so node_stop() hands over once more.
 */
static int orderly_down(int fd, const char *group, bool transfer)
{
	int code, request;

	transfer = transfer && ctl_hand_over(group);
	code = ctl_service_end(fd, &request) ?: node_stop(group, transfer && request >= 0);
	if (request >= 0)
		close(request);
	return code;
}

/* No group can have this name, and the kernel checks the caller's privileges first. */
static bool may_stop(int fd)
{
	return raft_ioc_stop(fd, "/") != -EPERM;
}

/* Stop @group (NULL: the only group).  @arg is a struct down_options. */
static int group_down(const char *group, void *arg)
{
	const struct down_options *opt = arg;
	int code, fd = raft_ioc_open(O_RDWR);

	if (fd < 0)
		return ctl_fail(RAFT_OP_OPEN, fd, group, NULL);
	/* If the kernel will refuse the stop, node_stop() says why, and the program goes on. */
	if (opt->force || !may_stop(fd) || raft_ioc_attach(fd, group) || raft_ioc_fence_token(fd))
		code = node_stop(group, opt->transfer);
	else
		code = orderly_down(fd, group, opt->transfer);
	close(fd);
	return code;
}

/* Stop @group as raftctl down does, for any other command.  Returns an exit code. */
int ctl_down(const char *group, bool transfer)
{
	return group_down(group, &(struct down_options) { .transfer = transfer });
}

enum { OPT_NO_TRANSFER = 256 };

static int ctl_stop(int argc, char **argv)
{
	struct down_options opt = { .transfer = true };
	const char *group = NULL;
	char name[RAFT_NAME_LEN];
	bool all = false;
	int c;

	while ((c = ctl_getopt(argc, argv)) != -1) {
		if (c == 'g')
			group = optarg;
		else if (c == OPT_NO_TRANSFER)
			opt.transfer = false;
		else if (c == 'f')
			opt.force = true;
		else if (c == 'a')
			all = true;
		else
			return CTL_USAGE;
	}
	if (ctl_group_arg(argc, argv, &group))
		return CTL_USAGE;
	if (group && raft_conf_name(group, name))
		return ctl_usage("%s: \"%s\" is not a valid group name", argv[0],
				 group);
	if (group && all)
		return ctl_usage("%s: expected one of %s and --all", argv[0], group);
	if (!all)
		return group_down(group ? name : NULL, &opt);
	/* In this order, a group that finishes its start meanwhile is either named or stopped. */
	ctl_not_stopped_tell();
	return ctl_each_group(group_down, &opt);
}

static const struct ctl_option options[] = {
	CTL_GROUP_OPTION,
	{ 'a', "--all", NULL, "all groups of this network namespace" },
	{ OPT_NO_TRANSFER, "--no-transfer", NULL, "a leader does not hand over first" },
	{ 'f', "--force", NULL, "do not wait until the program of raftctl lead has ended" },
	{ }
};

const struct ctl_command ctl_down_command = {
	.name = "down",
	.run = ctl_stop,
	.args = "[NAME|FILE|--all] [--no-transfer] [--force]",
	.help = "stop a group at this node; a leader hands over first",
	.options = options,
};

const struct ctl_command ctl_stop_command = {
	.name = "stop",
	.run = ctl_stop,
	.args = "[NAME|FILE|--all] [--no-transfer] [--force]",
	.help = "the same as down",
	.options = options,
};

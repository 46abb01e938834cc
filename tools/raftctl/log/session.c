// SPDX-License-Identifier: GPL-2.0
/*
 * session.c - opens client sessions for safe retries, and reports a state machine's applied index.
 */
#include "log.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static int ctl_session(int argc, char **argv)
{
	const char *group = NULL;
	uint32_t timeout_ms = 0;
	int c, fd, code, ret;
	uint64_t client;

	while ((c = ctl_getopt(argc, argv)) != -1) {
		if (c == 'g')
			group = optarg;
		else if (c != 't' ||
			 ctl_ms_parse("--timeout", optarg, &timeout_ms))
			return CTL_USAGE;
	}
	if (ctl_group_arg(argc, argv, &group))
		return CTL_USAGE;
	code = ctl_attach(group, O_RDWR, &fd);
	if (code)
		return code;
	ret = raft_ioc_session(fd, timeout_ms, &client);
	close(fd);
	if (ret)
		return ctl_fail(RAFT_OP_PROPOSE, ret, group, NULL);
	ctl_changed();
	printf("%llu\n", (unsigned long long)client);
	return CTL_OK;
}

/* Read one byte beyond the limit, so that the kernel rejects an oversized result. */
static int result_read(const char *path, char buf[RAFT_RESULT_MAX + 1],
		       size_t *len)
{
	FILE *in = strcmp(path, "-") ? fopen(path, "re") : stdin;
	bool bad;

	if (!in) {
		ctl_warn("%s: %s", path, strerror(errno));
		return CTL_FAILED;
	}
	*len = fread(buf, 1, RAFT_RESULT_MAX + 1, in);
	bad = ferror(in);
	if (bad)
		ctl_warn("%s: %s", path, strerror(errno));
	if (in != stdin)
		fclose(in);
	return bad ? CTL_FAILED : CTL_OK;
}

static int ctl_applied(int argc, char **argv)
{
	const char *group = NULL, *path = NULL;
	char buf[RAFT_RESULT_MAX + 1];
	int c, fd, code, ret;
	uint64_t index;
	size_t len = 0;

	while ((c = ctl_getopt(argc, argv)) != -1) {
		if (c == 'g')
			group = optarg;
		else if (c == 'r')
			path = optarg;
		else
			return CTL_USAGE;
	}
	if (argc - optind == 2 && !group)
		group = argv[optind++];
	if (optind + 1 != argc)
		return ctl_usage("applied: expected one INDEX");
	if (ctl_u64_parse("INDEX", argv[optind], 1, UINT64_MAX, &index))
		return CTL_USAGE;
	code = path ? result_read(path, buf, &len) : CTL_OK;
	if (!code)
		code = ctl_attach(group, O_RDWR, &fd);
	if (code)
		return code;
	ret = raft_ioc_applied(fd, index, path ? buf : NULL, len);
	close(fd);
	return ret ? ctl_fail(RAFT_OP_APPLIED, ret, group, NULL) : CTL_OK;
}

const struct ctl_command ctl_session_command = {
	.name = "session",
	.run = ctl_session,
	.args = "[NAME] [--timeout T]",
	.help = "open a session for safe retries, and print its id",
	.options = (const struct ctl_option[]) {
		CTL_GROUP_OPTION,
		{ 't', "-t, --timeout", "T", "default the propose timeout of the group" },
		{ }
	},
};

const struct ctl_command ctl_applied_command = {
	.name = "applied",
	.run = ctl_applied,
	.args = "[NAME] INDEX [--result FILE|-]",
	.help = "report a state machine's applied index",
	.options = (const struct ctl_option[]) {
		CTL_GROUP_OPTION,
		{ 'r', "--result", "FILE", "that command's result; -: stdin" },
		{ 'r', "-r", "FILE", NULL },
		{ }
	},
};

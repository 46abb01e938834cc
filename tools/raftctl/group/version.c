// SPDX-License-Identifier: GPL-2.0
/*
 * version.c - the versions of raftctl, of the loaded module and of the installed module.
 */
#include "group.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static bool first_line(FILE *in, int (*end)(FILE *), char line[CTL_VERSION_LEN])
{
	bool found = in && fgets(line, CTL_VERSION_LEN, in);

	line[found ? strcspn(line, "\n") : 0] = '\0';
	if (in)
		end(in);
	return *line;
}

/* Get the version of the module that modprobe would load.  Returns false if there is none. */
bool ctl_module_installed(char version[CTL_VERSION_LEN])
{
	/* Run in /, because modinfo would prefer a local file named "raft". */
	static const char command[] =
		"cd / && PATH=$PATH:/usr/sbin:/sbin modinfo -F version raft 2>/dev/null";

	return first_line(popen(command, "re"), pclose, version);
}

static void interface_print(void)
{
	int fd = raft_ioc_open(O_RDONLY);
	struct raft_ioc_features f;

	if (fd < 0)
		return;
	if (!raft_ioc_features(fd, &f))
		printf("module: interface version %u, features 0x%llx, up to %u bytes, %u nodes\n",
		       f.api_version, (unsigned long long)f.features, f.command_max, f.nodes_max);
	close(fd);
}

/* raftctl --version.  Scripts read the first two lines, and look for the word "module". */
int ctl_version(void)
{
	char loaded[CTL_VERSION_LEN], installed[CTL_VERSION_LEN];

	printf("raftctl %s, interface version %u\n", RAFT_VERSION, RAFT_API_VERSION);
	interface_print();
	if (first_line(fopen("/sys/module/raft/version", "re"), fclose, loaded))
		printf("raft.ko %s is loaded\n", loaded);
	if (ctl_module_installed(installed) && strcmp(installed, loaded))
		printf("raft.ko %s is installed, but not loaded%s\n", installed,
		       *loaded ? ": stop all groups, rmmod raft, and start them" : "");
	return CTL_OK;
}

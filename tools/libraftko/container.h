/* SPDX-License-Identifier: GPL-2.0 OR MIT */
/*
 * container.h - why a process in a container finds no device or no group.  raftctl uses it too.
 */
#ifndef _RAFTKO_CONTAINER_H
#define _RAFTKO_CONTAINER_H

#include <errno.h>
#include <stdbool.h>
#include <unistd.h>

#define RKO_NETWORK_HINT \
	"this is not the host's network namespace: a container needs it to see the host's groups"

static inline bool rko_module_is_loaded(void)
{
	return !access("/sys/module/raft", F_OK);
}

/* The first sysctl exists in every network namespace, and the second only in the host's. */
static inline bool rko_network_is_private(void)
{
	return !access("/proc/sys/net/core/somaxconn", F_OK) &&
	       access("/proc/sys/net/core/netdev_max_backlog", F_OK);
}

/* Explain the negative @error of opening /dev/raft.  NULL if a container is no likely cause. */
static inline const char *rko_device_hint(int error)
{
	if (error == -EPERM)
		return "a device policy forbids /dev/raft: a container needs --device /dev/raft";
	if (!rko_module_is_loaded())
		return NULL;
	if (error == -ENOENT)
		return "no device, but the module is loaded: a container needs --device /dev/raft";
	if (error == -ENODEV || error == -ENXIO)
		return "/dev/raft is stale: restart a container after the module was reloaded";
	return NULL;
}

#endif /* _RAFTKO_CONTAINER_H */

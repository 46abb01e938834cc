/* SPDX-License-Identifier: GPL-2.0 */
/*
 * core_env.h - the host's environment for the cluster of kmod/tests/core_cluster.h.
 */
#ifndef _RAFT_CORE_ENV_H
#define _RAFT_CORE_ENV_H

#include <stdio.h>
#include <stdlib.h>

#include "tests/core_cluster.h"

#define MAX_ALLOCS	4096

static void *allocs[MAX_ALLOCS];
static int n_allocs;

static void *core_env_alloc(struct raft_case_env *env, size_t bytes)
{
	void *p = calloc(1, bytes);

	(void)env;
	if (!p || n_allocs == MAX_ALLOCS)
		abort();
	allocs[n_allocs++] = p;
	return p;
}

static void *core_env_payload(struct raft_case_env *env)
{
	return core_env_alloc(env, RAFT_CONFIG_BYTES);
}

/* Return the environment for the case @name. This frees the memory of the previous case. */
static struct raft_case_env *core_env(const char *name)
{
	static struct raft_case_env env = {
		.alloc = core_env_alloc,
		.payload = core_env_payload,
	};

	while (n_allocs)
		free(allocs[--n_allocs]);
	env.ctx = (void *)name;
	return &env;
}

#endif /* _RAFT_CORE_ENV_H */

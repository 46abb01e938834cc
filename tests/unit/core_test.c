// SPDX-License-Identifier: GPL-2.0
/*
 * core_test.c - runs the cases of kmod/tests/core_cases.h on the host. TAP.
 *
 * An argument selects the cases whose names contain it.
 */
#include "core_env.h"
#include "tests/core_cases.h"

int main(int argc, char **argv)
{
	size_t i, n = 0;

	for (i = 0; i < ARRAY_SIZE(raft_cases); i++) {
		if (argc > 1 && !strstr(raft_cases[i].name, argv[1]))
			continue;
		raft_cases[i].run(core_env(raft_cases[i].name));
		printf("ok %zu - %s\n", ++n, raft_cases[i].name);
	}
	printf("1..%zu\n", n);
	return !n;
}

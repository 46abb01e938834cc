// SPDX-License-Identifier: GPL-2.0
/*
 * mutant.c - activates the mutant that $RAFT_MUTANT names in a unit test.
 */
#include <stdlib.h>

#include "raft_env.h"

char *raft_mutant;

__attribute__((constructor)) static void mutant_set(void)
{
	raft_mutant = getenv("RAFT_MUTANT");
}

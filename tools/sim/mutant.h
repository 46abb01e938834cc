/* SPDX-License-Identifier: GPL-2.0 */
/*
 * mutant.h - the commands of raft-sim-mutants.
 */
#ifndef _SIM_MUTANT_H
#define _SIM_MUTANT_H

#include "raft_env.h"

int sim_hunt_command(int argc, char **argv);
bool sim_mutant_set(const char *name);

#endif /* _SIM_MUTANT_H */

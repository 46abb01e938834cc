/* SPDX-License-Identifier: GPL-2.0 */
/*
 * run.h - runs that follow a script: scenarios, and the measurement of links.
 */
#ifndef _SIM_RUN_H
#define _SIM_RUN_H

#include "../world/world.h"

/* cond.c: conditions of scenarios */
bool sim_cond(struct sim *s, const struct scn_cond *c, char *got, size_t size);

/* How to run a scenario. */
struct sim_how {
	u64 seed;		/* overrides the scenario's seed, unless 0 */
	u64 window;		/* as in struct sim */
	bool trace;
	bool strict;		/* each fault must change the run */
	bool quiet;		/* print nothing at all */
	const char *html;	/* path of the HTML page to write, or NULL */
};

/* run.c */
bool sim_run_scenario(const struct scenario *scn, const struct sim_how *how);
struct sim_course sim_run_course(const struct scenario *scn, const struct sim_how *how);

/* command.c, links.c: the commands */
int sim_run_command(int argc, char **argv);
int sim_run_file(const char *file, const struct sim_how *how);
int sim_links_command(int argc, char **argv);

/* strict.c */
bool sim_faults_strike(const struct scenario *scn, const struct sim_how *how);

#endif /* _SIM_RUN_H */

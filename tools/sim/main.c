// SPDX-License-Identifier: GPL-2.0
/*
 * main.c - the command line of raft-sim.
 */
#include <stdlib.h>

#include "fuzz/fuzz.h"
#include "mutant.h"
#include "run/run.h"

static const struct {
	const char *name;
	int (*run)(int argc, char **argv);
	const char *help;
} commands[] = {
	{ "run", sim_run_command,
	  "run [--strict] [--trace] [--html PAGE] [--seed N] [--window N] FILE...\n"
	  "        run scenarios; ok FILE, or FILE:LINE: expected ..., got ...\n"
	  "        --html PAGE: draw the run of one, for a browser\n"
	  "        --strict: fail if a fault has no effect\n"
	  "        --window N: with the newest N entries of each log in memory" },
	{ "fuzz", sim_fuzz_command,
	  "fuzz --seeds A..B [--jobs N] [--max-actions N] [--trace]\n"
	  "     [--history FILE] [--history-alone]\n"
	  "        random clusters and faults, one for each seed" },
	{ "cliffs", sim_cliffs_command,
	  "cliffs A..B [--trace]\n"
	  "        for each seed, compare the performance of two similar runs" },
	{ "links", sim_links_command,
	  "links [NETWORK...]\n"
	  "        throughput on various networks, beside a model of TCP" },
#ifdef RAFT_MUTANTS
	{ "hunt", sim_hunt_command,
	  "hunt [NAME...] [-- FILE...]\n"
	  "        find the mutants" },
#endif
};

static int usage(FILE *to)
{
	size_t i;

	fprintf(to, "usage: raft-sim COMMAND, raft-sim-mutants [--mutant NAME] COMMAND\n\n");
	for (i = 0; i < ARRAY_SIZE(commands); i++)
		fprintf(to, "  %s\n", commands[i].help);
	return to == stdout ? 0 : 2;
}

int main(int argc, char **argv)
{
	size_t i;

#ifdef RAFT_MUTANTS
	if (argc > 2 && !strcmp(argv[1], "--mutant")) {
		if (!sim_mutant_set(argv[2])) {
			fprintf(stderr, "no mutant '%s'\n", argv[2]);
			return 2;
		}
		argc -= 2;
		argv += 2;
	}
#endif
	if (argc < 2)
		return usage(stderr);
	if (!strcmp(argv[1], "--help") || !strcmp(argv[1], "help"))
		return usage(stdout);
	for (i = 0; i < ARRAY_SIZE(commands); i++)
		if (!strcmp(argv[1], commands[i].name))
			return commands[i].run(argc - 2, argv + 2);
	fprintf(stderr, "unknown command '%s'\n", argv[1]);
	return usage(stderr);
}

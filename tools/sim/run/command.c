// SPDX-License-Identifier: GPL-2.0
/*
 * command.c - raft-sim run: its options and files.
 */
#include <stdlib.h>

#include "run.h"

/**
 * sim_run_file() - run one scenario
 * @file: path of the scenario
 * @how: how to run it
 *
 * Return: 0 if the scenario passes, else 1.
 */
int sim_run_file(const char *file, const struct sim_how *how)
{
	struct scenario scn;
	bool ok = false;

	if (!scenario_load(&scn, file))
		ok = sim_run_scenario(&scn, how) && (!how->strict || sim_faults_strike(&scn, how));
	else if (!how->quiet)
		printf("%s\n", scn.error);
	scenario_free(&scn);
	if (ok && !how->quiet)
		printf("ok %s\n", file);
	return !ok;
}

/**
 * sim_run_command() - raft-sim run [OPTION...] FILE...
 * @argc: number of words after "run"
 * @argv: the words
 *
 * Return: 0 if all scenarios pass, 1 if one does not, 2 for wrong usage.
 */
int sim_run_command(int argc, char **argv)
{
	struct sim_how how = { .window = U64_MAX };
	int i, bad = 0;

	for (i = 0; i < argc && !strncmp(argv[i], "--", 2); i++) {
		if (!strcmp(argv[i], "--trace"))
			how.trace = true;
		else if (!strcmp(argv[i], "--strict"))
			how.strict = true;
		else if (!strcmp(argv[i], "--html") && i + 1 < argc)
			how.html = argv[++i];
		else if (!strcmp(argv[i], "--seed") && i + 1 < argc)
			how.seed = strtoull(argv[++i], NULL, 0);
		else if (!strcmp(argv[i], "--window") && i + 1 < argc)
			how.window = strtoull(argv[++i], NULL, 0);
		else
			break;
	}
	if (i == argc || !strncmp(argv[i], "--", 2)) {
		fprintf(stderr,
			"usage: raft-sim run [--strict] [--trace] [--html PAGE] [--seed N] [--window N] FILE...\n");
		return 2;
	}
	if (how.html && i + 1 < argc) {
		fprintf(stderr, "a page shows one run, but %d files are named\n", argc - i);
		return 2;
	}
	for (; i < argc; i++) {
		bad |= sim_run_file(argv[i], &how);
		fflush(stdout);
	}
	return bad;
}

// SPDX-License-Identifier: GPL-2.0
/*
 * mutant.c - mutation testing: checks that the simulator detects deliberate bugs.
 *
 * Only raft-sim-mutants includes this file. Its core contains the mutants of tests/mutants/, which
 * are enabled one at a time. The invariants, a scenario or the fuzzer's liveness phase must detect
 * each mutant.
 */
#include <glob.h>
#include <stdlib.h>
#include <time.h>

#include "fuzz/fuzz.h"
#include "mutant.h"
#include "run/run.h"

char *raft_mutant;

/**
 * struct mutant - a deliberate bug that the simulator must detect
 * @name: name in tests/mutants
 * @seeds: number of fuzzer seeds to try if no scenario detects the mutant
 * @mode: the mode of the fuzzer whose seeds must find it, or SIM_ANY
 * @visible: clients can observe the bug, so the linearizability check (history.c) must also detect
 *     it unaided, within @seeds seeds
 * @what: description
 */
struct mutant {
	char *name;
	u32 seeds;
	enum sim_mode mode;
	bool visible;
	const char *what;
};

static const struct mutant mutants[] = {
#include "mutants.h"
};

/**
 * sim_mutant_set() - switch one mutant on
 * @name: its name, NULL for none
 *
 * Return: false if there is none of that name.
 */
bool sim_mutant_set(const char *name)
{
	size_t i;

	raft_mutant = NULL;
	if (!name)
		return true;
	for (i = 0; i < ARRAY_SIZE(mutants); i++)
		if (!strcmp(mutants[i].name, name))
			raft_mutant = mutants[i].name;
	return raft_mutant;
}

struct timed_file {
	const char *path;
	clock_t cost;
};

static int by_cost(const void *a, const void *b)
{
	const struct timed_file *x = a, *y = b;

	return (x->cost > y->cost) - (x->cost < y->cost);
}

/*
 * Find the first scenario that fails with the mutant: first with all entries in memory, then with
 * none.  Returns "" if all pass.
 */
static void hunt_scenarios(const struct timed_file *files, size_t n, char *by, size_t size)
{
	struct sim_how how = { .quiet = true };
	size_t i;

	by[0] = '\0';
	for (i = 0; i < 2 * n && !by[0]; i++) {
		how.window = i < n ? U64_MAX : 0;
		if (sim_run_file(files[i % n].path, &how))
			snprintf(by, size, "%s%s", files[i % n].path,
				 i < n ? "" : " (nothing in memory)");
	}
}

/* Try the network scenarios. They are slow, and meet their deadlines only without eviction. */
static void hunt_network(char *by, size_t size)
{
	struct sim_how how = { .window = U64_MAX, .quiet = true };
	char *enabled = raft_mutant;
	glob_t files = { 0 };
	size_t i;

	by[0] = '\0';
	glob("tests/scenarios/network/*.scn", 0, NULL, &files);
	for (i = 0; i < files.gl_pathc && !by[0]; i++) {
		if (!sim_run_file(files.gl_pathv[i], &how))
			continue;
		raft_mutant = NULL;
		if (!sim_run_file(files.gl_pathv[i], &how))
			snprintf(by, size, "%s", files.gl_pathv[i]);
		raft_mutant = enabled;
	}
	globfree(&files);
}

/* Does @seed pass without the mutant? Otherwise its failure proves nothing. */
static bool holds_without(u32 seed, const struct sim_life *life)
{
	char *enabled = raft_mutant;
	struct sim_count count = { 0 };
	char why[512];
	bool holds;

	raft_mutant = NULL;
	holds = sim_fuzz_seed(seed, life, why, sizeof(why), &count);
	raft_mutant = enabled;
	return holds;
}

static void hunt_seeds(u32 seeds, enum sim_mode mode, bool alone, char *by,
		       size_t size)
{
	struct sim_life life = {
		.mode = mode,
		.max_actions = U32_MAX,
		.history_alone = alone,
	};
	struct sim_count count = { 0 };
	char why[512];
	u32 seed;

	by[0] = '\0';
	for (seed = 1; seed <= seeds && !by[0]; seed++)
		if (!sim_fuzz_seed(seed, &life, why, sizeof(why), &count) &&
		    (!alone || !strncmp(why, "history", 7)) &&
		    holds_without(seed, &life))
			snprintf(by, size, "seed %u: %s", seed, why);
}

static bool hunt(const struct mutant *m, const struct timed_file *files, size_t n_files, u32 n)
{
	char scenario[600], seed[600] = "", alone[600] = "";
	bool good;

	sim_mutant_set(m->name);
	if (m->seeds)
		hunt_scenarios(files, n_files, scenario, sizeof(scenario));
	else
		hunt_network(scenario, sizeof(scenario));
	if (!scenario[0] || m->mode)
		hunt_seeds(m->seeds, m->mode, false, seed, sizeof(seed));
	if (m->visible)
		hunt_seeds(m->seeds, SIM_ANY, true, alone, sizeof(alone));
	good = ((scenario[0] && !m->mode) || seed[0]) &&
	       (alone[0] || !m->visible);
	sim_mutant_set(NULL);
	printf("%s %u - %s", good ? "ok" : "not ok", n, m->name);
	if (scenario[0] || seed[0])
		printf(" found by %s%s%s", scenario,
		       scenario[0] && seed[0] ? " and " : "", seed);
	else
		printf(": %s: not found by %zu scenarios and %u seeds", m->what,
		       n_files, m->seeds);
	if (m->visible)
		printf("; by its clients alone: %s", alone[0] ? alone : "not");
	putchar('\n');
	fflush(stdout);
	return good;
}

/**
 * sim_hunt_command() - raft-sim-mutants hunt [NAME...] [-- FILE...]
 * @argc: number of words after "hunt"
 * @argv: names of mutants (all if none), "--", scenarios
 *
 * Prints TAP. A scenario that fails without any mutant is reported as a failure and then skipped.
 *
 * Return: 0 if every mutant is found, else 1; 2 for wrong usage.
 */
int sim_hunt_command(int argc, char **argv)
{
	int names = 0, first, bad = 0, i;
	struct sim_how how = { .window = U64_MAX, .quiet = true };
	struct sim_how bare = { .quiet = true };
	struct timed_file *files = calloc(argc + 1, sizeof(*files));
	size_t k, n_files = 0;
	u32 n = 0;

	if (!files)
		return 2;
	while (names < argc && strcmp(argv[names], "--"))
		names++;
	first = names + 1;
	for (i = first; i < argc; i++) {
		clock_t began = clock();

		if (sim_run_file(argv[i], &how) ||
		    sim_run_file(argv[i], &bare)) {
			printf("not ok - %s fails without any mutant\n",
			       argv[i]);
			bad = 1;
			continue;
		}
		files[n_files++] = (struct timed_file){ argv[i], clock() - began };
	}
	/* A few long scenarios take most of the time, and most mutants fail a short one. */
	qsort(files, n_files, sizeof(*files), by_cost);
	printf("1..%zu\n", names ? (size_t)names : ARRAY_SIZE(mutants));
	for (k = 0; k < ARRAY_SIZE(mutants); k++) {
		for (i = 0; i < names; i++)
			if (!strcmp(argv[i], mutants[k].name))
				break;
		if (!names || i < names)
			bad |= !hunt(&mutants[k], files, n_files, ++n);
	}
	if (names && n < (u32)names) {
		printf("not ok - %d of %d names are of no mutant\n",
		       names - n, names);
		bad = 1;
	}
	free(files);
	return bad;
}

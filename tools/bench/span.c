// SPDX-License-Identifier: GPL-2.0
/*
 * span.c - the machine's CPU time between the first two lines that a shell command prints.
 *
 *	bench-span NAME COMMAND -n COUNT [--json]
 *
 * The report divides that time by COUNT. It is for loads that cannot use pace.c themselves.
 */
#include "bench.h"

#include <err.h>
#include <sched.h>
#include <stdio.h>

static void await_line(FILE *from, const char *command)
{
	char line[256];

	if (!fgets(line, sizeof(line), from))
		errx(1, "this has ended too early: %s", command);
}

int main(int argc, char **argv)
{
	const struct sched_param urgent = { .sched_priority = sched_get_priority_max(SCHED_FIFO) };
	struct bench_args args = { .threads = 1 };
	static struct bench_result result;
	struct bench_pace pace;
	FILE *from;

	if (bench_options_read(argc, argv, &args) || !args.target || !args.count || args.warm_up)
		errx(2, "usage: see the top of span.c");
	/* Each line must preempt the command, or the command would run on before it is noticed. */
	if (sched_setscheduler(0, SCHED_FIFO | SCHED_RESET_ON_FORK, &urgent))
		err(1, "cannot get real-time priority");
	from = popen(args.target, "re");
	if (!from)
		err(1, "%s", args.target);
	await_line(from, args.target);
	bench_pace_start(&pace, &args);
	await_line(from, args.target);
	bench_pace_end(&pace, &result);
	if (pclose(from))
		errx(1, "this has failed: %s", args.target);
	raft_hist_add_many(&result.hist, result.elapsed_ns / args.count, args.count);
	bench_report(&args, &result);
	return 0;
}

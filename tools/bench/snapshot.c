// SPDX-License-Identifier: GPL-2.0
/*
 * snapshot.c - takes one snapshot through libraftko, as fast as a state machine can write it.
 *
 *	bench-snapshot GROUP MIB
 */
#include <err.h>
#include <raftko.h>
#include <stdlib.h>

static int apply(void *mib, const struct raftko_command *c, FILE *result)
{
	(void)mib;
	(void)c;
	(void)result;
	return 0;
}

static int save(void *mib, FILE *out)
{
	static char block[1 << 20];

	for (int i = 0; i < atoi(mib); i++)
		fwrite(block, sizeof(block), 1, out);
	return 0;
}

static int load(void *mib, FILE *in)
{
	(void)mib;
	(void)in;
	return 0;
}

int main(int argc, char **argv)
{
	const struct raftko_machine machine = { sizeof(machine), "bench", apply, save, load };
	struct raftko *r;

	if (argc != 3)
		errx(2, "usage: bench-snapshot GROUP MIB");
	if (!raftko_open(&r, argv[1], &machine, argv[2])) {
		raftko_snapshot(r);
		raftko_run(r);
	}
	errx(1, "%s", raftko_why(r));
}

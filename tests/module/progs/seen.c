// SPDX-License-Identifier: GPL-2.0
/*
 * seen.c - a state machine that remembers the number with which each command begins.
 *
 *   module-seen GROUP
 *
 * The numbers form a little-endian bitmap.  The command "?K" returns its K-th page, in hex.
 */
#include <err.h>
#include <errno.h>
#include <stdlib.h>

#include "../../../tools/libraftko/raftko.h"

#define PAGE	2048
#define PAGES	16

static unsigned char seen[PAGES * PAGE];

static int apply(void *state, const struct raftko_command *c, FILE *result)
{
	size_t n = strtoul(c->data, NULL, 10) % (8 * sizeof(seen));

	seen[n / 8] |= 1 << n % 8;
	if (c->data[0] != '?')
		return 0;
	n = strtoul(c->data + 1, NULL, 10) % PAGES;
	for (size_t i = 0; i < PAGE; i++)
		fprintf(result, "%02x", ((unsigned char *)state)[n * PAGE + i]);
	return 0;
}

static int save(void *state, FILE *out)
{
	return fwrite(state, sizeof(seen), 1, out) == 1 ? 0 : -EIO;
}

static int load(void *state, FILE *in)
{
	return fread(state, sizeof(seen), 1, in) == 1 ? 0 : -EBADMSG;
}

int main(int argc, char **argv)
{
	const struct raftko_machine machine = {
		.size = sizeof(machine), .name = "seen", .apply = apply, .save = save, .load = load,
	};
	struct raftko *r;

	if (argc != 2)
		errx(2, "usage: module-seen GROUP");
	if (!raftko_open(&r, argv[1], &machine, seen))
		raftko_run(r);
	errx(1, "%s", raftko_why(r));
}

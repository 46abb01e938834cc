// SPDX-License-Identifier: GPL-2.0 OR MIT
/*
 * total.c GROUP - a replicated counter.  A command is a number; its result is the new total.
 *
 *	cc total.c -o total $(pkg-config --cflags --libs raftko) && ./total demo
 */
#include <err.h>
#include <errno.h>
#include <stdlib.h>
#include <raftko.h>

static int apply(void *state, const struct raftko_command *c, FILE *result)
{
	long long *total = state, number, sum;
	char *end;

	errno = 0;
	number = strtoll(c->data, &end, 10);
	if (errno || c->len > 31 || end == c->data || end + (*end == '\n') != c->data + c->len ||
	    __builtin_add_overflow(*total, number, &sum))
		fputs("not a number, or too large\n", result);
	else
		fprintf(result, "%lld\n", *total = sum);
	return 0;
}

static int save(void *state, FILE *out)
{
	fprintf(out, "%lld\n", *(long long *)state);
	return 0;
}

static int load(void *state, FILE *in)
{
	return fscanf(in, "%lld", (long long *)state) == 1 ? 0 : -EBADMSG;
}

int main(int argc, char **argv)
{
	const struct raftko_machine machine = {
		sizeof(machine), "total", apply, save, load,
		.flags = RAFTKO_LOAD_RAW,	/* only to take over from total_ioctl.c */
	};
	long long total = 0;
	struct raftko *r;

	if (!raftko_open(&r, argc > 1 ? argv[1] : NULL, &machine, &total))
		raftko_run(r);
	errx(1, "%s", raftko_why(r));
}

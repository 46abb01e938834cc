// SPDX-License-Identifier: GPL-2.0
/*
 * typo.c - finds the command or option that a mistyped word was meant to be.
 */
#include "common.h"

#include <ctype.h>
#include <string.h>
#include <sys/param.h>

#define WORD_MAX	32

const char *ctl_command_name;

/* Count the insertions, deletions, substitutions and transpositions that turn @a into @b. */
static size_t edit_distance(const char *a, size_t n, const char *b, size_t m)
{
	size_t d[WORD_MAX + 1][WORD_MAX + 1], i, j;

	for (i = 0; i <= n; i++) {
		for (j = 0; j <= m; j++) {
			if (!i || !j) {
				d[i][j] = i + j;
				continue;
			}
			d[i][j] = MIN(MIN(d[i - 1][j], d[i][j - 1]) + 1, d[i - 1][j - 1] +
				      (tolower((unsigned char)a[i - 1]) != b[j - 1]));
			if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1])
				d[i][j] = MIN(d[i][j], d[i - 2][j - 2] + 1);
		}
	}
	return d[n][m];
}

/* Keep @candidate if it is the closest match so far to the typed word, up to any '='. */
void ctl_guess_try(struct ctl_guess *guess, const char *candidate)
{
	size_t n = strcspn(guess->typed, "="), m = strlen(candidate), distance;

	if (n > WORD_MAX || m > WORD_MAX)
		return;
	distance = edit_distance(guess->typed, n, candidate, m);
	if (n > 2 && !strncmp(guess->typed, candidate, n))
		distance = MIN(distance, 1);
	/* Allow fewer edits in a short word, where two edits would match unrelated words. */
	if (distance > (n > 5 ? 2 : n > 1) || (guess->best && distance >= guess->distance))
		return;
	guess->best = candidate;
	guess->distance = distance;
}

static void option_advise(const char *word, const struct option *options)
{
	struct ctl_guess guess = { .typed = word + strspn(word, "-") };
	const struct option *o;

	/* optopt is 0 only after an unknown long option. */
	for (o = options; !optopt && o->name; o++)
		ctl_guess_try(&guess, o->name);
	if (guess.best)
		ctl_warn("did you mean --%s?  raftctl help %s lists the options", guess.best,
			 ctl_command_name);
	else
		ctl_warn("raftctl help %s lists the options", ctl_command_name);
}

/* Like getopt_long(3), but an error names the program and the command, and gives advice. */
int ctl_getopt(int argc, char **argv, const char *brief, const struct option *options)
{
	char *first = argv[0], prefix[sizeof("raftctl: ") + WORD_MAX];
	int c;

	snprintf(prefix, sizeof(prefix), "raftctl: %s", ctl_command_name);
	argv[0] = prefix;
	c = getopt_long(argc, argv, brief, options, NULL);
	argv[0] = first;
	if (c == '?' && opterr)
		option_advise(argv[optind - 1], options);
	return c;
}

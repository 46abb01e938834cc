// SPDX-License-Identifier: GPL-2.0
/*
 * typo.c - finds the command or option that a mistyped word was meant to be.
 */
#include "common.h"

#include <ctype.h>
#include <string.h>
#include <sys/param.h>

#define WORD_MAX	32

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

// SPDX-License-Identifier: GPL-2.0
/*
 * options.c - parses a command's options and prints its help, from one array of struct ctl_option.
 */
#include "common.h"

#include <assert.h>
#include <string.h>

#define OPTIONS_MAX	32	/* of one command */
#define HELP_COLUMN	22	/* where descriptions start */
#define HELP_WIDTH	80

const struct ctl_command *ctl_running;

/* The long name of @o without its dashes, or NULL if it has only a letter. */
const char *ctl_option_name(const struct ctl_option *o)
{
	const char *dashes = strstr(o->names, "--");

	return dashes ? dashes + 2 : NULL;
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
			 ctl_running->name);
	else
		ctl_warn("raftctl help %s lists the options", ctl_running->name);
}

/*
 * Like getopt_long(3) with the options of the running command.  An error names the program and the
 * command, and gives advice.
 */
int ctl_getopt(int argc, char **argv)
{
	char letters[2 * OPTIONS_MAX + 2], *end = letters;
	struct option table[OPTIONS_MAX + 1] = { }, *row = table;
	char *first = argv[0], prefix[64];
	int c;

	end += sprintf(end, "%s", ctl_running->options_first ? "+" : "");
	for (const struct ctl_option *o = ctl_running->options; o && o->names; o++) {
		assert(o - ctl_running->options < OPTIONS_MAX);
		if (!o->id)
			continue;
		if (o->names[1] != '-')
			end += sprintf(end, "%c%s", o->names[1], o->arg ? ":" : "");
		if (ctl_option_name(o))
			*row++ = (struct option) {
				.name = ctl_option_name(o),
				.has_arg = o->arg ? required_argument : no_argument,
				.val = o->id,
			};
	}
	snprintf(prefix, sizeof(prefix), "raftctl: %s", ctl_running->name);
	argv[0] = prefix;
	c = getopt_long(argc, argv, letters, table, NULL);
	argv[0] = first;
	if (c == '?' && opterr)
		option_advise(argv[optind - 1], table);
	return c;
}

/* Print a description.  The current line already has @column characters. */
static void description_print(int column, const char *text)
{
	if (column + 2 > HELP_COLUMN) {
		putchar('\n');
		column = 0;
	}
	printf("%*s", HELP_COLUMN - column, "");
	for (; *text; text++)
		printf("%c%*s", *text, *text == '\n' ? HELP_COLUMN : 0, "");
	putchar('\n');
}

/* Print the help of a command.  Returns CTL_OK. */
int ctl_help(const struct ctl_command *c)
{
	char label[HELP_WIDTH];
	int column = 0, len;

	printf("Usage: raftctl %s %s\n%s.\n", c->name, c->args, c->help);
	if (!c->options)
		return CTL_OK;
	putchar('\n');
	if (c->print_args)
		c->print_args(stdout);
	for (const struct ctl_option *o = c->options; o->names; o++) {
		if (!o->help)
			continue;
		len = snprintf(label, sizeof(label), "%s%s%s", o->names, o->arg ? " " : "",
			       o->arg ?: "");
		if (column + 1 + len >= HELP_WIDTH) {
			putchar('\n');
			column = 0;
		}
		column += printf("%s%s", column ? " " : "  ", label);
		if (!strcmp(o->help, CTL_AS_NEXT)) {
			column += printf(",");
		} else {
			description_print(column, o->help);
			column = 0;
		}
	}
	return CTL_OK;
}

// SPDX-License-Identifier: GPL-2.0
/*
 * terminal.c - colours and line wrapping, for the pages of status and top on a terminal.
 */
#include "status.h"

#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#define INDENT		11	/* column of the text after a status label */
#define TABLE_HEAD	"  NODE "

/* Is stdout a terminal that understands escape sequences? */
bool ctl_terminal(void)
{
	const char *term = getenv("TERM");

	return isatty(STDOUT_FILENO) && term && *term && strcmp(term, "dumb");
}

/* The escape sequence that starts @style.  CTL_STYLE_END ends it. */
const char *ctl_style(enum ctl_style style)
{
	if (style == CTL_BAD && !getenv("NO_COLOR"))
		return "\033[1;31m";
	return style == CTL_PLAIN ? "" : "\033[1m";
}

/*
 * Return how many bytes of @text fit on a line of @width columns, breaking between words.  If there
 * is no place to break, return the whole length.
 */
int ctl_wrap(const char *text, int width)
{
	const char *end;
	int len = strlen(text);

	if (width <= 0 || len <= width)
		return len;
	end = memrchr(text, ' ', width + 1);
	return end && end != text ? end - text : len;
}

static void styled_print(enum ctl_style style, int indent, const char *text, int len)
{
	printf("%*s%s%.*s%s\n", indent, "", ctl_style(style), len, text,
	       style == CTL_PLAIN ? "" : CTL_STYLE_END);
}

static void wrapped_print(enum ctl_style style, const char *text, int width)
{
	int indent = 0, len;

	do {
		len = ctl_wrap(text, width - indent);
		styled_print(style, indent, text, len);
		text += len + strspn(text + len, " ");
		indent = INDENT;
	} while (*text);
}

/* A label in capitals marks a problem.  A line without a label continues the previous one. */
static enum ctl_style style_of(const char *line, enum ctl_style previous)
{
	size_t indent = strspn(line, " ");

	if (indent > 2)
		return previous;
	/*
	 * Leave notes and the unindented heading plain.  Scripts match the heading even on a
	 * terminal, so it must have no escape sequences.
	 */
	if (!indent || !strncmp(line, "  NOTE ", 7))
		return CTL_PLAIN;
	return strspn(line + indent, "ABCDEFGHIJKLMNOPQRSTUVWXYZ") > 1 ? CTL_BAD : CTL_PLAIN;
}

/*
 * Return the width at which to cut off the member table on a narrow terminal.  Only the columns
 * after MATCH, which a leader prints, may be dropped.  INT_MAX means that nothing is cut.
 */
static int table_width(const char *head, int width)
{
	const char *match = strstr(head, "MATCH");
	int len = ctl_wrap(head, width);

	while (head[len - 1] == ' ')
		len--;
	return match && head + len > match ? len : INT_MAX;
}

/* Print the lines of a group's status with colours, and fit them to the terminal's width. */
void ctl_page_show(char *page)
{
	enum ctl_style style = CTL_PLAIN;
	struct winsize size = { };
	int table = 0;
	char *line;

	/* A terminal that does not know its width reports 0, and nothing is wrapped. */
	ioctl(STDOUT_FILENO, TIOCGWINSZ, &size);
	while ((line = strsep(&page, "\n")) && page) {
		if (!strncmp(line, TABLE_HEAD, strlen(TABLE_HEAD)))
			table = table_width(line, size.ws_col);
		if (table) {
			styled_print(CTL_PLAIN, 0, line, table);
			continue;
		}
		style = style_of(line, style);
		wrapped_print(style, line, size.ws_col);
	}
}

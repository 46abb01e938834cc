// SPDX-License-Identifier: GPL-2.0
/*
 * message.c - the keeper's messages, on stderr and in "systemctl status".
 */
#include "keeper.h"

#include <stdarg.h>
#include <string.h>

#include "notify.h"

static const char *group_name;
static char told[LEAD_TEXT_MAX];	/* the last message of lead_tell() */

/* Set the prefix of all messages.  @group is not copied. */
void lead_message_open(const char *group)
{
	group_name = group;
}

void lead_notify(const struct lead *l)
{
	if (*l->state)
		notify_ready("%s%s%s%s%s%s%s", l->state, *l->unfit ? "; not fit: " : "", l->unfit,
			     *l->differs ? "; " : "", l->differs, *l->conflict ? "; " : "",
			     l->conflict);
}

/* Print a message unless it equals @last, and store it there.  Returns true if it was new. */
__attribute__((format(printf, 2, 0)))
static bool print_new(char *last, const char *fmt, va_list ap)
{
	char text[LEAD_TEXT_MAX];

	vsnprintf(text, sizeof(text), fmt, ap);
	if (!strcmp(text, last))
		return false;
	strcpy(last, text);
	ctl_warn("%s: %s", group_name, text);
	return true;
}

/* Report what the keeper is doing, if that has changed. */
void lead_state(struct lead *l, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	if (print_new(l->state, fmt, ap)) {
		*told = '\0';
		lead_notify(l);
	}
	va_end(ap);
}

/* Report an event or an error, but not twice in a row. */
void lead_tell(const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	print_new(told, fmt, ap);
	va_end(ap);
}

/**
 * lead_explain() - say why the kernel refused
 * @op: the operation that failed
 * @error: negative errno
 */
void lead_explain(enum raft_ioc_op op, int error)
{
	char text[sizeof(told)] = "";
	FILE *f = fmemopen(text, sizeof(text), "w");

	if (!f)
		return;
	raft_ioc_explain(f, op, error, NULL, NULL);
	fclose(f);
	lead_tell("%s", text);
}

// SPDX-License-Identifier: GPL-2.0
/*
 * message.c - the keeper's messages, on stderr and in "systemctl status".
 */
#include "keeper.h"

#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

static struct sockaddr_un manager = { .sun_family = AF_UNIX };
static socklen_t manager_len;

/* Take over the service manager's socket, so that the command does not report for the unit. */
void lead_notify_open(void)
{
	const char *path = getenv("NOTIFY_SOCKET");

	if (!path || (*path != '/' && *path != '@') || strlen(path) >= sizeof(manager.sun_path))
		return;
	strcpy(manager.sun_path, path);
	if (*path == '@')
		manager.sun_path[0] = '\0';
	manager_len = offsetof(struct sockaddr_un, sun_path) + strlen(path);
	unsetenv("NOTIFY_SOCKET");
}

/* Send the state as sd_notify(3) would, except that a stuck manager cannot block the keeper. */
void lead_notify(const struct lead *l)
{
	char text[4 * LEAD_TEXT_MAX];
	int fd, n;

	if (!manager_len || !*l->state)
		return;
	n = snprintf(text, sizeof(text), "READY=1\nSTATUS=%s%s%s%s%s\n", l->state,
		     *l->unfit ? "; not fit: " : "", l->unfit, *l->differs ? "; " : "", l->differs);
	fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	sendto(fd, text, n, MSG_DONTWAIT, (void *)&manager, manager_len);
	close(fd);
}

/* Print a message unless it equals @last, and store it there.  Returns true if it was new. */
__attribute__((format(printf, 3, 0)))
static bool print_new(const struct lead *l, char *last, const char *fmt, va_list ap)
{
	char text[LEAD_TEXT_MAX];

	vsnprintf(text, sizeof(text), fmt, ap);
	if (!strcmp(text, last))
		return false;
	strcpy(last, text);
	ctl_warn("%s: %s", l->name, text);
	return true;
}

/* Report what the keeper is doing, if that has changed. */
void lead_state(struct lead *l, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	if (print_new(l, l->state, fmt, ap)) {
		*l->told = '\0';
		lead_notify(l);
	}
	va_end(ap);
}

/* Report an event or an error, but not twice in a row. */
void lead_tell(struct lead *l, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	print_new(l, l->told, fmt, ap);
	va_end(ap);
}

/**
 * lead_explain() - say why the kernel refused
 * @l: the service
 * @op: what was attempted
 * @error: negative errno
 */
void lead_explain(struct lead *l, enum raft_ioc_op op, int error)
{
	char text[sizeof(l->told)] = "";
	FILE *f = fmemopen(text, sizeof(text), "w");

	if (!f)
		return;
	raft_ioc_explain(f, op, error, NULL, NULL);
	fclose(f);
	lead_tell(l, "%s", text);
}

// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * notify.c - the protocol of sd_notify(3), except that a stuck manager cannot block the caller.
 */
#include "notify.h"

#include <limits.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

static struct sockaddr_un manager = { .sun_family = AF_UNIX };
static socklen_t manager_len;

void notify_open(void)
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

void notify_ready(const char *fmt, ...)
{
	char text[PIPE_BUF] = "READY=1\nSTATUS=";
	size_t len = strlen(text);
	va_list ap;
	int fd;

	if (!manager_len)
		return;
	va_start(ap, fmt);
	vsnprintf(text + len, sizeof(text) - len, fmt, ap);
	va_end(ap);
	len = strlen(text);
	text[len++] = '\n';
	fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	sendto(fd, text, len, MSG_DONTWAIT, (void *)&manager, manager_len);
	close(fd);
}

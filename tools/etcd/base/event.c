// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * event.c - epoll and the clock.  This is the only place where the daemon's thread waits.
 */
#include <err.h>
#include <time.h>
#include <unistd.h>

#include "base.h"

#define EVENTS_MAX	64

int64_t now_ms;
uint32_t iteration_number;

static int epoll_fd = -1;

/* Replaces the events that @source waits for.  0 removes it. */
void event_watch(struct event_source *source, unsigned int events)
{
	int op = !events ? EPOLL_CTL_DEL : source->events ? EPOLL_CTL_MOD : EPOLL_CTL_ADD;
	struct epoll_event e = { .events = events, .data.ptr = source };

	if (events == source->events)
		return;
	if (epoll_fd < 0)
		epoll_fd = epoll_create1(EPOLL_CLOEXEC);
	if (epoll_fd < 0 || epoll_ctl(epoll_fd, op, source->fd, &e))
		err(1, "epoll");
	source->events = events;
}

/* Remove the file from epoll first. close() does not do so while a child process has it open. */
void event_close(struct event_source *source)
{
	event_watch(source, 0);
	close(source->fd);
	source->fd = -1;
}

/* Reads the clock. In contrast, now_ms is updated only once per event loop iteration. */
int64_t exact_ms(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC_RAW, &t);
	return t.tv_sec * 1000ll + t.tv_nsec / 1000000;
}

/* Waits for events, updates now_ms, and calls the handlers.  Returns the number of events. */
int events_dispatch(int timeout_ms)
{
	struct epoll_event events[EVENTS_MAX];
	int i, n = epoll_wait(epoll_fd, events, EVENTS_MAX, timeout_ms);

	now_ms = exact_ms();
	iteration_number++;
	for (i = 0; i < n; i++) {
		struct event_source *source = events[i].data.ptr;

		if (source->ready)
			source->ready(source, events[i].events);
	}
	return n;
}

/* SPDX-License-Identifier: GPL-2.0 */
/*
 * event.h - the file descriptors that the daemon's loop waits for.
 */
#ifndef _RAFT_ETCD_EVENT_H
#define _RAFT_ETCD_EVENT_H

#include <sys/epoll.h>

/* @ready may be NULL.  It must not free another source, which may have an event pending. */
struct event_source {
	int fd;
	unsigned int events;
	void (*ready)(struct event_source *source, unsigned int events);
};

void event_watch(struct event_source *source, unsigned int events);
void event_close(struct event_source *source);
int events_dispatch(int timeout_ms);

#endif /* _RAFT_ETCD_EVENT_H */

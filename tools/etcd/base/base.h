/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * base.h - memory, a search tree, the event loop and child processes.
 */
#ifndef _RAFT_ETCD_BASE_H
#define _RAFT_ETCD_BASE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/types.h>

#define ARRAY_SIZE(a)	(sizeof(a) / sizeof(*(a)))

/*
 * memory.c: bytes, the memory of one request, and buffers that grow.
 *
 * No function here fails.  Out of memory, the daemon exits, the service manager restarts it, and it
 * recovers from the log.
 */

struct bytes {
	const char *data;
	size_t len;
};

/* The allocations of one request, which are freed together. */
struct arena {
	struct arena_chunk *chunks;
};

/* Bytes that are added at the end and taken from the start. */
struct buffer {
	char *data;
	size_t start, end, room;
};

void *memory_need(size_t size);
void *arena_get(struct arena *a, size_t size);
struct bytes arena_copy(struct arena *a, const void *data, size_t len);
struct bytes arena_append(struct arena *a, struct bytes head, const char *tail);
char *arena_print(struct arena *a, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
void arena_free(struct arena *a);

char *buffer_room(struct buffer *b, size_t len);
void buffer_add(struct buffer *b, const void *data, size_t len);
void buffer_print(struct buffer *b, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
void buffer_move(struct buffer *to, struct buffer *from);
void buffer_take(struct buffer *b, size_t len);
void buffer_take_sent(struct buffer *b, size_t len);
void buffer_free(struct buffer *b);

static inline size_t buffer_len(const struct buffer *b)
{
	return b->end - b->start;
}

static inline struct bytes buffer_bytes(const struct buffer *b)
{
	return (struct bytes){ b->data ? b->data + b->start : NULL, buffer_len(b) };
}

struct bytes bytes_of(const char *text);
int bytes_compare(struct bytes a, struct bytes b);
bool bytes_start(struct bytes *from, const char *with);
bool bytes_take(struct bytes *from, const char *end, struct bytes *part);

static inline bool bytes_are(struct bytes b, const char *text)
{
	return b.len == strlen(text) && (!b.len || !memcmp(b.data, text, b.len));
}

/*
 * tree.c: an intrusive search tree whose nodes can cache a summary of their subtree.
 *
 * tsearch() offers neither summaries nor iteration.  A change only marks the summaries above it as
 * stale.  The tree's user recomputes them when a query needs them, children first.
 */

enum side { LEFT, RIGHT };

/* A tree node. It must be the first member of the struct that embeds it. */
struct node {
	struct node *child[2], *parent;
	uint32_t priority;
	bool is_stale;
};

struct tree {
	struct node *root;
};

/* Returns the first item that is not less than @key, or NULL. */
static inline void *tree_seek(const struct tree *t, const void *key,
			      bool (*is_less)(const void *item, const void *key))
{
	struct node *n = t->root, *found = NULL;

	while (n) {
		bool less = is_less(n, key);

		found = less ? found : n;
		n = n->child[less];
	}
	return found;
}

void *tree_first(const struct tree *t);
void *tree_next(const void *item);
void tree_insert(struct tree *t, void *item, void *successor);
void tree_remove(struct tree *t, void *item);
void tree_invalidate(void *item);

/* event.c: the file descriptors that the daemon's loop waits for. */

/* The time of this event loop turn, from CLOCK_MONOTONIC_RAW. */
extern int64_t now_ms;

/*
 * A file descriptor in the event loop. The callback @ready may be NULL. It must not free another
 * event source, because an event for that source may still be pending.
 */
struct event_source {
	int fd;
	unsigned int events;
	void (*ready)(struct event_source *source, unsigned int events);
};

void event_watch(struct event_source *source, unsigned int events);
void event_close(struct event_source *source);
int64_t exact_ms(void);
int events_dispatch(int timeout_ms);

/* helper.c */
void helper_start(struct event_source *source, const char *name, void (*run)(int socket));
void helper_send(int socket, const void *data, size_t len);
void helper_receive(int socket, void *data, size_t len);
pid_t fork_with(int fd);

#endif /* _RAFT_ETCD_BASE_H */

/* SPDX-License-Identifier: GPL-2.0 */
/*
 * memory.h - bytes, the memory of one request, and buffers that grow.
 *
 * No function here fails.  Out of memory, the daemon exits, the service manager restarts it, and it
 * recovers from the log.
 */
#ifndef _RAFT_ETCD_MEMORY_H
#define _RAFT_ETCD_MEMORY_H

#include <stdbool.h>
#include <stddef.h>

struct bytes {
	const char *data;
	size_t len;
};

/* All that belongs to one request; freed as a whole. */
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

#endif /* _RAFT_ETCD_MEMORY_H */

// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * memory.c - arenas, buffers and byte strings.
 */
#include <err.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base.h"

#define CHUNK		992		/* with its header, it fits malloc's per-thread cache */
#define ALIGN		16
/* A buffer with a larger capacity is freed when it becomes empty. */
#define BUFFER_KEEP	65536
/* Smaller buffers keep their pages, because malloc() will soon reuse them. */
#define RELEASE_STEP	(8 << 20)

struct arena_chunk {
	struct arena_chunk *next;
	size_t used, size;
	char data[] __attribute__((aligned(ALIGN)));
};

/* Returns zeroed memory, or exits. */
void *memory_need(size_t size)
{
	void *p = calloc(1, size ? size : 1);

	if (!p)
		err(1, "%zu bytes of memory", size);
	return p;
}

void *arena_get(struct arena *a, size_t size)
{
	struct arena_chunk *c = a->chunks;
	void *p;

	size = (size + ALIGN - 1) & ~(size_t)(ALIGN - 1);
	if (!c || c->size - c->used < size) {
		size_t room = size > CHUNK ? size : CHUNK;

		c = malloc(sizeof(*c) + room);
		if (!c)
			err(1, "%zu bytes of memory", room);
		*c = (struct arena_chunk){ .next = a->chunks, .size = room };
		a->chunks = c;
	}
	p = c->data + c->used;
	c->used += size;
	return memset(p, 0, size);
}

struct bytes arena_copy(struct arena *a, const void *data, size_t len)
{
	char *to = arena_get(a, len + 1);

	if (len)
		memcpy(to, data, len);
	return (struct bytes){ to, len };
}

struct bytes arena_append(struct arena *a, struct bytes head, const char *tail)
{
	size_t len = strlen(tail);
	char *to = arena_get(a, head.len + len + 1);

	if (head.len)
		memcpy(to, head.data, head.len);
	memcpy(to + head.len, tail, len + 1);
	return (struct bytes){ to, head.len + len };
}

char *arena_print(struct arena *a, const char *format, ...)
{
	va_list ap;
	char *text;
	int len;

	va_start(ap, format);
	len = vasprintf(&text, format, ap);
	va_end(ap);
	if (len < 0)
		err(1, "memory for a text");
	format = arena_copy(a, text, len).data;
	free(text);
	return (char *)format;
}

void arena_free(struct arena *a)
{
	struct arena_chunk *c;

	while ((c = a->chunks)) {
		a->chunks = c->next;
		free(c);
	}
}

/* The slow path of buffer_room(). */
void buffer_grow(struct buffer *b, size_t len)
{
	if (b->start) {
		memmove(b->data, b->data + b->start, b->end - b->start);
		b->end -= b->start;
		b->start = 0;
	}
	if (b->room - b->end < len) {
		b->room = b->end + len + b->room;
		b->data = realloc(b->data, b->room);
		if (!b->data)
			err(1, "%zu bytes for a buffer", b->room);
	}
}

void buffer_add(struct buffer *b, const void *data, size_t len)
{
	if (!len)
		return;
	memcpy(buffer_room(b, len), data, len);
	b->end += len;
}

void buffer_print(struct buffer *b, const char *format, ...)
{
	va_list ap;
	int len;

	va_start(ap, format);
	len = vsnprintf(NULL, 0, format, ap);
	va_end(ap);
	va_start(ap, format);
	vsnprintf(buffer_room(b, len + 1), len + 1, format, ap);
	va_end(ap);
	b->end += len;
}

/*
 * Appends @from to @to, and leaves @from empty. If the bytes of @to fit in front of the data in
 * @from, they are copied there and @to takes over that memory, which avoids a large copy.
 */
void buffer_move(struct buffer *to, struct buffer *from)
{
	size_t len = buffer_len(to);

	if (len >= from->start) {
		buffer_add(to, buffer_bytes(from).data, buffer_len(from));
		buffer_free(from);
		return;
	}
	from->start -= len;
	if (len)
		memcpy(from->data + from->start, to->data + to->start, len);
	free(to->data);
	*to = *from;
	*from = (struct buffer){};
}

/* Drops @len bytes from the start. */
void buffer_take(struct buffer *b, size_t len)
{
	b->start += len;
	if (b->start != b->end)
		return;
	b->start = 0;
	b->end = 0;
	if (b->room > BUFFER_KEEP)
		buffer_free(b);
}

/*
 * Like buffer_take(), but returns the dropped bytes to the kernel, RELEASE_STEP at a time. So the
 * unsent rest of a large response does not keep the memory of the whole response.
 */
void buffer_take_sent(struct buffer *b, size_t len)
{
	size_t from = b->start - b->start % RELEASE_STEP;

	buffer_take(b, len);
	for (; from + RELEASE_STEP <= b->start; from += RELEASE_STEP) {
		size_t page = getpagesize(), to_boundary = -(uintptr_t)b->data % page;

		/* The buffer is not aligned, so leave out the partial pages at both ends. */
		madvise(b->data + from + to_boundary, RELEASE_STEP - page, MADV_DONTNEED);
	}
}

void buffer_free(struct buffer *b)
{
	free(b->data);
	memset(b, 0, sizeof(*b));
}

struct bytes bytes_of(const char *text)
{
	return (struct bytes){ text, strlen(text) };
}

int bytes_compare(struct bytes a, struct bytes b)
{
	size_t len = a.len < b.len ? a.len : b.len;
	int diff = len ? memcmp(a.data, b.data, len) : 0;

	return diff ? diff : (a.len > b.len) - (a.len < b.len);
}

/* Strips the prefix @with from @from. Returns false if it does not match. */
bool bytes_start(struct bytes *from, const char *with)
{
	size_t len = strlen(with);

	if (from->len < len || memcmp(from->data, with, len))
		return false;
	from->data += len;
	from->len -= len;
	return true;
}

/*
 * Splits @from at the first occurrence of the delimiter @end. @part gets the bytes before the
 * delimiter, and @from keeps those after it. Returns false if there is no delimiter.
 */
bool bytes_take(struct bytes *from, const char *end, struct bytes *part)
{
	const char *at = memmem(from->data, from->len, end, strlen(end));

	if (!at)
		return false;
	*part = (struct bytes){ from->data, at - from->data };
	from->data = at + strlen(end);
	from->len -= part->len + strlen(end);
	return true;
}

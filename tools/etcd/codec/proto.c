// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * proto.c - protobuf encoding for gRPC, log commands and snapshots.
 *
 * All input is untrusted: it comes from clients, and any program can write to the log.
 */
#include <string.h>

#include "codec.h"

#define DEPTH_MAX	200
#define VARINT_MAX	10

enum { WIRE_VARINT, WIRE_FIXED64, WIRE_BYTES, WIRE_FIXED32 = 5 };

const struct message encoded_message;

struct reader {
	struct arena *memory;
	bool has_unknown;
};

static size_t varint_encode(char *to, uint64_t value)
{
	size_t n = 0;

	for (; value > 127; value >>= 7)
		to[n++] = value | 128;
	to[n++] = value;
	return n;
}

/* Writes the tag of a field, and its value or length. */
static void tag_write(struct buffer *b, const struct field *f, unsigned int wire, uint64_t value)
{
	char *to = buffer_room(b, 2 * VARINT_MAX);
	size_t n = varint_encode(to, f->number << 3 | wire);

	b->end += n + varint_encode(to + n, value);
}

/*
 * Writes a nested message, whose length is not known in advance. Reserve one byte for the length
 * and encode the message after it. If the length needs more bytes, shift the message.
 */
static void nested_write(struct buffer *b, const struct field *f, const void *from)
{
	char prefix[VARINT_MAX], *message;
	size_t len, n;

	tag_write(b, f, WIRE_BYTES, 0);
	len = buffer_len(b);
	proto_write(b, f->message, from);
	len = buffer_len(b) - len;
	n = varint_encode(prefix, len);
	message = buffer_room(b, n) - len;
	if (n > 1)
		memmove(message + n - 1, message, len);
	memcpy(message - 1, prefix, n);
	b->end += n - 1;
}

static uint64_t number_at(const struct field *f, const void *from)
{
	return f->kind == KIND_BOOL ? *(const bool *)from : *(const uint64_t *)from;
}

static void value_write(struct buffer *b, const struct field *f, const void *from)
{
	if (f->kind == KIND_MESSAGE) {
		nested_write(b, f, from);
	} else if (f->kind == KIND_BYTES || f->kind == KIND_TEXT) {
		const struct bytes *s = from;

		tag_write(b, f, WIRE_BYTES, s->len);
		buffer_add(b, s->data, s->len);
	} else {
		tag_write(b, f, WIRE_VARINT, number_at(f, from));
	}
}

static bool is_set(const struct field *f, const void *at)
{
	if (f->kind == KIND_MESSAGE)
		return *(void *const *)at;
	if (f->kind == KIND_BYTES || f->kind == KIND_TEXT)
		return ((const struct bytes *)at)->len;
	return number_at(f, at);
}

void proto_write(struct buffer *b, const struct message *m, const void *from)
{
	const struct field *f;

	if (m == &encoded_message) {
		buffer_move(b, (struct buffer *)from);
		return;
	}
	for (f = m->fields; f < m->fields + m->n_fields; f++) {
		const void *at = (const char *)from + f->offset;
		const struct list *l = at;
		size_t i;

		for (i = 0; f->many && i < l->n; i++)
			value_write(b, f, l->at[i]);
		if (!f->many && is_set(f, at))
			value_write(b, f, f->kind == KIND_MESSAGE ? *(void *const *)at : at);
	}
}

static size_t varint_size(uint64_t value)
{
	char scratch[VARINT_MAX];

	return varint_encode(scratch, value);
}

static size_t value_size(const struct field *f, const void *from)
{
	size_t tag = varint_size(f->number << 3), len;

	if (f->kind == KIND_MESSAGE)
		len = proto_size(f->message, from);
	else if (f->kind == KIND_BYTES || f->kind == KIND_TEXT)
		len = ((const struct bytes *)from)->len;
	else
		return tag + varint_size(number_at(f, from));
	return tag + varint_size(len) + len;
}

/* The number of bytes that proto_write() would write. */
size_t proto_size(const struct message *m, const void *from)
{
	size_t size = 0;

	for (const struct field *f = m->fields; f < m->fields + m->n_fields; f++) {
		const void *at = (const char *)from + f->offset;
		const struct list *l = at;

		for (size_t i = 0; f->many && i < l->n; i++)
			size += value_size(f, l->at[i]);
		if (!f->many && is_set(f, at))
			size += value_size(f, f->kind == KIND_MESSAGE ? *(void *const *)at : at);
	}
	return size;
}

static bool varint_read(struct bytes *from, uint64_t *value)
{
	unsigned int shift;

	*value = 0;
	for (shift = 0; shift < 64 && from->len; shift += 7) {
		unsigned char c = *from->data++;

		from->len--;
		*value |= (uint64_t)(c & 127) << shift;
		if (!(c & 128))
			return true;
	}
	return false;
}

static void *message_read(struct reader *r, const struct message *m, struct bytes data,
			  unsigned int depth);

static void number_store(struct arena *a, const struct field *f, uint64_t number, void *to)
{
	if (f->many) {
		uint64_t *value = arena_get(a, sizeof(*value));

		list_add(to, a, value);
		to = value;
	}
	if (f->kind == KIND_BOOL)
		*(bool *)to = number;
	else
		*(uint64_t *)to = number;
}

/* Stores @number or @s in the field. Returns false if the value does not match its type. */
static bool value_read(struct reader *r, const struct field *f, unsigned int wire, uint64_t number,
		       struct bytes s, void *base, unsigned int depth)
{
	bool text = f->kind == KIND_BYTES || f->kind == KIND_TEXT;
	void *to = (char *)base + f->offset, *value;
	struct arena *a = r->memory;

	if (!text && f->kind != KIND_MESSAGE) {
		if (wire == WIRE_VARINT)
			number_store(a, f, number, to);
		else if (!f->many || wire != WIRE_BYTES)
			return false;
		/* Repeated numbers may be packed. */
		while (s.len) {
			if (!varint_read(&s, &number))
				return false;
			number_store(a, f, number, to);
		}
		return true;
	}
	if (wire != WIRE_BYTES)
		return false;
	if (f->kind == KIND_MESSAGE) {
		value = message_read(r, f->message, s, depth + 1);
		if (!value)
			return false;
		if (f->many)
			list_add(to, a, value);
		else
			*(void **)to = value;
		return true;
	}
	if (f->many) {
		value = arena_get(a, sizeof(s));
		list_add(to, a, value);
		to = value;
	}
	*(struct bytes *)to = s;
	return true;
}

static void *message_read(struct reader *r, const struct message *m, struct bytes data,
			  unsigned int depth)
{
	void *to = arena_get(r->memory, m->size);
	uint64_t tag, number = 0;
	const struct field *f;

	if (depth > DEPTH_MAX)
		return NULL;
	while (data.len) {
		struct bytes s = {};
		unsigned int wire;

		if (!varint_read(&data, &tag))
			return NULL;
		wire = tag & 7;
		if (wire != WIRE_FIXED64 && wire != WIRE_FIXED32 && !varint_read(&data, &number))
			return NULL;
		if (wire != WIRE_VARINT) {
			s.data = data.data;
			s.len = wire == WIRE_BYTES ? number : wire == WIRE_FIXED64 ? 8 : 4;
			if (wire == 3 || wire == 4 || wire > 5 || s.len > data.len)
				return NULL;
			data.data += s.len;
			data.len -= s.len;
		}
		for (f = m->fields; f < m->fields + m->n_fields; f++)
			if (f->number == tag >> 3)
				break;
		if (f == m->fields + m->n_fields)
			r->has_unknown = true;
		else if (!value_read(r, f, wire, number, s, to, depth))
			return NULL;
	}
	return to;
}

/* Returns a message that points into @data, or NULL if it is malformed.  Skips unknown fields. */
void *proto_read(struct arena *a, const struct message *m, struct bytes data)
{
	return message_read(&(struct reader){ a }, m, data, 0);
}

/*
 * Like proto_read(), but also reports unknown fields. A replica that ignored a field of a command
 * or a snapshot would diverge from the replicas that know the field.
 */
void *proto_read_stored(struct arena *a, const struct message *m, struct bytes data,
			bool *has_unknown)
{
	struct reader r = { a };
	void *message = message_read(&r, m, data, 0);

	*has_unknown = r.has_unknown;
	return message;
}

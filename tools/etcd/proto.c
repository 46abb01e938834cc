// SPDX-License-Identifier: GPL-2.0
/*
 * proto.c - protobuf: of gRPC, of commands in the log, and of snapshots.
 *
 * Pure.  Must never trust what it reads: it comes from clients, and any program may write into
 * the log.
 */
#include <string.h>

#include "message.h"

#define DEPTH_MAX	200

enum { WIRE_VARINT, WIRE_FIXED64, WIRE_BYTES, WIRE_FIXED32 = 5 };

const struct message encoded_message;

static void varint_write(struct buffer *b, uint64_t value)
{
	char text[10];
	size_t n = 0;

	for (; value > 127; value >>= 7)
		text[n++] = value | 128;
	text[n++] = value;
	buffer_add(b, text, n);
}

static void value_write(struct buffer *b, const struct field *f, const void *from)
{
	struct buffer inner = {};
	struct bytes s;

	if (f->kind == KIND_MESSAGE) {
		proto_write(&inner, f->message, from);
		s = (struct bytes){ inner.data, inner.end };
	} else if (f->kind == KIND_BYTES || f->kind == KIND_TEXT) {
		s = *(const struct bytes *)from;
	} else {
		varint_write(b, f->number << 3 | WIRE_VARINT);
		varint_write(b, f->kind == KIND_BOOL ? *(const bool *)from :
						       *(const uint64_t *)from);
		return;
	}
	varint_write(b, f->number << 3 | WIRE_BYTES);
	varint_write(b, s.len);
	buffer_add(b, s.data, s.len);
	buffer_free(&inner);
}

static bool is_there(const struct field *f, const void *at)
{
	if (f->kind == KIND_MESSAGE)
		return *(void *const *)at;
	if (f->kind == KIND_BYTES || f->kind == KIND_TEXT)
		return ((const struct bytes *)at)->len;
	return f->kind == KIND_BOOL ? *(const bool *)at : *(const uint64_t *)at != 0;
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
		if (!f->many && is_there(f, at))
			value_write(b, f, f->kind == KIND_MESSAGE ? *(void *const *)at : at);
	}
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

static void *message_read(struct arena *a, const struct message *m, struct bytes data,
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

/* One value of any kind: @number, or the bytes @s.  False if that does not fit the field. */
static bool value_read(struct arena *a, const struct field *f, unsigned int wire, uint64_t number,
		       struct bytes s, void *base, unsigned int depth)
{
	bool text = f->kind == KIND_BYTES || f->kind == KIND_TEXT;
	void *to = (char *)base + f->offset, *value;

	if (!text && f->kind != KIND_MESSAGE) {
		if (wire == WIRE_VARINT)
			number_store(a, f, number, to);
		else if (!f->many || wire != WIRE_BYTES)
			return false;
		/* Lists of numbers may come in one piece. */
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
		value = message_read(a, f->message, s, depth + 1);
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

static void *message_read(struct arena *a, const struct message *m, struct bytes data,
			  unsigned int depth)
{
	void *to = arena_get(a, m->size);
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
			if (f->number == tag >> 3 && !value_read(a, f, wire, number, s, to, depth))
				return NULL;
	}
	return to;
}

/* The message in @data, whose bytes it goes on using, or NULL if it is none. */
void *proto_read(struct arena *a, const struct message *m, struct bytes data)
{
	return message_read(a, m, data, 0);
}

// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * listing.c - the gRPC response to a large range, encoded as the client reads it.
 *
 * A listing holds the versions that it has yet to send, instead of a copy of their bytes.
 */
#include "replica.h"

/*
 * At either limit, new responses are encoded whole, and the limits of client.c bound them.
 *
 * Listings hold only versions that were in the store or already held when the last listing began.
 * So the held bytes never exceed HELD_MAX plus the size of the store at that time.
 */
#define LISTINGS_MAX	32
#define HELD_MAX	(64 << 20)

static unsigned int listings;

/*
 * The stream's state is the part of the answer that is not encoded yet. Concatenated protobuf
 * messages form one message, so each piece is an answer with some of the fields, in their order.
 */
static bool listing_encode_next(struct stream *s, struct buffer *out)
{
	struct range_answer *rest = s->state, piece = *rest;

	if (!rest->kvs.n)
		return false;
	if (rest->kvs.n > 1)
		piece = (struct range_answer){ rest->header, { rest->kvs.at, 1 } };
	proto_write(out, &range_answer_message, &piece);
	version_release(*rest->kvs.at++);
	rest->kvs.n--;
	rest->header = NULL;
	return true;
}

static void listing_release(struct stream *s)
{
	struct range_answer *rest = s->state;

	for (size_t i = 0; i < rest->kvs.n; i++)
		version_release(rest->kvs.at[i]);
	listings--;
}

static void *duplicate(struct stream *s, const void *from, size_t size)
{
	return memcpy(arena_get(&s->memory, size), from, size);
}

/* Answers @s with @r, which must not be empty. Returns false if @r must be sent in another way. */
bool listing_start(struct stream *s, struct response r)
{
	static const struct stream_ops ops = {
		.release = listing_release, .encode_next = listing_encode_next
	};
	struct range_answer *rest;

	if (!r.is_list || s->by != &by_grpc || listings == LISTINGS_MAX ||
	    versions_held_bytes() > HELD_MAX)
		return false;
	rest = duplicate(s, r.message, sizeof(*rest));
	rest->header = duplicate(s, rest->header, sizeof(*rest->header));
	rest->kvs.at = duplicate(s, rest->kvs.at, rest->kvs.n * sizeof(*rest->kvs.at));
	for (size_t i = 0; i < rest->kvs.n; i++)
		version_hold(rest->kvs.at[i]);
	listings++;
	s->ops = &ops;
	s->state = rest;
	service.fill_header(&s->memory, &rest->header);
	grpc_answer_lazily(s, proto_size(r.type, rest));
	return true;
}

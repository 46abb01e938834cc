// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * channel.c - the client side of gRPC, with one call at a time.
 */
#include <arpa/inet.h>
#include <ctype.h>
#include <err.h>
#include <errno.h>
#include <nghttp2/nghttp2.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "remote.h"

#define PREFIX_BYTES	5		/* message prefix: compression flag and length */
#define RESPONSE_MAX	(32 << 20)

static void *call_fail(struct channel *c, int code, const char *text)
{
	c->code = code;
	snprintf(c->error, sizeof(c->error), "%s", text);
	return NULL;
}

/* Percent-decodes the status message, and replaces unprintable characters. */
static void error_decode(struct channel *c, const char *text)
{
	size_t n = 0;

	while (*text && n < sizeof(c->error) - 1) {
		unsigned char byte = *text++;
		int digits;

		if (byte == '%' && sscanf(text, "%2hhx%n", &byte, &digits) == 1)
			text += digits;
		c->error[n++] = isprint(byte) ? byte : '?';
	}
	c->error[n] = '\0';
}

static int header_received(nghttp2_session *session, const nghttp2_frame *frame,
			   const uint8_t *name, size_t name_len, const uint8_t *value,
			   size_t value_len, uint8_t flags, void *channel)
{
	struct bytes field = { (const char *)name, name_len };
	struct channel *c = channel;

	(void)session;
	(void)flags;
	if (frame->hd.stream_id != c->stream || !value_len)
		return 0;
	c->has_answered |= bytes_are(field, "grpc-status");
	if (bytes_are(field, "grpc-status"))
		c->code = atoi((const char *)value);
	else if (bytes_are(field, "grpc-message"))
		error_decode(c, (const char *)value);
	return 0;
}

static int data_received(nghttp2_session *session, uint8_t flags, int32_t stream,
			 const uint8_t *data, size_t len, void *channel)
{
	struct channel *c = channel;

	(void)session;
	(void)flags;
	if (stream == c->stream)
		buffer_add(&c->in, data, len);
	return 0;
}

static int stream_closed(nghttp2_session *session, int32_t stream, uint32_t error, void *channel)
{
	struct channel *c = channel;

	(void)session;
	(void)error;
	c->has_ended |= stream == c->stream;
	return 0;
}

static ssize_t request_read(nghttp2_session *session, int32_t stream, uint8_t *to, size_t room,
			    uint32_t *flags, nghttp2_data_source *source, void *channel)
{
	struct channel *c = channel;
	size_t len = MIN(room, buffer_len(&c->out));

	(void)session;
	(void)source;
	if (stream != c->stream)
		return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
	memcpy(to, buffer_bytes(&c->out).data, len);
	buffer_take(&c->out, len);
	if (!buffer_len(&c->out))
		*flags |= NGHTTP2_DATA_FLAG_EOF;
	return len;
}

static ssize_t bytes_send(nghttp2_session *session, const uint8_t *data, size_t len, int flags,
			  void *channel)
{
	struct channel *c = channel;
	int n;

	(void)session;
	(void)flags;
	do {
		errno = 0;
		n = BIO_write(c->bio, data, len);
	} while (n <= 0 && errno == EINTR);
	return n > 0 ? n : NGHTTP2_ERR_CALLBACK_FAILURE;
}

void channel_open(struct channel *c, BIO *bio)
{
	nghttp2_settings_entry window = { NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, RESPONSE_MAX };
	nghttp2_session_callbacks *callbacks;

	c->bio = bio;
	c->has_ended = true;
	if (nghttp2_session_callbacks_new(&callbacks))
		errx(1, "no memory for a connection");
	nghttp2_session_callbacks_set_send_callback(callbacks, bytes_send);
	nghttp2_session_callbacks_set_on_header_callback(callbacks, header_received);
	nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, data_received);
	nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, stream_closed);
	if (nghttp2_session_client_new(&c->session, callbacks, c) ||
	    nghttp2_submit_settings(c->session, 0, &window, 1) ||
	    nghttp2_session_set_local_window_size(c->session, 0, 0, RESPONSE_MAX))
		errx(1, "no memory for a connection");
	nghttp2_session_callbacks_del(callbacks);
}

/* Closes the connection. The status of the last call remains in @c->code and @c->error. */
void channel_close(struct channel *c)
{
	nghttp2_session_del(c->session);
	BIO_free_all(c->bio);
	free(c->token);
	c->session = NULL;
	c->bio = NULL;
	c->token = NULL;
}

/* Sends all that is pending, and waits for input.  Returns NULL, or an error message. */
static const char *exchange(struct channel *c)
{
	uint8_t data[65536];
	int n;

	if (nghttp2_session_send(c->session))
		return io_error();
	if (c->has_ended)
		return NULL;
	errno = 0;
	n = BIO_read(c->bio, data, sizeof(data));
	if (n <= 0)
		return errno == EINTR ? NULL : io_error();
	return nghttp2_session_mem_recv(c->session, data, n) < 0 ? "it does not speak gRPC" : NULL;
}

static bool input_wait(struct channel *c, size_t len)
{
	while (buffer_len(&c->in) < len && !c->has_ended) {
		const char *error = exchange(c);

		if (error)
			return call_fail(c, GRPC_UNAVAILABLE, error);
	}
	return buffer_len(&c->in) >= len;
}

/* Returns the next response of the current call, or NULL after setting the status. */
void *channel_next(struct channel *c, const struct rpc *rpc, struct arena *a)
{
	struct bytes message;
	uint32_t len;

	if (!input_wait(c, PREFIX_BYTES))
		return NULL;
	memcpy(&len, buffer_bytes(&c->in).data + 1, sizeof(len));
	len = ntohl(len);
	if (len > RESPONSE_MAX)
		return call_fail(c, GRPC_RESOURCE_EXHAUSTED, "its response exceeds 32 MiB");
	if (!input_wait(c, PREFIX_BYTES + len))
		return NULL;
	message = arena_copy(a, buffer_bytes(&c->in).data + PREFIX_BYTES, len);
	buffer_take(&c->in, PREFIX_BYTES + len);
	/*
	 * Wait for the server to end a unary call. Otherwise the next call would have to reset the
	 * HTTP/2 stream, and servers limit the rate of resets.
	 */
	if (!rpc->is_stream)
		input_wait(c, 1);
	return proto_read(a, rpc->response, message) ?:
	       call_fail(c, GRPC_INTERNAL, "its response is malformed");
}

static nghttp2_nv field(const char *name, const char *value)
{
	return (nghttp2_nv){ (uint8_t *)name, (uint8_t *)value, strlen(name), strlen(value) };
}

/* Ends the current call and begins another.  Returns as channel_next() does. */
void *channel_call(struct channel *c, const struct rpc *rpc, const void *request, struct arena *a)
{
	const nghttp2_data_provider body = { .read_callback = request_read };
	const nghttp2_nv fields[] = {
		field(":method", "POST"),
		field(":scheme", c->endpoint->uses_tls ? "https" : "http"),
		field(":authority", c->endpoint->authority),
		field(":path", rpc->method),
		field("content-type", "application/grpc"),
		field("te", "trailers"),
		field("token", c->token ?: ""),
	};
	uint32_t len;

	if (!c->has_ended)
		nghttp2_submit_rst_stream(c->session, 0, c->stream, NGHTTP2_CANCEL);
	buffer_free(&c->in);
	buffer_free(&c->out);
	buffer_add(&c->out, "\0\0\0\0", PREFIX_BYTES);
	proto_write(&c->out, rpc->request, request);
	len = htonl(c->out.end - PREFIX_BYTES);
	memcpy(c->out.data + 1, &len, sizeof(len));
	c->stream = nghttp2_submit_request(c->session, NULL, fields, ARRAY_SIZE(fields) - !c->token,
					   &body, NULL);
	c->has_ended = c->stream < 0;
	/* Set a default error. If the server sends a status, that status overwrites it. */
	call_fail(c, GRPC_UNAVAILABLE, "it ended the call without a response");
	return channel_next(c, rpc, a);
}

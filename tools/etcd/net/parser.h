/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * parser.h - one interface to llhttp and to its predecessor http-parser, for systems without
 * llhttp.  Both have the same callbacks, and the fields data, method, http_major, http_minor and
 * content_length.
 *
 * parser_feed() returns the number of bytes consumed, and sets @error if the input is malformed.
 * It stops early if a callback returns parser_pause().
 */
#ifndef _RAFT_ETCD_PARSER_H
#define _RAFT_ETCD_PARSER_H

#include "../base/base.h"

#ifdef HAVE_LLHTTP
#include <llhttp.h>

#define parser_t		llhttp_t
#define parser_callbacks_t	llhttp_settings_t
#define parser_keeps_alive	llhttp_should_keep_alive
#define parser_pause(p)		HPE_PAUSED

static inline void parser_init(parser_t *p, const parser_callbacks_t *callbacks)
{
	llhttp_init(p, HTTP_REQUEST, callbacks);
#if LLHTTP_VERSION_MAJOR * 100 + LLHTTP_VERSION_MINOR >= 901
	/* etcd accepts lines that end in a bare LF.  llhttp 9.2 needs both options for that. */
	llhttp_set_lenient_optional_cr_before_lf(p, 1);
	llhttp_set_lenient_optional_lf_after_cr(p, 1);
#endif
}

static inline size_t parser_feed(parser_t *p, const parser_callbacks_t *callbacks, struct bytes in,
				 const char **error)
{
	llhttp_errno_t result = llhttp_execute(p, in.data, in.len);

	(void)callbacks;
	*error = result == HPE_OK || result == HPE_PAUSED ? NULL : llhttp_get_error_reason(p);
	return result == HPE_PAUSED ? (size_t)(llhttp_get_error_pos(p) - in.data) : in.len;
}

#else
#include <http_parser.h>

#define parser_t		http_parser
#define parser_callbacks_t	http_parser_settings
#define parser_keeps_alive	http_should_keep_alive
#define parser_pause(p)		(http_parser_pause(p, 1), 0)

static inline void parser_init(parser_t *p, const parser_callbacks_t *callbacks)
{
	(void)callbacks;
	http_parser_init(p, HTTP_REQUEST);
}

static inline size_t parser_feed(parser_t *p, const parser_callbacks_t *callbacks, struct bytes in,
				 const char **error)
{
	size_t consumed = http_parser_execute(p, callbacks, in.data, in.len);
	enum http_errno result = HTTP_PARSER_ERRNO(p);

	*error = result == HPE_OK || result == HPE_PAUSED ? NULL : http_errno_description(result);
	return consumed;
}

#endif
#endif /* _RAFT_ETCD_PARSER_H */

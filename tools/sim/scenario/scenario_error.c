// SPDX-License-Identifier: GPL-2.0
/*
 * scenario_error.c - the names of the errors with which a request can fail.
 */
#include <errno.h>

#include "scenario_parse.h"

/* Only glibc has strerrorname_np(). */
static const char *const errors[] = {
	[E2BIG] = "E2BIG",
	[EADDRINUSE] = "EADDRINUSE",
	[EAGAIN] = "EAGAIN",
	[EBUSY] = "EBUSY",
	[ECANCELED] = "ECANCELED",
	[EDOM] = "EDOM",
	[EEXIST] = "EEXIST",
	[EHOSTDOWN] = "EHOSTDOWN",
	[EINVAL] = "EINVAL",
	[EIO] = "EIO",
	[EMSGSIZE] = "EMSGSIZE",
	[ENOENT] = "ENOENT",
	[ENOLINK] = "ENOLINK",
	[ENOMEM] = "ENOMEM",
	[ENOSPC] = "ENOSPC",
	[ENOTCONN] = "ENOTCONN",
	[EOPNOTSUPP] = "EOPNOTSUPP",
	[ETIMEDOUT] = "ETIMEDOUT",
};

/**
 * parse_errno() - consume the name of an error, if that is the next word
 * @p: parser
 *
 * Return: the negative errno, or 0.
 */
int parse_errno(struct parse *p)
{
	size_t i;

	for (i = 0; i < ARRAY_SIZE(errors); i++)
		if (errors[i] && parse_is(p, errors[i]))
			return -(int)i;
	return 0;
}

/**
 * scenario_errno_name() - an error as scenarios write it
 * @error: negative errno, or 0
 *
 * Return: the name, or a description if it has none.
 */
const char *scenario_errno_name(int error)
{
	size_t i = -error;

	if (!error)
		return "no error";
	return i < ARRAY_SIZE(errors) && errors[i] ? errors[i] : strerror(-error);
}

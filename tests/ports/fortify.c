// SPDX-License-Identifier: GPL-2.0
/*
 * fortify.c - the functions of glibc that Debian's libsodium, OpenSSL and nghttp2 need to run on
 * musl.  The checked variants ignore their last argument, the size of the destination.
 */
#include <stdlib.h>
#include <string.h>

void *__memcpy_chk(void *to, const void *from, size_t len)
{
	return memcpy(to, from, len);
}

void *__memset_chk(void *to, int byte, size_t len)
{
	return memset(to, byte, len);
}

void __explicit_bzero_chk(void *to, size_t len)
{
	explicit_bzero(to, len);
}

#define NEVER_CALLED(name) void name(void) { abort(); }
NEVER_CALLED(__fdelt_chk)
NEVER_CALLED(__fprintf_chk)
NEVER_CALLED(__sprintf_chk)
NEVER_CALLED(__strcat_chk)
NEVER_CALLED(__syslog_chk)
NEVER_CALLED(__vfprintf_chk)
NEVER_CALLED(__vsnprintf_chk)
NEVER_CALLED(getcontext)
NEVER_CALLED(makecontext)
NEVER_CALLED(setcontext)

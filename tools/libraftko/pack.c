// SPDX-License-Identifier: GPL-2.0 OR MIT
/*
 * pack.c - the format of a log entry with packed commands.  This is a stored format.
 *
 *	7 bytes		the mark, "\xbbrkpack"
 *	1 byte		the version, 1
 *	one or more times:
 *	  4 bytes	length of a command, little-endian, not 0
 *	  the command
 *
 * A command that itself begins with the mark is wrapped in an entry of this format.
 */
#include "internal.h"

#include <endian.h>

#define MARK		"\xbbrkpack"
#define MARK_LEN	(sizeof(MARK) - 1)
#define VERSION		1

bool rko_pack_has_mark(const char *data, size_t len)
{
	return len >= RKO_PACK_HEADER && !memcmp(data, MARK, MARK_LEN);
}

char *rko_pack_begin(char *to)
{
	memcpy(to, MARK, MARK_LEN);
	to[MARK_LEN] = VERSION;
	return to + RKO_PACK_HEADER;
}

char *rko_pack_add(char *to, const char *data, size_t len)
{
	uint32_t prefix = htole32(len);

	return mempcpy(mempcpy(to, &prefix, sizeof(prefix)), data, len);
}

size_t rko_pack_len(const char *prefix)
{
	uint32_t len;

	memcpy(&len, prefix, sizeof(len));
	return le32toh(len);
}

/*
 * Returns the number of commands, 0 if the entry is not packed, or -EPROTO for a newer version.
 * A malformed entry counts as one plain command, so that it cannot stop all replicas.
 */
int rko_pack_count(const char *data, size_t len)
{
	size_t at = RKO_PACK_HEADER, bytes;
	int count = 0;

	if (!rko_pack_has_mark(data, len))
		return 0;
	if (data[MARK_LEN] != VERSION)
		return -EPROTO;
	for (; at < len; at += RKO_PACK_PREFIX + bytes, count++) {
		if (len - at < RKO_PACK_PREFIX)
			return 0;
		bytes = rko_pack_len(data + at);
		if (!bytes || bytes > len - at - RKO_PACK_PREFIX)
			return 0;
	}
	return count;
}

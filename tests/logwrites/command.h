/* SPDX-License-Identifier: GPL-2.0 */
/*
 * command.h - the commands that logwrites-load proposes and logwrites recognizes.
 *
 * A command is its name, a space, and bytes derived from the name and the offset.  So neither
 * another command nor a mixture of two can be mistaken for it.
 */
#ifndef _LOGWRITES_COMMAND_H
#define _LOGWRITES_COMMAND_H

#include <stdint.h>
#include <string.h>

#define COMMAND_NAME	40	/* maximum size of a name, including the NUL */
#define COMMAND_MAX	16384

/* Generate the @len bytes of the command @name.  @len must exceed COMMAND_NAME. */
static inline void command_fill(const char *name, char *to, uint32_t len)
{
	uint32_t n = strlen(name), i, h = 5381;

	for (i = 0; i < n; i++)
		h = h * 33 + (unsigned char)name[i];
	memcpy(to, name, n);
	to[n] = ' ';
	for (i = n + 1; i < len; i++)
		to[i] = 'a' + (h + i / 64 * 7 + i) % 26;
}

#endif /* _LOGWRITES_COMMAND_H */

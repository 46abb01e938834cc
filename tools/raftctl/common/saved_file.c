// SPDX-License-Identifier: GPL-2.0
/*
 * saved_file.c - reads the files in which lead --enable and backup --enable save their options.
 */
#include "common.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "text_file.h"

#define FILE_BYTES_MAX	(2 << 20)	/* as much as a command line */

/* Returns 0 with the allocated @text, or a negative errno with NULL. */
int ctl_saved_read(const char *path, char **text)
{
	char *all = malloc(FILE_BYTES_MAX + 1);
	struct raft_text_file file;
	ssize_t len = all ? raft_text_read(path, all, FILE_BYTES_MAX + 1, &file) : -ENOMEM;

	/* Root runs the commands in this file, so refuse it if any other user can modify it. */
	if (len >= 0 && (file.st.st_uid || file.st.st_mode & 022))
		len = -EPERM;
	*text = len > 0 ? strdup(all) : NULL;
	free(all);
	if (len <= 0)
		return len ?: -EINVAL;
	return *text ? 0 : -ENOMEM;
}

/* Drop the blanks that an editor has left, but not one that is escaped for the shell. */
void ctl_saved_trim(char *value)
{
	size_t len = strlen(value);

	while (len > 1 && strchr(" \t", value[len - 1]) && value[len - 2] != '\\')
		value[--len] = '\0';
}

/* As strsep(), for lines that end with LF, CRLF or CR. */
char *ctl_saved_line(char **text)
{
	bool crlf = !strncmp(*text + strcspn(*text, "\r\n"), "\r\n", 2);
	char *line = strsep(text, "\r\n");

	if (crlf)
		++*text;
	return line;
}

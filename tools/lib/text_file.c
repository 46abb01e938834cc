// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * text_file.c - reads a text file that a person may have edited.
 */
#include "text_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "text.h"

/* Avoid stdio, whose buffer would keep a copy of a key or a password. */
static ssize_t bytes_read(const char *path, char *buf, size_t size, struct stat *st)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY);
	ssize_t len = 0, n;

	if (fd < 0)
		return -errno;
	while ((n = read(fd, buf + len, size - len)) > 0)
		len += n;
	if (n < 0 || fstat(fd, st))
		len = -errno;
	close(fd);
	return len;
}

static unsigned int lines_in(const char *text)
{
	unsigned int lines = 1;

	for (; *text; text++)
		lines += *text == '\n';
	return lines;
}

/**
 * raft_text_read() - read a whole text file
 * @path: the file, which may be a pipe
 * @text: its text, terminated and without a byte-order mark (out)
 * @size: bytes in @text
 * @file: describes the file, or the failure (out)
 *
 * Return: the length of @text; -EINVAL if the file is too large or is not text; or the negative
 * errno of reading it.
 */
ssize_t raft_text_read(const char *path, char *text, size_t size, struct raft_text_file *file)
{
	ssize_t len = bytes_read(path, text, size, &file->st);
	char limit[16];

	if (len < 0) {
		snprintf(file->error, sizeof(file->error), "%s", strerror(-len));
		return len;
	}
	if ((size_t)len == size) {
		raft_size_format(size - 1, limit, sizeof(limit));
		snprintf(file->error, sizeof(file->error), "larger than %s: is it the right file?",
			 limit);
		return -EINVAL;
	}
	text[len] = '\0';
	if (strlen(text) != (size_t)len) {
		snprintf(file->error, sizeof(file->error),
			 "line %u has a NUL byte, as in UTF-16: save the file as UTF-8",
			 lines_in(text));
		return -EINVAL;
	}
	file->bom = strncmp(text, RAFT_BOM, strlen(RAFT_BOM)) ? "" : RAFT_BOM;
	len -= strlen(file->bom);
	memmove(text, text + strlen(file->bom), len + 1);
	return len;
}

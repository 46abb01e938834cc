/* SPDX-License-Identifier: GPL-2.0 OR MIT */
/*
 * attribute.h - reads a file of sysfs or procfs.  Shared with raftctl and raft-etcd.
 */
#ifndef _RAFTKO_ATTRIBUTE_H
#define _RAFTKO_ATTRIBUTE_H

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <unistd.h>

/*
 * Read the start of the file whose path is formatted from @path_fmt.  Returns the length of @text,
 * or a negative errno.  @text is always terminated, and is empty after an error.
 */
__attribute__((format(printf, 3, 4)))
static inline ssize_t rko_attribute_read(char *text, size_t size, const char *path_fmt, ...)
{
	char path[PATH_MAX];
	ssize_t len;
	va_list ap;
	int fd;

	va_start(ap, path_fmt);
	vsnprintf(path, sizeof(path), path_fmt, ap);
	va_end(ap);
	*text = '\0';
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return -errno;
	len = read(fd, text, size - 1);
	if (len < 0)
		len = -errno;
	else
		text[len] = '\0';
	close(fd);
	return len;
}

#endif /* _RAFTKO_ATTRIBUTE_H */

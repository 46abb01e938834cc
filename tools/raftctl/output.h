/* SPDX-License-Identifier: GPL-2.0 */
/*
 * output.h - an output file that is complete or absent.
 */
#ifndef _RAFT_OUTPUT_H
#define _RAFT_OUTPUT_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>

/**
 * struct output - an open output; a process has one at a time
 * @name: for messages
 * @fd: the descriptor to write to
 * @is_file: @fd is a new regular file that is also readable, and not stdout, a pipe or a device
 * @path: the file that it will replace
 */
struct output {
	const char *name;
	int fd;
	bool is_file;
	char path[PATH_MAX];
};

/* These print their errors, and return an exit code.  "-" is stdout. */
int output_open(struct output *out, const char *path);
int output_write(const struct output *out, const void *buf, size_t len);
/* If @code is CTL_OK, make the file durable and give it its name.  Otherwise discard it. */
int output_close(struct output *out, int code);

#endif /* _RAFT_OUTPUT_H */

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * text_file.h - reads a text file that a person may have edited.
 */
#ifndef _RAFT_TEXT_FILE_H
#define _RAFT_TEXT_FILE_H

#include <sys/stat.h>
#include <sys/types.h>

/* The byte-order mark of UTF-8, with which Windows editors begin a file. */
#define RAFT_BOM	"\xef\xbb\xbf"

/**
 * struct raft_text_file - describes the file that raft_text_read() has read
 * @st: its owner and mode
 * @bom: RAFT_BOM if the file begins with it, or else ""
 * @error: after a failure, the reason, to be printed after the file's name
 */
struct raft_text_file {
	struct stat st;
	const char *bom;
	char error[96];
};

ssize_t raft_text_read(const char *path, char *text, size_t size, struct raft_text_file *file);

#endif /* _RAFT_TEXT_FILE_H */

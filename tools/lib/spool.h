/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * spool.h - an unnamed temporary file, for data that may not fit in memory.
 */
#ifndef _RAFT_SPOOL_H
#define _RAFT_SPOOL_H

/* Returns a file in spool_dir(), or a negative errno. */
int spool_open(void);
const char *spool_dir(void);

#endif /* _RAFT_SPOOL_H */

/* SPDX-License-Identifier: GPL-2.0 */
/*
 * page.h - a page that shows a recorded run of a cluster in a browser.
 */
#ifndef _RAFT_PAGE_H
#define _RAFT_PAGE_H

#include <stdio.h>

void raft_page_begin(FILE *out, const char *title);
void raft_page_line(FILE *out, const char *line);
void raft_page_end(FILE *out);

#endif /* _RAFT_PAGE_H */

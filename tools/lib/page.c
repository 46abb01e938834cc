// SPDX-License-Identifier: GPL-2.0
/*
 * page.c - a page that shows a recorded run of a cluster in a browser.
 *
 * This file embeds a trace in page.html, which does the rendering. Each line has the time since
 * the start as "MS.NS", followed by an event in the simulator's format:
 *
 *   send|recv|cut|lose A -> B TYPE term T ...	a message; recv repeats the words of its send
 *   node N is ROLE, term T, last I, durable I, committed I[, terms T,T...]
 *   node N boots|crashes|ends|stops itself: WHY|paused|resumed ...
 *   node N: state WORD[: SENTENCE]	the diagnosis of raftctl top; no sentence if healthy
 *   node N election timeout N us
 *   --- TEXT		an external action
 *
 * The page is self-contained, so it can be archived or mailed.
 */
#include "page.h"

/* Embed page.html in the executable, so that no data file has to be installed. */
__asm__(".pushsection .rodata\n"
	".globl raft_page_html\n"
	"raft_page_html: .incbin \"tools/lib/page.html\"\n"
	".byte 0\n"
	".popsection");
extern const char raft_page_html[] __attribute__((visibility("hidden")));

/**
 * raft_page_begin() - write the part of the page that precedes the trace
 * @out: the file
 * @title: the page's title
 */
void raft_page_begin(FILE *out, const char *title)
{
	fputs(raft_page_html, out);
	fputs("title ", out);
	raft_page_line(out, title);
}

/**
 * raft_page_line() - write one line of the trace
 * @out: the file
 * @line: untrusted text, without a newline
 */
void raft_page_line(FILE *out, const char *line)
{
	for (; *line; line++) {
		/* An unescaped '<' could close the enclosing script element. */
		if (*line == '<')
			fputs("\\x3c", out);
		else
			putc(*line == '\n' ? ' ' : *line, out);
	}
	putc('\n', out);
}

/**
 * raft_page_end() - finish the page after the last line of the trace
 * @out: the file
 */
void raft_page_end(FILE *out)
{
	fputs("</script>\n", out);
}

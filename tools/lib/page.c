// SPDX-License-Identifier: GPL-2.0
/*
 * page.c - a page that shows a recorded run of a cluster in a browser.
 *
 * Owns how the lines of a trace get into page.html, which makes all else of them.  They are
 * "MS.NS" since the start and what happened, as the simulator prints it:
 *
 *   send|recv|cut|lose A -> B TYPE term T ...	a message; recv repeats the words of its send
 *   node N is ROLE, term T, last I, durable I, committed I[, terms T,T...]
 *   node N boots|crashes|ends|stops itself: WHY|paused|resumed ...
 *   node N: state WORD[: SENTENCE]	the diagnosis of raftctl top; no sentence if healthy
 *   node N election timeout N us
 *   --- TEXT		somebody did something
 *
 * The page loads nothing, so it can be kept and sent.
 */
#include "page.h"

/* The linker puts the file into the program: it needs none beside it. */
__asm__(".pushsection .rodata\n"
	".globl raft_page_html\n"
	"raft_page_html: .incbin \"tools/lib/page.html\"\n"
	".byte 0\n"
	".popsection");
extern const char raft_page_html[] __attribute__((visibility("hidden")));

/**
 * raft_page_begin() - write all but the run
 * @out: the file
 * @title: of the page
 */
void raft_page_begin(FILE *out, const char *title)
{
	fputs(raft_page_html, out);
	fputs("title ", out);
	raft_page_line(out, title);
}

/**
 * raft_page_line() - write a line of the run
 * @out: the file
 * @line: without a newline; it may have anybody's words in it
 */
void raft_page_line(FILE *out, const char *line)
{
	for (; *line; line++) {
		/* Or it could end the script element that it is in. */
		if (*line == '<')
			fputs("\\x3c", out);
		else
			putc(*line == '\n' ? ' ' : *line, out);
	}
	putc('\n', out);
}

/**
 * raft_page_end() - the run is over
 * @out: the file
 */
void raft_page_end(FILE *out)
{
	fputs("</script>\n", out);
}

// SPDX-License-Identifier: GPL-2.0
/*
 * page.c - writes a run as an HTML page, for raft-sim run --html.
 *
 * The page gets every trace line, plus a line for each change of a node's state. The text trace
 * omits these state lines, which would make it too long to read.
 */
#include <stdlib.h>

#include "page.h"
#include "state.h"

#define PAGE_TERMS	24	/* the page shows the terms of this many newest entries */

typedef unsigned long long ull;

/* The state of a node as last written to the page. */
struct page_node {
	u32 role;
	u64 term;
	u64 last;
	u64 last_term;
	u64 durable;
	u64 commit;
};

struct sim_page {
	FILE *out;
	struct page_node nodes[SIM_MAX_ID + 1];
};

/**
 * sim_page_open() - begin a page
 * @path: file to create or overwrite
 * @title: page title
 *
 * Return: the page, NULL with errno if the file cannot be written.
 */
struct sim_page *sim_page_open(const char *path, const char *title)
{
	FILE *out = fopen(path, "w");
	struct sim_page *page;

	if (!out)
		return NULL;
	page = sim_alloc(sizeof(*page));
	page->out = out;
	raft_page_begin(out, title);
	return page;
}

/**
 * sim_page_close() - finish and free a page
 * @page: the page
 *
 * Return: 0, or -1 with errno set after a write error.
 */
int sim_page_close(struct sim_page *page)
{
	bool bad;

	raft_page_end(page->out);
	bad = fflush(page->out) || ferror(page->out);
	if (fclose(page->out) && !bad)
		bad = true;
	free(page);
	return bad ? -1 : 0;
}

/**
 * sim_page_line() - add a trace line to a page
 * @page: the page
 * @line: trace line, including its timestamp
 */
void sim_page_line(struct sim_page *page, const char *line)
{
	raft_page_line(page->out, line);
}

__attribute__((format(printf, 3, 4)))
static void node_line(struct sim *s, const struct sim_node *n, const char *fmt, ...)
{
	u64 ns = s->now - SIM_EPOCH;
	char line[400];
	va_list args;
	int at;

	at = snprintf(line, sizeof(line), "%llu.%06llu node %u ", (ull)ns / 1000000,
		      (ull)ns % 1000000, n->id);
	va_start(args, fmt);
	vsnprintf(line + at, sizeof(line) - (size_t)at, fmt, args);
	va_end(args);
	sim_page_line(s->page, line);
}

/**
 * sim_page_boot() - record on the page that a node boots
 * @s: simulation
 * @n: the node
 */
void sim_page_boot(struct sim *s, const struct sim_node *n)
{
	if (!s->page)
		return;
	memset(&s->page->nodes[n->id], 0, sizeof(struct page_node));
	node_line(s, n, "election timeout %llu us", (ull)s->cfg.election_timeout / 1000);
}

/**
 * sim_page_state() - record a node's state on the page, if the last step changed it
 * @s: simulation
 * @n: the node
 */
void sim_page_state(struct sim *s, const struct sim_node *n)
{
	const struct raft_status *st = &n->st;
	struct page_node now = {
		.role = st->role + 1,
		.term = st->term,
		.last = st->last,
		.last_term = st->last_term,
		.durable = st->durable,
		.commit = st->commit,
	};
	char terms[PAGE_TERMS * 12 + 1] = "";
	int len = 0;
	u64 i;

	if (!s->page || !memcmp(&now, &s->page->nodes[n->id], sizeof(now)))
		return;
	s->page->nodes[n->id] = now;
	i = st->last > PAGE_TERMS ? st->last - PAGE_TERMS : 0;
	for (i = max(i, n->seen->log.base) + 1; i <= st->last && i <= n->seen->log.n; i++)
		len += snprintf(terms + len, sizeof(terms) - (size_t)len, "%s%llu",
				len ? "," : ", terms ",
				(ull)n->seen->log.term[i - 1] % 10000000000);
	node_line(s, n, "is %s, term %llu, last %llu, durable %llu, committed %llu%s",
		  raft_role_name(st->role), (ull)st->term, (ull)st->last, (ull)st->durable,
		  (ull)st->commit, terms);
}

// SPDX-License-Identifier: GPL-2.0
/*
 * line.c - proposes the lines of log.c, for the keeper and for the guard.
 */
#include "node.h"

#include <errno.h>
#include <stdarg.h>

/* The proposal timeout covers an election but no more, because the caller must resume polling. */
uint32_t lead_line_timeout_ms(const struct lead_node *node)
{
	return 2 * node->snap.st.election_timeout_ms + 1000;
}

/* Returns the line's index, a negative errno, or 0 if @term is set and the entry's term differs. */
int64_t lead_line_propose(const struct lead_node *node, uint64_t term, const char *fmt, ...)
{
	struct raft_ioc_propose result;
	char text[LEAD_LINE_MAX + 1];
	va_list ap;
	int n, ret;

	va_start(ap, fmt);
	n = vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	ret = raft_ioc_propose(node->fd, text, n, 0, lead_line_timeout_ms(node), &result);
	if (ret) {
		if (ret != -EINTR)
			lead_explain(RAFT_OP_PROPOSE, ret);
		return ret;
	}
	return term && result.term != term ? 0 : result.index;
}

/* Ignore a timeout: the kernel keeps retrying, and without a release the next leader just waits. */
void lead_line_release(const struct lead_node *node, uint64_t line)
{
	lead_line_propose(node, 0, "lead release line=%llu", (unsigned long long)line);
}

/* Propose a release, to tell the other nodes that the service has stopped here. */
void lead_release(const struct lead_node *node)
{
	uint64_t line = node->lease->line;

	node->lease->line = 0;
	if (line)
		lead_line_release(node, line);
}

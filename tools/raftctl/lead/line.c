// SPDX-License-Identifier: GPL-2.0
/*
 * line.c - proposes the log entries ("lines") of raftctl lead. log.c describes their format.
 */
#include "node.h"

#include <errno.h>
#include <stdarg.h>

/*
 * Return the timeout for a proposal.  It is long enough to span an election, but no longer, because
 * the caller cannot poll the group's status while it waits.
 */
uint32_t lead_line_timeout_ms(const struct lead_node *node)
{
	return 2 * node->snap.st.election_timeout_ms + 1000;
}

/*
 * Propose a log entry and wait for its commit.  Returns the entry's index or a negative errno.
 * Returns 0 if @term is nonzero and the entry was appended in another term.
 */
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

/*
 * Propose a release of the entry at index @line.  A timeout is harmless: the kernel keeps retrying,
 * and if the release never commits, the next leader only waits longer before it starts the service.
 */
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

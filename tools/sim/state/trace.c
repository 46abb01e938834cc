// SPDX-License-Identifier: GPL-2.0
/*
 * trace.c - the events of a simulation, in readable lines.
 *
 * Printed with --trace.  The last lines are kept for the report of a failure.
 */
#include "state.h"

/**
 * sim_trace() - one line of trace
 * @s: simulation
 * @fmt: printf format without newline
 */
void sim_trace(const struct sim *s, const char *fmt, ...)
{
	char line[240];
	va_list args;
	int n;

	if (!sim_traced(s))
		return;
	n = snprintf(line, sizeof(line), "%6llu.%06llu ",
		     (unsigned long long)(s->now - SIM_EPOCH) / 1000000,
		     (unsigned long long)(s->now - SIM_EPOCH) % 1000000);
	va_start(args, fmt);
	vsnprintf(line + n, sizeof(line) - (size_t)n, fmt, args);
	va_end(args);
	if (s->trace)
		puts(line);
	if (s->page)
		sim_page_line(s->page, line);
	if (s->remember)
		memcpy(s->ring->line[s->ring->n++ % SIM_LAST_EVENTS], line,
		       sizeof(line));
}

/**
 * sim_trace_msg() - print a message in one line
 * @s: simulation
 * @what: event name, such as "send" or "drop"
 * @m: the message
 */
void sim_trace_msg(const struct sim *s, const char *what, const struct raft_msg *m)
{
	typedef unsigned long long ull;
	char more[120] = "";

	if (!sim_traced(s))
		return;
	switch ((enum raft_msg_type)m->type) {
	case RAFT_MSG_APPEND:
		snprintf(more, sizeof(more),
			 " prev %llu.%llu entries %u commit %llu",
			 (ull)m->prev_index, (ull)m->prev_term, m->n_entries,
			 (ull)m->commit);
		break;
	case RAFT_MSG_PREVOTE:
	case RAFT_MSG_VOTE:
		snprintf(more, sizeof(more), " last %llu.%llu", (ull)m->last_index,
			 (ull)m->last_term);
		break;
	case RAFT_MSG_APPEND_RESP:
		if (m->flags & RAFT_MSG_REJECT)
			snprintf(more, sizeof(more), " no: at %llu, try %llu.%llu",
				 (ull)m->reject_index, (ull)m->hint_index,
				 (ull)m->hint_term);
		else
			snprintf(more, sizeof(more), " match %llu",
				 (ull)m->match_index);
		break;
	case RAFT_MSG_HEARTBEAT:
		snprintf(more, sizeof(more), " commit %llu%s", (ull)m->commit,
			 m->flags & RAFT_MSG_QUIET ? " quiet" : "");
		break;
	case RAFT_MSG_HEARTBEAT_RESP:
		snprintf(more, sizeof(more), " verified %llu durable %llu",
			 (ull)m->verified_index, (ull)m->durable_index);
		break;
	case RAFT_MSG_FORWARD:
		snprintf(more, sizeof(more), " serial %llu entries %u",
			 (ull)m->serial, m->n_entries);
		break;
	default:
		if (m->flags & RAFT_MSG_REJECT)
			snprintf(more, sizeof(more), " no");
		break;
	}
	sim_trace(s, "%s %u -> %u %s term %llu%s", what, m->from, m->to,
		  raft_msg_name(m->type), (ull)m->term, more);
}

/**
 * sim_trace_last() - print the lines that were kept
 * @s: simulation
 * @to: stream
 */
void sim_trace_last(const struct sim *s, FILE *to)
{
	u64 i = s->ring->n > SIM_LAST_EVENTS ? s->ring->n - SIM_LAST_EVENTS : 0;

	for (; i < s->ring->n; i++)
		fprintf(to, "  %s\n", s->ring->line[i % SIM_LAST_EVENTS]);
}

/**
 * sim_fail_always() - report a broken invariant; only the first report is kept
 * @s: simulation
 * @fmt: printf format
 */
void sim_fail_always(const struct sim *s, const char *fmt, ...)
{
	va_list args;

	if (s->failed[0])
		return;
	va_start(args, fmt);
	vsnprintf(s->failed, SIM_FAILURE_BYTES, fmt, args);
	va_end(args);
	sim_trace(s, "VIOLATION: %s", s->failed);
}

/**
 * sim_unkept() - report a broken guarantee to clients
 * @s: simulation
 * @fmt: printf format
 *
 * Clients can observe such a violation, so the linearizability check in history.c must find it
 * independently. To test that check, @s->history_alone suppresses this report.
 */
void sim_unkept(const struct sim *s, const char *fmt, ...)
{
	char text[SIM_FAILURE_BYTES];
	va_list args;

	if (s->history_alone)
		return;
	va_start(args, fmt);
	vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);
	sim_fail(s, "%s", text);
}

// SPDX-License-Identifier: GPL-2.0
/*
 * printk.c - deferred printk(): the owner thread queues messages, and a worker prints them.
 *
 * Each group has its own queue and rate limits, so that a noisy group cannot suppress the messages
 * of another.
 */
#include <linux/kernel.h>
#include <linux/printk.h>
#include <linux/ratelimit.h>

#include "printk.h"
#include "thread.h"

static void print_line(int level, const char *text)
{
	switch (level) {
	case LOGLEVEL_ERR:
		pr_err("%s", text);
		break;
	case LOGLEVEL_WARNING:
		pr_warn("%s", text);
		break;
	case LOGLEVEL_NOTICE:
		pr_notice("%s", text);
		break;
	default:
		pr_info("%s", text);
	}
}

static void print(struct raft_printk *s)
{
	/* Pairs with smp_store_release() in add(), which publishes the line. */
	u32 i = s->printed, queued = smp_load_acquire(&s->queued);
	int lost = atomic_xchg(&s->lost, 0);

	for (; i != queued; i++)
		print_line(s->line[i % RAFT_PRINTK_LINES].level,
			   s->line[i % RAFT_PRINTK_LINES].text);
	/* Pairs with smp_load_acquire() in add(): the lines are free. */
	smp_store_release(&s->printed, i);
	if (lost)
		pr_warn("%d messages are missing here: there were too many at once\n",
			lost);
}

static void printk_work(struct work_struct *work)
{
	print(container_of(work, struct raft_printk, work));
}

/* @s must be zeroed.  Any context. */
void raft_printk_init(struct raft_printk *s)
{
	INIT_WORK(&s->work, printk_work);
	ratelimit_default_init(&s->topic[RAFT_PRINTK_TOPICS - 1].limit);
}

/**
 * raft_printk_flush - print the remaining messages
 * @s: the queue; no more messages may be added
 *
 * Context: may sleep.
 */
void raft_printk_flush(struct raft_printk *s)
{
	cancel_work_sync(&s->work);
	print(s);
}

static __printf(3, 0) void add(struct raft_printk *s, int level, const char *fmt,
			       va_list args)
{
	u32 i = s->queued % RAFT_PRINTK_LINES;

	/* Pairs with smp_store_release() in print(). */
	if (s->queued - smp_load_acquire(&s->printed) == RAFT_PRINTK_LINES) {
		atomic_inc(&s->lost);
		return;
	}
	s->line[i].level = level;
	vscnprintf(s->line[i].text, sizeof(s->line[i].text), fmt, args);
	/* Pairs with smp_load_acquire() in print(). */
	smp_store_release(&s->queued, s->queued + 1);
	raft_queue_work(&s->work);
}

/**
 * raft_printk - queue a line for the kernel log
 * @s: the queue of a group or an endpoint
 * @level: LOGLEVEL_ERR to LOGLEVEL_INFO
 * @fmt: printk() format string
 *
 * Context: the owner thread.
 */
void raft_printk(struct raft_printk *s, int level, const char *fmt, ...)
{
	va_list args;

	va_start(args, fmt);
	add(s, level, fmt, args);
	va_end(args);
}

/* Apply the rate limit of @fmt.  Once the table is full, new formats share its last slot. */
static bool is_due(struct raft_printk *s, const char *fmt)
{
	int i;

	for (i = 0; i < RAFT_PRINTK_TOPICS - 1; i++) {
		if (!s->topic[i].fmt) {
			s->topic[i].fmt = fmt;
			ratelimit_default_init(&s->topic[i].limit);
		}
		if (s->topic[i].fmt == fmt)
			break;
	}
	return __ratelimit(&s->topic[i].limit);
}

/**
 * raft_printk_ratelimited - queue a line for the kernel log, subject to a rate limit
 * @s: the queue of a group or an endpoint
 * @level: LOGLEVEL_ERR to LOGLEVEL_INFO
 * @fmt: printk() format string; its address selects the rate limit
 *
 * For messages that another node can cause again and again.
 *
 * Context: the owner thread.
 * Return: false if the rate limit suppressed the message.
 */
bool raft_printk_ratelimited(struct raft_printk *s, int level, const char *fmt, ...)
{
	va_list args;

	if (!is_due(s, fmt))
		return false;
	va_start(args, fmt);
	add(s, level, fmt, args);
	va_end(args);
	return true;
}

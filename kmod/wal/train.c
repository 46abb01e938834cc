// SPDX-License-Identifier: GPL-2.0
/*
 * train.c - lets a write wait for the rest of a train of messages.
 *
 * A leader cuts a large batch into a train of several messages.  If the first one started a write,
 * the others would wait for all of it, and then for their own.  A message does not say whether more
 * follow.  So if the last two large messages on an idle disk each began a train, the worker waits
 * up to half a write's duration for the rest of a third.
 */
#include <linux/delay.h>
#include <linux/ktime.h>

#include "internal.h"

#define TRAIN_BYTES_MIN	(8 * 1024)		/* a leader cuts no smaller messages */
#define TRAIN_WRITE_MAX	(4 * NSEC_PER_MSEC)	/* a slower write prolongs no wait */
#define TRAIN_POLLS	8

/*
 * A batch with @bytes of commands is being submitted.  A long message begins no train: it takes
 * long enough to arrive that writing it while the next one travels is quicker.
 *
 * Context: the owner thread.
 */
void raft_wal_train_add(struct raft_wal_train *train, u64 bytes, bool is_idle)
{
	if (train->until && ktime_get_ns() < train->until) {
		WRITE_ONCE(train->n, train->n + 1);
		return;
	}
	train->until = 0;
	if (!is_idle || bytes < TRAIN_BYTES_MIN || bytes > RAFT_MSG_SHORT)
		return;
	train->until = ktime_get_ns() + READ_ONCE(train->write_ns) / 2;
	WRITE_ONCE(train->expected, min(train->n, train->previous));
	train->previous = train->n;
	WRITE_ONCE(train->n, 1);
}

/* A write has taken @ns.  Context: the worker. */
void raft_wal_train_time(struct raft_wal_train *train, u64 ns)
{
	ns = min_t(u64, ns, TRAIN_WRITE_MAX);
	WRITE_ONCE(train->write_ns, (3 * train->write_ns + (u32)ns) / 4);
}

/* Sleep until the expected batches have been submitted, or are late.  Context: the worker. */
void raft_wal_train_wait(struct raft_wal_train *train)
{
	u32 us = train->write_ns / (2 * TRAIN_POLLS * NSEC_PER_USEC);
	u32 i, expected = xchg(&train->expected, 0);

	for (i = 0; i < TRAIN_POLLS && us && READ_ONCE(train->n) < expected; i++)
		usleep_range(us, us + 1);
}

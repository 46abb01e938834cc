// SPDX-License-Identifier: GPL-2.0 OR MIT
/*
 * loop.c - one turn of the event loop, and the calls that run the loop themselves.
 */
#include "internal.h"

#include <poll.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/timerfd.h>
#include <time.h>

/* The device reports no events while it is not writable, and none for a new snapshot. */
#define POLL_MS		500
#define SOURCES		4

/* Milliseconds. */
uint64_t rko_now(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return now.tv_sec * 1000ull + now.tv_nsec / 1000000;
}

/* Ask for another turn. */
void rko_wake(struct raftko *r)
{
	if (!r->again && !r->in_turn)
		eventfd_write(r->wake, 1);
	r->again = true;
}

/* Ask for a turn at @time.  Each turn until then must ask again. */
void rko_wake_at(struct raftko *r, uint64_t time)
{
	r->wake_at = MIN(r->wake_at, time);
}

/* Returns true if the node's status may have changed. */
static bool take_events(struct raftko *r)
{
	struct epoll_event events[SOURCES];
	int n = epoll_wait(r->epoll, events, SOURCES, 0);
	bool changed = false;

	for (int i = 0; i < n; i++) {
		changed |= events[i].data.fd == r->dev;
		r->ended |= !!(events[i].events & EPOLLERR);
	}
	r->now = rko_now();
	return changed || r->now >= r->timer_at;
}

static void arm_timer(struct raftko *r)
{
	struct itimerspec at = { .it_value = { r->wake_at / 1000, r->wake_at % 1000 * 1000000 } };

	if (r->now < r->timer_at && r->timer_at <= r->wake_at)
		return;
	r->timer_at = r->wake_at;
	timerfd_settime(r->timer, TFD_TIMER_ABSTIME, &at, NULL);
}

static void receive(struct raftko *r)
{
	rko_propose_poll_decided(r);
	if (rko_status_refresh(r))
		return;
	r->proposals.refused = 0;
	if (!rko_is_client(r) && !r->resuming)
		rko_apply_turn(r);
	else if (r->ended)
		rko_status_ended(r);
	rko_status_notify(r);
}

static bool has_backlog(const struct raftko *r)
{
	return !rko_is_client(r) && !r->resuming && r->load_at <= r->now &&
	       (r->applied < r->status.applied || r->ended);
}

static void turn(struct raftko *r)
{
	bool changed = take_events(r);

	r->wake_at = r->now + POLL_MS;
	if (changed || has_backlog(r))
		receive(r);
	/* The rest of this turn handles the requests that callbacks have made so far. */
	r->again = false;
	if (r->resuming)
		rko_resume_turn(r);
	if (rko_is_client(r)) {
		rko_client_turn(r);
	} else if (!r->resuming) {
		rko_propose_turn(r);
		rko_snapshot_turn(r);
		rko_fitness_turn(r);
	}
	rko_barrier_turn(r);
	rko_session_turn(r);
	rko_requests_expire(r);
	if (r->log->after_turn && !r->error)
		r->log->after_turn(r);
	arm_timer(r);
	r->again |= has_backlog(r);
	if (r->again)
		eventfd_write(r->wake, 1);
}

static int refuse_nested(struct raftko *r)
{
	return r->in_turn ? rko_refuse(r, -EDEADLK, "a callback must not run the loop") : 0;
}

int raftko_process(struct raftko *r)
{
	if (r->in_turn)
		return refuse_nested(r);
	r->in_turn = true;
	if (!r->error)
		turn(r);
	for (int stage = 0; r->error && stage < RKO_STAGES; stage++)
		rko_requests_abort(r, stage, r->error);
	r->in_turn = false;
	return r->error;
}

int raftko_fd(const struct raftko *r)
{
	return r->epoll;
}

void raftko_stop(struct raftko *r)
{
	rko_fail(r, -ESHUTDOWN, "the program stopped its state machine");
	rko_wake(r);
}

static int run_while(struct raftko *r, const size_t *condition)
{
	struct pollfd readable = { r->epoll, POLLIN };
	int error;

	while (!(error = raftko_process(r)) && *condition)
		poll(&readable, 1, -1);
	return error;
}

int raftko_run(struct raftko *r)
{
	const size_t always = 1;

	return run_while(r, &always);
}

int raftko_wait(struct raftko *r)
{
	return run_while(r, &r->pending_bytes);
}

struct call {
	struct raftko *r;
	size_t pending;
};

static void call_done(void *arg, const struct raftko_reply *reply)
{
	struct call *call = arg;
	struct raftko *r = call->r;

	call->pending = 0;
	r->reply = *reply;
	r->reply.result = "";
	if (!reply->len)
		return;
	free(r->reply_data);
	r->reply_data = malloc(reply->len + 1);
	if (r->reply_data)
		r->reply.result = memcpy(r->reply_data, reply->result, reply->len + 1);
	else
		r->reply = (struct raftko_reply){ RAFTKO_DONE_NO_RESULT, -ENOMEM, 0, "" };
}

const struct raftko_reply *raftko_call(struct raftko *r, const void *data, size_t len,
				       const struct raftko_request *q)
{
	static const struct raftko_reply nested = { RAFTKO_NOT_DONE, -EDEADLK, 0, "" };
	struct call call = { r, 1 };
	struct raftko_request options;
	int error = rko_request_options(r, &options, q);

	/* r->reply may belong to an outer call. */
	if (refuse_nested(r))
		return &nested;
	options.done = call_done;
	options.arg = &call;
	error = error ?: raftko_propose(r, data, len, &options);
	if (error)
		r->reply = (struct raftko_reply){ RAFTKO_NOT_DONE, error, 0, "" };
	else
		run_while(r, &call.pending);
	return &r->reply;
}

// SPDX-License-Identifier: GPL-2.0
/*
 * calls.c - the requests that wait for the log, from the proposal to the answer.
 *
 * Runs in the thread of the daemon.  Must never answer a write before its record was applied
 * here, nor propose again what may have happened.
 *
 * While no leader is known, writes wait here and not in the library.  They get their term and time
 * when they leave, and would otherwise be void on arrival.
 */
#include <errno.h>
#include <stdlib.h>

#include "daemon.h"

#define SAVING_MS	10		/* no event tells that a snapshot is written */
#define TICK_MS		200		/* leases and time-outs are looked at so often */

static struct call_list ready = TAILQ_HEAD_INITIALIZER(ready);		/* to be proposed */
static struct call_list sent = TAILQ_HEAD_INITIALIZER(sent);		/* the library ends them */
static struct call_list renewing = TAILQ_HEAD_INITIALIZER(renewing);	/* for the next RENEW */
static struct call_list renewed = TAILQ_HEAD_INITIALIZER(renewed);	/* in the RENEW under way */

static struct call *renewal;		/* the RENEW under way, or NULL */
static bool news;			/* something came since the last turn */
static int64_t ahead = INT64_MIN;	/* of the store's clock before the one of this node */

struct call *call_new(void (*done)(struct call *c, const struct outcome *o))
{
	struct call *c = memory_need(sizeof(*c));

	c->done = done;
	c->wanted = true;
	c->until = etcd.now + REQUEST_MS;
	return c;
}

static void call_move(struct call *c, struct call_list *to)
{
	if (c->queue)
		TAILQ_REMOVE(c->queue, c, next);
	c->queue = to;
	if (to)
		TAILQ_INSERT_TAIL(to, c, next);
}

/* From now on @s gets the answer to @c, a request of so many bytes. */
void call_attach(struct call *c, struct stream *s, size_t size)
{
	c->stream = s;
	c->size = size;
	s->client->waiting += size;
	LIST_INSERT_HEAD(&s->calls, c, of_stream);
	if (s->until && s->until < c->until)
		c->until = s->until;
}

static void call_detach(struct call *c)
{
	if (!c->stream)
		return;
	LIST_REMOVE(c, of_stream);
	c->stream->client->waiting -= c->size;
	c->stream = NULL;
}

void call_free(struct call *c)
{
	call_move(c, NULL);
	call_detach(c);
	arena_free(&c->memory);
	free(c);
}

/* To the log; @c->command says what. */
void call_write(struct call *c)
{
	call_move(c, &ready);
	news = true;
}

/* Renews the lease of @c->request, together with those of others. */
void call_renew(struct call *c)
{
	call_move(c, &renewing);
	news = true;
}

/* Its stream is over.  What was proposed may still happen, but not a second time. */
void call_leave(struct call *c)
{
	call_detach(c);
	c->done = NULL;
	c->wanted = false;
	if (c->queue != &sent)
		call_free(c);
}

static void call_end(struct call *c, const struct outcome *o)
{
	call_move(c, NULL);
	if (c->done)
		c->done(c, o);
	call_free(c);
}

static void calls_end(struct call_list *list, const struct outcome *o)
{
	while (!TAILQ_EMPTY(list))
		call_end(TAILQ_FIRST(list), o);
}

/* --- The log speaks ------------------------------------------------------- */

void calls_learn_clock(void)
{
	if (etcd.store.clock - etcd.now > ahead)
		ahead = etcd.store.clock - etcd.now;
}

/*
 * Before the first client.  This daemon cannot know how long the group has rested.  So it assumes
 * that it was long, and its first write makes older commands void.
 */
void calls_begin(void)
{
	calls_learn_clock();
	ahead += STORE_LATE + 1;
}

/* A new leader can take the writes that wait. */
void calls_wake(void)
{
	news = true;
}

static void call_fail(struct call *c, int error)
{
	const struct outcome o = { .failure = error == -EMSGSIZE ? &too_large : &timed_out };

	call_end(c, &o);
}

/* With RAFTKO_DONE this directly follows the command's apply, so etcd.outcome belongs to it. */
static void write_done(void *call, const struct raftko_reply *reply)
{
	struct call *c = call;

	if (reply->outcome != RAFTKO_DONE)
		call_fail(c, reply->error);
	else if (!etcd.outcome.is_void)
		call_end(c, &etcd.outcome);
	else if (c->wanted && c->until > etcd.now)
		call_write(c);
	else
		call_fail(c, -ETIMEDOUT);
}

static void read_done(void *call, const struct raftko_reply *reply)
{
	const struct outcome passed = {};

	if (reply->outcome == RAFTKO_DONE)
		call_end(call, &passed);
	else
		call_fail(call, reply->error);
}

static uint32_t time_left(const struct call *c)
{
	return c->until > etcd.now ? c->until - etcd.now : 1;
}

/* Waits until this node has everything that was acknowledged anywhere before. */
void call_read(struct call *c)
{
	const struct raftko_request request = { sizeof(request), read_done, c, time_left(c) };

	call_move(c, &sent);
	replica_check(raftko_barrier(etcd.replica, &request));
}

/* --- Each turn ------------------------------------------------------------ */

static void renewal_done(struct call *c, const struct outcome *o)
{
	const struct outcome lost = { .failure = &no_leader };

	(void)c;
	renewal = NULL;
	calls_end(&renewed, o->failure ? &lost : o);
	news = true;
}

/* One RENEW at a time: all that come meanwhile go into the next. */
static void renewal_start(void)
{
	struct call *c;

	if (renewal || TAILQ_EMPTY(&renewing))
		return;
	renewal = call_new(renewal_done);
	while ((c = TAILQ_FIRST(&renewing))) {
		struct lease_request *r = arena_get(&renewal->memory, sizeof(*r));

		r->id = ((struct lease_request *)c->request)->id;
		list_add(&renewal->command.renew, &renewal->memory, r);
		call_move(c, &renewed);
	}
	call_write(renewal);
}

static void call_propose(struct call *c)
{
	const struct raftko_request request = { sizeof(request), write_done, c, time_left(c) };
	static struct buffer b;
	int error;

	c->command.term = etcd.store.term;
	c->command.time = ahead + etcd.now;
	c->command.idle = c->command.time - etcd.store.clock;
	b.end = 0;
	buffer_add(&b, STORE_MARK, sizeof(STORE_MARK) - 1);
	proto_write(&b, &command_message, &c->command);
	call_move(c, &sent);
	error = raftko_propose(etcd.replica, b.data, b.end, &request);
	if (error)
		call_fail(c, error);
}

static void calls_expire(struct call_list *list, const struct failure *failure)
{
	struct call_list expired = TAILQ_HEAD_INITIALIZER(expired);
	const struct outcome o = { .failure = failure };
	struct call *c, *next;

	/* In two steps, because the end of a call may free other calls of its stream. */
	for (c = TAILQ_FIRST(list); c; c = next) {
		next = TAILQ_NEXT(c, next);
		if (c->until <= etcd.now)
			call_move(c, &expired);
	}
	calls_end(&expired, &o);
}

void calls_turn(void)
{
	static int64_t looked;

	news = false;
	if (etcd.now - looked >= 100) {
		looked = etcd.now;
		calls_expire(&ready, &timed_out);
		calls_expire(&renewing, &no_leader);
		calls_expire(&renewed, &no_leader);
	}
	renewal_start();
	calls_learn_clock();
	while (etcd.log.leader && !TAILQ_EMPTY(&ready))
		call_propose(TAILQ_FIRST(&ready));
}

/* How long the next turn can wait if nothing happens, in ms. */
int calls_patience(void)
{
	if (news)
		return 0;
	return replica_is_saving() ? SAVING_MS : TICK_MS;
}

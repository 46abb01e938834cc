// SPDX-License-Identifier: GPL-2.0
/*
 * calls.c - the requests that wait for the log, from the proposal to the answer.
 *
 * Runs in the thread of the daemon.  Must never answer a write before its record was applied
 * here, nor propose again what may have happened.
 *
 * While no leader is known writes wait here and not in the kernel: then they certainly did not
 * happen when their time is up.
 */
#include <stdlib.h>

#include "daemon.h"

#define STUCK_MS	10
#define TICK_MS		200		/* leases and time-outs are looked at so often */

static struct call_list ready = TAILQ_HEAD_INITIALIZER(ready);		/* to be proposed */
static struct call_list sent = TAILQ_HEAD_INITIALIZER(sent);		/* by serial */
static struct call_list reading = TAILQ_HEAD_INITIALIZER(reading);	/* to ask for a barrier */
static struct call_list asked = TAILQ_HEAD_INITIALIZER(asked);		/* wait for the barrier */
static struct call_list renewing = TAILQ_HEAD_INITIALIZER(renewing);	/* for the next RENEW */
static struct call_list renewed = TAILQ_HEAD_INITIALIZER(renewed);	/* in the RENEW under way */

static bool asking;			/* a barrier is under way */
static uint64_t barrier;		/* its index, 0 while that is not known */
static struct call *renewal;		/* the RENEW under way, or NULL */
static bool news;			/* something came since the last turn */
static bool stuck;			/* something waits that no event will tell of */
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

/* Waits until this node has everything that was acknowledged anywhere before. */
void call_read(struct call *c)
{
	call_move(c, &reading);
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

static void clock_learn(void)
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
	clock_learn();
	ahead += STORE_LATE + 1;
}

static void record_apply(const struct record *r, uint64_t serial)
{
	const struct outcome late = { .failure = &timed_out };
	struct call *c = serial ? TAILQ_FIRST(&sent) : NULL;
	struct arena a = {};
	struct outcome o;

	store_apply(&etcd.store, r, &a, &o);
	clock_learn();
	/* It is the first, unless a snapshot has taken the records of others. */
	while (c && c->serial != serial)
		c = TAILQ_NEXT(c, next);
	if (c) {
		if (!o.is_void)
			call_end(c, &o);
		else if (c->wanted && c->until > etcd.now)
			call_write(c);
		else
			call_end(c, &late);
	}
	arena_free(&a);
}

static const char *state_load(struct bytes state)
{
	int64_t now = etcd.store.now;
	const char *wrong;

	store_free(&etcd.store);
	store_init(&etcd.store);
	etcd.store.now = now;
	wrong = store_load(&etcd.store, state);
	clock_learn();
	return wrong;
}

static void state_save(struct buffer *b)
{
	store_save(&etcd.store, b);
}

static void barrier_answer(uint64_t index)
{
	struct call *c;

	asking = false;
	news = true;
	barrier = index;
	while (!index && (c = TAILQ_FIRST(&asked)))
		call_move(c, &reading);
}

const struct log_user calls_log = { record_apply, state_load, state_save, barrier_answer };

/* --- Each turn ------------------------------------------------------------ */

static void renewal_done(struct call *c, const struct outcome *o)
{
	(void)c;
	renewal = NULL;
	calls_end(&renewed, o);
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

/* Hands over what fits.  Returns false if the log has no room at the moment. */
static bool ready_propose(void)
{
	struct bytes commands[LOG_BATCH];
	uint64_t serials[LOG_BATCH];
	size_t ends[LOG_BATCH], n = 0, taken, i;
	struct buffer b = {};
	struct call *c;

	clock_learn();
	TAILQ_FOREACH(c, &ready, next) {
		if (n == LOG_BATCH || b.end > LOG_BATCH_BYTES - LOG_COMMAND_MAX)
			break;
		c->command.term = etcd.store.term;
		c->command.time = ahead + etcd.now;
		c->command.idle = c->command.time - etcd.store.clock;
		buffer_add(&b, STORE_MARK, sizeof(STORE_MARK) - 1);
		proto_write(&b, &command_message, &c->command);
		ends[n++] = b.end;
	}
	for (i = 0; i < n; i++) {
		size_t start = i ? ends[i - 1] : 0;

		commands[i] = (struct bytes){ b.data + start, ends[i] - start };
	}
	taken = log_propose(commands, n, serials);
	buffer_free(&b);
	for (i = 0; i < taken; i++) {
		c = TAILQ_FIRST(&ready);
		c->serial = serials[i];
		call_move(c, &sent);
	}
	return taken == n;
}

static void reads_turn(void)
{
	struct outcome o = {};
	struct call *c;

	if (barrier && log_next() >= barrier) {
		barrier = 0;
		calls_end(&asked, &o);
	}
	if (asking || barrier || TAILQ_EMPTY(&reading) || !log_leader())
		return;
	while ((c = TAILQ_FIRST(&reading)))
		call_move(c, &asked);
	asking = true;
	log_barrier();
}

/* Answers those whose time is up.  What was proposed may happen yet. */
static void calls_expire(void)
{
	struct call_list *lists[] = { &ready, &sent, &reading, &asked, &renewing, &renewed };
	const struct outcome late = { .failure = &timed_out }, lost = { .failure = &no_leader };
	struct call *c, *next;
	size_t i;

	for (i = 0; i < sizeof(lists) / sizeof(*lists); i++) {
		for (c = TAILQ_FIRST(lists[i]); c; c = next) {
			next = TAILQ_NEXT(c, next);
			if (c->until > etcd.now || c == renewal)
				continue;
			if (lists[i] != &sent) {
				call_end(c, i < 4 ? &late : &lost);
				continue;
			}
			if (c->done)
				c->done(c, &late);
			c->done = NULL;
			call_detach(c);
			c->wanted = false;
			/* A snapshot has taken its record, or the node was removed. */
			if (c->until + REQUEST_MS < etcd.now && log_decided(c->serial))
				call_free(c);
		}
	}
	if (renewal && renewal->until <= etcd.now) {
		c = renewal;
		renewal = NULL;
		call_leave(c);
		calls_end(&renewed, &lost);
	}
}

void calls_turn(void)
{
	static int64_t looked;

	news = false;
	if (etcd.now - looked >= 100) {
		looked = etcd.now;
		calls_expire();
	}
	renewal_start();
	stuck = !TAILQ_EMPTY(&ready) &&
		(!log_leader() || !ready_propose() || !TAILQ_EMPTY(&ready));
	reads_turn();
}

/* How long the next turn can wait if nothing happens, in ms. */
int calls_patience(void)
{
	if (news)
		return 0;
	return stuck || barrier || !TAILQ_EMPTY(&reading) ? STUCK_MS : TICK_MS;
}

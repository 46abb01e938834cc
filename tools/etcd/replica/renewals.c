// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * renewals.c - batching lease keep-alives into renewal commands.
 *
 * Keep-alives that arrive while a renewal command is in flight share the next command. They wait
 * only GATHER_MS for the first command to complete. A lagging node applies that command long after
 * the leader does, and the leases keep counting down on the leader in the meantime.
 */
#include "replica.h"

#define RENEW_MAX	2000		/* leases per command; fits the smallest log */
#define GATHER_MS	100

static CALL_LIST(waiting);		/* keep-alives that wait for the next renewal */
static CALL_LIST(carried);		/* keep-alives whose renewal is in flight */
static unsigned int in_flight;

/* Renews the lease of @c->request. */
void renewals_add(struct call *c)
{
	call_move(c, &waiting);
	calls_wake();
}

/*
 * Report "no leader" only if there really is none. On that error, etcd's Go client stops the
 * keep-alives that were requested with the option to require a leader.
 */
static const struct failure *renewal_failure(void)
{
	return etcd.log.leader ? &timed_out : &no_leader;
}

static void renewal_done(struct call *renewal, const struct outcome *o)
{
	CALL_LIST(ended);
	const struct outcome result = { .failure = o->failure ? renewal_failure() : NULL };
	struct call *c, *next;

	for (c = TAILQ_FIRST(&carried); c; c = next) {
		next = TAILQ_NEXT(c, next);
		if (c->renewal != renewal)
			continue;
		c->proposed_at = renewal->proposed_at;
		call_move(c, &ended);
	}
	in_flight--;
	calls_end(&ended, &result);
	calls_wake();
}

static void renewal_start(void)
{
	struct call *c, *renewal = call_new(renewal_done);

	while ((c = TAILQ_FIRST(&waiting)) && renewal->command.renew.n < RENEW_MAX) {
		struct lease_request *r = arena_get(&renewal->memory, sizeof(*r));

		r->id = ((struct lease_request *)c->request)->id;
		list_add(&renewal->command.renew, &renewal->memory, r);
		c->renewal = renewal;
		call_move(c, &carried);
	}
	in_flight++;
	call_write(renewal);
}

void renewals_poll(void)
{
	static int64_t checked, started;

	if (now_ms - checked >= EXPIRE_MS) {
		checked = now_ms;
		calls_expire(&waiting, renewal_failure());
		calls_expire(&carried, renewal_failure());
	}
	if (TAILQ_EMPTY(&waiting) || !etcd.log.leader)
		return;
	if (!in_flight || now_ms - started >= GATHER_MS) {
		started = now_ms;
		renewal_start();
	}
}

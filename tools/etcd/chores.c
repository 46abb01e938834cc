// SPDX-License-Identifier: GPL-2.0
/*
 * chores.c - what the daemon proposes by itself: the end of leases, compactions, and what
 * it says of itself.
 *
 * Runs in the thread of the daemon.  Must never change the store: what is proposed here may
 * come twice, late or not at all, and the log decides.
 */
#include <string.h>

#include "daemon.h"

#define EXPIRE_MAX	100		/* leases in one command: others want to write, too */
#define STEP_MAX	500		/* ms that the clock of leases moves in a turn */
#define SAMPLE_MS	60000
#define SAMPLES		10		/* the history of so many minutes stays */

struct settings settings = { .retention_ms = 600000, .progress_ms = 600000 };

static struct call *expiry, *cleaning, *introduction, *reformat;	/* under way, or NULL */

static void chore_done(struct call *c, const struct outcome *o)
{
	(void)o;
	if (c == expiry)
		expiry = NULL;
	if (c == cleaning)
		cleaning = NULL;
	if (c == introduction)
		introduction = NULL;
	if (c == reformat)
		reformat = NULL;
}

/*
 * The clock of leases stands still while no leader is known, and for an election timeout more
 * after each new one: nobody could renew.  It also does while this process did not run.  So a
 * lease may end late, but never early.
 */
static void clock_turn(void)
{
	static int64_t last, held_until;
	static uint32_t leader;
	int64_t step = etcd.now - last;
	uint32_t current = etcd.log.leader;

	last = etcd.now;
	if (current != leader)
		held_until = etcd.now + etcd.log.election_timeout_ms;
	leader = current;
	if (current && etcd.now >= held_until)
		etcd.store.now += step < STEP_MAX ? step : STEP_MAX;
}

/*
 * How long this node leaves the ends of leases to others, in ms.  The daemon where the leader
 * is comes first.  The module may lead on though that daemon is dead.
 */
static int64_t patience(void)
{
	int64_t rank = 2;
	size_t i;

	if (etcd.log.leader == etcd.log.node)
		return 0;
	for (i = 0; i < etcd.store.members.n; i++) {
		const struct member *m = etcd.store.members.at[i];

		rank += m->id < etcd.log.node && m->id != etcd.log.leader;
	}
	return rank * 500;
}

static void leases_expire(void)
{
	/* The step of the clock after a renewal may be time that passed before it. */
	int64_t now = etcd.store.now - STEP_MAX - patience();
	struct call *c = NULL;
	struct lease *l;

	if (expiry)
		return;
	TAILQ_FOREACH(l, &etcd.store.leases, next) {
		struct lease_end *end;

		if (l->until > now)
			continue;
		if (!c)
			c = call_new(chore_done);
		end = arena_get(&c->memory, sizeof(*end));
		end->id = l->id;
		end->seen = l->seen;
		list_add(&c->command.expire, &c->memory, end);
		if (c->command.expire.n == EXPIRE_MAX)
			break;
	}
	expiry = c;
	if (c)
		call_write(c);
}

/* Keeps the history of the last ten minutes, and of one when half of the memory is used. */
static void history_clean(void)
{
	static int64_t samples[SAMPLES], sampled;
	int64_t revision;

	if (etcd.now - sampled < SAMPLE_MS)
		return;
	sampled = etcd.now;
	revision = samples[etcd.store.used > (size_t)etcd.self.memory / 2 ? SAMPLES - 1 : 0];
	memmove(samples, samples + 1, sizeof(samples) - sizeof(*samples));
	samples[SAMPLES - 1] = etcd.store.revision;
	if (cleaning || etcd.log.leader != etcd.log.node || revision <= etcd.store.compacted ||
	    revision < 1)
		return;
	cleaning = call_new(chore_done);
	cleaning->command.compaction = arena_get(&cleaning->memory, sizeof(struct compaction));
	cleaning->command.compaction->revision = revision;
	call_write(cleaning);
}

/*
 * Only commands move the clock of the store.  So an empty one follows the last write, when all
 * that was proposed before that write is late.
 */
static void late_void(void)
{
	static int64_t revision, due;

	if (revision != etcd.store.revision) {
		revision = etcd.store.revision;
		due = etcd.now + STORE_LATE;
	} else if (due && etcd.now > due) {
		due = 0;
		call_write(call_new(NULL));
	}
}

static bool is_known(void)
{
	const struct member *m = member_find(&etcd.store, etcd.self.id);
	struct buffer said = {}, now = {};
	bool same;

	if (!m)
		return false;
	proto_write(&said, &member_message, m);
	proto_write(&now, &member_message, &etcd.self);
	same = said.end == now.end && !memcmp(said.data, now.data, now.end);
	buffer_free(&said);
	buffer_free(&now);
	return same;
}

/* Puts name, URL, memory limit and format of this daemon into the log, unless they are there. */
void chores_introduce(void)
{
	format_announce();
	if (introduction || is_known())
		return;
	introduction = call_new(chore_done);
	introduction->command.member = &etcd.self;
	call_write(introduction);
}

static void format_change(void)
{
	uint64_t format = format_negotiate();

	if (!format || reformat)
		return;
	reformat = call_new(chore_done);
	/* The members may have changed before it could be proposed again. */
	reformat->wanted = false;
	reformat->command.format = format;
	call_write(reformat);
}

void chores_turn(void)
{
	static int64_t looked;

	clock_turn();
	if (etcd.now - looked < 200)
		return;
	looked = etcd.now;
	replica_refresh_status();
	if (!etcd.listening)
		return;
	leases_expire();
	history_clean();
	late_void();
	format_change();
	chores_introduce();
}

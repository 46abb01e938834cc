// SPDX-License-Identifier: GPL-2.0 OR MIT
/*
 * opened.c - the sessions that this process, or a parent before fork(), has opened.
 *
 * The kernel takes any command with a used number for a retry.  So a command is acknowledged but
 * not applied if two children count on from their parent's number, or if a restore has given the
 * session's id to another client.  The table outlives the handles, because programs reopen those.
 *
 * It is a cache: a session that is missing from it, or whose slot is busy, is not checked.  Nobody
 * waits for a slot, because the thread that held it may not exist after a fork.
 */
#include "internal.h"

#include <sys/mman.h>

/**
 * struct opened - a session
 * @busy: a thread is using this slot
 * @group: a digest of the group's name
 * @id: the session's id
 * @history: raftko_history() when the session was opened
 * @number: the highest number that this process has used, or inherited
 * @shared: the highest number that any process has used; in memory that fork() does not copy
 */
struct opened {
	atomic_flag busy;
	uint64_t group;
	uint64_t id;
	uint64_t history;
	uint64_t number;
	atomic_uint_least64_t *shared;
};

static struct opened slots[RKO_BUCKETS];

static uint64_t group_of(const struct raftko *r)
{
	return rko_session_digest(r->status.name, strlen(r->status.name));
}

static struct opened *slot_take(uint64_t group, uint64_t id)
{
	struct opened *s = &slots[(group + id) % RKO_BUCKETS];

	return atomic_flag_test_and_set(&s->busy) ? NULL : s;
}

void rko_opened_add(struct raftko *r, uint64_t id)
{
	struct opened *s = slot_take(group_of(r), id);

	rko_doubts_forget(r, id);
	if (!s)
		return;
	if (s->id)
		munmap(s->shared, sizeof(*s->shared));
	s->shared = mmap(NULL, sizeof(*s->shared), PROT_READ | PROT_WRITE,
			 MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	s->id = s->shared == MAP_FAILED ? 0 : id;
	s->group = group_of(r);
	s->number = 0;
	/* Groups in memory share one name, so another history there does not mean a restore. */
	if (!r->log->blocks || raftko_history(r, &s->history))
		s->history = 0;
	atomic_flag_clear(&s->busy);
}

/* Returns false if @number is new to this process, but another process has reached it. */
static bool number_take(struct opened *s, uint64_t number)
{
	uint64_t seen = s->number;

	if (number <= seen)
		return true;
	while (!atomic_compare_exchange_weak(s->shared, &seen, number))
		if (seen >= number)
			return false;
	s->number = number;
	return true;
}

/* Check a request that has a session.  Returns 0, or a negative errno for raftko_why(). */
int rko_opened_check(struct raftko *r, const struct raftko_request *q)
{
	uint64_t group = group_of(r), history = q->history;
	struct opened *s = slot_take(group, q->session);
	bool is_own = true;

	if (s && s->id == q->session && s->group == group) {
		history = history ?: s->history;
		/* A given history may name another session with the same id. */
		if (!s->history || s->history == history)
			is_own = number_take(s, q->number);
	}
	if (s)
		atomic_flag_clear(&s->busy);
	/* With this flag, the caller expects that another process may have sent the command. */
	if (!is_own && !(q->flags & RAFTKO_SAME_COMMAND))
		return rko_refuse(r, -ECHILD,
				  "another process has used this number of the session since fork(): open a session in each process, or retry with RAFTKO_SAME_COMMAND");
	return history ? rko_status_check_history(r, history) : 0;
}

// SPDX-License-Identifier: GPL-2.0
/*
 * result.c - results of commands, from the state machine to the callers.
 *
 * The state machine applies the log in order, and reports each index with or without a result.  A
 * caller that wants a result is registered before its command is published, so the state machine
 * cannot report the result too early.  If the state machine passes the command's index without a
 * result, the caller learns that there is none.
 *
 * The newest result of each client session is cached, in case the client retries the command.  The
 * oldest results are dropped when the cache exceeds its count or size limit.  Results are not
 * replicated: each node's state machine supplies its own.
 *
 * The owner thread never waits here for the state machine.  No memory is allocated or freed under
 * the lock.
 */
#include <linux/errno.h>
#include <linux/sched.h>
#include <linux/slab.h>

#include "internal.h"
#include "lib/payload.h"
#include "lib/sleep.h"
#include "lib/thread.h"

#define CLOSE_BUDGET	64	/* wakeups per raft_result_close(); a worker does the rest */

static_assert(RAFT_RESULTS_MAX == RAFT_MAX_CLIENTS);

/**
 * struct kept - the newest result of a client session
 * @node: in raft_results.kept
 * @by_age: in raft_results.by_age
 * @client: the session
 * @index: log index of the command
 * @result: the result; holds a reference
 */
struct kept {
	struct rb_node node;
	struct list_head by_age;
	u64 client;
	u64 index;
	struct raft_payload *result;
};

static struct kept *kept_of(struct rb_node *node)
{
	return rb_entry(node, struct kept, node);
}

static struct raft_wanted *wanted_of(struct rb_node *node)
{
	return rb_entry(node, struct raft_wanted, node);
}

static int client_cmp(const void *key, const struct rb_node *node)
{
	u64 client = *(const u64 *)key;
	const struct kept *k = rb_entry(node, struct kept, node);

	if (client == k->client)
		return 0;
	return client < k->client ? -1 : 1;
}

static int kept_cmp(struct rb_node *node, const struct rb_node *with)
{
	return client_cmp(&kept_of(node)->client, with);
}

static bool wanted_less(struct rb_node *a, const struct rb_node *b)
{
	return wanted_of(a)->index <
	       rb_entry(b, struct raft_wanted, node)->index;
}

static void close_work(struct work_struct *work)
{
	raft_result_close(container_of(work, struct raft_results, close));
}

void raft_result_init(struct raft_results *rs)
{
	spin_lock_init(&rs->lock);
	rs->kept = RB_ROOT;
	INIT_LIST_HEAD(&rs->by_age);
	rs->n = 0;
	rs->bytes = 0;
	rs->wanted = RB_ROOT_CACHED;
	rs->applied = 0;
	rs->closed = false;
	INIT_WORK(&rs->close, close_work);
}

static void answer_wanted(struct raft_wanted *w, u32 state, struct raft_payload *result)
{
	raft_payload_get(result);
	w->state = state;
	w->result = result;
	complete(&w->done);
}

/* Answer callers that wait for results up to @index.  Only the one at @index gets @result. */
static void answer_up_to(struct raft_results *rs, u64 index,
			 struct raft_payload *result)
	__must_hold(&rs->lock)
{
	struct raft_wanted *w;
	struct rb_node *node;

	lockdep_assert_held(&rs->lock);
	while ((node = rb_first_cached(&rs->wanted))) {
		w = wanted_of(node);
		if (w->index > index)
			break;
		rb_erase_cached(node, &rs->wanted);
		w->queued = false;
		if (result && w->index == index)
			answer_wanted(w, RAFT_RESULT_GIVEN, result);
		else
			answer_wanted(w, RAFT_RESULT_NONE, NULL);
		/* The loop is unbounded, so let the owner thread take the lock in between. */
		spin_unlock(&rs->lock);
		spin_lock(&rs->lock);
	}
}

/* Wake all waiters with RAFT_RESULT_LATE, as no more results will come.  Safe to call again. */
void raft_result_close(struct raft_results *rs)
{
	int budget = CLOSE_BUDGET;
	struct raft_wanted *w;
	struct rb_node *node;

	spin_lock(&rs->lock);
	rs->closed = true;
	while ((node = rb_first_cached(&rs->wanted)) && budget--) {
		w = wanted_of(node);
		rb_erase_cached(node, &rs->wanted);
		w->queued = false;
		answer_wanted(w, RAFT_RESULT_LATE, NULL);
	}
	spin_unlock(&rs->lock);
	if (node)
		raft_queue_work(&rs->close);
}

static void kept_free(struct kept *k)
{
	raft_payload_put(k->result);
	kfree(k);
}

static void drop_kept(struct raft_results *rs, struct kept *k)
{
	rb_erase(&k->node, &rs->kept);
	list_del(&k->by_age);
	rs->n--;
	rs->bytes -= k->result->len;
}

static void free_list(struct list_head *list)
{
	struct kept *k, *next;

	list_for_each_entry_safe(k, next, list, by_age)
		kept_free(k);
}

/* Free the cached results.  Call after raft_result_close(), once @rs has no users.  May sleep. */
void raft_result_free(struct raft_results *rs)
{
	cancel_work_sync(&rs->close);
	free_list(&rs->by_age);
	raft_result_init(rs);
}

/* Cache @k as its session's newest result.  Dropped results go on @gone for the caller to free. */
static void keep_result(struct raft_results *rs, struct kept *k, struct list_head *gone)
{
	struct rb_node *node = rb_find_add(&k->node, &rs->kept, kept_cmp);
	struct kept *old;

	lockdep_assert_held(&rs->lock);
	if (node) {
		old = kept_of(node);
		/* A restarted state machine reports old results again.  Keep the newest. */
		if (old->index >= k->index) {
			list_add(&k->by_age, gone);
			return;
		}
		drop_kept(rs, old);
		list_add(&old->by_age, gone);
		rb_find_add(&k->node, &rs->kept, kept_cmp);
	}
	list_add_tail(&k->by_age, &rs->by_age);
	rs->n++;
	rs->bytes += k->result->len;
	while (rs->n > RAFT_RESULTS_MAX || rs->bytes > RAFT_RESULTS_BYTES) {
		old = list_first_entry(&rs->by_age, struct kept, by_age);
		drop_kept(rs, old);
		list_add(&old->by_age, gone);
	}
}

/**
 * raft_result_give - record that the state machine has applied a command, and wake waiters
 * @rs: the results
 * @index: index of a command
 * @client: the command's session, or 0.  Without a session the result is not cached
 * @result: the command's result, or NULL.  The caller keeps its reference
 *
 * Context: a process, may sleep.
 * Return: 0, or -ENOMEM, in which case nothing has changed.
 */
int raft_result_give(struct raft_results *rs, u64 index, u64 client,
		     struct raft_payload *result)
{
	struct kept *k = NULL;
	LIST_HEAD(gone);

	if (client && result) {
		k = kzalloc(sizeof(*k), GFP_KERNEL_ACCOUNT);
		if (!k)
			return -ENOMEM;
		k->client = client;
		k->index = index;
		k->result = result;
		raft_payload_get(result);
	}
	spin_lock(&rs->lock);
	rs->applied = max(rs->applied, index);
	if (k)
		keep_result(rs, k, &gone);
	answer_up_to(rs, index, result);
	spin_unlock(&rs->lock);
	free_list(&gone);
	return 0;
}

/* Initialize @w before proposing its command.  Must be paired with raft_result_leave(). */
void raft_result_prepare(struct raft_wanted *w)
{
	memset(w, 0, sizeof(*w));
	init_completion(&w->done);
}

/*
 * Register @w for the result of the command at @index, unless its caller has stopped waiting.  For
 * a proposal, the owner thread calls this before it publishes @index.  For a duplicate, @index is
 * the index of the original command.  @client is the command's session, or 0.
 */
void raft_result_want(struct raft_results *rs, struct raft_wanted *w, u64 index,
		      u64 client)
{
	struct rb_node *node;

	spin_lock(&rs->lock);
	if (w->left)
		goto unlock;
	w->index = index;
	node = rb_find(&client, &rs->kept, client_cmp);
	if (node && kept_of(node)->index == index) {
		answer_wanted(w, RAFT_RESULT_GIVEN, kept_of(node)->result);
	} else if (index <= rs->applied) {
		answer_wanted(w, RAFT_RESULT_NONE, NULL);
	} else if (rs->closed) {
		answer_wanted(w, RAFT_RESULT_LATE, NULL);
	} else {
		rb_add_cached(&w->node, &rs->wanted, wanted_less);
		w->queued = true;
	}
unlock:
	spin_unlock(&rs->lock);
}

/*
 * Wait killably for a result, up to @left jiffies.  Returns RAFT_RESULT_GIVEN, _NONE or _LATE.  The
 * caller puts the reference in @result, which may be NULL.
 */
u32 raft_result_wait(struct raft_results *rs, struct raft_wanted *w, long left,
		     struct raft_payload **result)
{
	u32 state = RAFT_RESULT_LATE;

	*result = NULL;
	/* Ignore the return value: the result may have arrived despite a timeout or a kill. */
	raft_sleep_done(&w->done, left);
	spin_lock(&rs->lock);
	if (w->state != RAFT_RESULT_NOT_ASKED) {
		state = w->state;
		swap(*result, w->result);
	}
	spin_unlock(&rs->lock);
	return state;
}

/* Stop waiting for a result.  @w can be freed once the owner thread has no reference to it. */
void raft_result_leave(struct raft_results *rs, struct raft_wanted *w)
{
	spin_lock(&rs->lock);
	w->left = true;
	if (w->queued)
		rb_erase_cached(&w->node, &rs->wanted);
	w->queued = false;
	spin_unlock(&rs->lock);
	raft_payload_put(w->result);
	w->result = NULL;
}

u64 raft_result_applied(struct raft_results *rs)
{
	u64 applied;

	spin_lock(&rs->lock);
	applied = rs->applied;
	spin_unlock(&rs->lock);
	return applied;
}

/* Wait killably, up to @left jiffies.  Returns true once the state machine has reported @index. */
bool raft_result_wait_applied(struct raft_results *rs, u64 index, long left)
{
	struct raft_wanted w;

	raft_result_prepare(&w);
	raft_result_want(rs, &w, index, 0);
	raft_sleep_done(&w.done, left);
	raft_result_leave(rs, &w);
	return w.state == RAFT_RESULT_GIVEN || w.state == RAFT_RESULT_NONE;
}

/* Reset the applied index, because a new state machine may start from an older state. */
void raft_result_rewind(struct raft_results *rs)
{
	spin_lock(&rs->lock);
	rs->applied = 0;
	spin_unlock(&rs->lock);
}

// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * query.c - scheduling reads, so that none stalls the daemon or fills its memory.
 *
 * A read waits while its client has unread responses, or the iteration's budget is used up.  A read
 * that exceeds a whole budget runs in a child process.  fork() gives the child a consistent view of
 * the store without locks, and the child returns the encoded response through a pipe.  A child also
 * encodes a large response.  The exception is a list that listing.c can stream: if a child has run
 * that read, it returns only its selection of versions.
 */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/param.h>
#include <sys/wait.h>
#include <unistd.h>

#include "replica.h"

#define WORKERS		2
#define PIPE_BYTES	(1 << 20)
/* Space in front of a response, which lets buffer_move() avoid copying the response. */
#define HEADROOM	(2 * OUT_ENOUGH)
/* Asks a child that has sent a selection to send the encoded response too. */
#define SIGNAL_ENCODE	SIGUSR1

/*
 * The header that a child process sends before its response. @failure points to static data, so the
 * pointer is also valid in the parent. With @is_selection, the result of listing_select() follows
 * instead of the response.
 */
struct report {
	const struct failure *failure;
	size_t len;
	bool is_selection;
};

/*
 * A slot for a child process; free if @pid is 0. @call is NULL while the child exits. The daemon
 * still has the versions that the child sees at the revision @intact_from or later.
 */
struct worker {
	struct call *call;
	pid_t pid;
	struct event_source pipe;
	struct report report;
	struct buffer response;
	int64_t intact_from;
};

static const struct failure worker_failed = { "not enough memory for this response", 8 };

static struct call_list congested = TAILQ_HEAD_INITIALIZER(congested);
static struct call_list need_budget = TAILQ_HEAD_INITIALIZER(need_budget);
static struct call_list need_worker = TAILQ_HEAD_INITIALIZER(need_worker);
static struct call_list running = TAILQ_HEAD_INITIALIZER(running);
static struct worker workers[WORKERS];

static struct worker *idle_worker(void)
{
	for (struct worker *w = workers; w < workers + WORKERS; w++)
		if (!w->pid)
			return w;
	return NULL;
}

static bool is_large(struct response r)
{
	return !r.failure && r.bytes / BYTES_PER_COST > COST_PER_ITERATION;
}

/* Sends @report and the bytes of @b to the daemon, or exits. */
static void worker_send(FILE *out, struct report report, const struct buffer *b)
{
	report.len = b->end;
	if (!out || !fwrite(&report, sizeof(report), 1, out) ||
	    (b->end && !fwrite(b->data, b->end, 1, out)) || fflush(out))
		_exit(1);
}

/* Returns only if the daemon cannot stream @selection. Otherwise the daemon kills this process. */
static void worker_offer(FILE *out, const struct buffer *selection)
{
	sigset_t encode;
	int received;

	sigemptyset(&encode);
	sigaddset(&encode, SIGNAL_ENCODE);
	sigprocmask(SIG_BLOCK, &encode, NULL);
	worker_send(out, (struct report){ .is_selection = true }, selection);
	sigwait(&encode, &received);
}

static int worker_main(struct call *c, struct response r, int fd)
{
	struct buffer selection = {}, encoded = {};
	FILE *out = fdopen(fd, "w");

	if (is_large(r) && listing_select(c->stream, r, &selection))
		worker_offer(out, &selection);
	if (!r.failure) {
		answer_verify(&r.unverified);
		stream_encode(c->stream, &c->memory, r.type, r.message, &encoded);
	}
	worker_send(out, (struct report){ r.failure }, &encoded);
	return 0;
}

/* Forks a child to encode the response @r. If @r is NULL, the child runs the query first. */
static bool worker_start(struct call *c, const struct response *r)
{
	struct worker *w = idle_worker();
	pid_t child;
	int fds[2];

	if (!w || pipe(fds))
		return false;
	fcntl(fds[0], F_SETFL, O_NONBLOCK);
	fcntl(fds[0], F_SETPIPE_SZ, PIPE_BYTES);
	child = fork_with(fds[1]);
	if (!child)
		_exit(worker_main(c, r ? *r : c->query->run(c), fds[1]));
	close(fds[1]);
	if (child < 0) {
		close(fds[0]);
		return false;
	}
	*w = (struct worker){ c, child, { .fd = fds[0] } };
	event_watch(&w->pipe, EPOLLIN);
	c->in_flight = 1;
	call_move(c, &running);
	return true;
}

/* Returns whether the response is complete, or has failed. */
static bool worker_read(struct worker *w)
{
	struct buffer *b = &w->response;
	ssize_t n;

	if (b->data) {
		n = read(w->pipe.fd, b->data + b->end, w->report.len - buffer_len(b));
		b->end += n > 0 ? n : 0;
	} else {
		n = read(w->pipe.fd, &w->report, sizeof(w->report));
	}
	if (n > 0 && !b->data) {
		buffer_room(b, HEADROOM + w->report.len);
		b->start = HEADROOM;
		b->end = HEADROOM;
	}
	if (!n || (n < 0 && errno != EAGAIN))
		w->report.failure = &worker_failed;
	return w->report.failure || (b->data && buffer_len(b) == w->report.len);
}

/*
 * Answers the worker's call, or returns false if its selection came too late. The same child then
 * encodes the response, because a new read could find its revision compacted.
 */
static bool worker_answer(struct worker *w)
{
	struct response r = { &encoded_message, &w->response, w->report.failure };
	struct call *c = w->call;

	if (c->stream->ended)
		return true;
	if (r.failure || !w->report.is_selection) {
		call_respond(c, r);
		return true;
	}
	if (listing_can_start(&w->response, w->intact_from)) {
		listing_start(c->stream, &w->response);
		return true;
	}
	buffer_free(&w->response);
	kill(w->pid, SIGNAL_ENCODE);
	return false;
}

static void worker_poll(struct worker *w)
{
	if (w->call && (!w->call->stream || (worker_read(w) && worker_answer(w)))) {
		call_free(w->call);
		w->call = NULL;
		buffer_free(&w->response);
		event_close(&w->pipe);
		kill(w->pid, SIGKILL);
	}
	if (!w->call && w->pid && waitpid(w->pid, NULL, WNOHANG))
		w->pid = 0;
}

/*
 * Sends the response @r; call this from @c->done. A large response is encoded in a child process,
 * if a worker slot is free.
 */
void query_respond(struct call *c, struct response r)
{
	if (is_large(r) && worker_start(c, &r))
		return;
	etcd.budget -= r.bytes / BYTES_PER_COST;
	call_respond(c, r);
}

/*
 * Returns whether the client has room for the response, and otherwise queues @c to run again later.
 * @is_bulk says that the read has turned out to have many keys or bytes.
 */
static bool query_admit(struct call *c, bool is_bulk)
{
	c->stream->is_bulk |= is_bulk;
	if (!stream_congested(c->stream))
		return true;
	call_move(c, &congested);
	return false;
}

static void query_respond_large(struct call *c, struct response r)
{
	struct buffer selection = {};

	if (!query_admit(c, true))
		return;
	if (listing_select(c->stream, r, &selection))
		listing_start(c->stream, &selection);
	else if (idle_worker())
		query_respond(c, r);
	else
		call_move(c, &need_worker);
}

static void query_run(struct call *c, int64_t cost)
{
	struct response r;

	if (cost > COST_PER_ITERATION && worker_start(c, NULL))
		return;
	etcd.budget -= cost;
	r = c->query->run(c);
	if (is_large(r))
		query_respond_large(c, r);
	else
		query_respond(c, r);
}

/*
 * Runs a read after its barrier, or queues it until resources are free. The delay is safe, because
 * reading any state after the barrier is linearizable.
 */
static void query_schedule(struct call *c, const struct outcome *o)
{
	int64_t cost;

	if (o->failure || c->stream->ended) {
		stream_end(c->stream, o->failure);
		return;
	}
	if (call_is_barred(c)) {
		stream_end(c->stream, &import_unfinished);
		return;
	}
	if (!query_admit(c, false))
		return;
	cost = c->query->cost(c);
	if (cost > COST_TRIVIAL && !query_admit(c, true))
		return;
	if (cost > COST_PER_ITERATION && !idle_worker())
		call_move(c, &need_worker);
	else if (cost > COST_TRIVIAL && cost <= COST_PER_ITERATION && etcd.budget <= 0)
		call_move(c, &need_budget);
	else
		query_run(c, cost);
}

static void query_retry(struct call *c)
{
	call_end(c, &(struct outcome){});
}

void query_begin(struct call *c, const struct query *query, bool serializable)
{
	c->query = query;
	c->done = query_schedule;
	if (serializable)
		query_retry(c);
	else
		call_read(c);
}

/*
 * Retry a query that was put on hold because its stream was congested. The client may have consumed
 * enough of the queued responses by now.
 */
void query_resume(struct stream *s)
{
	struct call *c = LIST_FIRST(&s->calls);

	if (c && c->queue == &congested)
		query_retry(c);
}

/* Call this before the store drops the versions that are visible only below @revision. */
void queries_before_drop(int64_t revision)
{
	for (struct worker *w = workers; w < workers + WORKERS; w++)
		w->intact_from = MAX(w->intact_from, revision);
	listings_hold(revision);
}

bool queries_are_runnable(void)
{
	return !TAILQ_EMPTY(&need_budget);
}

bool queries_have_children(void)
{
	for (int i = 0; i < WORKERS; i++)
		if (workers[i].pid)
			return true;
	return false;
}

void queries_poll(void)
{
	for (int i = 0; i < WORKERS; i++)
		worker_poll(&workers[i]);
	while (!TAILQ_EMPTY(&need_worker) && idle_worker())
		query_retry(TAILQ_FIRST(&need_worker));
	while (!TAILQ_EMPTY(&need_budget) && etcd.budget > 0)
		query_retry(TAILQ_FIRST(&need_budget));
}

// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * copy.c - the steps of an import.
 *
 * The source is read twice.  The first pass yields its size and its hash, before any key is
 * written.  The second pass sends the keys, and the destination's store must then have that hash.
 * If etcd compacts the revision that is being read, both passes start again.
 */
#include <err.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "../replica/replica.h"
#include "import.h"

#define BATCH_BYTES	(128 << 10)	/* fits the smallest log */
#define BATCH_LEASES	2000
#define PROGRESS_MS	1000
#define MIB		(1 << 20)

static const char unfinished[] =
	"raft-etcd: the group serves nothing until you repeat the import, or add --cancel to it\n";
static const char unconfirmed[] =
	"raft-etcd: repeat the import: it will tell you if this one has finished after all\n";

static struct source source;
static struct remote *destination;
static const char *_Atomic advice;	/* printed if the program exits now, or NULL */

/*
 * The state of one attempt to copy the source etcd at a fixed revision. The first pass over the
 * keys computes @bytes and @hash.
 */
static struct attempt {
	int64_t id, measured, sent, bytes;
	uint32_t hash;
} attempt;

static void advice_print(void)
{
	const char *text = advice;

	if (text && write(STDERR_FILENO, text, strlen(text)) < 0)
		_exit(1);
}

static void interrupted(int signo)
{
	advice_print();
	signal(signo, SIG_DFL);
	raise(signo);
}

static void signal_catch(int signo)
{
	if (signal(signo, interrupted) == SIG_IGN)
		signal(signo, SIG_IGN);
}

/* Sends one import step to the destination. The response is valid until the next call. */
static const struct import_answer *step(struct import request)
{
	static const struct rpc rpc = { IMPORT_METHOD, &import_message, &import_answer_message };
	const struct channel *c = &destination->channel;
	const struct import_answer *answer;
	static struct arena memory;

	attempt.id = attempt.id ?: random_id();
	request.id = attempt.id;
	arena_free(&memory);
	answer = remote_try(destination, &rpc, &request, &memory);
	if (answer)
		return answer;
	if (c->code == GRPC_UNIMPLEMENTED)
		errx(1, "the destination %s is etcd, or an older raft-etcd: %s", c->endpoint->url,
		     "--endpoints names the source; all members need this version");
	/* This import does not block the group, so do not advise repeating or canceling it. */
	if (c->code == GRPC_ABORTED ||
	    (c->code == GRPC_FAILED_PRECONDITION && request.step == IMPORT_BEGIN))
		advice = NULL;
	remote_fail(destination);
}

static void progress(const char *verb, int64_t keys)
{
	static int64_t next;

	next = next ?: clock_ms() + PROGRESS_MS;
	if (keys < source.n_keys && clock_ms() < next)
		return;
	next = clock_ms() + PROGRESS_MS;
	fprintf(stderr, "%s %jd of %jd keys\n", verb, (intmax_t)keys, (intmax_t)source.n_keys);
}

static void page_measure(const struct list *kvs)
{
	for (size_t i = 0; i < kvs->n; i++) {
		attempt.bytes += key_quota_bytes(kvs->at[i]);
		attempt.hash = import_hash_add(attempt.hash, &key_value_message, kvs->at[i]);
	}
	attempt.measured += kvs->n;
	progress("Measured", attempt.measured);
}

static void leases_measure(void)
{
	for (struct source_lease *l = source.leases; l < source.leases + source.n_leases; l++) {
		if (!l->ttl)
			continue;
		attempt.bytes += LEASE_BYTES;
		attempt.hash = import_hash_add(attempt.hash, &lease_message,
					       &(struct lease_request){ l->id, l->ttl });
	}
}

static bool has_room(const struct import_answer *limits)
{
	bool exceeds_log = limits->log_size && attempt.bytes > limits->log_size;
	intmax_t mib = howmany(attempt.bytes, MIB);

	if (attempt.bytes >= limits->quota)
		warnx("the keys need %jd MiB, but the quota is %jd MiB: %s --memory %jdM", mib,
		      (intmax_t)limits->quota / MIB, "restart each raft-etcd with at least",
		      2 * mib);
	else if (attempt.bytes > limits->quota / 4 * 3)
		warnx("warning: the keys fill %jd%% of the quota: %s --memory %jdM",
		      (intmax_t)(100 * attempt.bytes / limits->quota),
		      "after the import, restart each raft-etcd with", 2 * mib);
	if (exceeds_log)
		warnx("the keys need %jd MiB, but the log has %jd MiB: %s raftctl resize %.*s %jdM",
		      mib, (intmax_t)limits->log_size / MIB, "on one node after another, run",
		      (int)limits->group.len, limits->group.data, LOG_PER_STORE * mib);
	return !exceeds_log && attempt.bytes < limits->quota;
}

static void page_send(const struct list *kvs)
{
	for (size_t sent = 0; sent < kvs->n;) {
		struct list batch = { kvs->at + sent };

		for (size_t bytes = 0; sent < kvs->n; sent++, batch.n++) {
			bytes += key_quota_bytes(kvs->at[sent]);
			if (batch.n && bytes > BATCH_BYTES)
				break;
		}
		step((struct import){ IMPORT_ADD, .kvs = batch });
	}
	attempt.sent += kvs->n;
	progress("Copied", attempt.sent);
}

static void leases_send(void)
{
	struct list batch = {};
	struct arena a = {};

	for (size_t i = 0; i < source.n_leases; i++) {
		const struct source_lease *l = &source.leases[i];
		struct lease_answer *copy = arena_get(&a, sizeof(*copy));

		copy->id = l->id;
		copy->granted_ttl = l->ttl;
		/* etcd rounds down to seconds, and a lease must not expire early. */
		copy->ttl = MIN(howmany(MAX(l->deadline_ms - clock_ms(), 0), 1000) + 1, l->ttl);
		list_add(&batch, &a, copy);
		if (batch.n < BATCH_LEASES && i + 1 < source.n_leases)
			continue;
		step((struct import){ IMPORT_ADD, .leases = batch });
		batch = (struct list){};
		arena_free(&a);
	}
}

static void verify(void)
{
	const struct import_answer *copy = step((struct import){ IMPORT_VERIFY });

	if (copy->keys != source.n_keys || copy->hash != attempt.hash)
		errx(1, "the copy differs: it has %jd keys with hash %08jx, not %jd with hash %08x",
		     (intmax_t)copy->keys, (uintmax_t)copy->hash, (intmax_t)source.n_keys,
		     attempt.hash);
	fputs("Verified the copy\n", stderr);
}

/* Gives up the import, and leaves the group as it was. */
static _Noreturn void refuse(bool was_importing)
{
	if (!was_importing) {
		step((struct import){ IMPORT_CANCEL, .revision = source.revision });
		advice = NULL;
	}
	exit(1);
}

/* Runs one attempt. Returns false if a compaction of the source interrupted it. */
static bool copy(bool was_importing)
{
	attempt = (struct attempt){ .hash = IMPORT_HASH_EMPTY };
	/*
	 * Make the destination refuse clients before the source is scanned. If the scan is
	 * interrupted, clients then cannot mistake the empty store for the copy.
	 */
	advice = unfinished;
	step((struct import){ IMPORT_BEGIN, .revision = source.revision });
	if (!source_scan(&source, page_measure))
		return false;
	leases_measure();
	if (!has_room(step((struct import){ IMPORT_PROBE })))
		refuse(was_importing);
	leases_send();
	if (!source_scan(&source, page_send))
		return false;
	verify();
	return changes_observe(&source);
}

void import_run(struct remote *from, struct remote *to)
{
	bool was_importing, has_users;
	const struct header *result;

	source.remote = from;
	destination = to;
	atexit(advice_print);
	signal_catch(SIGINT);
	signal_catch(SIGTERM);
	was_importing = step((struct import){ IMPORT_PROBE })->is_importing;
	changes_begin(&source);
	/*
	 * Equal cluster ids alone prove nothing, because two groups may share an id. The
	 * destination is empty, so a source that has keys must be a different cluster.
	 */
	if (from->cluster_id == to->cluster_id && !source.n_keys)
		errx(1, "the source and the destination are the same: give etcd's --endpoints");
	has_users = source_has_users(&source);
	source_note_corruption(&source);
	/* Refuse a corrupt member now, while the destination is untouched. */
	remote_header(source.remote);
	while (!copy(was_importing)) {
		changes_resume(&source);
		/*
		 * Send an empty step, which fails if another import has replaced this one. The next
		 * attempt would otherwise discard that other import.
		 */
		step((struct import){ IMPORT_ADD });
		fputs("Leases have expired, and the source was compacted: copying again\n", stderr);
	}
	/* Resend the leases: their remaining time has shrunk, and some may have expired. */
	leases_send();
	advice = unconfirmed;
	result = step((struct import){ IMPORT_FINISH, .revision = source.checked })->header;
	advice = NULL;
	printf("Imported %jd keys and %zu leases at revision %jd. The group is at revision %jd.\n",
	       (intmax_t)source.n_keys, source.n_leases, (intmax_t)source.revision,
	       (intmax_t)result->revision);
	if (!source.n_keys)
		warnx("the source has no keys in the v3 API; keys of the v2 API are not copied");
	if (has_users && !to->channel.token)
		warnx("users and roles are not copied: see --password-file in raft-etcd(8)");
	if (from->corrupt.n)
		warnx("warning: the source has a CORRUPT alarm: check the keys before using them");
}

void import_cancel(struct remote *to)
{
	destination = to;
	step((struct import){ IMPORT_CANCEL });
	puts("The group has no unfinished import now.");
}

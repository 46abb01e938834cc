// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * copy.c - the steps of an import.
 *
 * The source is read twice.  The first pass yields its size and its hash, before any key is
 * written.  The second pass sends the keys, and the destination's store must then have that hash.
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
static const char *_Atomic advice;	/* for an exit at this point, or NULL */
static int64_t total_bytes;
static uint32_t hash = HASH_EMPTY;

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

/* The response is valid until the next step. */
static const struct import_answer *step(struct import request)
{
	static const struct rpc rpc = { IMPORT_METHOD, &import_message, &import_answer_message };
	const struct channel *c = &destination->channel;
	const struct import_answer *answer;
	static struct arena memory;
	static int64_t id;

	id = id ?: random_id();
	request.id = id;
	arena_free(&memory);
	answer = remote_try(destination, &rpc, &request, &memory);
	if (answer)
		return answer;
	if (c->code == GRPC_UNIMPLEMENTED)
		errx(1, "the destination %s is etcd, or an older raft-etcd: %s", c->endpoint->url,
		     "--endpoints names the source; all members need this version");
	/* The group is not waiting for this import. */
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
	static int64_t keys;

	for (size_t i = 0; i < kvs->n; i++) {
		total_bytes += key_quota_bytes(kvs->at[i]);
		hash = hash_add(hash, &key_value_message, kvs->at[i]);
	}
	keys += kvs->n;
	progress("Measured", keys);
}

static void leases_measure(void)
{
	for (struct source_lease *l = source.leases; l < source.leases + source.n_leases; l++) {
		if (!l->ttl)
			continue;
		total_bytes += sizeof(struct lease);
		hash = hash_add(hash, &lease_message, &(struct lease_request){ l->id, l->ttl });
	}
}

static bool has_room(const struct import_answer *limits)
{
	bool exceeds_log = limits->log_size && total_bytes > limits->log_size;
	intmax_t mib = howmany(total_bytes, MIB);

	if (total_bytes >= limits->quota)
		warnx("the keys need %jd MiB, but the quota is %jd MiB: %s --memory %jdM", mib,
		      (intmax_t)limits->quota / MIB, "restart each raft-etcd with at least",
		      2 * mib);
	if (exceeds_log)
		warnx("the keys need %jd MiB, but the log has %jd MiB: %s raftctl resize %.*s %jdM",
		      mib, (intmax_t)limits->log_size / MIB, "on one node after another, run",
		      (int)limits->group.len, limits->group.data, LOG_PER_STORE * mib);
	return !exceeds_log && total_bytes < limits->quota;
}

static void page_send(const struct list *kvs)
{
	static int64_t keys;

	for (size_t sent = 0; sent < kvs->n;) {
		struct list batch = { kvs->at + sent };

		for (size_t bytes = 0; sent < kvs->n; sent++, batch.n++) {
			bytes += key_quota_bytes(kvs->at[sent]);
			if (batch.n && bytes > BATCH_BYTES)
				break;
		}
		step((struct import){ IMPORT_ADD, .kvs = batch });
	}
	keys += kvs->n;
	progress("Copied", keys);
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

	if (copy->keys != source.n_keys || copy->hash != hash)
		errx(1, "the copy differs: it has %jd keys with hash %08jx, not %jd with hash %08x",
		     (intmax_t)copy->keys, (uintmax_t)copy->hash, (intmax_t)source.n_keys, hash);
	fputs("Verified the copy\n", stderr);
}

/* Closes the group to clients before the first pass, which may already be interrupted. */
static void begin(struct remote *from)
{
	bool was_importing = step((struct import){ IMPORT_PROBE })->is_importing;

	source_open(&source, from);
	/* Two groups may share an id, but the destination is known to be empty. */
	if (from->cluster_id == destination->cluster_id && !source.n_keys)
		errx(1, "the source and the destination are the same: give etcd's --endpoints");
	advice = unfinished;
	step((struct import){ IMPORT_BEGIN, .revision = source.revision });
	source_scan(&source, page_measure);
	leases_measure();
	if (has_room(step((struct import){ IMPORT_PROBE })))
		return;
	/* A refusal leaves the group as it was. */
	if (!was_importing) {
		step((struct import){ IMPORT_CANCEL, .revision = source.revision });
		advice = NULL;
	}
	exit(1);
}

void import_run(struct remote *from, struct remote *to)
{
	const struct header *result;

	destination = to;
	atexit(advice_print);
	signal_catch(SIGINT);
	signal_catch(SIGTERM);
	begin(from);
	leases_send();
	source_scan(&source, page_send);
	verify();
	/* Leases have run down, expired or been renewed meanwhile. */
	source_refresh_leases(&source);
	leases_send();
	source_check(&source);
	advice = unconfirmed;
	result = step((struct import){ IMPORT_FINISH, .revision = source.checked })->header;
	advice = NULL;
	printf("Imported %jd keys and %zu leases at revision %jd. The group is at revision %jd.\n",
	       (intmax_t)source.n_keys, source.n_leases, (intmax_t)source.revision,
	       (intmax_t)result->revision);
	if (from->channel.token && !to->channel.token)
		warnx("users and roles are not copied: see --password-file in raft-etcd(8)");
}

void import_cancel(struct remote *to)
{
	destination = to;
	step((struct import){ IMPORT_CANCEL });
	puts("The group has no unfinished import now.");
}

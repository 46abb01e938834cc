// SPDX-License-Identifier: GPL-2.0
/*
 * etcd_flips_test.c [TRIALS [FIRST-SEED]] - a damaged store gives no wrong answer or snapshot.
 *
 * Each trial forks a store, and damages one place in its memory, including the headers of malloc().
 * It then serves random requests, saves one snapshot, and compares all that with an undisturbed
 * run.  It has no sanitizers, because they would end it before the store's own checks.
 */
#include <err.h>
#include <malloc.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/personality.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "new.h"
#include "snapshot_bytes.h"
#include "tap.h"

#define KEYS		300
#define LEASES		30
#define VALUE_BYTES	256		/* on average */
#define HISTORY		250		/* revisions that a compaction keeps */
#define WARM_UP		4000		/* requests before the damage */
#define REQUESTS	600		/* and after it */
#define SAVE_EVERY	30
#define SCRUB_EVERY	10		/* so a trial has one pass of the scrub */
#define CPU_SECONDS	2		/* a trial that takes longer hangs */

enum damage { ANY_BIT, BIT_OUTSIDE_VALUES, WORD_OUTSIDE_VALUES };

/* A block of memory. @head counts its bytes that are no value. */
struct block {
	char *at;
	size_t len, head;
};

struct tally {
	unsigned int harmless, ended, wrong_answers, wrong_snapshots, hung;
};

/* What the children tell their parent. The hashes are those of the undisturbed run. */
static struct {
	uint64_t answers[REQUESTS], snapshots[REQUESTS];
	bool has_wrong_answer, has_wrong_snapshot;
} *shared;

static struct store s;
static struct buffer told;
static struct block blocks[10 * KEYS];
static size_t n_blocks;
static uint64_t dice = 1, last_index;
/* What a client knows. Requests must not depend on the damaged store. */
static int64_t revision = 1, compacted_at = 1;

/* This is SplitMix64. */
static uint64_t below(uint64_t n)
{
	uint64_t z = dice += 0x9e3779b97f4a7c15;

	z = (z ^ z >> 30) * 0xbf58476d1ce4e5b9;
	z = (z ^ z >> 27) * 0x94d049bb133111eb;
	return (z ^ z >> 31) % n;
}

/* Empties @b, and returns a hash of its bytes. */
static uint64_t hash_take(struct buffer *b)
{
	uint64_t hash = b->end, word;

	buffer_add(b, &(uint64_t){ 0 }, sizeof(word));
	for (size_t i = 0; i + sizeof(word) <= b->end; i += sizeof(word)) {
		memcpy(&word, b->data + i, sizeof(word));
		hash = (hash ^ hash >> 29 ^ word) * 0xff51afd7ed558ccd;
	}
	b->end = 0;
	return hash;
}

/* --- Requests ------------------------------------------------------------- */

static struct bytes name(unsigned int n)
{
	return bytes_of(arena_print(&memory, "/registry/pods/default/p%06u", n));
}

static struct bytes any_value(void)
{
	size_t len = VALUE_BYTES / 2 + below(VALUE_BYTES);

	return (struct bytes){ memset(arena_get(&memory, len), below(256), len), len };
}

static int64_t any_past(void)
{
	return compacted_at + below(revision - compacted_at + 1);
}

static void tell_answer(const struct failure *failure, const struct op_answer *answer)
{
	if (failure) {
		buffer_print(&told, "%s", failure->text);
		return;
	}
	answer_verify(answer);
	proto_write(&told, &op_answer_message, answer);
}

static void apply(struct command c)
{
	struct outcome o;

	c.term = 1;
	c.time = ++last_index;
	c.date = c.time;
	store_apply(&s, &(struct record){ last_index, 1, command_bytes(&c, store_format(&s)) },
		    &memory, &o);
	tell_answer(o.failure, &o.answer);
	revision = s.revision;
}

static struct op *any_write(unsigned int n)
{
	struct op *put = NEW(op, .put = NEW(put, name(n), any_value()));
	struct txn *t = NEW(txn, .succeeded = false);

	if (!below(10))
		return NEW(op, .delete = NEW(delete_range, name(n), .prev_kv = below(2)));
	put->put->lease = below(6) ? 0 : 1 + below(LEASES);
	put->put->prev_kv = below(2);
	if (below(3))
		return put;
	list_add(&t->compare, &memory,
		 NEW(compare, IS_GREATER, below(5), name(n), .value = any_value(), .version = 1,
		     .create_revision = any_past(), .mod_revision = any_past()));
	list_add(&t->success, &memory, put);
	list_add(&t->failure, &memory, NEW(op, .range = NEW(range, name(n))));
	return NEW(op, .txn = t);
}

static void read_keys(unsigned int n)
{
	struct range r = { name(n), .revision = below(3) ? 0 : any_past() };
	struct op_answer answer = {};

	if (!below(3)) {
		r.range_end = name(n + below(KEYS / 3));
		r.limit = 10;
		r.keys_only = !below(4);
		r.sort_target = below(8) ? BY_KEY : below(5);
	}
	tell_answer(op_run(&s, &(struct op){ .range = &r }, &memory, &answer), &answer);
}

static void read_oldest(unsigned int n)
{
	struct version *v = keys_oldest(&s, name(n), name(n + 30));

	if (v)
		proto_write(&told, &key_value_message, version_kv(v));
}

static void read_events(unsigned int n)
{
	struct watch_answer *answer;
	struct watch w;

	watch_init(&w, &s, NEW(watch_create, name(n), name(n + 10), any_past(), .prev_kv = true));
	while ((answer = watch_next(&s, &w, &memory, &(int64_t){ INT32_MAX })) && !answer->canceled)
		proto_write(&told, &watch_answer_message, answer);
}

static void tell_lease(const struct lease *l)
{
	if (l)
		buffer_print(&told, "%jd %jd %jd %ju", (intmax_t)l->id, (intmax_t)l->ttl,
			     (intmax_t)l->until, (uintmax_t)l->seen);
}

static void read_leases(int64_t id)
{
	const struct lease *l = lease_find(&s, id);
	struct list keys = l ? lease_keys(l, &memory) : (struct list){};

	tell_lease(l);
	for (size_t i = 0; i < keys.n; i++) {
		const struct key *k = keys.at[i];

		buffer_add(&told, k->name.data, k->name.len);
	}
	tell_lease(lease_next_due(&s, NULL));
	for (l = NULL; id == 1 && (l = lease_next_granted(&s, l));)
		tell_lease(l);
}

static void change_lease(int64_t id)
{
	struct lease_request *r = NEW(lease_request, id, 60);
	unsigned int kind = below(7);
	struct command c = { .grant = kind < 3 ? r : NULL, .revoke = kind == 3 ? r : NULL };

	if (kind > 3)
		list_add(&c.renew, &memory, r);
	apply(c);
}

/* Serves a random request in a turn of its own, and returns a hash of what the client is told. */
static uint64_t serve(unsigned int serial)
{
	unsigned int kind = below(100);

	arena_free(&memory);
	iteration_number++;
	s.now++;
	if (serial % (REQUESTS / 2) == REQUESTS / 4 && revision - HISTORY > compacted_at) {
		compacted_at = revision - HISTORY;
		apply((struct command){ .compaction = NEW(compaction, compacted_at) });
	} else if (kind < 35) {
		apply((struct command){ .op = any_write(below(KEYS)) });
	} else if (kind < 42) {
		change_lease(1 + below(LEASES));
	} else if (kind < 47) {
		read_leases(1 + below(LEASES));
	} else if (kind < 93) {
		read_keys(below(KEYS));
	} else if (kind < 96) {
		read_oldest(below(KEYS));
	} else {
		read_events(below(KEYS));
	}
	/* As for the header of the daemon's response, this verifies the head of the store. */
	buffer_print(&told, "%jx", (uintmax_t)store_digest(&s));
	return hash_take(&told);
}

static uint64_t save(void)
{
	static struct buffer saved;

	iteration_number++;
	save_bytes(&s, &saved);
	return hash_take(&saved);
}

/* --- Trials --------------------------------------------------------------- */

static void block_add(void *p, size_t head)
{
	size_t header = sizeof(size_t), len = malloc_usable_size(p);

	if (n_blocks == ARRAY_SIZE(blocks))
		errx(1, "the store has too many blocks");
	blocks[n_blocks++] = (struct block){
		(char *)p - header, header + len, header + MIN(head, len)
	};
}

static void blocks_find(void)
{
	size_t head = offsetof(struct store, members);

	blocks[n_blocks++] = (struct block){ (char *)&s, head, head };
	block_add(s.history, SIZE_MAX);
	for (struct lease *l = NULL; (l = lease_next_granted(&s, l));)
		block_add(l, SIZE_MAX);
	for (struct key *k = tree_first(&s.keys); k; k = tree_next(k)) {
		block_add(k, SIZE_MAX);
		for (struct version *v = k->newest; v; v = v->older)
			block_add(v, sizeof(*v));
	}
}

static size_t exposed_bytes(const struct block *b, enum damage damage)
{
	return damage == ANY_BIT ? b->len : b->head;
}

static void strike(enum damage damage)
{
	const struct block *b;
	size_t byte = 0;

	for (b = blocks; b < blocks + n_blocks; b++)
		byte += exposed_bytes(b, damage);
	byte = below(byte);
	for (b = blocks; byte >= exposed_bytes(b, damage); b++)
		byte -= exposed_bytes(b, damage);
	if (damage == WORD_OUTSIDE_VALUES)
		memset(b->at + byte - byte % sizeof(void *), 0, sizeof(void *));
	else
		b->at[byte] ^= 1 << below(8);
}

static void trial(enum damage damage, unsigned int seed)
{
	uint64_t requests = dice;
	unsigned int save_at;

	close(STDERR_FILENO);
	setrlimit(RLIMIT_CORE, &(struct rlimit){});
	setrlimit(RLIMIT_CPU, &(struct rlimit){ CPU_SECONDS, CPU_SECONDS + 1 });
	dice = seed;
	save_at = below(REQUESTS / SAVE_EVERY) * SAVE_EVERY;
	strike(damage);
	dice = requests;
	for (unsigned int i = 0; i < REQUESTS; i++) {
		if (i == save_at && save() != shared->snapshots[i])
			shared->has_wrong_snapshot = true;
		if (serve(i) != shared->answers[i])
			shared->has_wrong_answer = true;
		if (i % SCRUB_EVERY == 0)
			store_scrub(&s);
	}
}

static void undisturbed(void)
{
	for (unsigned int i = 0; i < REQUESTS; i++) {
		if (i % SAVE_EVERY == 0)
			shared->snapshots[i] = save();
		shared->answers[i] = serve(i);
	}
}

static int child_status(void)
{
	int status;

	if (wait(&status) < 0)
		err(1, "a child process");
	return status;
}

static struct tally trials(enum damage damage, unsigned int first, unsigned int n)
{
	struct tally t = {};

	for (unsigned int seed = first; seed < first + n; seed++) {
		bool is_wrong, hangs;
		int status;

		shared->has_wrong_answer = false;
		shared->has_wrong_snapshot = false;
		if (!fork()) {
			trial(damage, seed);
			_exit(0);
		}
		status = child_status();
		is_wrong = shared->has_wrong_answer || shared->has_wrong_snapshot;
		hangs = WIFSIGNALED(status) && WTERMSIG(status) == SIGXCPU;
		if ((is_wrong || hangs) && !damage_is_ignored)
			printf("# seed %u fails\n", seed);
		t.harmless += !is_wrong && !status;
		t.ended += !is_wrong && !hangs && status;
		t.wrong_answers += shared->has_wrong_answer;
		t.wrong_snapshots += shared->has_wrong_snapshot;
		t.hung += hangs;
	}
	printf("# %u harmless, %u ended first, %u wrong answers, %u wrong snapshots, %u hung\n",
	       t.harmless, t.ended, t.wrong_answers, t.wrong_snapshots, t.hung);
	return t;
}

int main(int argc, char **argv)
{
	static const char *const names[] = {
		"a flipped bit", "a flipped bit outside the values", "a zeroed word"
	};
	unsigned int n = argc > 1 ? atoi(argv[1]) : 400, first = argc > 2 ? atoi(argv[2]) : 1;
	int persona = personality(~0U);
	struct tally t;

	/* The shape of a tree depends on addresses. Where they can be fixed, a seed repeats. */
	if (!(persona & ADDR_NO_RANDOMIZE) && personality(persona | ADDR_NO_RANDOMIZE) >= 0)
		execv(argv[0], argv);
	shared = mmap(NULL, sizeof(*shared), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS,
		      -1, 0);
	store_init(&s);
	apply((struct command){ .format = FORMAT_MAX });
	for (unsigned int i = 0; i < WARM_UP; i++)
		serve(i);
	blocks_find();
	if (!fork()) {
		undisturbed();
		_exit(0);
	}
	ok(!child_status(), "the undisturbed store passes all checks");
	for (enum damage damage = ANY_BIT; damage <= WORD_OUTSIDE_VALUES; damage++) {
		t = trials(damage, first, n);
		ok(t.harmless && t.ended && t.harmless + t.ended == n,
		   arena_print(&memory, "%s gives no wrong answer or snapshot", names[damage]));
	}
	damage_is_ignored = true;
	t = trials(ANY_BIT, first, MAX(n / 10, 40));
	ok(t.wrong_answers && t.wrong_snapshots, "without the checks, a flipped bit gives both");
	return tap_done();
}

// SPDX-License-Identifier: GPL-2.0
/*
 * etcd_checksum_test.c - each check of the store notices its damage before the store is used.
 */
#include <sys/wait.h>
#include <unistd.h>

#include "new.h"
#include "snapshot_bytes.h"
#include "tap.h"

#define LEASE		7

static struct store s;
static struct outcome o;
static int said[2];

static void apply(struct command c)
{
	static uint64_t index;

	c.term = 1;
	store_apply(&s, &(struct record){ ++index, 1, command_bytes(&c, 1) }, &memory, &o);
	answer_verify(&o.answer);
}

static void run(struct op op)
{
	apply((struct command){ .op = &op });
}

static void put(const char *key, int64_t lease)
{
	run((struct op){ .put = NEW(put, bytes_of(key), bytes_of("value"), lease) });
}

static struct key *key(const char *name)
{
	return key_find(&s, bytes_of(name));
}

/* The keys "a" to "z". "m" has three versions, and "b", "c" and "d" have the middle lease. */
static void fill(void)
{
	store_init(&s);
	for (int id = LEASE - 1; id <= LEASE + 1; id++)
		apply((struct command){ .grant = NEW(lease_request, id, id) });
	for (char name = 'a'; name <= 'z'; name++)
		put((char[]){ name, 0 }, name >= 'b' && name <= 'd' ? LEASE : 0);
	put("m", 0);
	put("m", 0);
	put("y", 0);
}

/* --- Uses ----------------------------------------------------------------- */

static void get(const char *name, int64_t revision)
{
	run((struct op){ .range = NEW(range, bytes_of(name), .revision = revision) });
}

static void list(struct range r)
{
	r.key = bytes_of("a");
	r.range_end = bytes_of("~");
	run((struct op){ .range = &r });
}

static void summarize_all(void)
{
	versions_walk(&s, &(struct key_walk){ bytes_of("a"), bytes_of("~"), INT64_MAX });
}

static void read_page(void)
{
	list((struct range){ .limit = 1, .revision = PAGE_COUNTS });
}

static void compare_value(const char *name)
{
	struct txn t = {};

	list_add(&t.compare, &memory, NEW(compare, IS_EQUAL, TARGET_VALUE, bytes_of(name)));
	run((struct op){ .txn = &t });
}

static void delete_in_txn(const char *name)
{
	struct op op = { .delete = NEW(delete_range, bytes_of(name), .prev_kv = true) };
	struct txn t = {};

	list_add(&t.success, &memory, &op);
	run((struct op){ .txn = &t });
}

static void rewrite(const char *name, bool prev_kv, bool ignore_value)
{
	run((struct op){
		.put = NEW(put, bytes_of(name), .prev_kv = prev_kv, .ignore_value = ignore_value)
	});
}

static void watch(const char *name, int64_t revision)
{
	struct watch w;

	watch_init(&w, &s, NEW(watch_create, bytes_of(name), {}, revision, .prev_kv = true));
	watch_next(&s, &w, &memory, &(int64_t){ 1000 });
}

static void compact(void)
{
	apply((struct command){ .compaction = NEW(compaction, s.revision) });
}

static void revoke_lease(void)
{
	apply((struct command){ .revoke = NEW(lease_request, LEASE) });
}

static void save(void)
{
	save_bytes(&s, &(struct buffer){});
}

static void scrub(int steps)
{
	while (steps--)
		store_scrub(&s);
}

/* --- Damage --------------------------------------------------------------- */

static void flip(void *byte)
{
	*(char *)byte ^= 1;
}

/* Sums up the store as if it had a version that neither the index nor the history has. */
static void lose_version(void)
{
	s.sum++;
	store_update_checksum(&s);
}

static bool is_child(void)
{
	if (pipe(said))
		abort();
	if (fork())
		return false;
	dup2(said[1], STDERR_FILENO);
	return true;
}

/* Whether the child has ended for damage to @what, or has finished in silence if @what is NULL. */
static bool child_found(const char *what)
{
	const char *wanted = what ? arena_print(&memory, ": %s is damaged", what) : "";
	char text[200] = "";
	int status;

	close(said[1]);
	for (size_t len = 0; len < sizeof(text) - 1 && read(said[0], text + len, 1) > 0;)
		len++;
	close(said[0]);
	wait(&status);
	return what ? WEXITSTATUS(status) == 1 && strstr(text, wanted) : !status && !*text;
}

/* In a child process, @damage strikes between two turns of the event loop, and @use follows. */
#define FINDS(what, damage, use) do {				\
	if (is_child()) {					\
		damage;						\
		iteration_number++;					\
		use;						\
		_exit(0);					\
	}							\
	ok(child_found(what), #damage " and " #use ": " #what);	\
} while (0)

static void values(void)
{
	struct version *m = key("m")->newest;

	FINDS("a value", flip(m->value), get("m", 0));
	FINDS("a value", flip(m->value), rewrite("m", true, false));
	FINDS("a value", flip(m->value), rewrite("m", false, true));
	FINDS("a value", flip(m->value), delete_in_txn("m"));
	FINDS("a value", flip(m->value), compare_value("m"));
	FINDS("a value", flip(m->value),
	      list((struct range){ .sort_target = BY_VALUE, .limit = 1 }));
	FINDS("a value", flip(m->value), watch("m", m->kv.mod_revision));
	FINDS("a value", flip(m->older->value), watch("m", m->kv.mod_revision));
	FINDS("a value", flip(m->value), store_hash(&s, INT64_MAX, true));
	FINDS("a value", flip(m->older->value), store_hash(&s, INT64_MAX, false));
	FINDS("a value", flip(m->value), import_hash(&s));
	FINDS("a value", flip(m->older->value), save());
	FINDS(NULL, flip(m->value), list((struct range){ .keys_only = true }));
}

static void versions(void)
{
	struct version *m = key("m")->newest;
	struct key *k = key("m");

	FINDS("a key", m->deleted = true, get("m", 0));
	FINDS("a key", flip(&m->kv.lease), get("m", 0));
	FINDS("a key", *(char *)(k + 1) = 'l', get("m", 0));
	FINDS("a key", *(char *)(k + 1) = 'n', get("m", 0));
	FINDS("a key", m->older->deleted = true, get("m", m->kv.mod_revision - 1));
	FINDS("a key", m->older->kv.mod_revision = 99, get("m", m->kv.mod_revision - 1));
	FINDS("a key", m->older->kv.mod_revision = 0, history_from(&s, m->kv.mod_revision - 1));
	FINDS("a key", m->older->kv.mod_revision = 99, history_from(&s, m->kv.mod_revision));
	FINDS("a link to a version", k->newest = m->older, get("m", 0));
	FINDS("a link between versions", m->older = NULL, get("m", 2));
	FINDS("a link between versions", m->older = m->older->older, get("m", 2));
	FINDS("a link between versions", m->older->newer = NULL, keys_free(&s));
	FINDS("a key", flip(&m->older->older->kv.version), compact());
	FINDS("the history", s.history[s.first] = m, watch("a", 1));
	FINDS("the history", key("z")->newest->serial += 9, watch("z", 1));
	FINDS("the index", lose_version(), save());
}

static void index_of_keys(void)
{
	struct node *root = s.keys.root;
	enum side side = root->child[LEFT] ? LEFT : RIGHT;
	struct node *child = root->child[side];

	summarize_all();
	read_page();
	FINDS("a link to a child", root->child[side] = NULL, list((struct range){}));
	FINDS("a link to a child", child->parent = child, tree_child(root, side));
	FINDS("a link to a child", root->child[!side] = child, tree_child(root, side));
	FINDS("a link to a parent", child->parent = NULL, tree_invalidate(child));
	FINDS("a link to a parent", child->parent = child, tree_invalidate(child));
	FINDS("a summary", flip(&key("m")->live), list((struct range){}));
	FINDS("a summary", flip(&key("m")->created), list((struct range){}));
	FINDS("a summary", key("m")->node.is_stale = true, put("m", 0));
	FINDS("a count of keys", flip(&s.page_counts[0].count), read_page());
}

static void leases(void)
{
	struct lease *l = lease_find(&s, LEASE), *first = lease_find(&s, LEASE - 1);

	FINDS("a lease", first->until = 0, lease_next_due(&s, NULL));
	FINDS("a lease", l->id = LEASE - 1, lease_find(&s, LEASE));
	FINDS("a lease", flip(&l->ttl), lease_find(&s, LEASE));
	FINDS("a lease", flip(&l->seen), save());
	FINDS("the list of leases", TAILQ_NEXT(l, next) = NULL, lease_next_granted(&s, l));
	FINDS("the list of leases", TAILQ_NEXT(l, next) = NULL, revoke_lease());
	FINDS("the list of leases", l->next.tqe_prev = first->next.tqe_prev, revoke_lease());
	FINDS("the list of a lease's keys", LIST_NEXT(key("c"), of_lease) = NULL, revoke_lease());
	FINDS("the lease of a key", key("c")->lease = first, put("c", 0));
}

static void head(void)
{
	FINDS("the head of the store", flip(&s.revision), put("m", 0));
	FINDS("the head of the store", flip(&s.compacted), range_check(&s, &(struct range){}));
	FINDS("the head of the store", s.keys.root = NULL, save());
	FINDS("the head of the store", flip(&s.sum), store_digest(&s));
	FINDS("the head of the store", s.compacted += 4, store_sweep(&s, 1));
	FINDS("the head of the store", flip(&s.clock), scrub(1));
}

static void scrubbing(void)
{
	struct version *m = key("m")->newest;

	summarize_all();
	FINDS("a value", flip(key("z")->newest->value), scrub(60));
	FINDS("a value", flip(m->older->value), scrub(60));
	FINDS("a summary", flip(&key("z")->live), scrub(60));
	FINDS("a lease", flip(&lease_find(&s, LEASE + 1)->until), scrub(60));
	FINDS(NULL, flip(key("z")->newest->value), scrub(1));
	for (int i = 0; i < 100; i++)
		put("a", 0);
	FINDS(NULL, flip(key("a")->newest->older->value), scrub(1));
}

/* Damage within a turn goes unnoticed only if the second watch does not verify the event again. */
static void watch_twice(struct version *v)
{
	watch("m", v->kv.mod_revision);
	flip(v->value);
	flip(&v->kv.lease);
	watch("m", v->kv.mod_revision);
}

static void sharing(void)
{
	struct version *m = key("m")->newest;

	FINDS(NULL, (void)m, watch_twice(m));
	FINDS("a key", watch_twice(m), watch("m", m->kv.mod_revision));
}

int main(void)
{
	fill();
	values();
	versions();
	index_of_keys();
	leases();
	head();
	sharing();
	scrubbing();
	store_free(&s);
	arena_free(&memory);
	return tap_done();
}

// SPDX-License-Identifier: GPL-2.0
/*
 * storage.c - unit tests of libraftko: snapshots, stored formats, and resuming a stored state.
 *
 * The bytes in tests/golden/raftko.hex never change, because users have stored such bytes.
 */
#include "fixture.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <wchar.h>

#define GOLDEN_HISTORY	0x0102030405060708

static char golden[512];

static size_t read_golden(const char *wanted)
{
	FILE *file = fopen("tests/golden/raftko.hex", "r");
	char name[16], hex[1024];
	size_t len = 0;

	do
		CHECK(file && fscanf(file, "%15s %1023s", name, hex) == 2);
	while (strcmp(name, wanted));
	while (sscanf(hex + 2 * len, "%2hhx", (unsigned char *)golden + len) == 1)
		len++;
	fclose(file);
	return len;
}

/* Append an entry as if another program had proposed it. */
static void append(const char *data, size_t len)
{
	struct rko_test_entry *entry = rko_test_append(group->group, len);

	memcpy(entry->data, data, len);
	entry->record.len = len;
	rko_test_replicate(group->group);
}

/* Give node 1 this snapshot of the whole log. */
static void plant(const char *data, size_t len)
{
	struct rko_test_node *node = &group->group->nodes[1];

	CHECK(!ftruncate(node->snapshot_fd, 0) && pwrite(node->snapshot_fd, data, len, 0) >= 0);
	node->snapshot = group->group->last;
	rko_test_replicate(group->group);
}

static int start_with(const char *data, size_t len)
{
	plant(data, len);
	return settle(start(1));
}

static bool snapshot_is(const char *data, size_t len)
{
	char found[sizeof(golden)];

	return pread(group->group->nodes[1].snapshot_fd, found, sizeof(found), 0) == (ssize_t)len &&
	       !memcmp(found, data, len);
}

static void run_until_snapshot(struct raftko *r, uint64_t index)
{
	struct pollfd readable = { raftko_fd(r), POLLIN };

	for (int iterations = 0; group->group->nodes[1].snapshot < index; iterations++)
		CHECK(iterations < 30 && poll(&readable, 1, -1) && !raftko_process(r));
}

static void the_snapshot_format_is_stable(void)
{
	size_t len = read_golden("snapshot");
	struct raftko *r;

	group->group->history = GOLDEN_HISTORY;
	r = start(1);
	CHECK(open_session(r) == 2 && open_session(r) == 3);
	call(r, "5", 2, 7);
	call(r, "long 2000000", 3, 1);
	take_snapshot(r);
	CHECK(snapshot_is(golden, len));
	r = start(1);
	CHECK(call(r, "5", 2, 7) == 5 && call(r, "x", 3, 1) == -EMSGSIZE && nodes[1].sum == 5);
}

static void a_restore_keeps_the_state_but_no_results(void)
{
	CHECK(!start_with(golden, read_golden("snapshot")) && open_session(nodes[1].r) == 2);
	CHECK(call(nodes[1].r, "1", 2, 7) == 6);
}

static void foreign_snapshots_are_refused(void)
{
	size_t len = read_golden("snapshot");

	CHECK(start_with("", 0) == -ENODATA && start_with("7", 1) == -EMEDIUMTYPE);
	for (size_t cut = 1; cut < len; cut++)
		CHECK(start_with(golden, cut) < 0);
	machine.flags = RAFTKO_LOAD_RAW;
	machine.name = "other";
	CHECK(start_with("", 0) == -ENODATA && start_with(golden, len) == -EMEDIUMTYPE);
	CHECK(strstr(raftko_why(nodes[1].r), "not written by other, but by sum"));
	golden[8]++;
	CHECK(start_with(golden, len) == -EPROTO && !nodes[1].loads);
}

static void raw_snapshots_are_optional(void)
{
	machine.flags = RAFTKO_LOAD_RAW | RAFTKO_SAVE_RAW;
	CHECK(!start_with("7", 1) && call(nodes[1].r, "1", 0, 0) == 8);
	take_snapshot(nodes[1].r);
	CHECK(snapshot_is("8", 1));
}

static void an_empty_snapshot_is_replaced_at_once(void)
{
	CHECK(call(start(1), "5", 0, 0) == 5);
	plant("", 0);
	CHECK(!settle(nodes[1].r));
	CHECK(!settle(start(1)) && nodes[1].sum == 5 && nodes[1].loads);
}

static void the_packed_format_is_stable(void)
{
	size_t len = read_golden("packed");
	struct raftko *r = start(1);
	struct rko_test_entry *entry;

	raftko_set_flags(r, RAFTKO_PACK);
	raftko_propose(r, "1", 1, NULL);
	CHECK(call(r, "20", 0, 0) == 21);
	entry = group->group->entries[2];
	CHECK(entry->record.len == len && !memcmp(entry->data, golden, len));
	for (size_t cut = len - 5; cut < len; cut++) {
		append(golden, cut);
		CHECK(!settle(r) && nodes[1].last_len == cut && nodes[1].sum == 21);
	}
	golden[7]++;
	append(golden, len);
	CHECK(settle(r) == -EPROTO);
}

static void a_command_may_look_packed(void)
{
	size_t len = read_golden("packed");
	struct raftko *r = start(1);

	CHECK(!raftko_call(r, golden, len, NULL)->error && nodes[1].last_len == len);
	golden[7]++;
	CHECK(!raftko_call(r, golden, len, REQUEST(NULL, NULL, 0, open_session(r), 1))->error);
	CHECK(nodes[1].last_len == len && nodes[1].applies == 2);
}

static int save_later(void *state, FILE *out)
{
	((struct sum *)state)->out = out;
	return RAFTKO_SAVE_LATER;
}

static void commands_continue_while_a_child_saves(void)
{
	struct raftko *r;

	machine.save = save_later;
	r = start(1);
	call(r, "5", 0, 0);
	raftko_snapshot(r);
	CHECK(!settle(r) && call(r, "1", 0, 0) == 6 && !group->group->nodes[1].snapshot);
	if (!fork()) {
		fputs("5", nodes[1].out);
		raftko_saved(r, 0);
		_exit(0);
	}
	wait(NULL);
	CHECK(!settle(r));
	CHECK(!settle(start(1)) && nodes[1].sum == 6 && nodes[1].applies == 1);
}

static void a_child_continues_the_output_of_save(void)
{
	struct raftko *r;

	machine.save = save_later;
	r = start(1);
	raftko_snapshot(r);
	CHECK(!settle(r));
	fputs("1", nodes[1].out);
	if (!fork()) {
		fputs("2", nodes[1].out);
		_exit(fflush(nodes[1].out));
	}
	wait(NULL);
	raftko_saved(r, 0);
	CHECK(!settle(r) && !settle(start(1)) && nodes[1].sum == 12);
}

/* The child does to @stream what exit() would, without the sanitizer's checks at exit. */
static void *fork_helper(void *stream)
{
	if (!fork())
		_exit(fflush(stream));
	wait(NULL);
	return NULL;
}

/* Only glibc unlocks streams in a child.  With musl, the helper would wait for the lock forever. */
static void fork_helper_amid_call(FILE *stream)
{
#ifdef __GLIBC__
	pthread_t thread;

	flockfile(stream);
	CHECK(!pthread_create(&thread, NULL, fork_helper, stream));
	pthread_join(thread, NULL);
	funlockfile(stream);
#else
	fork_helper(stream);
#endif
}

/* Fork while @stream is idle, and while a thread is inside a call on it. */
static void fork_helpers(FILE *stream, void (*use)(FILE *stream))
{
	use(stream);
	fork_helper(stream);
	use(stream);
	fork_helper_amid_call(stream);
	use(stream);
}

static void write_digit(FILE *out)
{
	putc('7', out);
}

static void read_digit(FILE *in)
{
	CHECK(getc(in) == '7');
}

static int save_among_forks(void *state, FILE *out)
{
	CHECK(state);
	fork_helpers(out, write_digit);
	fputs("89", out);
	return 0;
}

static int load_among_forks(void *state, FILE *in)
{
	fork_helpers(in, read_digit);
	return fscanf(in, "%ld", &((struct sum *)state)->sum) == 1 ? 0 : -EBADMSG;
}

static void a_helper_process_leaves_both_streams_alone(void)
{
	machine.save = save_among_forks;
	take_snapshot(start(1));
	CHECK(!settle(start(1)) && nodes[1].sum == 77789);
	machine.load = load_among_forks;
	CHECK(!settle(start(1)) && nodes[1].sum == 89);
}

static void a_surplus_call_does_not_end_the_next_save(void)
{
	struct raftko *r;

	machine.save = save_later;
	r = start(1);
	raftko_snapshot(r);
	CHECK(!settle(r));
	raftko_saved(r, 0);
	CHECK(!raftko_process(r) && group->group->nodes[1].snapshot == 1);
	eventfd_write(r->saving.done_fd, 1);	/* as if called while the kernel copies the file */
	call(r, "1", 0, 0);
	raftko_snapshot(r);
	CHECK(!settle(r) && group->group->nodes[1].snapshot == 1);
}

static int save_pinned(void *state, FILE *out)
{
	save_later(state, out);
	((struct sum *)state)->view = ((struct sum *)state)->sum;
	return RAFTKO_SAVE_LATER;
}

/* Run a twin test whose background saves write *@source after the next command. */
static int twin_test(const long *source)
{
	struct sum *s = &nodes[1];
	int error;

	raftko_close(s->r);
	*s = (struct sum){};
	nodes[2] = *s;
	machine.save = save_pinned;
	error = raftko_open_test(&s->r, &machine, s, &nodes[2]);
	for (int n = 1; n < 20 && !error; n++) {
		call(s->r, "1", 0, 0);
		if (s->out) {
			fprintf(s->out, "%ld", *source);
			s->out = NULL;
			raftko_saved(s->r, 0);
		}
		error = settle(s->r);
	}
	return error;
}

static void the_twin_finds_an_unpinned_save(void)
{
	CHECK(!twin_test(&nodes[1].view) && nodes[1].sum == 19 && nodes[2].loads > 2);
	CHECK(twin_test(&nodes[1].sum) == -ENOTRECOVERABLE);
}

static int save_after_warning(void *state, FILE *out)
{
	fputs("0", out);
	return ((struct sum *)state)->warnings ? 0 : -ENOSPC;
}

static void count_warning(void *state, const char *message)
{
	((struct sum *)state)->warnings += !!strstr(message, "No space left");
}

static void a_failed_snapshot_is_fatal_or_reported(void)
{
	machine.save = save_after_warning;
	raftko_snapshot(start(1));
	CHECK(settle(nodes[1].r) == -ENOSPC);
	machine.warn = count_warning;
	raftko_snapshot(start(1));
	run_until_snapshot(nodes[1].r, 1);
	CHECK(nodes[1].warnings == 1);
}

/* A large write bypasses the buffer, so no later flush repeats its error. */
static int save_to_full_disk(void *state, FILE *out)
{
	static const char large[1 << 16];
	int full = open("/dev/full", O_WRONLY);

	CHECK(state && dup2(full, fileno(out)) >= 0 && !close(full));
	fwrite(large, sizeof(large), 1, out);
	return 0;
}

static int save_over_header(void *state, FILE *out)
{
	rewind(out);
	return fprintf(out, "%p", state) < 0 ? -EIO : 0;
}

static void a_bad_save_names_its_cause(void)
{
	machine.save = save_to_full_disk;
	raftko_snapshot(start(1));
	CHECK(settle(nodes[1].r) == -ENOSPC);
	machine.save = save_over_header;
	raftko_snapshot(start(1));
	CHECK(settle(nodes[1].r) == -ESPIPE && !group->group->nodes[1].snapshot);
}

/* Fills in each record's length afterwards, and then skips the record. */
static int save_with_lengths(void *state, FILE *out)
{
	for (int i = 0; i < 3; i++) {
		long at = ftell(out);
		int len = fprintf(out, "?%ld", ((struct sum *)state)->sum) - 1;

		CHECK(!fseek(out, at, SEEK_SET));
		fprintf(out, "%d", len);
		CHECK(!fseek(out, len, SEEK_CUR));
	}
	return 0;
}

static void save_may_seek_after_overwriting(void)
{
	machine.save = save_with_lengths;
	call(start(1), "78", 0, 0);
	take_snapshot(nodes[1].r);
	CHECK(!settle(start(1)) && nodes[1].sum == 278278278);
}

/* Makes the random calls of @seed on @file, and returns a hash of its offsets and its contents. */
static uint64_t exercise(FILE *file, unsigned int seed)
{
	static const int whence[] = { SEEK_SET, SEEK_CUR, SEEK_END };
	static char bytes[20000];
	uint64_t hash = 0;
	int c;

	for (int i = 0; i < 12; i++) {
		int len = rand_r(&seed) % (i % 3 ? 20 : sizeof(bytes)), call = rand_r(&seed) % 8;

		if (call < 3)
			fwrite(memset(bytes, 'a' + i, len), 1, len, file);
		else if (call < 6)
			fseek(file, len, whence[call - 3]);
		else
			hash = hash * 31 + (call == 6 ? ftell(file) : fflush(file));
	}
	for (rewind(file); (c = getc_unlocked(file)) != EOF;)
		hash = hash * 31 + c;
	hash += lseek(fileno(file), 0, SEEK_END);
	CHECK(!fclose(file));
	return hash;
}

static void the_writeback_stream_acts_like_a_file(void)
{
	for (unsigned int seed = 0; seed < 300; seed++)
		CHECK(exercise(rko_writeback_stream(memfd_create("custom", 0)), seed) ==
		      exercise(fdopen(memfd_create("plain", 0), "w+"), seed));
}

/* In a child, because the sanitizer would report the cookie that freopen() abandons. */
static void the_writeback_stream_can_be_reopened(void)
{
	int fd = memfd_create("custom", 0), status;
	char text[16] = "";

	if (!fork()) {
		FILE *file = rko_writeback_stream(fd);

		fputs("header ", file);
		CHECK(freopen(NULL, "a+b", file) && fileno(file) == fd);
		fputs("state", file);
		_exit(fclose(file));
	}
	CHECK(wait(&status) > 0 && !status);
	CHECK(pread(fd, text, sizeof(text) - 1, 0) > 0 && !strcmp(text, "header state"));
	close(fd);
}

static int save_wide(void *state, FILE *out)
{
	return fwprintf(out, L"%ld", ((struct sum *)state)->sum) < 0 ? -EIO : 0;
}

static void a_raw_save_may_write_wide_characters(void)
{
	machine.flags = RAFTKO_SAVE_RAW | RAFTKO_LOAD_RAW;
	machine.save = save_wide;
	call(start(1), "78", 0, 0);
	take_snapshot(nodes[1].r);
	CHECK(!settle(start(1)) && nodes[1].sum == 78 && nodes[1].loads);
}

static int load_descriptor(void *state, FILE *in)
{
	char text[32] = "";

	if (read(fileno(in), text, sizeof(text) - 1) < 0)
		return -errno;
	((struct sum *)state)->sum = atol(text);
	return 0;
}

/* The first descriptor breaks, as if a newer snapshot had replaced its file. */
static int load_broken_descriptor(void *state, FILE *in)
{
	if (!((struct sum *)state)->loads++) {
		int fd = open("/dev/null", O_WRONLY);

		CHECK(dup2(fd, fileno(in)) >= 0 && !close(fd));
	}
	return load_descriptor(state, in);
}

static void load_may_read_the_descriptor(void)
{
	call(start(1), "123", 0, 0);
	take_snapshot(nodes[1].r);
	machine.load = load_descriptor;
	CHECK(!settle(start(1)) && nodes[1].sum == 123);
	machine.load = load_broken_descriptor;
	CHECK(!settle(start(1)) && nodes[1].sum == 123 && nodes[1].loads == 2);
	machine.load = load_descriptor;
	machine.flags = RAFTKO_LOAD_RAW;
	CHECK(!start_with("45", 2) && nodes[1].sum == 45);
}

static int close_stream(void *state, FILE *stream)
{
	CHECK(state);
	return fclose(stream);
}

static void a_closed_stream_is_named(void)
{
	take_snapshot(start(1));
	machine.load = close_stream;
	CHECK(settle(start(1)) == -EBADF && strstr(raftko_why(nodes[1].r), "load has closed"));
	machine.save = close_stream;
	raftko_snapshot(start(2));
	CHECK(settle(nodes[2].r) == -EBADF && strstr(raftko_why(nodes[2].r), "save has closed"));
	machine.save = save_later;
	raftko_snapshot(start(2));
	CHECK(!settle(nodes[2].r));
	raftko_saved(nodes[2].r, fclose(nodes[2].out));
	CHECK(settle(nodes[2].r) == -EBADF && !group->group->nodes[2].snapshot);
}

static int resume(struct sum stored)
{
	struct raftko *r = start(1);

	nodes[1].sum = stored.sum;
	return raftko_resume(r, &stored.position) ?: settle(r);
}

static void a_state_resumes_inside_a_packed_entry(void)
{
	struct raftko *r = start(1);
	uint64_t session = open_session(r);
	struct sum old;

	call(r, "1", 0, 0);
	old = nodes[1];
	call(r, "2", session, 1);
	take_snapshot(r);
	CHECK(!resume(old) && nodes[1].sum == 3 && nodes[1].loads);
	r = nodes[1].r;
	raftko_set_flags(r, RAFTKO_PACK);
	raftko_propose(r, "4", 1, NULL);
	raftko_propose(r, "stop", 4, NULL);
	CHECK(call(r, "8", 0, 0) == -ESHUTDOWN && nodes[1].position.parts == 2);
	CHECK(!resume(nodes[1]) && nodes[1].sum == 15 && nodes[1].applies == 1 && !nodes[1].loads);
	CHECK(call(nodes[1].r, "2", session, 1) == 3);
}

static void a_foreign_state_is_refused(void)
{
	struct sum stored[3];

	call(start(1), "1", 0, 0);
	for (int i = 0; i < 3; i++)
		stored[i] = nodes[1];
	call(nodes[1].r, "1", 0, 0);
	stored[0].position.group_id++;
	stored[1].position.history++;
	stored[2].position.index += 2;
	for (int i = 0; i < 3; i++) {
		CHECK(resume(stored[i]) == -ESTALE && !nodes[1].applies);
		/* The refused state may be the only copy. */
		CHECK(strstr(raftko_why(nodes[1].r), "move all its files aside, and keep them"));
	}
}

void test_storage(void)
{
	RUN(the_snapshot_format_is_stable);
	RUN(a_restore_keeps_the_state_but_no_results);
	RUN(foreign_snapshots_are_refused);
	RUN(raw_snapshots_are_optional);
	RUN(an_empty_snapshot_is_replaced_at_once);
	RUN(the_packed_format_is_stable);
	RUN(a_command_may_look_packed);
	RUN(commands_continue_while_a_child_saves);
	RUN(a_child_continues_the_output_of_save);
	RUN(a_helper_process_leaves_both_streams_alone);
	RUN(a_surplus_call_does_not_end_the_next_save);
	RUN(the_twin_finds_an_unpinned_save);
	RUN(a_failed_snapshot_is_fatal_or_reported);
	RUN(a_bad_save_names_its_cause);
	RUN(save_may_seek_after_overwriting);
	RUN(the_writeback_stream_acts_like_a_file);
	RUN(the_writeback_stream_can_be_reopened);
	RUN(a_raw_save_may_write_wide_characters);
	RUN(load_may_read_the_descriptor);
	RUN(a_closed_stream_is_named);
	RUN(a_state_resumes_inside_a_packed_entry);
	RUN(a_foreign_state_is_refused);
}

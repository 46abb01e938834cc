// SPDX-License-Identifier: GPL-2.0
/*
 * stress_ioctl.c - the ioctls of module-stress: plausible arguments, some with a byte changed.
 */
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#include "stress.h"

static __thread uint64_t session, session_serial, applied;

static long perform(int fd, const char *name, unsigned long request, void *arg, uint32_t size)
{
	*(uint32_t *)arg = size;
	if (one_in(20))
		*(uint32_t *)arg = one_in(2) ? below(size) : UINT32_MAX;
	/* These bytes hold flags, names and numbers in all structures, and never a pointer. */
	else if (one_in(8))
		((uint8_t *)arg)[4 + below(4)] ^= 1 << below(8);
	return note(name, ioctl(fd, request, one_in(40) ? NULL : arg));
}

#define PERFORM(name, arg)	perform(fd, #name, RAFT_IOC_##name, arg, sizeof(*(arg)))
#define CALL(name, type, ...)	PERFORM(name, (&(struct raft_ioc_##type){ __VA_ARGS__ }))

static uint64_t pointer(void)
{
	return (uintptr_t)some_buffer();
}

static uint32_t timeout(void)
{
	return one_in(100) ? UINT32_MAX : 1 + below(20);
}

static uint64_t some_index(void)
{
	return one_in(10) ? UINT64_MAX >> below(64) : applied + 3 - below(10);
}

static void propose(int fd)
{
	bool in_session = session && one_in(2), result = one_in(4);

	session_serial += below(2);
	CALL(PROPOSE, propose, .flags = result ? RAFT_PROPOSE_RESULT : below(4), .data = pointer(),
	     .len = some_length(), .timeout_ms = timeout(), .client = in_session ? session : 0,
	     .client_serial = in_session ? session_serial : 0, .result = result ? pointer() : 0,
	     .result_len = result ? some_length() : 0);
}

static void propose_batch(int fd)
{
	struct raft_ioc_command commands[RAFT_BATCH_MAX + 1] = {};
	uint32_t n = below(RAFT_BATCH_MAX + 2);
	uint64_t data = pointer();

	for (uint32_t i = 0; i < n; i++) {
		commands[i].data = data;
		commands[i].len = one_in(20) ? some_length() : 1 + below(600);
	}
	CALL(PROPOSE_BATCH, propose_batch, .flags = below(4), .commands = (uintptr_t)commands,
	     .n_commands = n, .command_size = sizeof(*commands), .timeout_ms = timeout());
}

static void open_session(int fd)
{
	struct raft_ioc_session s = { .timeout_ms = timeout() };

	if (!PERFORM(SESSION, &s))
		session = s.client;
}

static void status(int fd)
{
	struct raft_ioc_status s = {
		.n_peers = below(20),
		.peer_size = sizeof(struct raft_ioc_peer),
		.peers = pointer(),
	};

	CALL(FEATURES, features);
	if (!PERFORM(STATUS, &s))
		applied = s.applied;
}

static void wait_for_group(int fd)
{
	CALL(WAIT, wait, .what = below(6), .value = one_in(4) ? 0 : some_index(),
	     .timeout_ms = timeout());
	CALL(READ, read, .flags = below(2), .timeout_ms = timeout());
	CALL(PROGRESS, progress, .index = some_index(), .timeout_ms = timeout());
}

static void cancel(int fd)
{
	CALL(CANCEL, cancel);
}

static void act_as_state_machine(int fd)
{
	struct raft_ioc_name name = { .flags = RAFT_ATTACH_STATE_MACHINE };
	struct raft_ioc_snapshot_open saved = {};
	int state = memfd_create("state", 0);

	snprintf(name.name, sizeof(name.name), "%s", group);
	PERFORM(ATTACH, &name);
	status(fd);
	CALL(APPLIED, applied, .flags = RAFT_APPLIED_RESULT, .index = some_index(),
	     .result = pointer(), .result_len = some_length());
	if (!ftruncate(state, some_length()))
		CALL(SNAPSHOT, snapshot, .fd = one_in(10) ? fd : state, .index = some_index(),
		     .keep = below(4));
	close(state);
	if (!PERFORM(SNAPSHOT_OPEN, &saved)) {
		note("snapshot-read", read(saved.fd, some_buffer(), some_length()));
		close(saved.fd);
	}
}

/*
 * Privileged ioctls, which may change the leader.  They never change the voters, stop another group
 * or arm a fence: an armed fence would panic the kernel when the worker is killed.
 */
static void administer(int fd)
{
	struct raft_ioc_member spare = { 9, 0, AF_INET, 7000, 0, { 10, 77, 0, 9 } };
	struct raft_ioc_change add = { RAFT_MEMBERS_ADD_LEARNER, 0, spare };
	struct raft_ioc_change remove = { RAFT_MEMBERS_REMOVE, 0, { spare.id } };

	CALL(START, start, .name = "spare", .node_id = 1, .log_fd = fd, .members = pointer(),
	     .n_members = below(3), .member_size = sizeof(spare));
	CALL(STOP, name, .name = "spare");
	CALL(MEMBERS, members, .n_changes = 1, .change_size = sizeof(add),
	     .changes = (uintptr_t)(one_in(2) ? &add : &remove), .timeout_ms = timeout());
	if (one_in(10))
		CALL(TRANSFER, transfer, .target = below(5), .timeout_ms = timeout());
	CALL(SET, set, .mask = RAFT_SET_MAX_UNCOMMITTED, .max_uncommitted = 1 << below(24));
	CALL(JOIN, join, .via = spare, .timeout_ms = timeout());
	CALL(OVERRIDE, override, .fd = fd, .n_members = below(2), .members = { spare });
	CALL(FENCE, fence, .flags = RAFT_FENCE_DISARM, .token = below(3));
	CALL(GATE, gate, .term = below(4), .n_addresses = below(2),
	     .addresses = { { AF_INET, 24, 2, { 10, 77, 0, 99 } } });
	if (!geteuid())
		CALL(FIT, fit, .flags = below(2), .valid_ms = below(100));
	note("unknown", ioctl(fd, _IO(RAFT_IOC_TYPE, 0x40 + below(64)), some_buffer()));
}

void call_ioctl(int fd)
{
	static void (*const calls[])(int fd) = {
		propose, propose, propose, propose_batch, propose_batch, open_session, status,
		wait_for_group, cancel, act_as_state_machine, administer,
	};

	calls[below(sizeof(calls) / sizeof(*calls))](fd);
}

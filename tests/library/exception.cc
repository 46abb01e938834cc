// SPDX-License-Identifier: GPL-2.0
/*
 * exception.cc - a C++ exception from a callback fails the replica, which can then be closed.
 */
#include <cassert>
#include <cerrno>
#include <cstring>
#include <string>

#include <raftko.h>

static bool load_throws;
static int unknown;

static int apply(void *, const raftko_command *c, FILE *)
{
	return std::stoi(c->data) < 0;
}

static int save(void *, FILE *)
{
	return 0;
}

static int load(void *, FILE *)
{
	return load_throws ? std::stoi("no number") : 0;
}

static void done(void *, const raftko_reply *reply)
{
	unknown += reply->outcome == RAFTKO_UNKNOWN;
}

/* Opening also proves that the previous replica has released the lock file. */
static raftko *start(raftko_test *group)
{
	raftko_machine machine = { sizeof(machine), "throws", apply, save, load };
	raftko *r;

	machine.flags = RAFTKO_PACK;
	machine.lock_file = "exception.lock";
	assert(!raftko_test_open(&r, group, 1, &machine, nullptr));
	return r;
}

static void expect_exception(raftko *r, uint64_t index, uint64_t parts)
{
	struct raftko_position position;

	try {
		raftko_run(r);
		assert(!"an exception");
	} catch (const std::exception &) {
		raftko_position(r, &position);
	}
	assert(position.index == index && position.parts == parts);
	assert(raftko_process(r) == -ENOTRECOVERABLE && strstr(raftko_why(r), "exception"));
	raftko_close(r);
}

int main()
{
	const raftko_request request = { sizeof(request), done };
	raftko_test *group;

	for (std::string commands : { "x", "1x", "1x1" }) {
		assert(!raftko_test_create(&group, 1));
		raftko *r = start(group);

		raftko_call(r, "1", 1, nullptr);
		raftko_snapshot(r);
		assert(!raftko_process(r));
		for (char &command : commands)
			raftko_propose(r, &command, 1, &request);
		expect_exception(r, 2, commands.find('x'));
	}
	assert(unknown == 4);
	load_throws = true;
	expect_exception(start(group), 0, 0);
	raftko_close(start(group));
}

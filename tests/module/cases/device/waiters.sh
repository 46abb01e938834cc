# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# waiters.sh - a commit wakes only the threads that it concerns, and no request waits for ever.
# machine: um

# slept_once PID THREADS: process PID must succeed, and each of its threads must have slept only
# once. The limit includes a margin, because page faults also cause sleeps.
slept_once() {
	all_succeed "$1"
	[ "$(<"$TMP/sleeps")" -le $(($2 * 3 / 2)) ] || fail "$2 threads slept $(<"$TMP/sleeps") times"
}

# The module's raft/PORT thread wakes only a limited number of waiters itself. The remaining waiters
# must also wake up, although no further commit follows.
t_waiters_idle() {
	cluster g 1
	crowd 1 wait 400 30 >"$TMP/sleeps"
	lines near 30 | propose g 1 -q
	slept_once $! 400
}
t "waiters for a later index sleep until it is applied" t_waiters_idle 1

t_waiters_edges() {
	local i
	cluster g 1
	crowd 1 edges 100 3
	for i in 1 2 3; do
		sleep 0.5
		ctl 1 propose -g g -q "edge-$i"
	done
	all_succeed $!
}
t "each of many epoll sets of one file gets an edge for each commit" t_waiters_edges 1

t_waiters_seek() {
	cluster g 1
	ns 1 python3 - <<-'PYTHON'
		import os, select
		fd = os.open("/dev/raft", os.O_RDWR)
		os.lseek(fd, 1000, os.SEEK_SET)
		poller = select.epoll()
		poller.register(fd, select.EPOLLIN)
		os.lseek(fd, 0, os.SEEK_END)
		assert not poller.poll(0)
		os.write(fd, b"new")
		assert poller.poll(20)
	PYTHON
}
t "a poller follows a seek back from a later index" t_waiters_seek 1

t_waiters_backlog() {
	cluster g 2 MaxUncommitted=4K ProposeTimeout=600s
	pull 1
	crowd 1 write 100 1000 >"$TMP/sleeps"
	mend 1
	slept_once $! 100
	short_log g 1 2
	once 100 crowd
}
t "blocked proposers commit oldest first, and wake once" t_waiters_backlog 2

# The election timeout is long, because a role change also retries the queued proposals. Such a
# retry would hide a failure to advance the queue when the large proposal times out.
t_waiters_withdrawn() {
	local large
	RAFT_ET=20s RAFT_PATIENCE=120 cluster g 2 MaxUncommitted=4K ProposeTimeout=600s
	pull 1
	crowd 1 write 1 3000 >/dev/null
	ctl 1 propose -g g --timeout 5s "$(printf %03000d 0)" 2>/dev/null &
	large=$!
	sleep 2
	ctl 1 propose -g g -q small &
	wait $large && fail "the large proposal succeeds"
	RAFT_PATIENCE=5 shows 1 pending 2
	mend 1
	all_succeed $!
}
t "a small proposal moves up when a large one before it times out" t_waiters_withdrawn 2

t_waiters_nonblocking() {
	cluster g 2 MaxUncommitted=4K ProposeTimeout=600s
	ns 1 tc qdisc add dev eth0 root netem delay 50ms
	pull 1
	crowd 1 write 400 1024
	mend 1
	probe 1 poll-out g 300000
	! at_least 1 applied 390 || fail "no room until the backlog was empty"
	all_succeed $!
}
t "a long backlog leaves room for callers that must not block" t_waiters_nonblocking 2

# io_uring warns if a closed ring still has a request after five minutes. Without simulated time,
# this test really takes that long.
t_waiters_closed_ring() {
	grep -q time-travel /proc/cmdline || skip "needs simulated time"
	RAFT_ET=10s cluster g 2 ProposeTimeout=3600s
	pull 1
	ns 1 "$RAFT_TOOLS/module-uring" flood 1 16
	shows 1 pending 1
	sleep 320
}
t "the write of a closed ring times out before io_uring warns" t_waiters_closed_ring 2

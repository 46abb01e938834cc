# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# quota.sh - the kernel memory that programs can hold through /dev/raft.
# machine: vm

# holds_share DIVISOR WHAT: kernel memory must have grown by about RAM / DIVISOR, and no more.
holds_share() {
	local limit grown=$(($(kernel_memory) - before))
	limit=$(awk -v divisor="$1" '/^MemTotal/ { print int($2 / divisor) }' /proc/meminfo)
	echo "$2: $grown KiB of $limit"
	[ $grown -ge $((limit / 2)) ] || fail "$2: far less than the limit"
	# KASAN adds red zones to each allocation.
	has_kasan || [ $grown -le $((limit + limit / 10)) ] || fail "$2: more than the limit"
}

# kmalloc() rounds these 4100-byte commands up to twice their size.
t_quota_writes() {
	local before
	cluster g 2 ProposeTimeout=600s
	pull 1
	before=$(kernel_memory)
	ns 1 "$RAFT_TOOLS/module-uring" flood 16384 4100
	holds_share 16 "one process"
	for _ in 1 2; do ns 1 "$RAFT_TOOLS/module-uring" flood 16384 4100; done
	holds_share 8 "three processes"
	cluster h 1
	head -c "$LARGE" /dev/zero | ctl 1 propose -g h -q --stdin --timeout 60s
}
t "queued writes take a bounded share of the RAM, and other groups go on" t_quota_writes 2

# MaxUncommitted is huge, so only the memory quota blocks writers. Nothing commits without a quorum,
# so poll() must wake when timed-out writes release their quota.
t_quota_poll() {
	raft_conf g 2 ProposeTimeout=20s MaxUncommitted=1G
	raft_up g 1
	for _ in 1 2 3; do ns 1 "$RAFT_TOOLS/module-uring" flood 140 "$LARGE"; done
	ns 1 python3 -S - <<-'PYTHON'
		import os, select
		poller = select.epoll()
		poller.register(os.open("/dev/raft", os.O_RDWR), select.EPOLLOUT)
		assert not poller.poll(0), "writable at the limit"
		assert poller.poll(60), "no wakeup after the release"
	PYTHON
}
t "poll() reports no room while the quota is used up" t_quota_poll 2

t_quota_spare() {
	raft_conf g 2 ProposeTimeout=20s MaxUncommitted=1G
	raft_up g 1
	for _ in 1 2 3; do ns 1 "$RAFT_TOOLS/module-uring" flood 140 "$LARGE"; done
	ns 1 python3 -S - <<-'PYTHON'
		import errno, os
		try:
		    os.write(os.open("/dev/raft", os.O_WRONLY | os.O_NONBLOCK), bytes(1 << 20))
		except OSError as e:
		    assert e.errno == errno.ETIMEDOUT, e
	PYTHON
}
t "a non-blocking write is accepted while other processes use up the quota" t_quota_spare 2

t_quota_results() {
	cluster g 1 -s 160M ProposeTimeout=600s
	crowd 1 result 135 "$LARGE"
	until_true at_least 1 applied 136 || fail "applied commands keep their reservation"
}
t "callers that wait for a result hold no quota" t_quota_results 1

t_quota_threads() {
	local before first
	cluster g 2 -s 16M ProposeTimeout=600s MaxUncommitted=1M
	pull 1
	before=$(kernel_memory)
	crowd 1 batch 50 "$LARGE"
	first=$!
	holds_share 16 "batches of one process"
	for _ in 1 2; do crowd 1 write 140 "$LARGE"; done
	holds_share 8 "three processes"
	refused 1 'too much waits' ctl 1 propose -g g --timeout 500ms late
	kill -KILL $first
	wait $first || :
	ctl 1 down g --no-transfer
	wait $! && fail "a write without a quorum has succeeded"
	grep -q 'Operation canceled' "$TMP/ready" || fail "$(<"$TMP/ready")"
}
t "blocked threads take a bounded share of the RAM, until a kill or a stop" t_quota_threads 2

# All threads write at once, and their commands together exceed the machine's RAM.
t_quota_cgroup() {
	cgroup_of 64M
	cluster g 1 -s 200M Memory=128M RetainBytes=80M ProposeTimeout=600s
	ns 1 "${limited[@]}" "$RAFT_TOOLS/module-crowd" batch 256 "$LARGE"
	at_least 1 applied 1024 || fail "less than 1 GiB is committed"
	! klog_has 'oom-kill' || fail "the OOM killer has run"
}
realtime "a writer in a cgroup of 64 MiB commits 1 GiB" t_quota_cgroup 1

t_quota_prefetch() {
	cgroup_of 512M
	window_cluster 1
	window_text old 1000 | propose g 1 -q --batch 50
	until_true window_moved 1 || fail "the entries stay in memory"
	start_ready 1 "${limited[@]}" "$RAFT_TOOLS/module-uring" prefetch 100
	[ "$(sed -n 's/^kernel //p' "$cgroup/memory.stat")" -ge $((100 * 60000)) ] ||
		fail "the buffers are not charged: $(grep ^kernel "$cgroup/memory.stat")"
}
t "a reader's cgroup pays for the entries that a worker reads ahead" t_quota_prefetch 1

t_quota_reader_swaps() {
	cgroup_of 16M
	# Swap to a RAM disk is synchronous. A real disk leaves clean pages, which need no I/O to reclaim.
	modprobe brd rd_nr=1 rd_size=98304
	mkswap -q /dev/ram0
	swapon /dev/ram0
	trap 'swapoff /dev/ram0; modprobe -r brd' EXIT
	window_cluster 1
	large 1 propose g old 10 1000000
	until_true at_least 1 window 10
	ns 1 "${limited[@]}" python3 -S - <<-'PYTHON'
		import os
		buffer = bytearray(2 << 20)
		ballast = b"x" * (24 << 20)
		# Each open file keeps its last entry, so each read must reclaim more memory.
		for _ in range(6):
		    assert os.readv(os.open("/dev/raft", os.O_RDONLY), [buffer]) >= 1000000
	PYTHON
	! klog_has 'oom-kill' || fail "the OOM killer has run"
}
realtime "a reader of old entries at its cgroup's limit swaps, and is not killed" t_quota_reader_swaps 1

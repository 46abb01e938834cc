# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# uring.sh - writes and reads by io_uring, with liburing.
# machine: vm

# uring_submit I PREFIX COUNT BYTES [MODE]: starts $writer, and waits until it has submitted.
uring_submit() {
	: >"$TMP/uring.err"
	nsenter "--net=/run/netns/n$1" "$RAFT_TOOLS/module-uring" write "${@:2}" >"$TMP/uring" 2>"$TMP/uring.err" &
	writer=$!
	until_true grep -q submitted "$TMP/uring.err" || fail "the submission waits: $(cat "$TMP/uring.err")"
}

# uring_ends PATTERN: waits for $writer, whose results must match a PATTERN like "3 ok 1 ENOSPC".
uring_ends() {
	local results
	wait "$writer" || fail "$(cat "$TMP/uring.err")"
	results=$(uniq -c "$TMP/uring" | xargs)
	[[ $results =~ ^$1$ ]] || fail "the results are '$results', not '$1'"
}

# Submit more writes than a node may have pending, so that most of them must wait in a queue.
t_uring() {
	local follower
	cluster g 3 ProposeTimeout=600s MaxUncommitted=256K
	follower=$((leader % 3 + 1))
	pull $follower
	uring_submit $follower small 3000 16 close
	shows $follower pending 896
	is "$(output cat "$TMP/uring")" "" "results without a quorum"
	mend $follower
	uring_ends "3000 ok"
	uring_submit "$leader" large 20 50000
	uring_ends "20 ok"
	short_log g 1 2 3
	once 3000 small
	once 20 large
}
t "io_uring: writes wait for room in order, without threads" t_uring

t_uring_timeout() {
	cluster g 3 ProposeTimeout=3s
	pull 1
	uring_submit 1 late 1100 16
	uring_ends "[0-9]+ ETIMEDOUT [0-9]+ EAGAIN"
	mv "$TMP/uring" "$TMP/late"
	# The timed-out proposals are still pending in the Raft core, so the next writes run into
	# the core's own limit of 1024 proposals.
	ctl 1 set -g g ProposeTimeout=600s
	uring_submit 1 next 300 16
	shows 1 pending 1024
	mend 1
	uring_ends "300 ok"
	short_log g 1 2 3
	once "$(grep -c ETIMEDOUT "$TMP/late")" late
	once 300 next
}
t "io_uring: a timeout tells which writes may still be committed" t_uring_timeout

module_users_are() { [ "$(</sys/module/raft/refcnt)" -le "$1" ]; }

t_uring_cancel() {
	local users
	cluster g 3 ProposeTimeout=600s
	users=$(</sys/module/raft/refcnt)
	pull 1
	uring_submit 1 killed 2000 16
	shows 1 pending 896
	kill -KILL "$writer"
	until_true module_users_are "$users" || fail "the writes of a killed process keep its file open"
	uring_submit 1 cancelled 2000 16 cancel
	uring_ends "2000 ECANCELED"
	mend 1
	echo last | propose g 1 -q
	short_log g 1 2 3
	once 896 killed
	! grep -q cancelled-129 "$TMP/log" || fail "a write that was cancelled in the queue is applied"

	pull 1
	uring_submit 1 stopped 258 "$LARGE"
	ctl 1 down g --no-transfer
	uring_ends "[0-9]+ ECANCELED [0-9]+ EAGAIN"
}
t "io_uring: cancellation, a killed writer, the queue's limit, a stop" t_uring_cancel

is_gone() { [ ! -e "/proc/$1" ]; }

# The node stays partitioned until the writer has exited, so the exit cannot rely on a commit.
t_uring_killed() {
	local mode users
	cluster g 2 ProposeTimeout=600s
	users=$(</sys/module/raft/refcnt)
	for mode in sqpoll exec fixed+close sqpoll+exec sqpoll+close+exit; do
		pull 1
		uring_submit 1 "$mode" 1100 32 "$mode"
		shows 1 pending 896
		[[ $mode == sqpoll+* ]] || kill -KILL "$writer"
		until_true module_users_are "$users" || fail "$mode: the writes keep the file open"
		[ "$mode" != sqpoll+exec ] || kill -KILL "$writer"
		until_true is_gone "$writer" || fail "$mode: the process does not end"
		mend 1
		shows 1 pending 0
	done
	short_log g 1 2
	is "$(wc -l <"$TMP/log")" $((5 * 896)) "commands, without those that waited for room"
}
realtime "io_uring: writes do not outlive a killed process, or delay its end" t_uring_killed 2

# Pending writes must not block exit() or execve(), even if an io-wq worker issued them. The worker
# exits at once, but the submitting thread still waits for the writes. SIGKILL would not help,
# because it has no effect on a process that is already in exit().
t_uring_stuck() {
	local mode users
	cluster g 2 ProposeTimeout=600s
	users=$(</sys/module/raft/refcnt)
	for mode in async+sqpoll+{exit,exec} {async+,}alarm+exec; do
		pull 1
		uring_submit 1 "$mode" 1100 32 "$mode"
		until_true module_users_are "$users" || fail "$mode: the writes keep the file open"
		[ "$mode" != async+sqpoll+exec ] || kill -KILL "$writer"
		until_true is_gone "$writer" || fail "$mode: the process does not end"
		mend 1
		shows 1 pending 0
	done
}
realtime "io_uring: writes do not block exit() or make execve() spin, also from a worker thread" t_uring_stuck 2

# The module periodically looks for pending writes of dying processes. Linked writes run one by one,
# and each commits too quickly for that check to see it. A kill must still end the chain.
t_uring_killed_chain() {
	local mode before
	ns 1 tc qdisc add dev eth0 root netem delay 10ms
	cluster g 2
	for mode in {link,hardlink}{,+sqpoll,+exec}; do
		before=$(raft_get g 1 applied)
		uring_submit 1 chain 1000 32 "$mode"
		until_true at_least 1 applied $((before + 3)) || fail "$mode: the chain does not start"
		kill -KILL "$writer"
		before=$(raft_get g 1 applied)
		wait "$writer" || :
		shows 1 pending 0
		! at_least 1 applied $((before + 10)) ||
			fail "$mode: $(($(raft_get g 1 applied) - before)) writes commit after the kill"
	done
}
realtime "io_uring: a chain of linked writes ends when its process is killed" t_uring_killed_chain 2

t_uring_orderly_exit() {
	cluster g 2
	pull 1
	uring_submit 1 left 1100 16 close+exit
	wait "$writer"
	sleep 0.5
	mend 1
	until_true at_least 1 applied 1100 || fail "the writes were dropped"
	short_log g 1 2
	once 1100 left
}
t "io_uring: a program that closes everything and exits leaves its writes queued" t_uring_orderly_exit 2

# A writer retries on a full log, at a higher priority than the module's raft/PORT thread and on the
# same CPU. This simulates many writers on many CPUs. The leader must still send heartbeats.
t_uring_retries() {
	local size thread term
	# Give the leader the smaller log. With equal sizes, the follower's log could fill up first,
	# and the last write would time out instead of failing with ENOSPC.
	for size in 1 2; do RAFT_ET=$STOCK_ET raft_conf g 2 -s ${size}M; raft_up g $size; done
	[ "$(raft_wait_leader g 1 2)" = 1 ] || until_true ctl 2 transfer -g g 1
	leader=1
	thread=$(pgrep '^raft/' | sed -n "${leader}p")
	uring_submit "$leader" full 40 50000
	uring_ends "1[0-9] ok [0-9]+ ENOSPC"
	term=$(raft_get g "$leader" term)
	taskset -p 1 "$thread"
	chrt -f -p 50 "$thread"
	[ "$(ns "$leader" taskset 1 chrt -f 60 "$RAFT_TOOLS/module-uring" retry 4)" -gt 100 ] || fail "few retries"
	ctl "$leader" read -g g >/dev/null
	is "$(raft_get g "$leader" term)" "$term" "the term"
	[ "$(raft_get g "$leader" timer_late_max_ns)" -lt 2000000000 ] || fail "no heartbeat during the retries"
}
realtime "io_uring: retries after ENOSPC do not keep a leader from its heartbeats" t_uring_retries 2

t_uring_full() {
	cluster g 1 -s 1M
	uring_submit 1 full 40 50000
	uring_ends "1[0-9] ok [0-9]+ ENOSPC"
	short_log g 1
	once "$(grep -c ok "$TMP/uring")" full
	ctl 1 set -g g RetainEntries=2
	uring_submit 1 cut 40 50000
	uring_ends "40 ok"
	uring_submit 1 huge 2 "$LARGE"
	uring_ends "2 ENOSPC"
}
t "io_uring: a full log refuses writes, unless the kernel compacts it" t_uring_full 1

t_uring_boot() {
	boot_behind
	ctl 3 set -g g ProposeTimeout=600s
	uring_submit 3 early 900 16
	raft_up g 1 2
	klog_gets 'goes on as boot'
	move_clock 1000
	uring_ends "896 ETIMEDOUT 4 ok"
}
t "io_uring: a later boot does not take its serials for those of older writes" t_uring_boot

t_uring_read() {
	window_cluster 1
	window_text old 1000 | propose g 1 -q --batch 50
	until_true window_moved 1 || fail "the entries stay in memory"
	ns 1 "$RAFT_TOOLS/module-uring" read 1001 >"$TMP/read" &
	until_true grep -q '^990 ' "$TMP/read" || fail "entries on the disk are not read"
	echo new | propose g 1 -q
	all_succeed $!
	{ window_text old 1000; echo new; } | cmp - "$TMP/read"
}
t "io_uring: reads of entries on the disk, and of new ones" t_uring_read 1

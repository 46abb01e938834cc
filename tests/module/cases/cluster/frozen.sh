# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# frozen.sh - freezes a node's threads, as hibernation does. A frozen node must not send or write
# anything, because it would not remember that after it resumes.
# machine: vm

FREEZER=/mnt/tfreezer
threads() { grep -lE '^raft(_wal)?/' /proc/[0-9]*/comm | cut -d/ -f3 | sort; }
is_frozen() { [ "$(cat $FREEZER/some/freezer.state)" = FROZEN ]; }
thaws() { echo THAWED >$FREEZER/some/freezer.state; }
# freezes PID...: freezes these tasks until thaws is called.
freezes() {
	local pid
	mkdir -p $FREEZER
	mount -t cgroup -o freezer none $FREEZER
	mkdir -p $FREEZER/some
	for pid; do echo "$pid" >$FREEZER/some/cgroup.procs; done
	# Frozen tasks cannot be killed, so thaw them even if the test fails.
	trap thaws EXIT
	echo FROZEN >$FREEZER/some/freezer.state
	until_true is_frozen || fail "cannot be frozen: $(cat "/proc/$1/comm")"
}

t_frozen() {
	local log=$RAFT_DIR/g.3.log msgs pids
	raft_conf g 3
	raft_up g 1 2
	threads >"$TMP/others"
	raft_up g 3
	pids=$(threads | comm -13 "$TMP/others" -)
	is "$(wc -w <<<"$pids")" 2 "threads of node 3"
	raft_wait_leader g 1 2 3 >/dev/null
	lines before 10 | propose g 1 -q
	same_logs g 1 2 3
	# shellcheck disable=SC2086
	freezes $pids
	msgs=$(raft_get g 3 msgs_out)
	cp "$log" "$TMP/frozen"
	raft_wait_leader g 1 2 >/dev/null
	lines during 100 | propose g 1 -q
	sleep 1
	is "$(raft_get g 3 msgs_out)" "$msgs" "messages that a frozen node has sent"
	cmp "$log" "$TMP/frozen" || fail "a frozen node writes to its log"
	thaws
	same_logs g 1 2 3
	once 10 before
	once 100 during
}
t "a node that is frozen says and writes nothing, and goes on when it is thawed" t_frozen

# A leader cannot know how long it will stay frozen, so it must give up its lease.
t_frozen_lease() {
	alone_with_lease
	# shellcheck disable=SC2046
	freezes $(threads)
	is "$(raft_get g "$leader" lease_left_ns)" 0 "the lease that a process sees first after a sleep"
	thaws
	refused 5 . ctl "$leader" read -g g --lease --timeout 1s
}
t "a leader has no lease after a sleep" t_frozen_lease

t_frozen_waits() {
	local pid
	cluster g 3 ProposeTimeout=600s
	# shellcheck disable=SC2046
	raft_down g $(others 3 "$leader")
	( exec nsenter "--net=/run/netns/n$leader" "$RAFT_TOOLS/raftctl" propose -g g held ) >/dev/null 2>"$TMP/err" &
	pid=$!
	until_true threads_wait $pid 1 || fail "it does not wait: $(cat "$TMP/err")"
	freezes $pid
	thaws
	# shellcheck disable=SC2046
	raft_up g $(others 3 "$leader")
	wait $pid || fail "a proposal whose process was frozen: $(cat "$TMP/err")"
	same_logs g 1 2 3
	is "$(grep -c '^held$' "$TMP/log")" 1 "how often it is there"
}
t "a process that waits for a commit can be frozen" t_frozen_waits

# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# batches.sh - a batch commits in order, as far as it fits, and each command gets its own outcome.
# badinput_batch.c tests invalid arguments.
# machine: vm

t_batches() {
	local i pids=()
	cluster g 3
	# Propose on all nodes at once. The last batch of each stream is a partial one.
	for i in 1 2 3; do
		probe $i stream-batch g "a$i" 1000 64 0 & pids+=($!)
		probe $i stream-batch g "b$i" 500 7 0 & pids+=($!)
	done
	for i in "${pids[@]}"; do wait "$i" || fail "a stream"; done
	same_logs g 1 2 3
	for i in 1 2 3; do once 1000 "a$i"; once 500 "b$i"; done
	is "$(wc -l <"$TMP/log")" 4500 "commands"
}
t "batches of each node at once, each in order" t_batches

t_batch_leaders() {
	local i term pids=()
	# MaxUncommitted is smaller than one batch, so the kernel accepts each batch in several
	# parts.
	cluster g 3 -s 64M MaxUncommitted=4K
	term=$(raft_get g "$leader" term)
	for i in 1 2 3; do probe $i stream-batch g "s$i" 2000 64 100 & pids+=($!); done
	for _ in 1 2 3; do
		sleep 0.3
		ctl 1 transfer -g g >/dev/null 2>&1 || :
	done
	# After the transfers, force an unplanned failover.
	leader=$(raft_wait_leader g 1 2 3)
	pull "$leader"
	# shellcheck disable=SC2046
	set -- $(others 3 "$leader")
	raft_wait_leader g "$@" >/dev/null
	mend "$leader"
	for i in "${pids[@]}"; do wait "$i" || fail "a stream"; done
	[ "$(raft_get g 1 term)" -gt "$term" ] || fail "one leader all the time"
	short_log g 1 2 3
	for i in 1 2 3; do once 2000 "s$i"; done
	is "$(wc -l <"$TMP/log")" 6000 "commands"
}
t "batches in parts, and leaders that change: each command once, in order" t_batch_leaders

t_batch_room() {
	cluster g 3 MaxUncommitted=4K
	# Four commands of 1 KiB fit and are committed. The other six must not be applied.
	is "$(probe "$leader" part-batch g part 10 1024)" "4 EAGAIN" "what was taken of ten, not waiting"
	# shellcheck disable=SC2046
	set -- $(others 3 "$leader")
	is "$(probe "$1" part-batch g there 10 1024)" "4 EAGAIN" "at a follower"
	probe "$1" stream-batch g all 10 10 1024
	short_log g 1 2 3
	once 4 part
	once 4 there
	once 10 all
	is "$(wc -l <"$TMP/log")" 18 "commands"
	is "$(probe "$leader" part-batch g one 1 0)" "1 -" "a batch of one"
}
t "a batch that has not enough room" t_batch_room

t_batch_full() {
	local n=0 got want pid
	cluster g 1 -s 1M
	while got=$(probe 1 part-batch g "f$n" 10 4000) && [ "$got" = "10 -" ]; do n=$((n + 1)); done
	[[ $got =~ ^[0-9]\ ENOSPC$ ]] || fail "a batch in a log that is full: $got"
	want=$((n * 10 + ${got% *}))
	is "$(raft_log g 1 | wc -l)" $want "commands"
	until_true none_fits || fail "there is always room for more"
	# poll() must not report POLLOUT until there is room.
	probe 1 poll-out g 300000 >"$TMP/poll" &
	pid=$!
	until_true grep -q waits "$TMP/poll" || fail "poll says that there is room"
	ctl 1 snapshot g --empty >/dev/null
	wait $pid || fail "poll does not say that there is room again"
	ctl 1 propose -g g end >/dev/null
	until_true klog_has "has room again" || fail "the kernel log does not say that there is room again"
	is "$(klog_since "$count" | grep -c 'node 1 is full')" 1 "how often it says that it is full"
}
none_fits() { [ "$(probe 1 part-batch g more 10 4000)" = "0 ENOSPC" ]; }
t "a batch that the log has not enough room for" t_batch_full 1

t_batch_unknown() {
	cluster g 3
	patient g
	# shellcheck disable=SC2046
	set -- $(others 3 "$leader")
	pull "$1"
	probe "$1" late-batch g late 20 300
	mend "$1"
	ctl "$1" propose -g g end >/dev/null
	same_logs g 1 2 3
	once 20 late
	is "$(tail -n 1 "$TMP/log")" end "the end of the log"
}
t "a batch that is not decided in time is unknown, and goes on" t_batch_unknown

vmalloc_kib() { awk '/^VmallocUsed:/ { print $2 }' /proc/meminfo; }
vmalloc_below() { [ "$(vmalloc_kib)" -lt "$1" ]; }
t_batch_torn() {
	local before
	raft_conf g 2 MaxUncommitted=4K
	raft_up g 1
	before=$(vmalloc_kib)
	probe 1 torn-batches g 40
	until_true vmalloc_below $((before + 10240)) || fail "$(($(vmalloc_kib) - before)) KiB are kept"
}
t "the refused part of a batch takes no memory when its caller has left" t_batch_torn 1

t_batch_stop() {
	local pid
	cluster g 3
	patient g
	# shellcheck disable=SC2046
	set -- $(others 3 "$leader")
	pull "$@"
	( exec nsenter "--net=/run/netns/n$leader" "$RAFT_TOOLS/module-probe" stream-batch g stop 64 64 0 ) 2>"$TMP/err" &
	pid=$!
	until_true threads_wait $pid 1 || fail "it does not wait"
	raft_down g "$leader"
	if wait $pid; then fail "a batch of a group that stopped says that it worked"; fi
	# Kill a caller that is blocked in a batch.
	( exec nsenter "--net=/run/netns/n$1" "$RAFT_TOOLS/module-probe" stream-batch g kill 64 64 0 ) &
	pid=$!
	until_true threads_wait $pid 1 || fail "it does not wait"
	kill -KILL $pid
	if wait $pid; then fail "who was killed says that it worked"; fi
}
t "a batch whose group stops, or whose caller is killed" t_batch_stop

# On tmpfs the log has 4096-byte blocks, and an entry that is written alone takes a whole block.
t_small_log() {
	local RAFT_DIR=/mnt/t
	mount -m -t tmpfs tmpfs $RAFT_DIR
	cluster g 1 -s 1M
	seq 2000 | propose g 1 -q --batch 64 -J 8
	seq -f %0250000g 1 | propose g 1 -q
	! klog_has 'is full' || fail "a log with room was called full"
	seq -f %0500000g 1 | refused 1 'log is full' propose g 1 -q
	shows 1 full yes
	ctl 1 propose small
	shows 1 full no
	# Until it is written, each command counts as a whole block. That must not refuse a batch early.
	seq 100000 | refused 1 'log is full' propose g 1 -q --batch 64
	refused 1 'log is full' ctl 1 propose small
}
t "a small log takes whatever fits, and is not called full while it commits" t_small_log 1

t_no_snapshot_files() {
	local disk
	truncate -s 1M "$TMP/small"
	disk=$(losetup --find --show "$TMP/small")
	RAFT_LOG=$disk cluster g 1
	succeeds_saying 'needs Snapshots = PATH' ctl 1 checkconf "$RAFT_DIR/g.conf"
	seq -f %04000g 300 | refused 1 'log is full' propose g 1 -q
	status_says 1 'FULL .*no snapshot files.*restart it with Snapshots = PATH'
	refused 1 'no snapshot files' ctl 1 set g RetainEntries=10
	raft_down g 1
	RAFT_LOG=$disk cluster g 1 "Snapshots=$TMP/snap" RetainEntries=10
	until_true ctl 1 propose works || fail "the advice does not help"
}
t "a full log without snapshot files names that cause, and a remedy that works" t_no_snapshot_files 1

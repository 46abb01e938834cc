# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# window.sh - logs that exceed the Memory setting. Evicted entries are read back from disk for
# lagging members, for readers, and at a restart.
# machine: um

WINDOW_N=${WINDOW_N:-6000}	# number of commands that most cases propose

# window_small I: node I's memory use is within its 64 KiB limit, plus slack for entries in flight.
window_small() { [ "$(raft_get g "$1" memory_used)" -le $((64 * 1024 + 128 * 1024)) ]; }
# window_slab: waits a second, and prints this machine's unreclaimable slab in KiB.
window_slab() { sleep 1; awk '/^SUnreclaim:/ { print $2 }' /proc/meminfo; }

t_window_bounded() {
	local before after
	window_cluster 1
	window_fill 1 w 500
	before=$(window_slab)
	window_fill 1 x "$WINDOW_N"
	until_true window_small 1 || fail "$(raft_get g 1 memory_used) bytes are in memory"
	until_true window_moved 1 || fail "in memory from $(raft_get g 1 window) of $(raft_get g 1 last) on"
	after=$(window_slab)
	# If entries stayed in memory, each command would take over 1 KiB. Skip the check under
	# KASAN, which keeps freed memory in quarantine.
	[ $((after - before)) -lt $((WINDOW_N / 3)) ] || grep -qw kasan_report /proc/kallsyms ||
		fail "$((after - before)) KiB more after $WINDOW_N commands"
	is "$(lab_in 1 cat /sys/class/raft/g/memory)" 65536 "memory in sysfs"
	is "$(ctl 1 show g window)" "$(lab_in 1 cat /sys/class/raft/g/window)" "window in sysfs"
	ctl 1 status g | grep -q "^  memory   entries [0-9]* and later, .* of 64.* KiB" || fail "status: $(ctl 1 status g)"
	{ window_text w 500; window_text x "$WINDOW_N"; } >"$TMP/want"
	window_read 1 | cmp - "$TMP/want"
	# Start reading among the evicted entries, and continue into those in memory.
	window_read 1 $((WINDOW_N / 2 + 502)) | cmp - <(tail -n +$((WINDOW_N / 2 + 501)) "$TMP/want")
	# Restart with a log that exceeds the memory limit.
	raft_down g 1
	raft_up g 1
	raft_wait_leader g 1 >/dev/null
	until_true window_small 1 || fail "$(raft_get g 1 memory_used) bytes are in memory after a restart"
	until_true window_moved 1 || fail "in memory from $(raft_get g 1 window) of $(raft_get g 1 last) on after a restart"
	window_read 1 | cmp - "$TMP/want"
	# Append more commands, and restart again.
	window_fill 1 y 300
	window_text y 300 >>"$TMP/want"
	raft_down g 1
	raft_up g 1
	raft_wait_leader g 1 >/dev/null
	window_read 1 | cmp - "$TMP/want"
}
t "a log far beyond the memory: bounded, all can be read, a restart" t_window_bounded 1

t_window_returns() {
	local before full after
	cluster g 1 -s 64M Memory=64M SnapshotAt=100
	lines w 100 | propose g 1 -q
	before=$(window_slab)
	lines x 60000 | propose g 1 -q -b 64
	full=$(window_slab)
	[ $((full - before)) -gt 5000 ] || skip "no more than $((full - before)) KiB are in memory"
	is "$(raft_get g 1 window)" 1 "first index in memory"
	ctl 1 snapshot g --empty >/dev/null
	after=$(window_slab)
	# Allow for the 1 MiB of freed memory that the module's thread caches for other groups.
	[ $((after - before)) -lt 1700 ] || grep -qw kasan_report /proc/kallsyms ||
		fail "$((after - before)) of $((full - before)) KiB stay in memory"
}
t "memory of a log that is cut is given back" t_window_returns 1

t_window_short() {
	cluster g 1 -s 4M
	# Batching packs these records so densely that they fill less than half of the file.
	lines short-command 10000 | propose g 1 -q -b 64
	raft_down g 1
	raft_up g 1
	raft_wait_leader g 1 >/dev/null
	lines after 10 | propose g 1 -q
	raft_log g 1 >"$TMP/log"
	once 10000 short-command
	once 10 after
}
t "many short commands: the log takes them as long as the disk has room" t_window_short 1

t_window_lagging() {
	local slow
	window_cluster 3
	slow=$(others 3 "$leader" | cut -d' ' -f1)
	raft_down g "$slow"
	window_fill "$leader" a "$WINDOW_N"
	until_true window_moved "$leader" || fail "nothing has left the leader's memory"
	raft_up g "$slow"
	raft_level g 1 2 3
	until_true window_small "$slow" || fail "the follower has $(raft_get g "$slow" memory_used) bytes in memory"
	for i in 1 2 3; do window_is $i a "$WINDOW_N"; done
	# The follower must have caught up from the log, without a snapshot.
	is "$(raft_get g "$slow" snapshot)" 0 "index of the follower's snapshot"
}
t "a member that lags gets what only the leader's disk has" t_window_lagging

t_window_live() {
	local i
	cluster g 1 -s 32M SnapshotAt=100
	window_fill 1 a 3000
	is "$(raft_get g 1 window)" 1 "first index in memory"
	ctl 1 set -g g Memory=1
	# With Memory=1, every entry is evicted as soon as possible.
	window_fill 1 b 100
	window_last() { [ "$(raft_get g 1 memory_used)" -le 4096 ]; }
	until_true window_last || fail "$(raft_get g 1 memory_used) bytes are in memory"
	{ window_text a 3000; window_text b 100; } >"$TMP/want"
	window_read 1 | cmp - "$TMP/want"
	# A reader follows the log while entries are evicted at once.
	ctl 1 tail -g g --from 1 >"$TMP/follow" &
	i=$!
	window_fill 1 c 3000
	window_text c 3000 >>"$TMP/want"
	follows() { [ "$(wc -l <"$TMP/follow")" -ge 6100 ]; }
	until_true follows || fail "who follows has $(wc -l <"$TMP/follow") lines of 6100"
	kill $i
	cmp "$TMP/follow" "$TMP/want"
	ctl 1 set -g g Memory=16M
	is "$(raft_get g 1 memory)" 16777216 "memory in force"
}
realtime "Memory is set while the group runs, readers follow" t_window_live 1

t_window_snapshot() {
	local at want
	cluster g 3 -s 32M Memory=1 SnapshotAt=100
	window_fill "$leader" a 2000
	raft_level g 1 2 3
	at=$(($(raft_get g "$leader" applied) - 1500))
	until_true window_moved "$leader" || fail "nothing has left"
	# The entry at this index is no longer in memory, so the kernel must build the snapshot's
	# Raft metadata from the log on disk.
	is "$(echo "state at $at" | ctl "$leader" snapshot g --file - --index "$at")" "$at" "index of the snapshot"
	is "$(raft_get g "$leader" first)" $((at + 1)) "first index of the log"
	# All nodes must build the same snapshot metadata for this index.
	for i in 1 2 3; do
		[ "$i" = "$leader" ] || echo "state at $at" | ctl "$i" snapshot g --file - --index "$at" --no-compact >/dev/null
	done
	for i in 1 2 3; do "$RAFT_TOOLS/raftdump" --json "$(window_slot $i "$at")" | grep -o '"id":[^,]*' >"$TMP/id.$i"; done
	cmp "$TMP/id.1" "$TMP/id.2"
	cmp "$TMP/id.1" "$TMP/id.3"
	# After a restart, take a second snapshot that builds on the first.
	raft_down g "$leader"
	raft_up g "$leader"
	leader=$(raft_wait_leader g 1 2 3)
	want=$((at + 700))
	is "$(echo x | ctl "$leader" snapshot g --file - --index $want)" $want "index of the second snapshot"
	window_fill "$leader" b 50
	raft_level g 1 2 3
	for i in 1 2 3; do window_read $i | tail -n 50 | cmp - <(window_text b 50) || fail "other commands behind it at $i"; done
}
# window_slot I INDEX: prints the path of node I's snapshot at INDEX.
window_slot() {
	local f
	for f in "$RAFT_DIR"/g."$1".snap.?; do
		if "$RAFT_TOOLS/raftdump" "$f" 2>/dev/null | grep -q "^snapshot of index $2 "; then echo "$f"; fi
	done
}
t "a snapshot of an index that has left the memory" t_window_snapshot

t_window_cut() {
	local at rc=0
	cluster g 1 -s 32M Memory=1 SnapshotAt=100
	lines a 4000 | propose g 1 -q
	until_true window_moved 1 || fail "nothing has left"
	# Compaction drops entries that a reader has yet to read from the disk.
	at=$(raft_get g 1 applied)
	probe 1 overtaken g || rc=$?
	is $rc 0 "exit code of the probe"
	is "$(ctl 1 tail -g g --no-follow --long | awk -F'\t' 'NR == 1 { print $1, $3 }')" "$at snapshot" "the first record"
}
t "a reader of what is on the disk is overtaken by a cut" t_window_cut 1

t_window_results() {
	# A lagging state machine can report results for entries that are no longer in memory.
	cluster g 1 -s 32M Memory=1 SnapshotAt=100
	window_fill 1 a 1000
	until_true window_moved 1 || fail "nothing has left"
	ctl 1 applied -g g 500
	echo result | ctl 1 applied -g g 501 --result -
	# Index 1 is the leader's no-op, which cannot have a result.
	refused 1 'Invalid argument|not' ctl 1 applied -g g 1 --result - </dev/null
	refused 1 'Invalid argument|not' ctl 1 applied -g g 100000
}
t "a state machine behind the memory says what it has applied" t_window_results 1

t_window_copies() {
	local s i at
	cluster g 1 -s 32M Memory=1 SnapshotAt=100
	s=$(ctl 1 session -g g)
	at=$(raft_get g 1 last)
	for i in 1 1 2 2 2 3; do ctl 1 propose -g g --session "$s" --serial "$i" "once-$i" >/dev/null; done
	is "$(raft_get g 1 last)" $((at + 6)) "last index: the copies are in the log"
	window_fill 1 a 300
	until_true window_moved 1 || fail "nothing has left"
	# Duplicates are not marked on disk, but readers must still skip them.
	is "$(window_read 1 | grep -c once)" 3 "commands of the session"
	is "$(window_read 1 | head -n 3 | xargs)" "once-1 once-2 once-3" "their order"
	raft_down g 1
	raft_up g 1
	raft_wait_leader g 1 >/dev/null
	until_true window_moved 1 || fail "nothing has left after a restart"
	is "$(window_read 1 | head -n 3 | xargs)" "once-1 once-2 once-3" "the commands after a restart"
	window_read 1 | tail -n +4 | cmp - <(window_text a 300) || fail "other commands behind them"
	# The session keeps its serial number across the restart.
	ctl 1 propose -g g --session "$s" --serial 3 once-3 >/dev/null
	refused 3 'has a later command' ctl 1 propose -g g --session "$s" --serial 2 again
	ctl 1 propose -g g --session "$s" --serial 4 once-4 >/dev/null
	is "$(window_read 1 | grep once | xargs)" "once-1 once-2 once-3 once-4" "all of the session"
}
t "copies are not applied once more when they come from the disk" t_window_copies 1

# Readers follow the end of the log, where entries are evicted as soon as they are applied.
t_window_readers() {
	local i pids=()
	cluster g 1 -s 32M Memory=1 SnapshotAt=100
	for i in 1 2 3 4; do
		ctl 1 tail -g g --from 1 >"$TMP/tail.$i" &
		pids+=($!)
	done
	lines a "$WINDOW_N" | propose g 1 -q -J 16
	window_all() { [ "$(cat "$TMP"/tail.? | wc -l)" -ge $((4 * WINDOW_N)) ]; }
	until_true window_all || fail "readers have $(wc -l "$TMP"/tail.?) lines of $WINDOW_N"
	kill "${pids[@]}"
	for i in 2 3 4; do cmp "$TMP/tail.1" "$TMP/tail.$i"; done
	lines a "$WINDOW_N" | sort | cmp - <(sort "$TMP/tail.1")
}
realtime "readers at the end of a log that stays nowhere but on the disk" t_window_readers 1

# Small commands share one allocation, both on the proposing node and on its follower. With mixed
# command sizes, the real memory use must stay within twice the reported memory_used.
t_window_mixed_sizes() {
	local before grown
	! has_kasan || skip "KASAN keeps freed memory"
	cluster g 2 -s 32M
	before=$(window_slab)
	ns "$leader" "$RAFT_TOOLS/module-crowd" mixed 1 3000 >/dev/null 2>&1
	grown=$((($(window_slab) - before) * 1024 / 2))
	[ $grown -le $((2 * $(raft_get g 1 memory_used))) ] ||
		fail "each node has $grown bytes of slab for $(raft_get g 1 memory_used) bytes of entries"
}
t "batches of mixed sizes take at most twice the memory that is counted" t_window_mixed_sizes 2

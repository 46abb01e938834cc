# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# memory.sh - the module's allocations fail at random during snapshots and membership changes. A
# failure may drop a message or return ENOMEM, but must not lose acknowledged data or stop the
# group.
# machine: um

# shellcheck source=tests/module/allocations.sh
. "$TOP/tests/module/allocations.sh"

MEMORY_SECONDS=${MEMORY_SECONDS:-20}	# minimum duration of fault injection in each test

# acked_load I: proposes commands one by one on node I, and lists acknowledged ones in $TMP/acked.I.
acked_load() {
	local i=$1 k=0
	while [ ! -e "$TMP/enough" ]; do
		k=$((k + 1))
		if ctl "$i" propose -g g --timeout 10s "m$i-$k" >/dev/null 2>>"$TMP/refused.$i"; then
			echo "m$i-$k" >>"$TMP/acked.$i"
		else
			sleep 0.05
		fi
	done
}

# commands I: prints all commands of node I, first from its snapshot and then from its log.
commands() {
	local at
	ctl "$1" tail -g g --no-follow --local --long >"$TMP/tail.$1" || return
	at=$(awk -F'\t' '$3 == "snapshot" { print $1 }' "$TMP/tail.$1")
	if [ -n "$at" ]; then
		ctl "$1" snapshot g --save - 2>"$TMP/saved.$1" || return
		# Fail if a newer snapshot was taken in the meantime.
		[ "$(cat "$TMP/saved.$1")" = "$at" ] || return
	fi
	awk -F'\t' '$3 != "snapshot" && $4 != "" { print $4 }' "$TMP/tail.$1"
}

# snapshot_at I: acts as node I's state machine, and stores all applied commands as a snapshot.
snapshot_at() {
	commands "$1" >"$TMP/state.$1" || return
	ctl "$1" snapshot g --file "$TMP/state.$1" --index "$(tail -n 1 "$TMP/tail.$1" | cut -f 1)"
}

# Adds node 4 with an empty log, or removes the node and deletes its log.
come_or_go() {
	if [ "$(raft_get g 4 member)" = yes ]; then
		ctl 1 member remove -g g 4 && ctl 4 down g && rm -f "$RAFT_DIR"/g.4.*
	else
		raft_get g 4 role || blank g 4
		ctl 1 member add-learner -g g "$(where_is 4)"
	fi
}
where_is() { echo "$1=10.77.0.$1:7000"; }

# meddle TURN: runs the next of a cycle of operator actions. Any of them may fail with ENOMEM.
meddle() {
	local i=$((RANDOM % 3 + 1))
	case $(($1 % 8)) in
	0 | 4) (snapshot_at $i) ;;
	1 | 5) (come_or_go) ;;
	2) ctl $i down g --no-transfer && raft_up g $i ;;
	3) ctl $i transfer -g g ;;
	6) ctl $i read -g g ;;
	7) for i in 1 2 3; do raft_up g $i || :; done ;;
	esac >/dev/null 2>&1
}

# acked_more: each of the three nodes has acknowledged a command since $acked was set.
count_acked() { wc -l "$TMP"/acked.[123] | awk '$2 != "total" { print $1 }'; }
acked_more() { paste <(count_acked) <(echo "$acked") | awk '$1 <= $2 { bad = 1 } END { exit bad || NR != 3 }'; }

# no_failure I...: none of the nodes has stopped itself.
no_failure() {
	local i f
	for i; do
		f=$(raft_get g "$i" failed 2>/dev/null) || continue
		is "$f" none "why node $i has stopped itself"
	done
}

joined() { [ "$(raft_get g 4 member)" = yes ] || (come_or_go) >/dev/null 2>&1; }
has_read() { commands "$1" >"$TMP/all.$1" 2>/dev/null; }
is_up() { raft_get g "$1" role >/dev/null 2>&1 || raft_up g "$1" 2>/dev/null; }

# storm KIND SETTING=VALUE...: a cluster under load while allocations fail.
storm() {
	local i end n acked worked=0 turn=0 pids=()
	faults_ready
	cluster g 3 -s 32M
	rm -f "$TMP/enough"
	for i in 1 2 3; do
		: >"$TMP/acked.$i"
		acked_load $i & pids+=($!)
	done
	trap faults_end EXIT
	faults "$@"
	acked=$(count_acked)
	end=$((SECONDS + MEMORY_SECONDS))
	while [ $SECONDS -lt $end ] || [ $turn -lt 9 ] || [ "$(injected "$1")" = 0 ] ||
		{ ! { acked_more && [ $worked -gt $((turn / 8)) ]; } && [ $SECONDS -lt $((end + RAFT_PATIENCE)) ]; }; do
		! meddle $((turn++)) || worked=$((worked + 1))
		no_failure 1 2 3
		sleep 0.2
	done
	n=$(injected "$1")
	acked_more || fail "a node acknowledges nothing while allocations fail: $(count_acked | xargs), before $(xargs <<<"$acked")"
	[ $worked -gt $((turn / 8)) ] || fail "of $turn things that an operator did $worked worked"
	faults_end
	for i in 1 2 3; do until_true is_up $i || fail "node $i does not come back"; done
	raft_wait_leader g 1 2 3 >/dev/null
	for i in 1 2 3; do ctl $i propose -g g "after-$i" >/dev/null; done
	touch "$TMP/enough"
	wait "${pids[@]}" || :
	no_failure 1 2 3
	until_true joined || fail "node 4 does not join"
	raft_level g 1 2 3 4
	for i in 1 2 3 4; do
		until_true has_read $i || fail "node $i does not say what it has"
		cmp "$TMP/all.1" "$TMP/all.$i" || fail "nodes 1 and $i do not have the same"
	done
	sort "$TMP/all.1" >"$TMP/log.sorted"
	sort "$TMP"/acked.? | comm -23 - "$TMP/log.sorted" >"$TMP/lost"
	[ ! -s "$TMP/lost" ] || fail "acknowledged and not there: $(head -n 5 "$TMP/lost" | xargs)"
	is "$(output uniq -d "$TMP/log.sorted" | head -n 3)" "" "what is there twice"
	is "$(grep -hci 'log is full' "$TMP"/refused.? | sort -n | tail -n 1)" 0 "refused for want of room"
	echo "$n allocations failed, acknowledged $(cat "$TMP"/acked.? | wc -l), refused for want of memory $(cat "$TMP"/refused.? | grep -ci 'memory'), $turn times meddled, $worked worked, snapshots: $(for i in 1 2 3 4; do raft_get g $i snapshot; done | xargs)"
}

t_memory_direct() {
	storm failslab ignore-gfp-wait=N stacktrace-depth=9 probability=10
}
realtime "allocations of the module fail: nothing is lost, the group goes on" t_memory_direct 4

t_memory_atomic() {
	storm failslab ignore-gfp-wait=Y stacktrace-depth=32 probability=20
}
long "allocations that cannot wait fail below the module, too" t_memory_atomic 4

t_memory_pages() {
	storm fail_page_alloc ignore-gfp-wait=N ignore-gfp-highmem=N min-order=0 stacktrace-depth=32 probability=10
}
long "pages cannot be had: nothing is lost, the group goes on" t_memory_pages 4

t_memory_nowait() {
	faults_ready
	cluster g 1 -s 32M
	lines before 10 | propose g 1 -q
	# Fail every atomic allocation, so that the log depends on memory from a worker thread.
	faults fail_page_alloc ignore-gfp-wait=Y min-order=0 stacktrace-depth=32 probability=100
	until_true some_more || fail "the log ends at $(raft_get g 1 applied)"
	[ "$(injected fail_page_alloc)" -gt 0 ] || fail "nothing has failed"
	no_failure 1
	faults_end
	lines after 10 | propose g 1 -q
	raft_log g 1 >"$TMP/log"
	once 10 before
	once 10 after
}
# Proposes 500 commands, ignoring refusals. Succeeds once 4000 entries are applied.
some_more() {
	lines more 500 | propose g 1 -q -k -b 50 --timeout 1s >/dev/null 2>&1 || :
	[ "$(raft_get g 1 applied)" -ge 4000 ]
}
t "no memory for who cannot wait: a worker fetches it, and the group goes on" t_memory_nowait 1

# Simulate fragmented memory by failing atomic allocations of two contiguous pages. The commands are
# sized to need such an allocation, either alone or when they share a message.
t_memory_fragmented() {
	local two=/sys/kernel/slab/kmalloc-8k/failslab size
	faults_ready
	[ -e $two ] || lacking vm "cache of two pages that fails on demand"
	cluster g 3 -s 32M
	# Open the congestion window, so that one message can carry several large commands.
	seq -f %01000g 256 | propose g "$leader" -q -b 64
	echo 1 >$two
	trap 'faults_end; echo N >$FAULTS_DIR/failslab/cache-filter; echo 0 >/sys/kernel/slab/kmalloc-8k/failslab' EXIT
	faults failslab cache-filter=Y ignore-gfp-wait=Y stacktrace-depth=9 probability=100
	# If an allocation fails partway through a message, the follower must keep the commands that
	# came before, instead of dropping the whole message.
	printf '%04080d\n' 1 2 | propose g "$leader" -q -b 2
	raft_level g 1 2 3
	is "$(raft_get g $((leader % 3 + 1)) msgs_bad)" 0 "dropped messages"
	for size in 4080 5000; do
		printf "%0${size}d\n" 1 2 3 | propose g "$leader" -q -b 3 --timeout "${RAFT_PATIENCE}s"
	done
	[ "$(injected failslab)" -gt 0 ] || fail "nothing has failed"
	raft_level g 1 2 3
	same_logs g 1 2 3
}
t "no pages in a row for a receiver: large commands come through all the same" t_memory_fragmented

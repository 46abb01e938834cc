# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2034,SC2154 # variables that are shared with the driver
# follow.sh - examples/follow.c delivers each command at least once, or stops and says why.
#
# The group's retention outlasts every fault but "compaction". Only that fault's victim may report
# dropped entries, and it must. Retention never lets the log fill.

# shellcheck source=tests/module/tour/writer.sh
. "$TOUR/writer.sh"
ROLES='writer follower'
FOLLOW=$RAFT_TOOLS/example-follow
LOG_SIZE=16M FILLER='#' FAULTS=${FAULTS/ full/}
SETTINGS=('RetainEntries = 50')

run_writer() { write_next "$1" 1; }
run_follower() {
	local rc=0 reason
	ns "$1" "$FOLLOW" /dev/raft "$TMP/position.$1" >>"$TMP/delivered.$1" 2>"$TMP/said.$1" || rc=$?
	cat "$TMP/said.$1"
	! killed $rc || return 0
	reason=$(tail -n 1 "$TMP/said.$1")
	if [[ $rc = 3 && $reason == *'were dropped' ]] && during compaction && is_victim "$1"; then
		echo gap >>"$TMP/delivered.$1"
	elif [[ $rc != 3 || $reason != *'was restored'* ]] || ! during restore; then
		complain "follow.c ended with $rc on node $1: $reason"
	fi
	rm "$TMP/position.$1"
}
progress() { count_lines "$TMP/delivered.$1" "^[0-9]+ $1"; }

# The programs are frozen, so that the restored log ends with the backup's last command.
# The victim is deaf by then, and the restore discards the commands that it has missed.
before_restore() {
	# A restore appends 2048 entries. The old log must grow as much, or no index is given out again.
	ns "$leader" "$RAFT_TOOLS/module-sessions" 2048
	fill "$leader" 1
	doze 1
	signal STOP 1 2 3
	epoch
	echo "$epoch $(raft_get "$GROUP" "$victim" commit)" >>"$TMP/heard.$victim"
}
after_restore() {
	local i restored
	restored=$(ctl 1 read)
	for i in 1 2 3; do echo "restored $restored" >>"$TMP/delivered.$i"; done
	signal CONT 1 2 3
}

# deliveries I: prints "EPOCH INDEX TEXT", without repetitions and without the backup's commands.
deliveries() {
	awk '$1 == "restored" { epoch++; old = $2; next } $1 == "gap" { print; next }
		$1 > old && !seen[epoch, $0]++ { print epoch + 0, $0 }' "$TMP/delivered.$1"
}

# expected I: prints node 1's deliveries, except those that a restore discarded before node I had them.
expected() {
	touch "$TMP/heard.$1"
	awk 'FILENAME == ARGV[1] { commit[$1] = $2; next } !($1 in commit) || $2 <= commit[$1]' "$TMP/heard.$1" "$TMP/all"
}

judge() {
	local i
	finish writer
	doze 5
	deliveries 1 >"$TMP/all"
	grep -v '#$' "$TMP/all" >"$TMP/applied"
	judge_appends "$TMP/applied"
	# The other nodes deliver the same, but may skip a range of commands at a reported gap.
	for i in 2 3; do
		expected $i >"$TMP/expected"
		deliveries $i | awk 'NR == FNR { all[++n] = $0; next } $0 == "gap" { gap = 1; next }
			{ at++; while (gap && at <= n && all[at] != $0) at++; gap = 0 }
			all[at] != $0 { print "it has " $0 " in place of " all[at]; exit 1 }
			END { exit at != n }' "$TMP/expected" - >&2 || fail "node $i has not delivered every command"
	done
	is "$(cat "$TMP"/delivered.? | count_lines /dev/stdin '^gap')" "$(count_lines "$OUT/faults" compaction)" "reported gaps"
}

# --- Advice that does not work -----------------------------------------------

# Store only an index, as a script around "raftctl tail --from" does.
variant_ignores_history() {
	rejected 'not linearizable' restore
	weaken follow.c 's/else if (position.group_id != .*/else if (0 \&\&/'
	FOLLOW=$weakened
}

variant_ignores_gap() {
	rejected 'has not delivered every command' compaction
	weaken follow.c 's/if (r->flags)/if (r->flags) continue; if (0)/'
	FOLLOW=$weakened
}

# Ask for the history before the node has heard of the leader.
variant_skips_barrier() {
	rejected 'follow.c ended with 3' disk
	weaken follow.c 's/ioctl(dev, RAFT_IOC_READ, &barrier) || /(barrier.index = -2, 0) || /'
	FOLLOW=$weakened
}

# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # the driver sets $now and $epoch
# writer.sh - appends numbers to a group's log with examples/once.c, and records each run as an
# operation of lincheck's list model. The key is the epoch. For the files in programs/.

ONCE=$RAFT_TOOLS/example-once
PAUSE=12		# seconds between two commands of a writer
PADDING=''

once_at() { ns "$1" "$ONCE" /dev/raft "$2"; }

# write_next I WRITER: runs once.c with a new number. A run that was killed is never repeated.
write_next() {
	local client=$1$2 value called first_epoch output rc=0
	serial=$((${serial:-0} + 1))
	value=$((client * 100000 + serial))
	now; called=$now
	epoch; first_epoch=$epoch
	output=$(once_at "$1" "$value$PADDING") || rc=$?
	now; epoch
	case $rc in
	0) echo "$client $called $now $epoch/append $value ${output##* }" ;;
	1) echo "$client $called - $epoch/append $value fail" ;;
	*)
		for (( ; first_epoch <= epoch; first_epoch++)); do echo "$value $called - $first_epoch/append $value"; done
		killed $rc || { [ $rc = 3 ] && during evicted restore; } || complain "once.c ended with $rc on node $1"
		;;
	esac >>"$TMP/appends.$1"
	doze $PAUSE
}

appended() { count_lines "$TMP/appends.$1" 'append [0-9]+ [0-9]+$'; }

# judge_appends FILE: FILE has the lines "EPOCH INDEX NUMBER" of everything that was applied.
judge_appends() {
	now
	awk -v now="$now" '{ list[$1] = list[$1] (list[$1] ? "," : "") $3 }
		END { for (epoch in list) print 1, now, now, epoch "/read", list[epoch] }' "$1" >"$TMP/reads"
	linearizable list "$TMP"/appends.? "$TMP/reads"
	is "$(output or_none grep -h 'fail$' "$TMP"/appends.?)" "" "commands that once.c gave up"
	is "$(output awk 'NR == FNR { at[$1 "/append", $3] = $2; next } $6 && at[$4, $5] != $6' "$1" "$TMP"/appends.?)" "" \
		"commands that are not at the index that once.c printed"
	echo "$(wc -l <"$1") commands, and $(cat "$TMP"/appends.? | grep -c ' - ') unknown outcomes" >>"$TMP/remarks"
}

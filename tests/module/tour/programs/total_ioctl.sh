# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2034,SC2154 # variables that are shared with the driver
# total_ioctl.sh - examples/total_ioctl.c counts each command once, answers retries, and keeps the
# log from filling.
#
# A client on each node adds 1 in a session, and retries until it has the result. The results order
# the commands, so lincheck takes them for the indexes of a list.

ROLES='counter client'
COUNTER=$RAFT_TOOLS/example-total_ioctl

# The program ends when its node stops or fails.
run_counter() {
	local rc=0
	ns "$1" "$COUNTER" $GROUP || rc=$?
	killed $rc || during power restore || { is_victim "$1" && during restart disk evicted; } ||
		complain "${COUNTER##*/} ended with $rc on node $1"
}

# A client learns of a restore from the tour, as if it were restarted.
run_client() {
	local called value result
	epoch
	[ "${opened:-}" = "$epoch" ] || { session=$(ctl "$1" session) || return 0; opened=$epoch; }
	serial=$((${serial:-0} + 1))
	value=$(($1 * 100000 + serial))
	now; called=$now
	until result=$(ctl "$1" propose --result -t 3600s --session "$session" --serial $serial 1 2>"$TMP/error.$1") && [ -n "$result" ]; do
		cat "$TMP/error.$1"
		doze 2
		while [ -e "$TMP/held.$1" ]; do doze 1; done
		epoch
		if [ "$epoch" != "$opened" ] || grep -q 'session is closed' "$TMP/error.$1"; then
			echo "$value $called - $opened/append $value" >>"$TMP/adds.$1"
			opened=''
			return
		fi
	done
	now
	echo "$1 $called $now $opened/append $value $result" >>"$TMP/adds.$1"
	doze 12
}
progress() { count_lines "$TMP/adds.$1" 'append [0-9]+ [0-9]+$'; }

# The totals of the commands that the backup has, and of those that it may have.
back_up() {
	backed_least=$(ctl 1 propose --result 0)
	machine 1 "raftctl backup $GROUP $TMP/backup"
	backed_most=$(ctl 1 propose --result 0)
}

judge() {
	local i total
	finish client
	linearizable list "$TMP"/adds.?
	total=$(ctl 1 propose --result 0)
	for i in 2 3; do is "$(ctl $i propose --result 0)" "$total" "the total on node $i"; done
	# Only an unknown outcome explains a total that no client has seen.
	epoch
	awk -v last="$epoch/append" -v total="$total" -v least="${backed_least:-0}" -v most="${backed_most:-0}" '
		$3 == "-" { unknown[$4]++; next }
		{ known[$4]++; if ($6 > top[$4]) top[$4] = $6 }
		END {
			top[last] = total
			for (key in top) {
				unseen = top[key] - known[key]
				if (key == "0/append" ? unseen < 0 || unseen > unknown[key] : unseen < least || unseen > most + unknown[key])
					exit 1
			}
		}' "$TMP"/adds.? || fail "the total of $total does not count each command once"
	echo "$(cat "$TMP"/adds.? | wc -l) commands" >>"$TMP/remarks"
}

# --- Advice that does not work -----------------------------------------------

# Keep a fixed number of entries, even if the log is full.
variant_keeps_entries() {
	rejected 'no progress' full
	weaken total_ioctl.c 's/if (!(st.state & RAFT_STATUS_FULL) && .*/call.keep = 10000; if (0)/'
	COUNTER=$weakened
}

# Take the snapshot at the last command, although other entries fill the log.
variant_last_command() {
	rejected 'no room for sessions' sessions
	weaken total_ioctl.c 's/^static int dev;/& static uint64_t last;/' 's/^\t\tapply(record);/& last = record->index;/' \
		's/sizeof(call), .index = applied()/sizeof(call), .index = last/'
	COUNTER=$weakened
	# Each command would let the program drop some sessions.
	before_fault() { finish client; }
}

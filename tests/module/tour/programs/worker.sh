# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2034,SC2154 # variables that are shared with the driver
# worker.sh - examples/worker.py handles each ticket that it draws once, beside examples/desk.py,
# whose state is on disk. It reports a restore, and nothing stops it for good.

# shellcheck source=tests/module/tour/python.sh
. "$TOUR/python.sh"
ROLES='desk worker'
FAULTS="no_desk $FAULTS"

run_desk() { python_at "$1" run_worker.py desk "$1" "$TMP"; }
run_worker() { python_at "$1" run_worker.py worker "$1" "$TMP"; }
progress() { if [ -s "$TMP/count.$1" ]; then tail -n 1 "$TMP/count.$1"; else echo 0; fi; }

# The worker's command commits, but its replica is frozen, and so gives no result.
fault_no_desk() {
	local pid
	aim follower
	pid=$(pgrep -f "^/usr/bin/python3 .*run_worker.py desk $victim")
	kill -STOP "$pid"
	fault_began
	doze "$DOWNTIME"
	kill -CONT "$pid"
}

# As the runbook says, the replicas' files are moved away.
after_restore() { rm -r "$TMP"/desk.?; }

judge() {
	local i
	all_progress
	hold 1 2 3
	echo kill 0 >"$TMP/fault"
	signal KILL 1 2 3
	/usr/bin/python3 "$TOUR/run_worker.py" judge "$TMP" >>"$TMP/remarks" || fail "the tickets are wrong"
	epoch
	for i in 1 2 3; do
		is "$(count_lines "$OUT/worker.$i.log" 'was restored')" "$epoch" "the restores that worker $i reports"
	done
	cat "$OUT"/worker.?.log | grep -oE 'take: \w+' | sort | uniq -c | xargs >>"$TMP/remarks"
}

# --- Advice that does not work -----------------------------------------------

# Merely go on after NoResult or Unknown.
variant_goes_on() {
	rejected 'has lost the tickets' no_desk
	weaken worker.py 's/verb = "last"$/verb = "take"/'
}

# Do not ask for the last ticket at the start.
variant_forgets() {
	rejected 'has lost the tickets' restart
	weaken worker.py 's/verb = "last"  #/verb = "take"  #/'
}

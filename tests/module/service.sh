# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# service.sh - the test service for raftctl lead, and a checker for overlapping instances. The
# service is ticker.c, which logs to $TICKS when and where it runs. Source this file.

# service_at I [OPTION...]: execs a keeper on node I. To be hard to stop, the service ignores
# SIGTERM and runs the ticker in a separate session.
service_at() {
	local i=$1
	shift
	# shellcheck disable=SC2016
	exec nsenter "--net=/run/netns/n$i" "$RAFT_TOOLS/raftctl" lead g "$@" -- \
		sh -c 'trap "" TERM; setsid "$0" "$@" & wait' "$RAFT_TOOLS/module-ticker" "$TICKS" "$i"
}
# guard_of KEEPER: prints the pid of this keeper's guard process.
guard_of() { pgrep -P "$1" -x raftctl-guard; }

# searched KEEPER: prints the files in /proc that this keeper opens in five seconds, the time of one search.
searched() {
	timeout 5 strace -o "$TMP/opened" -e trace=open,openat -p "$1" 2>/dev/null || :
	grep -o '/proc/[^"]*' "$TMP/opened"
}

# two: prints each instance of the service that kept running after a later instance had started.
two() {
	sort -n "$TICKS" | awk '
		$2 > last { later[last] = $1; last = $2 }
		$2 < last { if (!($2 in later)) later[$2] = $1; node[$2] = $3; for_ms[$2] = $1 - later[$2] }
		END { for (t in node) print "token", t, "ran on node", node[t], "for", for_ms[t], "ms beside a later one" }'
}

# now_runs: prints the fencing token and node of the running service, or nothing if no tick arrives
# within 0.1 s.
now_runs() {
	local before
	before=$(stat -c %s "$TICKS" 2>/dev/null) || return 0
	sleep 0.1
	[ "$(stat -c %s "$TICKS")" = "$before" ] || tail -n 1 "$TICKS" | cut -d' ' -f2,3
}

# started TOKEN: succeeds if the service runs with a higher token. Sets $token, and $at to its node.
# shellcheck disable=SC2034 # they are for the tests
token=0 at=0
# shellcheck disable=SC2034
started() {
	local new
	new=$(now_runs)
	[ "${new% *}" != "" ] && [ "${new% *}" -gt "$1" ] && token=${new% *} at=${new#* }
}

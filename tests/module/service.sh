# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# service.sh - owns the service that raftctl lead runs in tests, and its judge. The service is
# ticker.c, which writes into $TICKS when and where it runs. Source this file.

# service_at I [OPTION...]: becomes a keeper at node I. Its service ignores SIGTERM, and its
# process that writes is in a session of its own.
service_at() {
	local i=$1
	shift
	# shellcheck disable=SC2016
	exec nsenter "--net=/run/netns/n$i" "$RAFT_TOOLS/raftctl" lead g "$@" -- \
		sh -c 'trap "" TERM; setsid "$0" "$@" & wait' "$RAFT_TOOLS/module-ticker" "$TICKS" "$i"
}
# guard_of KEEPER: the process of its guard.
guard_of() { pgrep -P "$1" -x raftctl-guard; }

# two: each instance that ran on while a later one did.
two() {
	sort -n "$TICKS" | awk '
		$2 > last { later[last] = $1; last = $2 }
		$2 < last { if (!($2 in later)) later[$2] = $1; node[$2] = $3; for_ms[$2] = $1 - later[$2] }
		END { for (t in node) print "token", t, "ran on node", node[t], "for", for_ms[t], "ms beside a later one" }'
}

# now_runs: the token and the node of the service as it wrote last; nothing if it did not write
# for a while.
now_runs() {
	local before
	before=$(stat -c %s "$TICKS" 2>/dev/null) || return 0
	sleep 0.1
	[ "$(stat -c %s "$TICKS")" = "$before" ] || tail -n 1 "$TICKS" | cut -d' ' -f2,3
}

# started TOKEN: it runs with a later token, which is $token then, on node $at.
# shellcheck disable=SC2034 # they are for the tests
token=0 at=0
# shellcheck disable=SC2034
started() {
	local new
	new=$(now_runs)
	[ "${new% *}" != "" ] && [ "${new% *}" -gt "$1" ] && token=${new% *} at=${new#* }
}

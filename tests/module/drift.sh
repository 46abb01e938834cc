# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# drift.sh - assertions on the comparison of the replicas of $group, or of g. Source it.
#
# A check may be a minute away, so these functions poll slowly, and start few processes.

nap() { read -r -t "$1" -u "$RAFT_SILENT_PIPE" _ || :; }

# within SECONDS CMD...: waits until CMD succeeds. Sets $took.
within() {
	local began=$SECONDS
	until "${@:2}"; do
		((SECONDS - began < $1)) || fail "not within $1 s: ${*:2}"
		nap $((SECONDS - began < 6 ? 1 : 4))
	done
	# shellcheck disable=SC2034
	took=$((SECONDS - began))
}

# drift_verdict I: prints the condition of node I that concerns its replica, without the prefix.
drift_verdict() {
	local conditions
	conditions=$(ctl "$1" show "${group:-g}" conditions) || return
	[[ ! $conditions =~ replica_([a-z]+) ]] || echo "${BASH_REMATCH[1]}"
}
verdict_is() { [ "$(drift_verdict "$1")" = "$2" ]; }

# mark: only comparisons from now on count. Before the first call, all count.
mark() { read -r marked _ </proc/uptime; }

has_compared() {
	local field now since=${marked:-0.00}
	raft_read "${group:-g}" "$1" "$2_compared_ns"
	read -r now _ </proc/uptime
	[[ $field != @(0|never|18446744073709551615) ]] && ((field / 10000000 < 10#${now/./} - 10#${since/./}))
}

# compared results|state I...: waits until these nodes have made a comparison with a majority.
compared() { local i; for i in "${@:2}"; do within 110 has_compared "$i" "$1"; done; }

# agree results|state I...: the same, and then they must have no verdict.
agree() {
	local i
	compared "$@"
	for i in "${@:2}"; do is "$(output drift_verdict "$i")" "" "the verdict of node $i"; done
}

# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154,SC2034 # the variables belong to latency_guest.sh
# latency_compare.sh - the part of latency_guest.sh that runs one module for latency_compare.py.
# Node 1 always leads, so that both modules get the same links and disks from the start.

# run_with_seed LOAD SEED: a load's name is ROLE-FUNCTION-ARGUMENT..., see latency_uneven.sh.
run_with_seed() {
	local words result field client=1
	IFS=- read -ra words <<<"$1"
	[ "${words[0]}" = leader ] || client=2
	echo "$2" >"$MODEL/seed" && result=$(with_log_bytes "${words[@]:1}" --seed "$2") || return
	raft_read g 1 role || return
	[ "$field" = leader ] || { say "the leader has changed"; return 1; }
	echo "{\"network\":\"$network\",\"module\":\"$module\",\"load\":\"$1\",${result#\{}" >>"$LAB_OUT/$RESULTS"
}

# Each load gets a new group, because it depends on the congestion window and the room in the log.
compare_load() {
	local n
	cluster_up "$1" || return
	disks 0 "$iops" "$mb_per_s" && echo "$write_times" >"$MODEL/durable_us" || return
	for ((n = 1; n <= jitter_seeds; n++)); do run_with_seed "$1" $((seed + n)) || return; done
	cluster_down
}

compare_all() { # compare_all LOAD...
	local load
	leader=1 uneven_links || die "cannot set up the links"
	for load; do
		say "$network $module $load"
		compare_load "$load" || die "this load has failed"
	done
}

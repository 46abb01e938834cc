#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# run.sh sim|module|raftctl quick|full|long [VERSION] - tests today's version together with each
# supported release: in user space, on the module, or by its own tests of raftctl. TAP on stdout.
#
#   quick   few seeds and cases
#   full    all of them
#   long    all of them, and also the release's own tests of the interface, on today's module
set -eu -o pipefail
cd "$(dirname "$0")/../.."
# shellcheck source=tools/lab/lib.sh
. tools/lab/lib.sh
# shellcheck source=tests/tap.sh
. tests/tap.sh
# shellcheck source=tests/released/versions.sh
. tests/released/versions.sh
[[ $* =~ ^(sim|module|raftctl)\ (quick|full|long)(\ [0-9.+]+)?$ ]] ||
	die "usage: run.sh sim|module|raftctl quick|full|long [VERSION]"
where=$1 tier=$2 versions=("${RELEASES[@]}")
[ $# = 2 ] || versions=("$3")

log_in_turn() {
	local step writers=("build/released/$version/disk" build/released/disk)
	for step in {0..15}; do
		"${writers[step % 2]}" "$step" "build/released/$version/log" || return
	done
}

random_groups() {
	local mode seeds=300
	[ "$tier" != quick ] || seeds=100
	for mode in life uneven full stay long; do
		tap_check "$version: random mixed groups, $mode, seeds 1..$seeds" \
			"build/raft-sim-$version" fuzz --mode $mode --seeds 1..$seeds --jobs 2
	done
	[ "$tier" = quick ] ||
		tap_include "$version as follower" tests/network.py "build/raft-sim-$version"
}

scenarios() { "build/raft-sim-$version" run "$@" 2>&1 | tests/scenario-tap.sh $#; }

test_sim() {
	if ! make -s build/released/{,"$version"/}disk "build/raft-sim-$version"; then
		tap_fail "$version: its core fits today's simulator"
		return
	fi
	tap_include "$version" scenarios tests/scenarios/released/*.scn
	random_groups
	tap_check "$version: a log that both versions write in turn" log_in_turn
	tap_include "$version" tests/released/library.sh "$version"
}

test_module() {
	local cases=(t_sync t_keyed t_created t_etcd_store)
	[ "$tier" = quick ] || cases=()
	tap_include '' tests/released/upgrade.sh --version "$version" "${cases[@]}"
	[ "$tier" != long ] || tap_include "$version: its own test" tests/released/interface.sh "$version"
}

test_raftctl() {
	local names
	make -s programs build/standin.so
	names=$(tests/released/distinct.py "$(commit_of "$version")")
	[ -n "$names" ] || { tap_skip "$version" "today's version has all its tests of raftctl unchanged"; return; }
	# shellcheck disable=SC2086
	tap_include "$version" tests/released/raftctl.sh "$version" $names
}

use_ccache
for version in "${versions[@]}"; do ! tap_needs_version "$version" || "test_$where"; done
tap_done

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# run.sh sim|module|raftctl quick|full|long [VERSION] - tests today's version together with the
# released ones: in user space, on the module, or by their own tests of raftctl. TAP on stdout.
#
#   quick   few seeds and cases
#   full    all of them for the oldest and the two newest versions. The others keep the tests of
#           their stored files and their programs: see select.sh
#   long    all for each version, and also its own tests of the interface, on today's module
set -eu -o pipefail
cd "$(dirname "$0")/../.."
# shellcheck source=tools/lab/lib.sh
. tools/lab/lib.sh
# shellcheck source=tests/tap.sh
. tests/tap.sh
# shellcheck source=tests/released/select.sh
. tests/released/select.sh
[[ $* =~ ^(sim|module|raftctl)\ (quick|full|long)(\ [0-9.+]+)?$ ]] ||
	die "usage: run.sh sim|module|raftctl quick|full|long [VERSION]"
where=$1 tier=$2 versions=("${RELEASES[@]}")
[ $# = 2 ] || versions=("$3")

# scenarios FILE...: an ordinary scenario names the nodes that may run the release in a comment.
scenarios() {
	local file copies=()
	for file; do
		copies+=("build/released/$version/${file##*/}")
		sed "s/^# Also with $version on:/released/" "$file" >"${copies[-1]}"
	done
	"build/raft-sim-$version" run "${copies[@]}" 2>&1 | tests/scenario-tap.sh $#
}

log_in_turn() {
	local step writers=("build/released/$version/disk" build/released/disk) promise=kept
	is_since 0.1+20261229 "$version" || promise=lost
	for step in {0..15}; do
		"${writers[step % 2]}" "$step" "build/released/$version/log" $promise || return
	done
}

random_groups() {
	local mode seeds=300
	[ "$tier" != quick ] || seeds=100
	# The oldest release fails two other modes. In "stay", it keeps transferring leadership to a node
	# that cannot lead. In "long", it forgets the last proposal of an absent node, which then cannot
	# propose.
	for mode in life uneven full; do
		tap_check "$version: random mixed groups, $mode, seeds 1..$seeds" \
			"build/raft-sim-$version" fuzz --mode $mode --seeds 1..$seeds --jobs 2
	done
	# The oldest release drops all entries after a gap, and misses the goals where packets are lost.
	[[ $tier == quick || $version == "${RELEASES[-1]}" ]] ||
		tap_include "$version as follower" tests/network.py "build/raft-sim-$version"
}

test_sim() {
	local files programs=(build/released/{,"$version"/}disk)
	mapfile -t files < <(selected "$tier" "$version" "${RELEASED_SCENARIOS[@]}")
	[ ${#files[@]} = 0 ] || programs+=("build/raft-sim-$version")
	if ! make -s "${programs[@]}"; then
		tap_fail "$version: its core fits today's simulator"
		return
	fi
	[ ${#files[@]} = 0 ] || tap_include "$version" scenarios "${files[@]}"
	! mixes_with "$tier" "$version" || random_groups
	tap_check "$version: a log that both versions write in turn" log_in_turn
	is_before 0.1+20261230 "$version" || tap_include "$version" tests/released/library.sh "$version"
}

test_module() {
	local cases=(t_sync t_keyed t_created t_etcd_store t_beside_keys)
	[ "$tier" = quick ] || mapfile -t cases < <(selected "$tier" "$version" "${UPGRADE_CASES[@]}")
	tap_include '' tests/released/upgrade.sh --version "$version" "${cases[@]}"
	[ "$tier" != long ] || tap_include "$version: its own test" tests/released/interface.sh "$version"
}

test_raftctl() {
	local programs release newer=() names
	programs=$(tests/released/cached.sh "$version" programs)
	make -s programs build/standin.so
	tap_include "$version" tests/released/abbreviations.py "$programs"
	for release in "${RELEASES[@]}"; do is_since "$release" "$version" || newer+=("$(commit_of "$release")"); done
	names=$(tests/released/distinct.py "$(commit_of "$version")" "${newer[@]}")
	# shellcheck disable=SC2086
	[ -z "$names" ] || tap_include "$version" tests/released/raftctl.sh "$version" $names
}

use_ccache
for version in "${versions[@]}"; do ! tap_needs_version "$version" || "test_$where"; done
tap_done

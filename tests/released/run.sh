#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# run.sh sim|module|raftctl quick|full|long [VERSION] - tests today's version together with the
# released ones: in user space, on the module, or by their own tests of raftctl. TAP on stdout.
#
#   quick   few seeds and cases
#   full    all of them for the newest and the oldest version. The versions between them keep the
#           tests of their stored files, of their programs and of a mixed group
#   long    all for each version, and also its own tests of the interface, on today's module
set -eu -o pipefail
cd "$(dirname "$0")/../.."
# shellcheck source=tools/lab/lib.sh
. tools/lab/lib.sh
# shellcheck source=tests/tap.sh
. tests/tap.sh
# shellcheck source=tests/released/versions.sh
. tests/released/versions.sh
[[ $* =~ ^(sim|module|raftctl)\ (quick|full|long)(\ [0-9a-f]+)?$ ]] ||
	die "usage: run.sh sim|module|raftctl quick|full|long [VERSION]"
where=$1 tier=$2 versions=("${RELEASED_VERSIONS[@]}")
[ $# = 2 ] || versions=("$3")

# The versions between the newest and the oldest run these cases only in the long tier.
LONG_CASES='t_rolling|t_stays|t_join_ends|t_live_quorum|t_reserve|t_etcd_join|t_etcd_old_names'

is_thorough() {
	[[ $tier == long || $tier == full && $version == @("${RELEASED_VERSIONS[0]}"|"${RELEASED_VERSIONS[-1]}") ]]
}

scenarios() {
	local file files
	# A scenario about a feature that a release lacks has a line "# Not with: VERSION...".
	mapfile -t files < <(grep -L "^# Not with:.* $version" tests/scenarios/released/*.scn)
	# An ordinary scenario can name the nodes that may run 0.5.
	[ "$version" != 98e9e5e0 ] || for file in $(grep -rl '^# Also with 0.5 on:' tests/scenarios); do
		files+=("build/released/$version/${file##*/}")
		sed 's/^# Also with 0.5 on:/released/' "$file" >"${files[-1]}"
	done
	"build/raft-sim-$version" run "${files[@]}" 2>&1 | tests/scenario-tap.sh ${#files[@]}
}

log_in_turn() {
	local step writers=("build/released/$version/disk" build/released/disk) promise=kept
	[ "$version" != 24b59c5 ] || promise=lost
	for step in {0..15}; do
		"${writers[step % 2]}" "$step" "build/released/$version/log" $promise || return
	done
}

test_sim() {
	local mode seeds=100
	! is_thorough || seeds=300
	if ! make -s "build/raft-sim-$version" build/released/{,"$version"/}disk; then
		tap_fail "$version: its core fits today's simulator"
		return
	fi
	tap_include "$version" scenarios
	# 24b59c5 fails two other modes. In "stay", it keeps transferring leadership to a node that cannot
	# lead. In "long", it forgets the last proposal of an absent node, which then cannot propose.
	for mode in life uneven full; do
		tap_check "$version: random mixed groups, $mode, seeds 1..$seeds" \
			"build/raft-sim-$version" fuzz --mode $mode --seeds 1..$seeds --jobs 2
	done
	# 24b59c5 drops all entries after a gap, and misses the goals where packets are lost.
	! is_thorough || [ "$version" = 24b59c5 ] ||
		tap_include "$version as follower" tests/network.py "build/raft-sim-$version"
	tap_check "$version: a log that both versions write in turn" log_in_turn
	[[ $version == @(24b59c5|094d15e) ]] || tap_include "$version" tests/released/library.sh "$version"
}

test_module() {
	local cases=()
	if [ "$tier" = quick ]; then
		cases=(t_sync t_keyed t_created t_etcd_store t_beside_keys)
	elif ! is_thorough; then
		mapfile -t cases < <(grep -oP '^t ".*" \Kt_\w+' tests/released/upgrade-guest.sh | grep -vxE "$LONG_CASES")
	fi
	tap_include '' tests/released/upgrade.sh --version "$version" "${cases[@]}"
	[ "$tier" != long ] || tap_include "$version: its own test" tests/released/interface.sh "$version"
}

test_raftctl() {
	local programs newer=${RELEASED_VERSIONS[*]} names
	programs=$(tests/released/cached.sh "$version" programs)
	make -s programs build/standin.so
	tap_include "$version" tests/released/abbreviations.py "$programs"
	# shellcheck disable=SC2086
	names=$(tests/released/distinct.py "$version" ${newer%"$version"*})
	# shellcheck disable=SC2086
	[ -z "$names" ] || tap_include "$version" tests/released/raftctl.sh "$version" $names
}

use_ccache
for version in "${versions[@]}"; do ! tap_needs_version "$version" || "test_$where"; done
tap_done

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# upgrade.sh - runs the cases of upgrade-guest.sh: a released module and today's in one User-mode
# Linux, on simulated time. TAP on stdout.
#
#   [SEED=N] upgrade.sh [--version VERSION] [CASE...]
#
# By default each case runs with all versions that it applies to. The histories are left in
# build/upgrade/VERSION.
set -eu
cd "$(dirname "$0")/../.."
# shellcheck source=tools/lab/lib.sh
. tools/lab/lib.sh
# shellcheck source=tests/tap.sh
. tests/tap.sh
# shellcheck source=tests/released/versions.sh
. tests/released/versions.sh

versions=("${RELEASED_VERSIONS[@]}")
[ "${1:-}" != --version ] || { versions=("$2"); shift 2; }
# shellcheck disable=SC2046
[ $# -gt 0 ] || set -- $(grep -oP '^t ".*" \Kt_\w+' tests/released/upgrade-guest.sh)

# applies CASE VERSION: 24b59c5 has no keys, no raftctl lead and no raft-etcd. 6c57f27 added create,
# backup files, the gate, and the protection of state machines from retention.
applies() {
	case $1 in
	t_beside_keys) [ "$2" = 24b59c5 ] ;;
	t_token) [[ $2 == @(24b59c5|094d15e) ]] ;;
	t_library | t_created | t_join_ends | t_backup_file) [[ $2 != @(24b59c5|094d15e) ]] ;;
	t_etcd_retain) [ "$2" = 094d15e ] ;;
	t_keyed | t_keepers | t_etcd_*) [ "$2" != 24b59c5 ] ;;
	esac
}

# boot VERSION CASE...
boot() {
	local out=build/upgrade/$1 programs twin ko library=''
	make -s build/{raftctl,raft-etcd,history,lincheck,module-asker}
	programs=$(tests/released/cached.sh "$1" programs)
	twin=$(tests/released/cached.sh "$1" twin um)
	if [[ " $* " == *' t_library '* ]]; then
		make -s library
		library=$(tests/released/cached.sh "$1" library)
	fi
	ko=$(tools/lab/module.sh um --faults)
	rm -rf "$out"
	mkdir -p "$out"
	tools/lab/um.sh --time-travel -m 768 -t 1500 -o "$out" \
		-e "RAFT_TOOLS=$PWD/build" -e "RAFT_KO=$ko" -e "RELEASED_LIBRARY=$library" \
		-e "RELEASED_TOOLS=$programs" -e "RELEASED_KO=$twin/raft_released.ko" \
		-e "RELEASED=$1" -e RAFT_MUTANT -e SEED -e TEST_LIMIT tests/released/upgrade-guest.sh "${@:2}"
}

export SEED=${SEED:-$RANDOM}
echo "# SEED=$SEED"
found=''
for version in "${versions[@]}"; do
	cases=()
	for name; do ! applies "$name" "$version" || cases+=("$name"); done
	[ ${#cases[@]} != 0 ] || continue
	found=1
	! tap_needs_version "$version" || tap_include "$version" boot "$version" "${cases[@]}"
done
[ -n "$found" ] || die "no such case for ${versions[*]}: $*"
tap_done

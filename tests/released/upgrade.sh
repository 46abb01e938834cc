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

# applies CASE VERSION: true if CASE is meant for that release. 24b59c5 has no keys, no raftctl lead
# and no raft-etcd. 6c57f27 added create, backup files, the gate, and the protection of state
# machines from retention. 18b4598d added renumber and raft-etcd's store format 3. c4686585
# has today's store format.
applies() {
	case $1 in
	t_beside_keys) [ "$2" = 24b59c5 ] ;;
	t_token) [[ $2 == @(24b59c5|094d15e) ]] ;;
	t_library | t_created | t_join_ends | t_backup_file) [[ $2 != @(24b59c5|094d15e) ]] ;;
	t_etcd_retain) [ "$2" = 094d15e ] ;;
	t_etcd_old_jump | t_etcd_new_jump | t_etcd_import) [[ $2 == @(094d15e|6c57f27) ]] ;;
	t_etcd_add_old) [[ $2 != @(24b59c5|c4686585) ]] ;;
	t_retains_more) [ "$2" = 556d589b ] ;;
	t_reserve) [[ $2 != @(24b59c5|094d15e|6c57f27|18b4598d) ]] ;;
	t_full_leader | t_gives_way | t_awaits_stop | t_earns_return)
		[[ $2 != @(24b59c5|094d15e|6c57f27|18b4598d|556d589b) ]] ;;
	t_renumber) [[ $2 == @(24b59c5|094d15e|6c57f27) ]] ;;
	t_keyed | t_keepers | t_etcd_*) [ "$2" != 24b59c5 ] ;;
	esac
}

# boot VERSION CASE...
boot() {
	local out=build/upgrade/$1 programs twin library=''
	programs=$(tests/released/cached.sh "$1" programs)
	twin=$(tests/released/cached.sh "$1" twin um)
	[[ " $* " != *' t_library '* ]] || library=$(tests/released/cached.sh "$1" library)
	rm -rf "$out"
	tools/lab/boot.sh -o "$out" -e "RELEASED=$1" -e "RELEASED_TOOLS=$programs" -e "RELEASED_LIBRARY=$library" \
		-e "RELEASED_KO=$twin/raft_released.ko" tests/released/upgrade-guest.sh "${@:2}"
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

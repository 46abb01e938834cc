# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2034
# select.sh - says which cases of upgrade-guest.sh and which scenarios run with which release.
# Source it from the top of the work tree.

# shellcheck source=tests/released/versions.sh
. tests/released/versions.sh

mapfile -t UPGRADE_CASES < <(grep -oP '^t ".*" \Kt_\w+' tests/released/upgrade-guest.sh)
mapfile -t RELEASED_SCENARIOS < <(ls tests/scenarios/released/*.scn; grep -rl '^# Also with .* on:' tests/scenarios | sort)

# These cases test the stored files, programs or library of a release, and not a mixed group.
STORED_CASES='t_sync|t_backup|t_created|t_backup_file|t_recover_sessions|t_resize|t_library|t_group_device'
STORED_CASES+='|t_etcd_store|t_etcd_retention|t_etcd_backup|t_etcd_retain'

# applies TEST RELEASE: succeeds if the case or scenario is meant for that release.
#
# 0.1+20261229 added keys, raftctl lead and raft-etcd. 0.1+20261230 added create, backup files, the
# gate, and the protection of state machines from retention. 0.2 added renumber and raft-etcd's
# store format 3, and 0.7 its format 4.
applies() {
	local first
	case $1 in
	*/released/*.scn)
		first=$(sed -n 's/^# Only before: //p' "$1")
		[ -z "$first" ] || is_before "$first" "$2"
		;;
	*.scn) grep -qF "# Also with $2 on:" "$1" ;;
	t_beside_keys) is_before 0.1+20261229 "$2" ;;
	t_token) is_before 0.1+20261230 "$2" ;;
	t_library | t_created | t_join_ends | t_backup_file) is_since 0.1+20261230 "$2" ;;
	t_etcd_retain) [ "$2" = 0.1+20261229 ] ;;
	t_etcd_old_jump | t_etcd_new_jump | t_etcd_import) is_since 0.1+20261229 "$2" && is_before 0.2 "$2" ;;
	t_etcd_add_old) is_since 0.1+20261229 "$2" && is_before 0.7 "$2" ;;
	t_retains_more) [ "$2" = 0.3 ] ;;
	t_reserve) is_since 0.3 "$2" ;;
	t_full_leader | t_gives_way | t_awaits_stop | t_earns_return) is_since 0.4 "$2" ;;
	t_renumber) is_before 0.2 "$2" ;;
	t_keyed | t_keepers | t_etcd_*) is_since 0.1+20261229 "$2" ;;
	esac
}

# mixes_with TIER RELEASE: succeeds if the tier runs all mixed groups with that release. The full
# tier takes only three releases, so that it does not grow with each new one.
mixes_with() { [[ $1 != full || " ${RELEASES[*]:0:2} ${RELEASES[-1]} " == *" $2 "* ]]; }

# is_last_resort TEST RELEASE: succeeds if TEST applies to none of the full tier's three releases,
# and RELEASE is the newest to which it does apply.
is_last_resort() {
	local release newest=''
	for release in "${RELEASES[@]}"; do
		applies "$1" "$release" || continue
		! mixes_with full "$release" || return 1
		newest=${newest:-$release}
	done
	[ "$newest" = "$2" ]
}

# selected TIER RELEASE TEST...: prints those of the tests that the tier runs with that release.
selected() {
	local test
	for test in "${@:3}"; do
		applies "$test" "$2" || continue
		if mixes_with "$1" "$2" || [[ $test == @($STORED_CASES) ]] || is_last_resort "$test" "$2"; then
			echo "$test"
		fi
	done
}

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# interface.sh VERSION [FUNC...] - runs a released version's own tests of what users and programs
# see, with its own programs, on today's module. TAP on stdout.
set -eu
cd "$(dirname "$0")/../.."
# shellcheck source=tests/tap.sh
. tests/tap.sh
. tests/released/versions.sh
version=${1:?usage: interface.sh VERSION [FUNC...]}
shift
tree=$(tests/released/cached.sh "$version" tests)
# t_badinput expects errors for flags that have since been defined. t_ctl_down_transfers expects
# that a restart makes a node forget for how long it promised not to vote. t_slip_empty_snapshot
# expects that a full log refuses a membership change. In 0.2, t_quota_poll expects POLLOUT while
# MaxUncommitted is used up. In 0.3, t_fair_nodes expects a follower to keep up on a saturated
# uplink, although the quorum does not need it.
outdated='t_badinput|t_slip_empty_snapshot' functions=()
[ "$version" != 0.1+20261127 ] || outdated='t_badinput|t_ctl_down_transfers'
[ "$version" != 0.2 ] || outdated+='|t_quota_poll'
[ "$version" != 0.3 ] || outdated+='|t_fair_nodes'
# The cases of the first two versions were written for real time. Later ones wait for minutes.
kernel=um-sim
is_since 0.1+20261230 "$version" || kernel=um
# shellcheck disable=SC2046
[ $# -gt 0 ] || mapfile -t functions < <(cd "$tree/tests/module/cases" &&
	grep -hoP '^t ".*" \Kt_\w+' $(find . -regex '\./\(\(27\|40\|50\|7[02]\)-\|\(device\|raftctl\)/\).*') | grep -vxE "$outdated")
RAFT_TOOLS=$tree/build TEST_FAULTS=1 tap_at_least $(($# + ${#functions[@]})) tools/lab/boot.sh $kernel --faults -m 1024 -t 3000 \
	-e "TOP=$tree" "$tree/tests/module/run.sh" "$@" "${functions[@]}"

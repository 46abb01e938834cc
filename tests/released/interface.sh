#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# interface.sh VERSION [FUNC...] - runs a released version's own tests of what users and programs
# see, with its own programs, on today's module. TAP on stdout.
set -eu
cd "$(dirname "$0")/../.."
version=${1:?usage: interface.sh VERSION [FUNC...]}
shift
tree=$(tests/released/cached.sh "$version" tests)
# t_badinput expects that flags are refused which have a meaning now. t_ctl_down_transfers expects
# that a restart makes a node forget for how long it promised not to vote.
outdated=t_badinput
[ "$version" != 24b59c5 ] || outdated='t_badinput|t_ctl_down_transfers'
[ $# -gt 0 ] || mapfile -t functions < <(cd "$tree/tests/module/cases" &&
	grep -hoP '^t ".*" \Kt_\w+' {27,40,50,70,72}-*.sh | grep -vxE "$outdated")
ko=$(tools/lab/module.sh um --faults)
tools/lab/um.sh -m 768 -t 3000 -e "RAFT_TOOLS=$tree/build" -e "RAFT_KO=$ko" -e TEST_FAULTS=1 \
	"$tree/tests/module/run.sh" "$@" ${functions[@]+"${functions[@]}"}

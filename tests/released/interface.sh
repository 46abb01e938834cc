#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# interface.sh [FUNC...] - the released version's own tests of what users and programs see, with
# its own programs, on today's module. So what was written for that version still works. TAP on
# stdout.
set -eu
top=$(cd "$(dirname "$0")/../.." && pwd)
cd "$top"
tree=$top/build/released/tree
make -s released-tests
# Two expect what is otherwise today: t_badinput, that flags have no meaning yet which have one now;
# t_ctl_down_transfers, that nodes forget in a restart for how long they promised not to vote.
[ $# -gt 0 ] || mapfile -t functions < <(cd "$tree/tests/module/cases" &&
	grep -hoP '^t ".*" \Kt_\w+' {27,40,50,70,72}-*.sh | grep -vxE 't_badinput|t_ctl_down_transfers')
ko=$(tools/lab/module.sh um --faults)
tools/lab/um.sh -m 768 -t 3000 -e "RAFT_TOOLS=$tree/build" -e "RAFT_KO=$ko" -e TEST_FAULTS=1 \
	"$tree/tests/module/run.sh" "$@" ${functions[@]+"${functions[@]}"}

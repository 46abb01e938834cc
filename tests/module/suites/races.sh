#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# races.sh [FUNC...] - tests of the real module under a kernel that finds data races (KCSAN),
# on two processors. TAP on stdout: the tests, and whether there was a race of the module.
set -eu
top=$(cd "$(dirname "$0")/../../.." && pwd)
cd "$top"
make -s guest-programs
ko=$(tools/lab/module.sh kcsan --faults)
# KCSAN stops at one access in some thousands, and waits whether another processor touches the same.
# An emulated processor needs longer for that than a real one.
watch="kcsan.skip_watch=2000 kcsan.udelay_task=1500 kcsan.udelay_interrupt=200"
tools/lab/vm.sh --kernel kcsan -smp 2 -m 2048 -t "${RACES_SECONDS:-3000}" --append "log_buf_len=16M $watch" \
	-e "RAFT_TOOLS=$top/build" -e "RAFT_KO=$ko" -e TEST_FAULTS=1 -e RAFT_ET=3s -e RAFT_PATIENCE \
	-e STRESS_SEED -e STRESS_SECONDS -e TEST_LIMIT=900 tests/module/suites/races-guest.sh "$@"

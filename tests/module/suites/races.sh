#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# races.sh [FUNC...] - runs the module's cases under KCSAN, on two CPUs. TAP on stdout. A race
# counts only if one of its two accesses is in the module, since the kernel has races of its own.
#
# KCSAN pauses at one memory access in some thousands, and waits for another CPU to touch the same
# memory. Emulated CPUs are slow, so the options below lengthen that pause.
# machine: kcsan --faults -m 2048 -t 3000 -e STRESS_SEED -e STRESS_SECONDS --append log_buf_len=16M
# machine: --append kcsan.skip_watch=2000 --append kcsan.udelay_task=1500 --append kcsan.udelay_interrupt=200
set -u
export TEST_FAULTS=1 TEST_LIMIT=900 RAFT_ET=3s
# shellcheck source=tools/lab/guest.sh
. "$(dirname "$0")/../../../tools/lab/guest.sh"
# shellcheck source=tests/tap.sh
. tests/tap.sh
echo 'KCSAN: data-race' >>"$LAB_EXPECT"
echo on >/sys/kernel/debug/kcsan
# Keep reading the published state, so that readers race with its updates.
while sleep 0.02; do
	cat /sys/kernel/debug/raft/*/* >/dev/null 2>&1
	for i in 1 2 3; do nsenter "--net=/run/netns/n$i" "$RAFT_TOOLS/raftctl" show >/dev/null 2>&1; done
done &
looks=$!
tap_include '' tests/module/run.sh "$@"
kill $looks
echo off >/sys/kernel/debug/kcsan
# Check that KCSAN set watchpoints. Without them it cannot find any race.
awk '/^(setup_watchpoints|data_races):/ { print "# KCSAN: " $0; if ($2) seen = 1 } END { exit !seen }' \
	/sys/kernel/debug/kcsan || tap_fail "KCSAN looked at nothing"
dmesg | sed 's/^\[[^]]*\] //' | awk '
	/^BUG: KCSAN: data-race/ { text = ""; ours = 0; report = 1 }
	report { text = text "# " $0 "\n" }
	top && /\[raft\]/ { ours = 1 }
	{ top = report && / by (task|interrupt)/ }
	/^=+$/ && report { if (ours) { printf "%s", text; n++ }; report = 0 }
	END { exit n > 0 }'
tap_result $? "no data race of the module"
tap_done

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# run.sh [FUNC...] - runs in the guest: the tests of cases/*/*.sh, all in one boot, or the
# named functions.
# TAP on stdout; host.sh on the host starts it and says where things are.
# machine: um -e MEMORY_SECONDS -e WINDOW_N -e STRESS_SEED -e STRESS_SECONDS -e RETENTION_SEEDS
set -u
TMP=/run/t LOG=/run/t.log
RAFT_DIR=/lab/raft
export TMP
# Files whose cases need the same election timeout on every kernel set RAFT_ET to this.
export STOCK_ET=${RAFT_ET:-1s}
[ "$LAB_GUEST" != um ] || RAFT_ET=${RAFT_ET:-300ms}
# shellcheck source=tests/module/lib.sh
. "$TOP/tests/module/lib.sh"
# shellcheck source=tests/module/shared.sh
. "$TOP/tests/module/shared.sh"
# shellcheck source=tests/module/alarms.sh
. "$TOP/tests/module/alarms.sh"
set +e
touch "$LAB_EXPECT"
mkdir -p "$TMP"
only=("$@")
mapfile -t files < <(grep -lE "$(IFS='|'; echo "${*:-.}")" "$TOP"/tests/module/cases/*/*.sh)
# Each file has a shell of its own. All of them in one make it ten times as large, and that
# doubles the cost of each fork under User-mode Linux.
for cases in "${files[@]}"; do
	: >"$LOG.count"
	# Not before a ||, where set -e would mean nothing in the tests.
	# shellcheck disable=SC1090
	(. "$cases"; echo "$count $judged $tap_count $tap_failures" >"$LOG.count")
	read -r count judged tap_count tap_failures <"$LOG.count" || fail "${cases##*/} ended early"
done
tests_done

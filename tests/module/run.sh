#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# run.sh [FUNC...] - runs the named tests, or all of cases/*/*.sh, in one boot of the guest.
# host.sh starts it, with the paths in the environment. TAP on stdout.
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
# Each file runs in its own subshell. Sourcing all files would make the shell ten times as large,
# which doubles the cost of each fork under User-mode Linux.
for cases in "${files[@]}"; do
	: >"$LOG.count"
	# Do not append || to this line: that would disable set -e inside the tests.
	# shellcheck disable=SC1090
	(. "$cases"; echo "$count $judged $tap_count $tap_failures" >"$LOG.count")
	read -r count judged tap_count tap_failures <"$LOG.count" || fail "${cases##*/} ended early"
done
tests_done

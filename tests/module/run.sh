#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# run.sh [FUNC...] - runs in the guest: the tests of cases/*.sh, all in one boot, or the
# named functions; with CASES of the files only whose names begin with that extended pattern,
# with CASES_BUT of the others.
# TAP on stdout; host.sh on the host starts it and says where things are.
set -u
TOP=$(cd "$(dirname "$0")/../.." && pwd)
TMP=/run/t LOG=/run/t.log
RAFT_DIR=/srv/raft
export TOP TMP
[ "$LAB_GUEST" != um ] || RAFT_ET=${RAFT_ET:-300ms}
# shellcheck source=tests/module/lib.sh
. "$TOP/tests/module/lib.sh"
# shellcheck source=tests/module/shared.sh
. "$TOP/tests/module/shared.sh"
set +e
touch "$LAB_EXPECT"
mkdir -p "$TMP"
only=("$@")
# Each file has a shell of its own. All of them in one make it ten times as large, and that
# doubles the cost of each fork under User-mode Linux.
for cases in "$TOP"/tests/module/cases/*.sh; do
	[[ ${cases##*/} =~ ^(${CASES:-.*}) && ! ${cases##*/} =~ ^(${CASES_BUT:-/}) ]] || continue
	: >"$LOG.count"
	# Not before a ||, where set -e would mean nothing in the tests.
	# shellcheck disable=SC1090
	(. "$cases"; echo "$count $failed" >"$LOG.count")
	read -r count failed <"$LOG.count" || fail "${cases##*/} ended early"
done
echo "1..$count"
[ $failed = 0 ] && [ $count -gt 0 ]

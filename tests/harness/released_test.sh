#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# released_test.sh - a clone without the released versions skips their tests, but fails in CI.
set -u
cd "$(dirname "$0")/../.." || exit 2
# shellcheck source=tests/harness/lib.sh
. tests/harness/lib.sh

copy .ci/run tests/tap.sh tests/released/{run,versions}.sh tools/lab/lib.sh
printf 'check:\n\ttests/released/run.sh sim quick\n' >"$tmp/tree/Makefile"
unset RAFT_NEEDS_RELEASES
accepts "make check skips a missing release" make -C "$tmp/tree" check
rejects ".ci/run fails without the oldest release" 'not ok - 24b59c5.*unshallow' bash "$tmp/tree/.ci/run"
tap_done

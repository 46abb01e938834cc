#!/bin/sh
# SPDX-License-Identifier: GPL-2.0
# Every mutant must be found by a scenario or the fuzzer.  Prints TAP
# and fails if one is not.  usage: mutants.sh [NAME...]
set -e
cd "$(dirname "$0")/../.."
# shellcheck disable=SC2046 # the paths have no blanks
exec build/raft-sim-mutants hunt "$@" -- $(tests/scenarios/list.sh)

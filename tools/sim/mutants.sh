#!/bin/sh
# SPDX-License-Identifier: GPL-2.0
# Check that a scenario or the fuzzer detects every mutant.  Prints TAP, and fails if one survives.
# usage: mutants.sh [NAME...]
set -e
cd "$(dirname "$0")/../.."
# shellcheck disable=SC2046 # the paths have no blanks
exec build/raft-sim-mutants hunt "$@" -- $(tests/scenarios/list.sh)

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# mutants.sh [NAME...] - runs the mutants in code that the simulator does not use: formats, recovery
# and fragmentation. Each must make its unit test fail. TAP on stdout.
set -eu
cd "$(dirname "$0")/../.."
# shellcheck source=tests/tap.sh
. tests/tap.sh
make -s unit-mutants

# Prints a line for each mutant: name, test, description.
mutants() { tests/mutants/mutants.py list unit; }

n=0
while read -r name test what; do
	[ $# = 0 ] || [[ " $* " == *" $name "* ]] || continue
	n=$((n + 1))
	# Only a failed assertion counts. A crash or a timeout on a slow machine proves nothing.
	RAFT_MUTANT=$name timeout 300 "build/unit-mutants/${test}_test" >build/unit-mutants/out 2>&1 </dev/null || :
	if found=$(grep -m 1 '^not ok' build/unit-mutants/out); then
		tap_pass "$name found by ${test}_test: ${found:0:100}"
	else
		tap_fail "$name: $what: not found by ${test}_test"
	fi
done < <(mutants)
[ $n -gt 0 ] || { tap_fail "no such mutant: $*"; exit 1; }
for test in $(mutants | cut -f2 | sort -u); do
	status=0
	"build/unit-mutants/${test}_test" >build/unit-mutants/out 2>&1 || status=$?
	tap_result $status "${test}_test passes without a mutant" build/unit-mutants/out
done
tap_done

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# shares_test.sh - the full tier's turns must lose no part and no mutant. TAP on stdout.
set -u
cd "$(dirname "$0")/../.." || exit 2
# shellcheck source=tests/harness/lib.sh
. tests/harness/lib.sh
. tests/runner/parts.sh
. tests/runner/shares.sh
TIER=full

all_parts() { parts_of "$1" | xargs -n 1 | sort; }
in_turns() { local n; for ((n = 0; n < $1; n++)); do CHECK_TURN=$n "${@:2}"; done | sort -u; }
covers() { diff <(in_turns "$1" share_of "$2") <(all_parts "$2"); }
has_changed() { false; }
for step in 2:cases-sim 2:cases-newest 3:runbooks 4:lab 4:targets; do
	accepts "${step%:*} turns run all parts of ${step#*:}" covers "${step%:*}" "${step#*:}"
	rejects "... but one turn does not" '' covers 1 "${step#*:}"
done
on_neither_kernel() { comm -23 <(all_parts cases-sim) <({ share_of cases-sim; share_of cases-newest; } | sort); }
accepts "each file of cases runs in each turn" test -z "$(output in_turns 2 on_neither_kernel)"
TIER=long accepts "the long tier runs all parts" covers 1 runbooks
has_changed() { true; }
accepts "a change to the lab runs all its parts" covers 1 lab
accepts "a change to the build runs all targets" covers 1 targets

# A mock release with six mutants, each with a source file and a case of its own.
. tests/runner/shares.sh
copy tests/mutants/mutants.py
stand_in tests/module/plan.py 'echo "${CHANGED:-}"'
cd "$tmp/tree" || exit 2
mkdir -p tools/x tests/mutants/tools
add_mutant() { printf '%s\n' "$1 (tools t_$1): words" "- text_$1" '+ MISTAKE' >>tests/mutants/tools/x.txt; }
for name in a b c d e f; do
	echo "text_$name" >tools/x/$name.c
	add_mutant $name
done
git init -q && git add . && git -c user.name=x -c user.email=x commit -qm x
commit_of() { echo HEAD; }
are_due() { [ "$(CHECK_TURN=0 due_mutants x | xargs)" = "$1" ]; }
accepts "a third of the unchanged mutants is due" are_due 'c f'
accepts "three turns run them all" test "$(in_turns 3 due_mutants x | xargs)" = 'a b c d e f'
CHANGED=t_b accepts "a changed case makes its mutant due" are_due 'b c f'
echo text_g >>tools/x/a.c
accepts "so does a changed source file" are_due 'a c f'
git -c user.name=x -c user.email=x commit -qam x
add_mutant g
accepts "a new mutant is due" are_due 'c f g'
tap_done

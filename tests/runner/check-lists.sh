#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# check-lists.sh - checks the lists of tests/tiers: each keeps its budget, names only tests that exist,
# and together they leave no test out. TAP on stdout.
set -u -o pipefail
cd "$(dirname "$0")/../.." || exit 2
. tests/tap.sh
. tests/runner/lists.sh
export LC_ALL=C
TIERS=(check host ci full long)

is_well_formed() {
	parts_of "$1" | awk '$1 !~ /^([0-9]+|-)$/ || NF < 2 || seen[$2]++ { print "# bad or repeated: " $0; bad = 1 }
		END { exit bad || !NR }'
}

keeps_budget() {
	parts_of "$1" | awk -v budget="$2" '$1 == "-" { print "# " $2 " is not measured"; bad = 1 } { sum += $1 }
		END { print "# the parts take " sum " seconds"; exit bad || sum > budget }'
}

# same_words LISTED EXISTING: compares two sets of words, and names those that only one of them has.
same_words() {
	diff <(xargs -n 1 <<<"${1:?}" | sort -u) <(xargs -n 1 <<<"${2:?}" | sort -u) |
		sed -n 's/^</# no such test:/p; s/^>/# not listed:/p'
}

listed_steps() { local tier; for tier in "${TIERS[@]}"; do parts_of "$tier"; done | cut -d' ' -f2 | cut -d: -f1; }

# lists TIER STEP PART...: the tier has exactly these parts of STEP, besides those with arguments.
lists() {
	tap_check "$(target_of "$1") has each part of $2" \
		same_words "$(parts_of "$1" | sed -n "s/^[^ ]* $2:\([^ ]*\)\$/\1/p")" "${*:3}"
}

# The steps "upgrade", "histories" and "history-vms" have cases of their own.
named_cases() { parts_of "$1" | awk '$2 !~ /^(upgrade$|histories:|history-vms$)/' | grep -oP ' \Kt_\w+'; }
# shellcheck disable=SC2046
cases_exist() { tests/module/plan.py named vm $(named_cases "$1") >/dev/null; }

# A long case runs only by name.
has_long_cases() {
	local long
	long=$(grep -ohP '^long ".*" \Kt_\w+' tests/module/cases/*/*.sh tests/module/suites/*.sh)
	same_words "$(parts_of full | grep -oP ' \Kt_\w+' | grep -xF "$long")" "$long"
}

# Prints the file names in the functions of steps.sh that check-full calls, except in a branch "long)".
scripts_of_full() {
	local step
	for step in $(parts_of full | cut -d' ' -f2 | cut -d: -f1 | sort -u | tr - _); do
		sed -n "/^$step() {.*}\$/{p;q}; /^$step() {/,/^}/{/^\tlong)/,/;;/d;p}" tests/steps.sh
	done | grep -oP '\$suites/\K[\w-]+\.sh'
}

# A suite is a script that some step starts. Two test no product: KCSAN repeats cases, and the other tests a benchmark.
has_suites() {
	same_words "$(scripts_of_full) races.sh bench-hosts.sh" "$(grep -oP '\$suites/\K[\w-]+\.sh' tests/steps.sh)"
}

folders() { cut -d/ -f1 | uniq; }

for tier in "${TIERS[@]}"; do
	target=$(target_of "$tier") budget=$(budget_of "$tier")
	tap_check "$target: each line has seconds and a new part" is_well_formed "$tier"
	tap_check "$target: the cases that it names exist" cases_exist "$tier"
	[ -z "$budget" ] || tap_check "$target keeps its budget of $budget seconds" keeps_budget "$tier" "$budget"
done
tap_check "the lists have each step, and no other" same_words "$(listed_steps)" "$(grep -o '^[a-z][^ ]*' tests/runner/steps.txt)"
tap_check "check-full names each long case" has_long_cases
tap_check "check-full runs each suite" has_suites
lists full cases-sim "$(tests/module/plan.py files sim)"
lists full cases-lts "$(tests/module/plan.py files sim | grep ^lead/)"
lists full cases-real "$(tests/module/plan.py files real)"
lists full cases-vm "$(tests/module/plan.py files vm | folders)"
lists full runbooks "$(grep -ohP '^t ".*" t_\K\w+' tests/runbooks/*.sh)"
lists full tour "$(basename -s .sh tests/module/tour/programs/*.sh)"
for step in tool-mutants module-mutants; do
	blocks=$(parts_of long | grep -c " $step:")
	lists long $step "$(seq -f "%g/$blocks" "$blocks")"
done
tap_done

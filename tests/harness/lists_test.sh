#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# lists_test.sh - check-lists.sh notices a list that exceeds its budget or leaves a test out. TAP on stdout.
set -u
cd "$(dirname "$0")/../.." || exit 2
# shellcheck source=tests/harness/lib.sh
. tests/harness/lib.sh

# with LIST EDIT: checks a copy of the lists, after the sed script EDIT. Prints the failures.
with() {
	copy tests/tiers
	sed -i -E "$2" "$tmp/tree/tests/tiers/$1.txt"
	set -o pipefail
	"$tmp/tree/tests/runner/check-lists.sh" | sed '/^ok/d'
}

copy tests/{tap.sh,steps.sh,runner,runbooks} tests/module/{plan.py,cases,suites,tour}
accepts "a list at its budget" with check-ci '/^(budget|[-0-9]|  )/d; 1a budget 10\n4 deps\n6 unit'
rejects "one second more" 'not ok - check-ci keeps its budget' with check-ci '/^(budget|[-0-9]|  )/d; 1a budget 10\n5 deps\n6 unit'
rejects "a part without seconds" '# kunit is not measured' with check-ci 's/^[0-9]+ +kunit/- kunit/'
rejects "a misspelt case" 'called t_elct' with check-ci 's/\bt_elect\b/t_elct/'
rejects "a file of cases that is left out" 'not listed: lead/failback' with check-full '\,:lead/failback$,d'
rejects "a long case that is left out" 'not listed: t_twelve' with check-full 's/ t_twelve//'
rejects "a long case of a suite that is left out" 'not listed: t_etcd_history' with check-full 's/ t_etcd_history//'
rejects "a suite that only check-long runs" 'not listed: history-vms.sh' with check-full '/ history-vms$/d'
rejects "a block of mutants that is left out" 'not listed: 2/' with check-long '\,tool-mutants:2/,d'
rejects "a step that no list has" 'not listed: crowd' with check-full '/ crowd$/d'
tap_done

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# mutants.sh [NAME...] - checks that the module's tests catch their mutants, in a build with fault
# hooks. Each test must fail with its mutant, and pass without it under the same time limits. TAP on
# stdout.
set -u
cd "$(dirname "$0")/../.." || exit 2
# shellcheck source=tests/tap.sh
. tests/tap.sh
export TEST_FAULTS=1 RAFT_PATIENCE=${RAFT_PATIENCE:-30} WINDOW_N=2000
out=build/module-mutants
mkdir -p $out

# Prints one line per mutant: its name, the test that must catch it, and a description.
mutants() { tests/mutants/mutants.py list module; }

# try NAME TEST...: the tests run with the mutant NAME, '' for none.
try() {
	local name=${2#kunit:}
	export RAFT_MUTANT=$1
	case $2 in
	kunit:*)
		# KUnit can select a case, but not one parameter of a case.
		grep -qr "KUNIT_CASE.*$name" kmod/tests || name=''
		tests/kunit.sh "$name"
		;;
	fence:*) tests/module/suites/fence.sh "${2#fence:}" ;;
	no-ipv6) tests/module/suites/no-ipv6.sh ;;
	upgrade:*) tests/released/upgrade.sh "${2#upgrade:}" ;;
	*) tests/module/host.sh um "${@:2}" ;;
	esac
}

# in_order TEST...: the tests must pass without a mutant.
in_order() {
	n=$((n + 1))
	if (try '' "$@") >$out/none 2>&1 </dev/null; then
		tap_pass "without a mutant: $*"
	else
		tap_fail "without a mutant, too: $(grep -m 3 '^not ok' $out/none | paste -sd ' '), see $out/none"
		exit 1
	fi
}

n=0
# Prints the tests of the selected mutants, one line for each boot.
boots() {
	mutants | awk -v "some= $* " 'some != "  " && !index(some, " " $1 " ") { next }
		$2 ~ /^kunit:/ { kunit = "kunit:\n"; next }
		$2 ~ /^(fence|no-ipv6|upgrade:)/ { if (!seen[$2]++) print $2; next }
		!seen[$2]++ { tests = tests $2 " " }
		END { if (tests) print tests; printf "%s", kunit }'
}
while read -ra boot; do in_order "${boot[@]}"; done < <(boots "$@")
[ $n != 0 ] || { tap_fail "no such mutant: $*"; exit 1; }
while read -r name test what; do
	[ $# = 0 ] || [[ " $* " == *" $name "* ]] || continue
	n=$((n + 1))
	(try "$name" "$test") >$out/"$name" 2>&1 </dev/null
	found='^not ok'
	[[ $test != kunit:* ]] || found="^not ok.*${test#kunit:}"
	if grep -q "$found" $out/"$name"; then
		tap_pass "$name found by $test: $(sed -n '/^not ok/{n;s/^# //p;q}' $out/"$name" | cut -c1-100)"
	else
		tap_fail "$name: $what: not found by $test, see $out/$name"
	fi
done < <(mutants)
tap_done

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# tour.sh [NAME...] - takes the programs of examples/ through long faults, in simulated time and on
# a small log. Each program has a group of three nodes to itself. After each fault, it must make
# progress on every node, and at the end its effects are judged. TAP on stdout; the programs' logs
# and histories go to build/tour.
#
#   tour.sh                       every program, and every weakened variant
#   tour.sh programs              every program;  "variants": every variant
#   tour.sh once follow:blind     one program, and one variant
#   TOUR_FAULTS='cut full' tour.sh once
#
# tests/module/tour/README says how to add a program.
# machine: um-sim --faults -m 1536 -t 3000 -o build/tour -e TOUR_FAULTS
set -u
# shellcheck source=tools/lab/guest.sh
. "$(dirname "$0")/../../../tools/lab/guest.sh"
TMP=/run/t LOG=/run/t.log RAFT_DIR=/mnt/t TEST_LIMIT=20000
export TMP
# shellcheck source=tests/module/lib.sh
. "$TOP/tests/module/lib.sh"
# shellcheck source=tests/module/nemesis.sh
. "$TOP/tests/module/nemesis.sh"
TOUR=$TOP/tests/module/tour
# shellcheck source=tests/module/tour/driver.sh
. "$TOUR/driver.sh"
# shellcheck source=tests/module/tour/faults.sh
. "$TOUR/faults.sh"
set +e
touch "$LAB_EXPECT"

programs() { basename -s .sh "$TOUR"/programs/*.sh; }
variants() { local name; for name in $(programs); do sed -n "s/^variant_\(\w*\)().*/$name:\1/p" "$TOUR/programs/$name.sh"; done; }

t_tour() { tour "$toured"; }

# The tour runs in a subshell, whose failure must have the reason that the variant expects.
t_variant() {
	local rc
	set +e
	trap - ERR
	(set -e; tour "${toured%:*}" "${toured#*:}") >"$TMP/variant" 2>&1
	rc=$?
	set -e
	cat "$TMP/variant"
	[ $rc != 0 ] || fail "the weakened program passes"
	grep -qEf "$TMP/rejected" "$TMP/variant" || fail "it fails, but not with /$(<"$TMP/rejected")/"
	grep -m 1 -Ef "$TMP/rejected" "$TMP/variant" | cut -c 1-160 >"$TMP/remarks"
}

[ $# != 0 ] || set -- programs variants
for toured in $(for word; do case $word in programs | variants) "$word" ;; *) echo "$word" ;; esac; done); do
	if [[ $toured == *:* ]]; then
		t "$toured is rejected" t_variant
	else
		t "$toured comes through the faults" t_tour
	fi
done
tests_done

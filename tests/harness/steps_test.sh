#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# steps_test.sh - the steps of check.sh, and their TAP helpers, notice failures. TAP on stdout.
set -u
cd "$(dirname "$0")/../.." || exit 2
# shellcheck source=tests/harness/lib.sh
. tests/harness/lib.sh

included() { tap_count=0 tap_failures=0; tap_include part sh -c "$1"; tap_done; }
accepts "tap_include: a test that passes" included 'echo ok 1 - a; echo 1..1'
says '^ok - part: a$'
says '^1\.\.1$'
rejects "tap_include: one that fails, without a newline" '^not ok - part: b' included 'printf "not ok 2 - b"'
rejects "tap_include: a crash" 'part exited with 3' included 'echo ok - a; exit 3'
rejects "tap_include: set -e stops a function" 'part exited with 1$' \
	bash -ec '. tests/tap.sh; part() { false; echo ok - a; }; tap_include part part; tap_done'
rejects "tap_include: silence" 'reported no test' included true
rejects "tap_include: an exit with 0 before the plan" 'no plan' included 'echo ok - a'
rejects "tap_include: fewer tests than planned" 'its plan is 1..3' included 'echo 1..3; echo ok - a'
rejects "tap_include: a forked child reports, too" 'plan is 1..1 1..1' included 'echo 1..1; echo 1..1; echo ok - a'
at_least() { included "bash -c '. tests/tap.sh; tap_at_least $1 echo ok - a'"; }
accepts "tap_at_least: all tests" at_least 1
rejects "tap_at_least: one is missing" 'its plan is 1..2' at_least 2

# linted VERSION: lints with a mock checker that rejects the word "bad" in a.sh or the sourced b.sh.
linted() {
	# shellcheck source=tests/lint/lint.sh
	. tests/lint/lint.sh
	cd "$tmp" || exit
	tap_failures=0
	CACHE=$tmp/cache lint words "$1" sh -c '! grep bad "$0" b.sh' <<<a.sh
	tap_done
}
echo '. b.sh' >"$tmp/a.sh"
echo good >"$tmp/b.sh"
accepts "lint: a good file" linted 1
accepts "lint: the same again" linted 1
says ' 0 checked'
accepts "lint: another version of the checker" linted 2
says ' 1 checked'
echo bad >"$tmp/b.sh"
rejects "lint: a sourced file turns bad" b.sh:bad linted 1
rejects "lint: it stays bad" b.sh:bad linted 1

is_empty() { [ -z "$("$@")" ]; }
fails_in_pipeline() { false | cat; }
accepts "output: a silent success" is_empty output true
rejects "output: a silent failure" '' is_empty output fails_in_pipeline
accepts "errors: only stdout" is_empty errors echo a
rejects "errors: a message" '' is_empty errors sh -c 'echo a >&2'
accepts "matching: another line" is_empty matching a echo b
rejects "matching: such a line" '' is_empty matching a echo a
rejects "matching: a silent failure" '' is_empty matching a false
rejects "or_none: a missing file" '' or_none grep a "$tmp/missing"

tap() { tests/scenario-tap.sh "$@" <"$tmp/lines"; }
printf 'ok %s.scn\n' a b c >"$tmp/lines"
accepts "scenario-tap.sh: all pass" tap 3
printf 'skip %s.scn: %s.scn:3: not here\n' d d >>"$tmp/lines"
rejects "scenario-tap.sh: one was skipped" 'only 3 scenarios' tap 4

copy tests/{steps.sh,tap.sh,runner,released/versions.sh,scenarios/list.sh} tools/lab/lib.sh
stand_in build/raft-sim-asan 'echo "line 3: no such node"; exit 1'
mkdir -p "$tmp/tree/tests/scenarios/some"
refused() { echo "$1" >"$tmp/tree/x.scn" && "$tmp/tree/tests/steps.sh" is_refused x.scn; }
accepts "steps.sh: a scenario is refused with its message" refused '# Refused: no such node'
rejects "steps.sh: with another one" '' refused '# Refused: no such link'
rejects "steps.sh: a scenario that does not say with which" '' refused 'nodes 1 2 3'

# on_module SKIPS: runs on_module of steps.sh with a mock runner that skips SKIPS scenarios. There
# are LAB_SKIPS + 300 scenarios, and steps.sh allows LAB_SKIPS skips.
may=$(sed -n 's/^LAB_SKIPS=//p' tests/steps.sh)
copy tests/scenario-tap.sh
seq -f "$tmp/tree/tests/scenarios/some/%g.scn" $((300 + may)) | xargs touch
stand_in tools/lab/lab 'for f in "${@:2}"; do [ $((SKIPS--)) -gt 0 ] && echo "skip $f: not here" || echo "ok $f"; done'
on_module() { SKIPS=$1 "$tmp/tree/tests/steps.sh" on_module module ''; }
accepts "steps.sh: the lab skips what it is known to skip" on_module "$may"
rejects "steps.sh: it skips one more" 'only 299 scenarios passed' on_module $((may + 1))

# Mock three test cases, of which t_b uses a fault hook.
stand_in tests/module/plan.py 'echo t_a t_b t_c'
stand_in tests/module/host.sh 'for t in "${@:2}"; do
[ "$t$TEST_FAULTS" = t_b ] && echo "ok - $t: # SKIP a module without fault hooks" || echo "ok - $t"
done; echo 1..$(($# - 1))'
builds() { TIER=full "$tmp/tree/tests/steps.sh" cases_sim some/file "$@" | sed 's/^ok - //' | paste -sd,; }
accepts "steps.sh: the full tier runs the cases on the production module" builds
says '^t_a,t_c,with hooks: t_b,1..3$'
accepts "steps.sh: all the named cases need a hook" builds t_b
says 'no fault hooks,with hooks: t_b,1..2$'

needed() { tap_count=0 tap_failures=0; . tests/runner/needs.sh; needs "a test" "$@"; }
accepts "needs: a package that is there" needed make
rejects "needs: packages that are not" 'SKIP missing packages: no-such python3-none$' needed no-such make python3-none

copy tests/mutants/mutants.py
mutants() { printf '%s\n' "$@" >"$tmp/tree/tests/mutants/core.txt" && "$tmp/tree/tests/mutants/mutants.py" list sim; }
accepts "mutants.py: a mutant with its test" mutants 'one (sim 1): words' '- a' '+ MISTAKE'
rejects "mutants.py: one that names no test" 'core.txt:1: neither' mutants 'one: words' '- a' '+ MISTAKE'
rejects "mutants.py: one that is always made" 'does not say MISTAKE' mutants 'one (sim 1): words' '- a' '+ b'

tap_done

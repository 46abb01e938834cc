#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# check_test.sh - check.sh and its steps must not take for good what is not. TAP on stdout.
set -u
cd "$(dirname "$0")/../.." || exit 2
# shellcheck source=tests/harness/lib.sh
. tests/harness/lib.sh

copy tests/check.sh
check() { "$tmp/tree/tests/check.sh" "$@"; }
# steps SCRIPT: what each step does; its name is in $1.
steps() { stand_in tests/steps.sh "$1"; }

steps 'echo "ok - $1"'
accepts "check.sh: steps that work" check unit kunit histories
says '^3 passed, 0 failed, 0 skipped'
rejects "check.sh: a step that does not exist" 'no step is called unti' check unit unti
steps '[ "$1" = kunit ] || echo "ok - $1"'
rejects "check.sh: one that says nothing" 'kunit said nothing' check unit kunit
steps 'echo "ok - $1"; [ "$1" != histories ]'
rejects "check.sh: one that ends badly, beside others" 'histories exited with 1' check module-vm histories
steps 'echo "ok - $1"; [ "$1" != unit ] || kill -KILL $PPID'
rejects "check.sh: one that is killed with its shell" 'unit exited with killed' check unit
# The first step of the queue waits for the last, which only a second lane can start.
steps 'mkdir "$1" || exit
for _ in {1..600}; do [ -e histories ] || [ "$1" != module_cases ] || sleep 0.1; done
[ "$1" = module_cases ] && [ ! -e histories ] || echo "ok - $1"'
accepts "check.sh: two lanes share the queue" check module-cases logwrites histories
says '^3 passed, 0 failed, 0 skipped'

tap() { tests/scenario-tap.sh "$@" <"$tmp/lines"; }
printf 'ok %s.scn\n' a b c >"$tmp/lines"
accepts "scenario-tap.sh: all pass" tap 3
printf 'skip %s.scn: %s.scn:3: not here\n' d d >>"$tmp/lines"
rejects "scenario-tap.sh: one was skipped" 'only 3 scenarios' tap 4

copy tests/steps.sh
stand_in build/raft-sim-asan 'echo "line 3: no such node"; exit 1'
mkdir -p "$tmp/tree/tests/scenarios"
refused() { echo "$1" >"$tmp/tree/x.scn" && "$tmp/tree/tests/steps.sh" refused x.scn; }
accepts "steps.sh: a scenario is refused with its message" refused '# Refused: no such node'
rejects "steps.sh: with another one" '' refused '# Refused: no such link'
rejects "steps.sh: a scenario that does not say with which" '' refused 'nodes 1 2 3'

# on_module SKIPS: the step, with 300 more scenarios than the lab may skip.
may=$(sed -n 's/^LAB_SKIPS=//p' tests/steps.sh)
copy tests/scenario-tap.sh
mkdir -p "$tmp/tree/tools/sim/testdata"
seq -f "$tmp/tree/tests/scenarios/%g.scn" 300 | xargs touch
seq -f "$tmp/tree/tools/sim/testdata/%g.scn" "$may" | xargs touch
stand_in tools/lab/lab 'for f in "${@:2}"; do [ $((SKIPS--)) -gt 0 ] && echo "skip $f: not here" || echo "ok $f"; done'
on_module() { SKIPS=$1 "$tmp/tree/tests/steps.sh" on_module module; }
accepts "steps.sh: the lab skips what it is known to skip" on_module "$may"
rejects "steps.sh: it skips one more" 'only 299 scenarios passed' on_module $((may + 1))

copy tests/mutants/mutants.py
mistakes() { printf '%s\n' "$@" >"$tmp/tree/tests/mutants/core.txt" && "$tmp/tree/tests/mutants/mutants.py" list sim; }
accepts "mutants.py: a mistake with its test" mistakes 'one (sim 1): words' '- a' '+ MISTAKE'
rejects "mutants.py: one that names no test" 'core.txt:1: neither' mistakes 'one: words' '- a' '+ MISTAKE'
rejects "mutants.py: one that is always made" 'does not say MISTAKE' mistakes 'one (sim 1): words' '- a' '+ b'

finish

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# check_test.sh - runs check.sh with mock steps, to test how it handles failures, hangs, unsupported
# machines, shards and interrupted runs. TAP on stdout.
# shellcheck disable=SC2016
set -u
cd "$(dirname "$0")/../.." || exit 2
# shellcheck source=tests/harness/lib.sh
. tests/harness/lib.sh

# The checklists in contributing.rst must run tests through check.sh, which rebuilds the programs. A
# program that is run directly from build/ may be stale.
checklists() { sed -n '/^Checklists/,$p' Documentation/internals/contributing.rst | paste -sd ' '; }
runs_no_binary() { checklists | grep -v '``build/' | grep -q tests/check.sh; }
accepts "the checklists run no program that they do not build" runs_no_binary
listed() { local step; for step; do [[ $step == --* ]] || grep -q "^${step%:*} " tests/runner/steps.txt; done; }
# shellcheck disable=SC2046
accepts "the checklists name steps that exist" listed $(checklists | grep -oP '``tests/check.sh \K[^`]+')
defined() { local step; for step; do grep -q "^${step//-/_}()" tests/steps.sh; done; }
# shellcheck disable=SC2046
accepts "each step has a function" defined $(grep -o '^[a-z][^ ]*' tests/runner/steps.txt)

copy .ci/run tests/{check.sh,tap.sh,runner} tools/lab/lib.sh
cd "$tmp/tree" || exit 2
mkdir tests/tiers
# list TARGET PART...: writes the list of that make target.
list() { printf -- '- %s\n' "${@:2}" >"tests/tiers/$1.txt"; }
list check smoke-build smoke-cases smoke-unit
list check-host programs unit
list check-ci programs kernels unit cases-vm drill:1-2 kunit
list check-full programs smoke-cases unit models drill:1-8 drill:9-16
list check-long programs
printf 'check:\n\t@tests/check.sh --check\ncheck-ci:\n\t@tests/check.sh --ci\n' >Makefile
# Mock an ordinary user on Debian with two CPUs. QEMU is missing if NO_QEMU is set.
stand_in bin/id 'echo 1000'
stand_in bin/nproc 'echo 2'
stand_in bin/uname 'echo x86_64'
stand_in tools/lab/deps.sh '[[ -z ${NO_QEMU:-} || $* != *vm* ]] || echo qemu'
printf 'ID=debian\nVERSION_CODENAME=trixie\n' >os-release
export LAB_OS_RELEASE=$PWD/os-release PATH=$PWD/bin:$PATH

check() { tests/check.sh "$@"; }
# steps SCRIPT: makes every step run SCRIPT, with the step's name in $1.
steps() { stand_in tests/steps.sh "echo 1..1; $1"; }

steps 'echo "ok - $1"'
accepts "named steps and parts" check --full unit drill:9-16
says '^3 passed, 0 failed, 0 skipped'
rejects "a step that does not exist" 'no step is called unti' check unit unti
rejects "a part that does not exist" 'its parts are: 1-2 1-8 9-16$' check drill:5
accepts "a part that only another tier lists" check drill:9-16
says '^== drill:9-16 '
rejects "an option that does not exist" 'unknown option --fulll' check --fulll
accepts "--help" check --help
says '^  kunit +KUnit in UML$'
steps 'echo "ok - $1"; [ "$1" != models ]'
accepts "make check and make check-ci, under .ci/run" bash .ci/run
says 'left to make check-full: models\.'
says '^The module was tested, '
says '^make check-ci: 6 passed'
says '^9 passed, 0 failed, 1 skipped$'
says '^== smoke-unit '
rejects "the full tier runs the failing step" 'models exited with 1' check --full
accepts "the host tier" check --host
says '^The module was not tested'
says '^2 passed'
LAB_OS_RELEASE=/dev/null accepts "another distribution" check
says '^The module was not tested: missing Debian'
says '^2 passed'
LAB_OS_RELEASE=/dev/null accepts "make check there" check --check
says '^The module was tested, '
NO_QEMU=1 accepts "a user without QEMU" check
says 'tested only in part: missing packages: qemu'
NO_QEMU=1 rejects "the same under .ci/run" 'cases-vm: may not be skipped, .* qemu' bash .ci/run
steps 'echo "ok - $1 # SKIP missing root"'
rejects "a test lacks a privilege under .ci/run" 'may not be skipped, .* root' bash .ci/run
rejects "make check has not tested the module" 'not tested. make check-host' check --check
steps 'echo "ok - $1"; [ "$1" != smoke_cases ]'
rejects "only make check fails under .ci/run" '^9 passed, 1 failed' bash .ci/run

steps 'echo "ok - $1"; echo "vm.sh: QEMU was killed; it starts once more"'
accepts "a step passes at the second boot" check unit
says '^unit had to boot a guest again'

steps :
rejects "a step that says nothing" 'unit reported no test' check unit
stand_in tests/steps.sh 'echo "ok - $1"'
rejects "one without a plan" 'unit printed no plan' check unit
stand_in tests/steps.sh 'echo 1..2; echo "ok - $1"'
rejects "one that ends early" 'unit reported 1 tests, but its plan is 1..2' check unit
steps 'echo "not ok - $1"'
rejects "the setup fails, although it exits with 0" 'other steps have not run' check
steps 'echo "ok - $1"; kill -KILL $$'
rejects "a step that is killed" 'unit exited with 137' check unit
steps 'echo "ok - $1"; [ "$1" != kernels ]'
rejects "the kernel does not build" 'only in part: missing the results of the step kernels' check

# The hung program leaves the step's process group, as an emulator does. It must still be killed.
stand_in tests/hung.sh 'trap "" TERM; exec 9>build/lock; flock 9; sleep 600; :'
steps 'echo "ok - $1"; setsid -w tests/hung.sh now; :'
CHECK_LIMIT=2 rejects "a step that hangs" 'time limit after .* in tests/hung.sh now$' check unit
accepts "its processes are gone" flock -w 60 build/lock true

# The mock step kills check.sh while bash is parsing a long command substitution.
cp tests/runner/processes.sh build/processes.sh
cat >>tests/runner/processes.sh <<-'END'
	sleep() { eval ": \"\$(: $(printf 'word %.0s' {1..50000}))\""; }
END
steps 'exec 9>build/lock; flock 9; sleep 0.5; kill $PPID; sleep 600'
interrupt() {
	for _ in {1..5}; do
		CHECK_LIMIT=20 check unit || [ $? -gt 128 ]
		flock -w 60 build/lock true
	done
}
accepts "one signal ends the run and its steps" interrupt

# The signal arrives after a step has started, but before check.sh has stored the step's pid.
cp build/processes.sh tests/runner
cat >>tests/runner/processes.sh <<-'END'
	set() { builtin set "$@"; [ "$1" != +m ] || { until [ -e build/locked ]; do sleep 0.1; done; kill $$; }; }
END
steps 'exec 9>build/lock; flock 9; touch build/locked; sleep 90'
interrupt_start() { check unit || [ $? -gt 128 ]; flock -w 60 build/lock true; }
accepts "a signal also ends a step that has only just started" interrupt_start
mv build/processes.sh tests/runner

# The mock kernel build waits for a later step, so check.sh must run that step in parallel.
steps 'for _ in {1..600}; do [ -e build/cases_vm ] || [ "$1" != kernels ] || sleep 0.1; done
[ "$1" != kernels ] || { [ -e build/cases_vm ] && sleep 0.5; } || exit
[[ $1 != @(kunit|drill) || -e build/kernels ]] && touch "build/$1" && echo "ok - $1"'
accepts "only the steps that boot the kernel wait for it" check

# Each part appends its name and arguments to build/ran. The step "models" also runs build/extra.
list check-ci programs unit 'cases-vm:some t_a'
printf '%s\n' '    t_b # a comment' >>tests/tiers/check-ci.txt
list check-full programs unit models cases-vm:one cases-vm:other
steps 'echo "${2:-$1}" "${@:3}" >>build/ran; [ "$1" != models ] || . build/extra; echo "ok - $1"'
commit() { git add . && git -c user.name=x -c user.email=x commit -qm x; }
git init -q
echo build >.gitignore
commit
ran() { : >build/ran; check "${@:2}" || :; diff <(sed /programs/d build/ran | sort | xargs) - <<<"$1"; }
all='models one other unit'
echo 'exit 1' >build/extra
accepts "the full tier with a failure" ran "$all" --full
says '^4 passed, 1 failed'
says '^ +[0-9]+ s  cases-vm:one$'
accepts "only the parts that passed have seconds" cat build/check/check-full.txt
says '^[0-9]+ +cases-vm:one$'
says '^- models$'
echo 'echo "ok - $1 # SKIP missing spin"; exit' >build/extra
accepts "a second call runs only the failed part" ran models --full
says '^models failed in an earlier call'
echo 'touch new.pml' >build/extra
accepts "a part that lacked a package runs again" ran models --full
rm new.pml
: >build/extra
accepts "so does a part during which the tree changed" ran models --full
says '^5 passed, 0 failed'
accepts "a finished run repeats nothing" ran '' --full
accepts "a named step runs again" ran unit --full unit
accepts "make check-ci reuses nothing, and a part gets its arguments" ran 'some t_a t_b unit'
accepts "... also the second time" ran 'some t_a t_b unit'
RAFT_KVM=other accepts "another variable of the tests repeats all parts" ran "$all" --full
stand_in README ''
accepts "so does a new file" ran "$all" --full
commit
accepts "so does another commit" ran "$all" --full
echo >>README
accepts "so does an edit" ran "$all" --full

printf '%s\n' '9 programs' '5 kernels' '30 unit' '100 models' '40 fuzz' '35 kunit' >tests/tiers/check-ci.txt
accepts "the first shard has the longest part, and builds no kernel" ran models --shard 1/2
says '^== programs '
accepts "the second has the others, which take as long" ran 'fuzz kernels kunit unit' --shard 2/2
says '^== programs '
rejects "a shard that does not exist" 'from 1 to N' check --shard 3/2
rejects "a shard of named steps" 'name no steps' check --shard 1/2 unit
list check-ci programs unti
rejects "a list with an unknown step" 'check-ci.txt names unti' check
tap_done

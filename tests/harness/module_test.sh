#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# module_test.sh - tests the checkers of tests/module without a module, by feeding them the output
# of a broken module. TAP on stdout.
# shellcheck disable=SC2034 # what the functions of tests/module look at
set -u
cd "$(dirname "$0")/../.." || exit 2
# shellcheck source=tests/harness/lib.sh
. tests/harness/lib.sh

TOP=$PWD TMP=$tmp/t LAB_GUEST=um STOCK_ET=1s RAFT_TOOLS=/none RAFT_KO=/none RAFT_PATIENCE=1
export TOP TMP LAB_GUEST RAFT_TOOLS RAFT_KO RAFT_PATIENCE
mkdir "$TMP"
for file in tests/module/{lib,shared}.sh tests/module/cases/*/*.sh; do
	# shellcheck disable=SC1090
	. "$file"
	only=(none)	# define the functions, but run no case
done
set +e

# Test names must be unique across files, because tests are selected by name alone. A case file also
# must not redefine a shared helper function.
defined() { grep -hoE '^[a-z_0-9]+\(\)' "$@" | sort; }
twice=$(defined tests/module/cases/*/*.sh | uniq -d | grep ^t_
	defined tests/module/{lib,shared,service}.sh tools/lab/{cluster,netns}.sh <(defined tests/module/cases/*/*.sh | uniq) | uniq -d)
accepts "each test and each shared function has a unique name${twice:+: ${twice//$'\n'/ }}" test -z "$twice"

# --- Assertions ---------------------------------------------------------------

printf '%s\t1\t1.0\tw1-%s\n' 7 1 8 2 10 3 >"$TMP/log.1"
printf '%s\n' 8 7 10 >"$TMP/acked"
accepts "acked_there: all that was told" acked_there w1 "$TMP/acked"
rejects "acked_there: an index of somebody else" 'lost: index 8' acked_there w2 "$TMP/acked"
echo 9 >>"$TMP/acked"
rejects "acked_there: one is lost" 'lost: index 9' acked_there w1 "$TMP/acked"
: >"$TMP/acked"
rejects "acked_there: nothing was told" 'nothing of w1' acked_there w1 "$TMP/acked"

# kept N: runs the assertion last_hundred on a mock log that has kept N commands of the final round
# of proposals.
kept() {
	last_round=$1
	raft_get() { echo 1; }
	records() { seq -f '1 r3-%g' 200; seq -f '1 r4-%g' "$last_round"; }
	last_hundred
}
accepts "last_hundred: a hundred stayed" kept 100
rejects "last_hundred: one fewer" '' kept 99
rejects "last_hundred: none" '' kept 0

rejects "isnt: no answer" 'role' isnt "" leader role
rejects "isnt: the wrong one" 'role' isnt leader leader role
accepts "isnt: another one" isnt follower leader role

tool() { printf '%s' "$1"; return "$2"; }
accepts "json: lines of it" json tool $'{"a":1}\n{"a":2}\n' 0
rejects "json: a tool that prints nothing" 'nothing was printed' json tool '' 0
rejects "json: a tool that crashes after the first line" '' json tool $'{"a":1}\n' 139
rejects "json: something else" 'Error' json tool 'a: 1' 0

# --- The kernel's log ------------------------------------------------------------

mkdir "$tmp/bin"
PATH=$tmp/bin:$PATH
printf '#!/bin/sh\ncat "%s"\n' "$tmp/klog" >"$tmp/bin/dmesg"
chmod +x "$tmp/bin/dmesg"
count=2
printf '%s\n' 'raft-test 1 begins: one' 'raft: the log is full' 'raft-test 2 begins: two' 'raft: it runs' >"$tmp/klog"
accepts "klog_has: what this test made the kernel say" klog_has 'it runs'
rejects "klog_has: what an earlier test did" '' klog_has 'is full'

mkdir "$tmp/ctl"
{ echo 'rcu: INFO: rcu_preempt detected stalls'; seq 1000; } >"$tmp/ctl/klog"
LAB=$tmp/tools/lab rejects "verdict: a stall" 'the whole kernel log is in' verdict "$tmp/ctl" 0
accepts "verdict: its whole kernel log is kept" cmp "$tmp/ctl/klog" "$tmp"/build/kernel-logs/*.log

# t_of FUNC: runs one test as run.sh does, but without setup or cleanup.
t_of() {
	set +e
	prepare() { :; }
	cleanup() { :; }
	klog_mark() { echo "$*" >>"$tmp/klog"; }
	only=()
	rm -f "$TMP"/{missing,skip}
	count=0 LOG=$tmp/log LAB_EXPECT=/dev/null
	t "a test" "$1" >"$tmp/tap"
	cat "$tmp/tap"
	! grep -q '^not ok' "$tmp/tap"
}
t_crash() { echo 'raftctl[12]: segfault at 0 ip 0' >>"$tmp/klog"; }
t_well() { :; }
accepts "t: a test that works" t_of t_well
rejects "t: a program of it crashed" 'a program crashed' t_of t_crash
t_midway() { false; :; }
rejects "t: a command in its middle fails" 'not ok' t_of t_midway
says 'status 1 from: false'
says "at tests/harness/module_test.sh:$((LINENO - 3)): t_midway"
quiet_helper() { test -e /none; }
t_nested() { quiet_helper 2>/dev/null; }
rejects "t: a helper fails, and its stderr is discarded" "test.sh:$((LINENO - 2)): quiet_helper" t_of t_nested
says "test.sh:$((LINENO - 2)): t_nested"
t_asserts() { is 1 2 "the term"; }
rejects "t: an assertion fails" "test.sh:$((LINENO - 1)): t_asserts" t_of t_asserts
t_waits() { until_true test -e /none; }
rejects "t: a wait times out" 'timed out after 1 s, waiting for: test -e /none' t_of t_waits
says "test.sh:$((LINENO - 2)): t_waits"
slow_helper() { sleep 120; }
t_hangs() { slow_helper; }
TEST_LIMIT=1 rejects "t: it hangs" "test.sh:$((LINENO - 1)): t_hangs" t_of t_hangs
says 'interrupted: sleep 120'
t_exits() { exit 0; }
rejects "t: it exits with 0 in its middle" 'before its end' t_of t_exits
t_of_in_condition() { t_of "$1" || return; }
rejects "t: it runs where set -e has no effect" 'set -e has no effect' t_of_in_condition t_well
t_missing() { no_such_function 2>/dev/null || :; }
rejects "t: it calls a function that is not there" 'no_such_function: command not found' t_of t_missing
t_gone() { hooks 1; }
rejects "t: the node whose fault hooks are wanted is gone" 'debugfs has no node 1' t_of t_gone
t_lacks() { lacking vm "failing allocation"; }
rejects "t: User-mode Linux lacks what it should have" 'not ok.*' t_of t_lacks
t_lacks_here() { lacking um "NVMe disk"; }
accepts "t: it lacks what it cannot have" t_of t_lacks_here
says 'SKIP no NVMe disk here'
t_skips_inside() { echo pause >"$(skip 'no hook')"; }
accepts "t: it skips in a command substitution" t_of t_skips_inside
says 'SKIP no hook'

ends_with_results() { tap_failures=0 count=2 judged=$1; tests_done; }
accepts "tests_done: each test has a result" ends_with_results 2
rejects "tests_done: one was abandoned" 'only 1 of 2' ends_with_results 1
names_three() { only=(t_a t_b t_c); ends_with_results 2; }
rejects "tests_done: a named test never ran" 'only 2 of these' names_three

# The background job holds a lock, so that job_is_gone can detect its exit.
t_leaves_job() {
	exec 9>"$tmp/job"
	flock 9
	sleep 120 &
	"${ending[@]}"
}
job_is_gone() { flock -w 30 "$tmp/job" true; }
ending=(fail "it fails")
rejects "t: it fails while a job of it runs" 'it fails' t_of t_leaves_job
accepts "t: that job does not reach the next test" job_is_gone
ending=(wait)
TEST_LIMIT=2 rejects "t: it takes too long" 'takes longer than 2 s' t_of t_leaves_job
accepts "t: nor does the job of that one" job_is_gone

# --- Allocation failures ---------------------------------------------------------

for i in 1 2 3; do echo "m$i-1" >"$TMP/acked.$i"; done
acked=$(count_acked)
rejects "acked_more: nothing is acknowledged" '' acked_more
echo m1-2 >>"$TMP/acked.1"
echo m2-2 >>"$TMP/acked.2"
rejects "acked_more: one node acknowledges nothing" '' acked_more
echo m3-2 >>"$TMP/acked.3"
accepts "acked_more: each does" acked_more

# --- Histories -------------------------------------------------------------------

copy tests/tap.sh tests/module/suites/judge.sh tests/module/mutants.sh tests/mutants/*
stand_in build/lincheck 'echo ok; exit 0'
judge() { "$tmp/tree/tests/module/suites/judge.sh" "$tmp/history" 2; }
printf '%s\n' 'model register' '1 1 2 0/write 3 ok' '1 3 4 0/write 4 ok' '2 5 6 0/read 4' '2 7 8 0/read 4' >"$tmp/history"
accepts "judge.sh: reads and writes that were answered" judge
sed -i 's/^1 3 4 \(.*\) ok/1 3 - \1 fail/' "$tmp/history"
rejects "judge.sh: writes that fail" 'only 1 answers to write' judge
printf '%s\n' 'model list' '1 1 - 0/append 3 fail' '2 5 - 0/read fail' >"$tmp/history"
rejects "judge.sh: nothing works" 'only 0 answers' judge

# --- The service of raftctl lead -------------------------------------------------

printf '%s\n' '1 7 1' '6 7 1' '20 9 2' '25 9 2' >"$TICKS"
accepts "alone: one after the other" alone
echo '22 7 1' >>"$TICKS"
rejects "alone: the first one runs on" 'token 7 ran on node 1 for 2 ms' alone

# --- Which machine runs a case ---------------------------------------------------

planned() { local machine; for machine in sim real vm; do tests/module/plan.py own $machine; done | xargs -n 1 | sort; }
declared() { grep -hoP '^(\w+=.* )?(t|realtime) .*" \Kt_\w+' tests/module/cases/*/* | sort; }
accepts "plan.py: each case but the long ones has one machine" diff <(planned) <(declared)
accepts "mutants.py: each mutant of the programs fits their sources" tests/mutants/mutants.py check
rejects "plan.py: a misspelt name" 'called t_elct' tests/module/plan.py named sim t_elect t_elct
copy tests/module/plan.py
stand_in tests/module/cases/cluster/new.sh 't_forgotten() { :; }'
rejects "plan.py: a case that no line declares" t_forgotten "$tmp/tree/tests/module/plan.py" own vm
stand_in tests/module/cases/cluster/new.sh '# machine: qemu'
rejects "plan.py: a file that names no machine" 'cluster/new.sh needs' "$tmp/tree/tests/module/plan.py" own vm
mv "$tmp"/tree/tests/module/cases/{cluster/,}new.sh
rejects "plan.py: a file outside the folders" 'folder of its subject' "$tmp/tree/tests/module/plan.py" own vm
rm "$tmp/tree/tests/module/cases/new.sh"

# --- Mutants of the module -------------------------------------------

mutants() { "$tmp/tree/tests/module/mutants.sh" "$@"; }
stand_in tests/module/host.sh 'echo "not ok 1 - insmod: out of memory"; exit 1'
rejects "mutants.sh: a test that always fails" 'without a mutant, too' mutants shell-evict-never
# shellcheck disable=SC2016
stand_in tests/module/host.sh '[ -z "$RAFT_MUTANT" ] || { echo "not ok 1 - found"; exit 1; }'
accepts "mutants.sh: a test that finds the mutant" mutants shell-evict-never
stand_in tests/module/host.sh 'echo "ok 1 - nothing"'
rejects "mutants.sh: a test that does not" 'not found by t_window_bounded' mutants shell-evict-never
rejects "mutants.sh: a mutant that does not exist" 'no such mutant' mutants shell-evict

tap_done

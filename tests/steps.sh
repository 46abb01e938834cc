#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# steps.sh - the steps of check.sh, one function each. TAP on stdout.
#
#   [TIER=quick|full|long] steps.sh FUNCTION [ARGUMENT...]
set -eu -o pipefail
cd "$(dirname "$0")/.."
# shellcheck source=tests/tap.sh
. tests/tap.sh
lab=tools/lab suites=tests/module/suites TIER=${TIER:-quick}
mapfile -t SCENARIOS < <(tests/scenarios/list.sh)

# by_tier QUICK FULL [LONG]: the value for this tier.
by_tier() { case $TIER in quick) echo "$1" ;; full) echo "$2" ;; long) echo "${3-$2}" ;; esac; }
suite() { tap_include '' "$@"; }
fails() { ! "$@" >/dev/null; }

# --- Building ----------------------------------------------------------------

deps() { tap_check "Debian packages" $lab/deps.sh build check um vm; }

kernels() {
	tap_check "Debian's kernel" $lab/kernel.sh stock
	tap_check "the user-mode kernel" $lab/kernel.sh um
}

programs() {
	local more=()
	[ "$TIER" = quick ] || more=(unit-mutants build/{raft-sim-mutants,logwrites,logwrites-load})
	echo "compiling tools and tests: two minutes with an empty cache"
	# -B, because only a file that is compiled can warn. ccache replays the warnings.
	tap_check "tools and tests, no warning" make -s -B HOSTFLAGS_EXTRA=-Werror guest-programs unit-tests \
		fuzzers build/{raft-sim,raft-sim-asan,raft-etcd-solo,standin.so,drill-interrupt.so} "${more[@]}"
	echo "compiling the module: a minute with an empty cache"
	tap_check "module with fault hooks, no warning" $lab/module.sh um --faults --strict
}

# has_headers TEST KERNEL: skips TEST if Debian's archive does not have the kernel's headers.
has_headers() {
	local why rc=0
	why=$($lab/kernel.sh headers "$2" 2>&1 >/dev/null) || rc=$?
	[ $rc != 4 ] || tap_skip "$1" "${why##*$'\n'}"
	[ $rc != 4 ]
}

builds_for() {
	echo "compiling the module for $1"
	tap_check "module for $*: W=1, no warning" $lab/module.sh "$@" --strict
}

build() {
	local kernel
	for kernel in $(by_tier 6.1 "6.1 6.12 newest"); do
		[ "$kernel" != newest ] || has_headers "module for newest" newest || continue
		builds_for "$kernel" --sparse
		[ "$TIER" != long ] || builds_for "$kernel" --faults
	done
	[ "$TIER" = quick ] || builds_for oldest
	builds_for 6.1 --separate --sparse
	suite tap_at_least 4 tests/floors.py kmod build/module-6.1-separate
}

floors() {
	make -s programs build/raft-sim
	suite tap_at_least 4 tests/floors.py tools/etcd build/obj/plain
	suite tap_at_least 4 tests/floors.py tools/raftctl build/obj/plain
	suite tap_at_least 4 tests/floors.py tools/sim build/obj/plain
}

# Other architectures differ in the page size and in the sign of char.
build_across() {
	local kernel
	$lab/deps.sh cross
	for kernel in arm64 ppc64el; do ! has_headers "module for $kernel" $kernel || builds_for $kernel; done
}

ports() { tests/ports/run.sh; }
arm64() { tests/ports/foreign.sh arm64; }
s390x() { tests/ports/foreign.sh s390x; }
targets() { tests/tools/targets.sh; }

deb() {
	$lab/deps.sh deb
	tests/tools/deb.sh --long
}

# --- On the host -------------------------------------------------------------

style() { tests/style.sh "--$TIER"; }
alarms() { tests/alarms.py; }
purity() { tests/purity.sh; }
models() { if [ "$TIER" = long ]; then tests/models/run.sh --long; else tests/models/run.sh; fi; }

unit() {
	local source name
	make -s unit-tests
	for source in tests/{unit,etcd,library}/*_test.c; do
		name=$(basename "$source" .c)
		tap_include "$name" "build/unit/$name"
	done
	tap_include uapi tests/uapi/header.sh
}

tools() {
	local name
	make -s tools build/standin.so build/module-ticker
	for name in raftctl commands keys watch lead documents install licences; do tap_include $name tests/tools/$name.sh; done
	tap_include resize tests/tools/resize.py
	tap_include library tests/library/run.sh
}

harness() {
	local script
	for script in tests/harness/*_test.sh; do
		if [[ $TIER == quick && $script == */drill_test.sh ]]; then
			tap_skip "the drill notices broken rules" "left to make check-full"
		else
			suite "$script"
		fi
	done
}

# raft-etcd compared with etcd.  The long tier adds its cost at scale, and Patroni.
etcd() {
	local name
	make -s build/raft-etcd-solo
	for name in same password connections; do suite tests/etcd/planned.sh $name build/raft-etcd-solo; done
	for name in formats services; do suite tests/etcd/$name.py build/raft-etcd-solo; done
	for name in protocols tls operations overload; do tap_include $name tests/etcd/$name.py build/raft-etcd-solo; done
	suite tests/etcd/same.sh --random "$(by_tier 1 10 200)"
	# shellcheck disable=SC2046
	tap_include import tests/etcd/same.sh --import build/raft-etcd-solo $(by_tier "copy guard" "" "")
	[ "$TIER" = long ] || return 0
	$lab/deps.sh bench
	make -s build/raft-etcd-plain
	suite tests/etcd/scale.py build/raft-etcd-plain
	tap_include import tests/etcd/same.sh --import build/raft-etcd-plain size
	suite tests/etcd/same.sh
	suite tests/etcd/size.sh 20000
	suite tap_at_least 8 tests/etcd/patroni.sh um
}

etcd_nodes() {
	suite tests/etcd/machines.sh nodes_admin
	suite tests/etcd/size.sh 2000
	suite tests/etcd/machines.sh nodes_import
	suite tests/etcd/machines.sh kubernetes
	suite tests/etcd/patroni.sh stuck
	! has_headers llhttp newest || tap_include llhttp tests/etcd/llhttp.sh
}

# Below the long tier, the inputs are the same in each run.
formats() {
	local name fuzzer runs until
	make -s fuzzers
	for name in tests/fuzz/*_fuzz.c; do
		name=$(basename "$name" _fuzz.c)
		fuzzer=build/fuzz/${name}_fuzz
		case $name in etcd) runs=40000 ;; disk) runs=15000 ;; grpc) runs=3000 ;; *) runs=200000 ;; esac
		until=$(by_tier "-seed=1 -runs=$((runs / 10))" "-seed=1 -runs=$runs" -max_total_time=600)
		[ "$TIER" = long ] || rm -rf "$fuzzer.work"
		mkdir -p "$fuzzer.work"
		# shellcheck disable=SC2086
		tap_check "$name $until" "$fuzzer" $until -rss_limit_mb=4096 -print_final_stats=1 \
			-artifact_prefix="$fuzzer." "$fuzzer.work" "tests/fuzz/corpus/$name"
	done
}

# --- In the simulator --------------------------------------------------------

# scenario_tap MIN WHERE RUNNER...: at least MIN scenarios pass, and none fails.
scenario_tap() { "${@:3}" 2>&1 | tests/scenario-tap.sh "$1" "$2"; }

# is_refused FILE: with the message that its first line gives.
is_refused() {
	local message
	message=$(sed -n '1s/^# Refused: //p' "$1")
	[ -n "$message" ] && ! build/raft-sim-asan run "$1" >build/refused 2>&1 && grep -qF -- "$message" build/refused
}

scenarios() {
	local file window files=("${SCENARIOS[@]}" Documentation/*.scn)
	make -s build/raft-sim-asan
	suite scenario_tap ${#files[@]} simulator build/raft-sim-asan run "${files[@]}"
	# With few entries in memory, the others are read back from the disk.
	for window in $(by_tier '' '0 3'); do
		suite scenario_tap ${#files[@]} "simulator, $window entries in memory" \
			build/raft-sim-asan run --window $window "${files[@]}"
	done
	for file in tests/scenarios/refused/*.scn; do tap_check "$file is refused" is_refused "$file"; done
	SIM=build/raft-sim-asan tap_include page tests/tools/page.sh
}

network() {
	local files=(tests/scenarios/network/*.scn) networks=()
	[ "$TIER" != quick ] || networks=(1G/80ms/loss 100M/20ms/256K switch/64K)
	make -s build/raft-sim
	suite scenario_tap ${#files[@]} datagrams build/raft-sim run "${files[@]}"
	tap_include goals tests/network.py build/raft-sim "${networks[@]}"
}

# random_runs SIMULATOR...
random_runs() {
	local mode seed reason seeds
	while read -r mode seed reason; do
		tap_check "$mode $seed: $reason" timeout 600 "$@" fuzz --mode "$mode" --seeds "$seed"
	done < <(grep '^[a-z]' tests/scenarios/seeds.txt)
	seeds=1..$(by_tier 1500 6000 240000)
	tap_check "seeds $seeds" "$@" fuzz --seeds "$seeds" --jobs "$(by_tier 1 1 "$(nproc)")"
}

fuzz() {
	make -s build/raft-sim
	random_runs build/raft-sim
}

cliffs() {
	make -s build/raft-sim
	tap_check "no cliff" build/raft-sim cliffs "1..$(by_tier 100 400 20000)"
}

released() { tests/released/run.sh sim "$TIER"; }

hunt_in_simulator() { tools/sim/mutants.sh | tee build/mutants/found; }

mutants() {
	local name
	make -s build/raft-sim-mutants
	suite hunt_in_simulator
	# The quick tier has all scenarios and unit tests, but fewer seeds.
	for name in $(awk '$5 $6 $7 == "foundbyseed" { print $4 }' build/mutants/found); do
		TIER=quick tap_check "the quick tier's seeds, with tests/scenarios/seeds.txt, find $name" \
			fails tests/steps.sh random_runs build/raft-sim-mutants --mutant "$name"
	done
	for name in flow-untimed-above-window:97 long-streams-only-paced:22 retry-by-heartbeat:87; do
		tap_check "a seed of the comparisons finds the cliff $name" \
			fails build/raft-sim-mutants --mutant "${name%:*}" cliffs "${name#*:}"
	done
	tap_check "an unknown mutant is an error" fails build/raft-sim-mutants hunt nobody --
	tap_check "a scenario that fails without a mutant is an error" \
		fails build/raft-sim-mutants hunt quorum-minus-one -- tests/scenarios/refused/*.scn
	tap_include unit tests/unit/mutants.sh
	tap_include paper tests/mutants/paper.sh
}

# --- On the module -----------------------------------------------------------

kunit() { tests/kunit.sh; }
kunit_debug() { tests/kunit.sh um-debug; }

# on_module NAME OPTION...: the scenarios under User-mode Linux. The lab skips some, and says why.
# One more skip is a failure, or a fault of the lab could hide any number of scenarios.
LAB_SKIPS=87
on_module() { scenario_tap $((${#SCENARIOS[@]} - LAB_SKIPS)) "$1" $lab/lab run "${@:2}" "${SCENARIOS[@]}"; }

module_um() {
	local some
	if [ "$TIER" = quick ]; then
		# The simulator has run all of them. The lab skips about a sixth.
		mapfile -t some < <(printf '%s\n' "${SCENARIOS[@]}" | sed -n '1~5p')
		suite scenario_tap $((${#some[@]} * 2 / 3)) module $lab/lab run "${some[@]}"
	else
		suite on_module module
	fi
	# Once more with links that nftables cuts instead of the module's fault hook.
	suite scenario_tap 1 "module, nftables" $lab/lab run -n tests/scenarios/election/{partition,pitfall34}-*.scn
}
module_keyed() { on_module "module, with a key" -k -t 3000; }
module_windowed() { on_module "module, one byte of memory" -w 1 -t 3000; }

module_net() { $suites/network.sh; }

# cases_on KERNEL sim|real|vm: this tier's cases for that kind of machine.
cases_on() {
	local names
	names=$(tests/module/plan.py "$TIER" "$2")
	# shellcheck disable=SC2086
	tests/module/host.sh "$1" ${names:?}
}

# without_hooks sim|real FILE: the cases that ask for a fault hook go into FILE instead of the TAP.
without_hooks() {
	local line left=0
	TEST_FAULTS='' cases_on um "$1" | while IFS= read -r line; do
		case $line in
		'ok - '*'# SKIP a module without fault hooks') line=${line%%:*} left=$((left + 1)); echo "${line##* }" >>"$2" ;;
		1..*) echo "1..$((${line#1..} - left))" ;;
		*) printf '%s\n' "$line" ;;
		esac
	done
}

# The full tier tests the production module. Only the cases that need a fault hook or catch a mutant
# then run on the build with hooks. The other tiers use that build alone.
cases_in_um() {
	local file=build/cases-with-hooks.$1
	[ "$TIER" = full ] || { TEST_FAULTS=1 cases_on um "$1"; return; }
	tests/module/plan.py hooks "$1" >"$file"
	suite without_hooks "$1" "$file"
	# shellcheck disable=SC2046
	TEST_FAULTS=1 tap_include "with hooks" tests/module/host.sh um $(<"$file")
}
cases_sim() { cases_in_um sim; }
cases_real() { MEMORY_SECONDS=1 cases_in_um real; }
cases_vm() { TEST_LONG=$(by_tier '' '' 1) cases_on stock vm; }
module_debug() { TEST_LONG=1 TEST_FAULTS=1 tests/module/host.sh um-debug; }
memory() { MEMORY_SECONDS=300 TEST_LIMIT=1200 tests/module/host.sh um-debug t_memory_{direct,atomic,pages}; }
races() { STRESS_SECONDS=300 $suites/races.sh t_stress t_replicate t_failover t_learner t_set t_snap_take; }

# The crypto API differs between kernels, and t_cipher also elects a leader and commits.
newest() {
	tap_include 6.12 tests/module/host.sh stock-6.12 t_cipher
	has_headers "the newest kernel" newest || return 0
	if [ "$TIER" = long ]; then TEST_LONG=1 suite tests/module/host.sh stock-newest; else
		suite tests/module/host.sh stock-newest t_cipher
	fi
}

preempt_rt() {
	! has_headers "PREEMPT_RT" rt || suite $suites/starved-irq.sh stock-rt
	[ "$TIER" != long ] || suite $suites/starved-irq.sh stock
}

histories() {
	case $TIER in
	quick) HISTORY_SECONDS=20 $suites/history.sh um t_register t_no_barrier ;;
	full)
		suite $suites/history.sh stock
		suite $suites/history.sh um-sim t_address t_address_ungated
		;;
	long)
		HISTORY_SECONDS=900 suite $suites/history.sh stock
		HISTORY_SECONDS=300 suite $suites/history.sh um-debug
		HISTORY_SECONDS=600 suite $suites/history-vms.sh 3
		HISTORY_SECONDS=300 suite $suites/history-vms.sh 5
		HISTORY_SECONDS=600 suite $suites/history.sh um t_etcd_history t_etcd_serializable
		HISTORY_SECONDS=${LEAD_SECONDS:-3600} suite $suites/history.sh um t_service
		HISTORY_SECONDS=600 suite $suites/history.sh um-sim t_address t_address_ungated
		;;
	esac
}

logwrites() {
	[ "$TIER" != long ] || export RECORDINGS=4 ROUNDS=2 SECONDS_OF_LOAD=30 POINTS=16
	$suites/logwrites.sh
}

drill() { GUESTS=1 STEPS=$(by_tier 12 18 18) tests/drill/run.py "1-$(by_tier 4 32 200)"; }
poweroff() { ROUNDS=$(by_tier 3 3 20) $suites/poweroff.sh; }
upgrade() { tests/released/run.sh module "$TIER"; }
old_tests() { tests/released/run.sh raftctl "$TIER"; }
count() { tools/bench/count.sh --tap; }
latency() { tools/bench/latency.sh --tap; }
crowd() { $suites/crowd.sh; }
tool_mutants() { tests/mutants/tools.sh; }
module_mutants() { tests/module/mutants.sh; }
fence() { $suites/fence.sh; }
fence_vms() { $suites/fence-vms.sh; }
no_ipv6() { $suites/no-ipv6.sh; }
bench_hosts() { $suites/bench-hosts.sh; }
nginx() { $suites/nginx.sh; }

lab() {
	# shellcheck disable=SC2046
	$lab/selftest.sh um vm vde 6.12 $(by_tier '' '' debug)
}

readme() {
	tap_include README $suites/readme.sh
	! has_headers "README, newest kernel" newest || tap_include "README, newest kernel" $suites/readme.sh stock-newest
	tap_include "make shell" $suites/shell.sh
}

demo() { tap_check "demo in three virtual machines" make -s demo VMS=3; }

"$@"
tap_done

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# steps.sh - owns the steps of check.sh: what each runs. TAP on stdout.
#
#   steps.sh STEP [ARGS]
set -eu -o pipefail
top=$(cd "$(dirname "$0")/.." && pwd)
cd "$top"
lab=tools/lab

# ok NAME CMD...: one TAP line from an exit code.
ok() {
	local name=$1
	shift
	if "$@"; then echo "ok - $name"; else
		echo "not ok - $name"
		return 1
	fi
}

# number PREFIX: give a runner's TAP lines the name of their suite.
prefix() { sed -uE "s/^(ok|not ok)( [0-9]+)?( -)? /\1 - $1: /"; }

deps() {
	ok "Debian packages" $lab/deps.sh build check um vm
}

build() {
	local bad=0
	# All of them, also those that were built before: only what is compiled warns.
	ok "tools, no warning" make -s -B tools HOSTFLAGS_EXTRA=-Werror || bad=1
	for k in 6.1 6.12 newest; do
		[ $k != newest ] || there "module for $k headers" $k || continue
		ok "module for $k headers, W=1, sparse, no warning" \
			$lab/module.sh $k --sparse --strict || bad=1
		# Of the short form only the kernel of the lab has them, which kunit builds for.
		[ "${1:-}" != long ] || ok "module with fault hooks for $k headers" \
			$lab/module.sh $k --faults --strict || bad=1
	done
	tests/floors.py build/module-6.1 || bad=1
	return $bad
}

# there NAME KERNEL: its headers can be had; else NAME is skipped. Other faults come out when
# it is built for.
there() {
	local why rc=0
	why=$($lab/kernel.sh headers "$2" 2>&1 >/dev/null) || rc=$?
	[ $rc != 4 ] || echo "ok - $1 # SKIP ${why##*$'\n'}"
	[ $rc != 4 ]
}

# Other processors: the size of a page, of a long and of a char's sign differ.
build_across() {
	local bad=0 k
	$lab/deps.sh cross
	for k in arm64 ppc64el; do
		there "module for $k" $k || continue
		ok "module for $k, W=1, no warning" $lab/module.sh $k --strict || bad=1
	done
	return $bad
}

deb() {
	$lab/deps.sh deb
	tests/tools/deb.sh ${1:+--long}
}

unit() {
	local bad=0 t
	make -s unit-tests tools build/standin.so build/module-ticker
	for t in build/unit/*_test; do
		"$t" | prefix "$(basename "$t")" || bad=1
	done
	for t in tests/uapi/*.sh tests/harness/*_test.sh; do
		"$t" | prefix "$(basename "$(dirname "$t")")" || bad=1
	done
	for t in raftctl commands keys watch lead documents install; do tests/tools/$t.sh | prefix "tools, $t" || bad=1; done
	return $bad
}

# raft-etcd with a log in memory answers as etcd did.
etcd() {
	local bad=0
	make -s build/raft-etcd-solo
	tests/etcd/same.py build/raft-etcd-solo || bad=1
	tests/etcd/password.py build/raft-etcd-solo || bad=1
	tests/etcd/connections.py build/raft-etcd-solo || bad=1
	return $bad
}

# ... and as etcd does; Patroni fails over with it, on three nodes of the module.
etcd_long() {
	local bad=0
	tests/etcd/same.sh || bad=1
	tests/etcd/connections.py build/raft-etcd-solo || bad=1
	tests/etcd/patroni.sh um || bad=1
	return $bad
}

mapfile -t SCENARIOS < <(tests/scenarios/list.sh)

scenarios() {
	local f bad=0
	make -s build/raft-sim-asan
	build/raft-sim-asan run "${SCENARIOS[@]}" 2>&1 | tests/scenario-tap.sh ${#SCENARIOS[@]} || bad=1
	# Once more with hardly any entries in memory: the others are read back.
	for f in 0 3; do
		build/raft-sim-asan run --window $f "${SCENARIOS[@]}" 2>&1 |
			tests/scenario-tap.sh ${#SCENARIOS[@]} "simulator, $f entries in memory" || bad=1
	done
	for f in tests/scenarios/refused/*.scn; do ok "$f is refused" refused "$f" || bad=1; done
	SIM=build/raft-sim-asan tests/tools/page.sh | prefix page || bad=1
	return $bad
}

# The time is simulated, so it is the same in each run, on any machine.
network() {
	make -s build/raft-sim
	build/raft-sim run tests/scenarios/network/*.scn 2>&1 | tests/scenario-tap.sh 5 datagrams
}

# Nodes of the released version and of today in one group. The modes stay and long find
# what the released version does wrong by itself: testing.rst.
released() {
	local bad=0 mode
	released_there || return 0
	make -s build/raft-sim-released build/released/disk-{released,today}
	build/raft-sim-released run tests/scenarios/released/*.scn 2>&1 |
		tests/scenario-tap.sh 9 "released version" || bad=1
	for mode in life uneven full; do
		ok "released version, $mode, seeds 1..300" \
			build/raft-sim-released fuzz --mode $mode --seeds 1..300 --jobs 2 || bad=1
	done
	ok "a log that both versions write in turn" log_in_turn || bad=1
	return $bad
}

released_there() {
	tools/sim/released.sh has && return
	echo "ok - released version # SKIP this clone has no history that reaches back to it"
	return 1
}

log_in_turn() {
	local step versions=(released today)
	for step in {0..15}; do
		build/released/disk-${versions[step % 2]} "$step" build/released/log || return 1
	done
}

# The module of the released version and today's in one group; the long form also runs the tests
# and tools of that version on today's module.
upgrade() {
	local bad=0
	released_there || return 0
	tests/released/upgrade.sh || bad=1
	[ "${1:-}" != long ] || tests/released/interface.sh || bad=1
	return $bad
}

# refused FILE: with the message that its first line tells.
refused() {
	local message
	message=$(sed -n '1s/^# Refused: //p' "$1")
	[ -n "$message" ] && ! build/raft-sim-asan run "$1" >build/refused 2>&1 && grep -qF -- "$message" build/refused
}

mutants() {
	local bad=0
	make -s build/raft-sim-mutants
	tools/sim/mutants.sh || bad=1
	ok "a mistake that does not exist is not hunted" fails build/raft-sim-mutants hunt nobody -- || bad=1
	ok "a scenario that fails without a mistake is told" \
		fails build/raft-sim-mutants hunt quorum-minus-one -- tests/scenarios/refused/*.scn || bad=1
	tests/unit/mutants.sh | prefix unit || bad=1
	return $bad
}

fails() { ! "$@" >/dev/null; }

models() { tests/models/run.sh ${1:+--long}; }

fuzz() {
	local seeds=6000
	[ "${1:-}" != long ] || seeds=240000
	make -s build/raft-sim
	ok "fuzz: clocks differ by no more than leases allow" \
		build/raft-sim fuzz --mode uneven --seeds 3409796
	ok "fuzz: a state machine replaces the only snapshot, which is damaged" \
		build/raft-sim fuzz --mode stay --seeds 9224947
	ok "fuzz: an answer waits while the next snapshot replaces its bytes" \
		build/raft-sim fuzz --mode long --seeds 9431955
	ok "fuzz: only a witness that is being added knows the last entries" \
		build/raft-sim fuzz --mode uneven --seeds 10134131
	ok "fuzz: a run ends although all snapshots are damaged, and leaders come and go" \
		timeout 600 build/raft-sim fuzz --mode full --seeds 10678850
	ok "fuzz, seeds 1..$seeds" build/raft-sim fuzz --seeds 1..$seeds --jobs 2
}

# The short form does the same in each run, on any machine; the long one looks further.
formats() {
	local f bad=0 seeds until
	make -s fuzzers
	for f in build/fuzz/*_fuzz; do
		until="-seed=1 -runs=200000"
		[[ ! $f =~ etcd_fuzz$ ]] || until="-seed=1 -runs=40000"
		[[ ! $f =~ disk_fuzz$ ]] || until="-seed=1 -runs=15000"
		[[ ! $f =~ grpc_fuzz$ ]] || until="-seed=1 -runs=3000"
		if [ "${1:-}" = long ]; then until=-max_total_time=600; else rm -rf "$f.work"; fi
		seeds=tests/fuzz/corpus/$(basename "$f" _fuzz)
		mkdir -p "$f.work"
		[ -d "$seeds" ] || seeds=$f.work
		ok "$(basename "$f") $until" "$f" $until -rss_limit_mb=4096 -print_final_stats=1 \
			-artifact_prefix="$f." "$f.work" "$seeds" || bad=1
	done
	return $bad
}

kunit() {
	local ko disk um=()
	[ "$1" != um-debug ] || um=(-d)
	ko=$($lab/module.sh "$1" --faults --strict)
	disk=build/kunit.disk
	rm -f $disk
	truncate -s 4M $disk
	$lab/um.sh "${um[@]}" -t 900 --disk $disk tests/kunit.sh "$(dirname "$ko")" /dev/ubda
}

# on_module NAME OPTION...: the scenarios under User-mode Linux. The lab skips some, and says why.
# One more skip is a failure, or a fault of the lab could hide any number of scenarios.
LAB_SKIPS=56
on_module() {
	local files=("${SCENARIOS[@]}")
	$lab/lab run "${@:2}" "${files[@]}" | tests/scenario-tap.sh $((${#files[@]} - LAB_SKIPS)) "$1"
}

module_um() {
	local bad=0
	on_module module || bad=1
	# Once more with links that nftables cuts instead of the module's fault hook.
	$lab/lab run -n tests/scenarios/election/{partition,trap34}-*.scn |
		tests/scenario-tap.sh 1 "module, nftables" || bad=1
	return $bad
}

module_network() {
	local ko
	make -s tools
	ko=$($lab/module.sh um --faults)
	$lab/um.sh --time-travel -m 1500 -t 900 -e "RAFT_TOOLS=$top/build" -e "RAFT_KO=$ko" tests/module/suites/network-guest.sh
}

# What only asks for time is run under User-mode Linux, which needs a third of it; all others on
# the stock kernel. The long form runs all of them there.
UM_CASES='2[89]-|26-witness|5[56]-|61|76'
module_cases() {
	CASES=$UM_CASES MEMORY_SECONDS=1 TEST_FAULTS=1 tests/module/host.sh um
}

# These count on the election time-out that they have on the stock kernel.
ADMIN_CASES='25-|40-|72-'
module_admin() { CASES=$ADMIN_CASES RAFT_ET=1s TEST_FAULTS=1 tests/module/host.sh um; }

TOOL_CASES='7[058]-|80-'
module_vm() { CASES_BUT="$UM_CASES|$ADMIN_CASES|$TOOL_CASES" tests/module/host.sh stock; }

module_tools() { CASES=$TOOL_CASES tests/module/host.sh stock; }

module_vm_long() { TEST_LONG=1 tests/module/host.sh stock; }

# The newest kernel in Debian: one test, which needs most of the module; the long form runs all.
module_newest() {
	there "the newest kernel" newest || return 0
	if [ "${1:-}" = long ]; then TEST_LONG=1 tests/module/host.sh stock-newest; else
		tests/module/host.sh stock-newest t_elect
	fi
}

# What the shell of the module would do wrong.
module_mutants() { tests/module/mutants.sh; }

# Datagrams are sealed.
module_keyed() { on_module "module, with a key" -k -t 3000; }

# Nothing stays in memory that may leave.
module_windowed() { on_module "module, one byte of memory" -w 1 -t 3000; }

module_debug() {
	TEST_LONG=1 TEST_FAULTS=1 tests/module/host.sh um-debug
}

races() { tests/module/suites/races.sh t_replicate t_failover t_learner t_set t_snap_take; }

memory() {
	export MEMORY_SECONDS=300 TEST_LIMIT=1200
	tests/module/host.sh um-debug t_memory_direct t_memory_atomic t_memory_pages
}

poweroff() { tests/module/suites/poweroff.sh; }

logwrites() { tests/module/suites/logwrites.sh; }

logwrites_long() {
	RECORDINGS=4 ROUNDS=2 SECONDS_OF_LOAD=30 POINTS=16 tests/module/suites/logwrites.sh
}

machines() { tests/module/suites/machines.sh; }

histories() { tests/module/suites/history.sh stock; }

# Each with both models: one machine, one with KASAN and lockdep, three, five. And an hour of
# raftctl lead.
histories_long() {
	local bad=0
	HISTORY_SECONDS=900 tests/module/suites/history.sh stock || bad=1
	HISTORY_SECONDS=300 tests/module/suites/history.sh um-debug || bad=1
	HISTORY_SECONDS=600 tests/module/suites/history-vms.sh 3 || bad=1
	HISTORY_SECONDS=300 tests/module/suites/history-vms.sh 5 || bad=1
	HISTORY_SECONDS=600 tests/module/suites/history.sh um t_etcd_history t_etcd_serializable || bad=1
	HISTORY_SECONDS=${LEAD_SECONDS:-3600} tests/module/suites/history.sh um t_service || bad=1
	return $bad
}

guard() {
	released_there || return 0
	BEFORE=$(tests/released/module.sh stock)
	BEFORE=$BEFORE GUARD=1 tools/bench/bench.sh
}

poweroff_long() { ROUNDS=20 tests/module/suites/poweroff.sh; }

nginx() { tests/module/suites/nginx.sh; }

demo() {
	ok "demo with $1 virtual machine(s)" make -s demo VMS="$1"
}

step=$1
shift
"$step" "$@"

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# host.sh KERNEL [NAME...] - builds the module and runs its cases (run.sh) on KERNEL: stock,
# stock-6.12, stock-newest, stock-rt, um or um-debug. A NAME is a function, or a file or folder of
# cases/: t_elect, cluster/basics, cluster. TAP on stdout.
#
# um and um-debug boot twice: on simulated time, and on real time for the cases that need it.
set -eu
top=$(cd "$(dirname "$0")/../.." && pwd)
cd "$top"
kernel=${1:?usage: host.sh stock|stock-6.12|stock-newest|stock-rt|um|um-debug [NAME...]}
shift
names=$(tests/module/plan.py named vm "$@")
make -s guest-programs
# With TEST_FAULTS the module has the fault hooks that some tests need.
ko=$(tools/lab/module.sh "$kernel" ${TEST_FAULTS:+--faults})
disk=$(mktemp)
nvme=$(mktemp)
out=$(mktemp -d)
trap 'rm -rf "$disk" "$nvme" "$out"' EXIT
truncate -s 512M "$disk" "$nvme"
env=(-e "RAFT_TOOLS=$top/build" -e "RAFT_KO=$ko" -e RAFT_ET -e RAFT_PATIENCE -e RAFT_MUTANT -e TEST_LIMIT -e MEMORY_SECONDS -e TEST_LONG
	-e TEST_FAULTS -e WINDOW_N -e STRESS_SEED -e STRESS_SECONDS)
# Seconds for one boot. The long cases take most of them, and KASAN makes all of them slow.
limit=3000
[ -z "${TEST_LONG:-}" ] || limit=9000

# boot NAMES EMULATOR OPTION...
boot() {
	# shellcheck disable=SC2086
	[ -z "$1" ] || "tools/lab/$2" "${@:3}" -o "$out" "${env[@]}" tests/module/run.sh $1 || status=$?
}

status=0
: "${names:?these are long cases: name their functions, or set TEST_LONG=1}"
case $kernel in
stock*) boot "$names" vm.sh --kernel "$kernel" -smp 2 -m 1024 -t $limit --disk "$disk" --nvme "$nvme" ;;
um | um-debug)
	options=(-m 1024) slowdown=1
	[ "$kernel" = um ] || options=(-d -m 2048) slowdown=10
	names=$(tests/module/plan.py named sim "$@")
	# A busy loop stops simulated time, and with it TEST_LIMIT, so only this limit ends one.
	boot "$names" um.sh "${options[@]}" --time-travel -t $((slowdown * (120 + 15 * $(wc -w <<<"$names"))))
	names=$(tests/module/plan.py named real "$@")
	[ "$kernel" != um ] || options=(-m 768)
	boot "$names" um.sh "${options[@]}" -t $limit --disk "$disk"
	;;
*) echo "host.sh: no such kernel: $kernel" >&2; exit 2 ;;
esac
tests/module/alerts.py "$out" || status=1
exit $status

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# hold.sh - `make hold`: finds the shortest heartbeat interval at which a leader survives on a
# stressed machine. Compares raft.ko with Debian 13's libraft and etcd, on Debian's stock kernel
# with two CPUs. The host must be idle.
#
#   OUT=build/hold    hold.json, hold.rst
#   SHORT=1           as in Documentation/performance.rst, about 13 minutes
#   SYSTEMS="ko libraft-rt etcd-rt libraft etcd"   -rt: real-time (ksoftirqd too), memory locked
#   STORAGES="disk mem nvme stable"  STRESS="none busy fifo1 fifo50 leader50
#   memory leadermem io leaderio flood fork"  HEARTBEATS="100 50 20 10 5 2 1"  in ms  SECONDS_EACH=5  TRIES=3
#   PARTS="hold checks"  CHECK=20   the heartbeat of "checks", in ms
#   KERNEL=um         raft.ko alone under User-mode Linux: native speed, one processor
#   KO=FILE           another build of the module    NICE=-15   of the virtual machine
#   ADD=1             keep what was measured before in OUT
#   REPORT=1          measure nothing, report what is in OUT/runs.jsonl
#
# Needs root to install packages (no kernel). Boots a new VM for each combination of system, storage
# and stress, and runs hold_guest.sh in it.
set -eu
# shellcheck source=tools/lab/lib.sh
. "$(dirname "$0")/../lab/lib.sh"
top=$(cd "$LAB/../.." && pwd)
cd "$top"

OUT=${OUT:-build/hold}
if [ -n "${SHORT:-}" ]; then
	: "${STORAGES:=nvme}" "${STRESS:=leader50}" "${HEARTBEATS:=100}" "${TRIES:=10}" "${PARTS:=hold}"
fi
: "${KERNEL:=stock}"
[ "$KERNEL" != um ] || SYSTEMS=ko
: "${SYSTEMS:=ko libraft-rt etcd-rt libraft etcd}" "${STORAGES:=nvme disk}"
: "${STRESS:=none busy fifo1 fifo50 leader50 memory leadermem io leaderio flood fork}"
: "${HEARTBEATS:=100 50 20 10 5 2 1}" "${SECONDS_EACH:=5}" "${TRIES:=3}" "${PARTS:=hold checks}" "${CHECK:=20}"
mkdir -p "$OUT"

# sample FILE: writes the host's number of runnable processes to FILE, twice a second.
sample() {
	while sleep 0.5; do cut -d' ' -f4 /proc/loadavg | cut -d/ -f1 >"$1"; done
}

disk() { # disk disk|nvme FILE SIZE [MAKE...]
	rm -f "$2"
	truncate -s "$3" "$2"
	"${@:4}" "$2" >/dev/null 2>&1
	disks+=("--$1" "$2")
}

machine() { # machine SYSTEM STORAGE STRESS
	local disks=() kind=disk sampler i
	rm -rf "$work/out"
	mkdir "$work/out"
	[ "$2" != nvme ] || kind=nvme
	for i in 1 2 3; do disk $kind "$work/disk$i" 1G mkfs.ext4 -q -F; done
	disk disk "$work/swap" 3G mkswap
	sample "$work/out/host" &
	sampler=$!
	# shellcheck disable=SC2086
	nice -n "${NICE:-0}" "${boot[@]}" -t 900 -o "$work/out" "${disks[@]}" "${env[@]}" \
		tools/bench/hold_guest.sh "$@" $PARTS || say "CANNOT: $* ended with $?; what it measured until then counts"
	kill $sampler
	tools/bench/hold_trace.py "$work/out" >>"$OUT/runs.jsonl"
}

measure() {
	local system storage stress ko etcd
	tools/lab/deps.sh build vm bench
	make -s build/{raftctl,raft-bench,bench-libraft-trixie} bench-peers
	ko=${KO:-$(tools/lab/module.sh "$KERNEL" | tail -n 1)}
	boot=(tools/lab/vm.sh -smp 2 -m 1024)
	[ "$KERNEL" != um ] || boot=(tools/lab/um.sh -m 512)
	etcd=$(tools/bench/peers.sh)/bin
	env=(-e "RAFT_TOOLS=$top/build" -e "RAFT_KO=$ko" -e "BENCH_ETCD=$etcd" -e "HOLD_HEARTBEATS=$HEARTBEATS"
		-e "HOLD_SECONDS=$SECONDS_EACH" -e "HOLD_TRIES=$TRIES" -e "HOLD_CHECK=$CHECK")
	[ -n "${ADD:-}" ] || : >"$OUT/runs.jsonl"
	for stress in $STRESS; do
		for storage in $STORAGES; do
			for system in $SYSTEMS; do machine "$system" "$storage" "$stress"; done
		done
	done
}

if [ -z "${REPORT:-}" ]; then
	work=$(mktemp -d)
	trap 'rm -rf "$work"' EXIT
	measure
fi
tools/bench/hold_report.py "$OUT"

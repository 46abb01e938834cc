#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# starved-irq.sh KERNEL - follows the manual's advice for a machine with busy real-time programs.
# Each node has a network card, because over veth the sender would do the receiver's work. The logs
# are on NVMe. TAP on stdout. With ADVICE=true the advice is left out, and the test should fail.
# machine: vm -e ADVICE
set -eu
cd "$(dirname "$0")/../../.."
if [ -z "${LAB_GUEST:-}" ]; then
	dir=$(mktemp -d)
	trap 'tools/lab/vde.sh stop "$dir"; rm -rf "$dir"' EXIT
	tools/lab/vde.sh start "$dir"
	truncate -s 64M "$dir/disk"
	tools/lab/boot.sh "$1" --nic "vde:$dir" --nic "vde:$dir" --nic "vde:$dir" --nvme "$dir/disk" \
		tests/module/suites/starved-irq.sh "$1"
	exit
fi
. tools/lab/guest.sh
. tests/tap.sh
: "${ADVICE:=$(grep -rhE '^ +pgrep .*ksoftirqd.*chrt' Documentation)}"

[ "$1" != stock-rt ] || tap_check "the kernel has PREEMPT_RT" grep -w PREEMPT_RT /proc/version
for i in 1 2 3; do
	ip netns add n$i
	ip link set eth$((i - 1)) netns n$i name eth0
	lab_node_up $i -n n$i
done
modprobe nvme
until_true test -b /dev/nvme0n1
mkfs.ext4 -q /dev/nvme0n1
mkdir -p "$RAFT_DIR"
mount /dev/nvme0n1 "$RAFT_DIR"
(umask 077; "$RAFT_TOOLS/raftctl" genkey >/run/key)
raft_load
raft_conf g 3 -s 4M Keys=/run/key
raft_up g 1 2 3
leader=$(raft_wait_leader g 1 2 3)
term=$(raft_get g "$leader" term)
sh -c "${ADVICE:?is not in the manual}"
pin=$(grep -rhE '^ +pgrep .*raft.*taskset' Documentation)
tap_check "$1: the manual's command pins six threads" \
	test "$(sh -c "$pin" | grep -c 'new.*: 0,1$')" = 6
# The module's threads run pending softirqs whenever they send, which would hide the starvation. So
# confine them to CPU 0, and route the network interrupts to CPU 1. The small budget defers the
# received packets to ksoftirqd, as heavy traffic would.
sh -c "${pin% *} 0" >/dev/null
for irq in /proc/irq/*/virtio*-input.0; do echo 1 >"${irq%/*}/smp_affinity_list"; done
echo 1 >/proc/sys/net/core/netdev_budget
echo 1 >/proc/sys/net/core/dev_weight
for i in 1 2 3; do lab_in $i sh -c 'echo 2 >/sys/class/net/eth0/queues/rx-0/rps_cpus'; done

# Disable real-time throttling. A starved thread then never runs, so the result does not depend on
# the machine's speed.
echo -1 >/proc/sys/kernel/sched_rt_runtime_us
chrt -f -p 90 $$
hogs=()
for cpu in 0 1; do
	taskset -c $cpu chrt -f 60 bash -c 'while ((SECONDS < 20)); do :; done' &
	hogs+=($!)
done
sleep 3
commit() { seq -f '%020000g' 50 | ctl "$leader" propose -g g -q -J 8 -; }
tap_check "$1: commands are committed" commit
# Given several processes, bash's kill succeeds if any of them is still running.
kill_hogs() { kill "${hogs[0]}" && kill "${hogs[1]}"; }
tap_check "$1: ... beside a busy real-time program on each CPU" kill_hogs
tap_check "$1: the term stays" test "$(raft_get g "$leader" term)" = "$term"
for i in 1 2 3; do ctl $i down g --no-transfer; done
tap_check "$1: the module is unloaded" raft_unload
tap_done

# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# vm_ids.sh - the fault hook that stands in for a hypervisor's generation ids. Source it.

VM_IDS=/sys/module/raft/parameters/vm_ids

# new_vm_id I...: these nodes get a new generation id. A node has none at first.
new_vm_id() {
	local i ids IFS=,
	[ -e $VM_IDS ] || [ -n "${TEST_FAULTS:-}" ] || skip "a module without fault hooks"
	read -ra ids <$VM_IDS
	for i; do ids[i - 1]=$((ids[i - 1] + 1)); done
	echo "${ids[*]}" >$VM_IDS
}

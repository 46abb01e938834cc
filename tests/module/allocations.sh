# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# allocations.sh - makes the module's allocations fail. Source this file. It needs failslab and
# fail_page_alloc with the stack trace filter, as in the User-mode Linux kernels.

FAULTS_DIR=/sys/kernel/debug
FAULTS_MAX=1000000			# initial value of "times", which each fault decrements

# faults KIND SETTING=VALUE...: enables failslab or fail_page_alloc for calls from raft.ko.
faults() {
	local kind=$1 start size kv
	shift
	start=$(cat /sys/module/raft/sections/.text)
	size=$(cat /sys/module/raft/coresize)
	echo N >$FAULTS_DIR/"$kind"/task-filter
	echo "$start" >$FAULTS_DIR/"$kind"/require-start
	printf '%#x\n' $((start + size)) >$FAULTS_DIR/"$kind"/require-end
	for kv in verbose=0 interval=1 space=0 times=$FAULTS_MAX "$@"; do
		echo "${kv#*=}" >$FAULTS_DIR/"$kind"/"${kv%%=*}"
	done
}

faults_end() {
	local kind
	for kind in failslab fail_page_alloc; do
		echo 0 >$FAULTS_DIR/$kind/probability
		echo 0 >$FAULTS_DIR/$kind/times
	done
}

injected() { echo $((FAULTS_MAX - $(cat $FAULTS_DIR/"$1"/times))); }

# Checks that the kernel has fault injection. A VM without it skips the test.
faults_ready() {
	[ -e $FAULTS_DIR/failslab/require-start ] || mount -t debugfs debugfs $FAULTS_DIR 2>/dev/null || :
	[ -e $FAULTS_DIR/failslab/require-start ] || lacking vm "allocation that fails on demand"
	# Warnings about failed allocations are expected here.
	echo 'page allocation failure|vmalloc error' >>"$LAB_EXPECT"
}

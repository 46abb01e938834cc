# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# hold.sh - with a real-time busy loop on every CPU, the leader keeps its term, heartbeats arrive,
# proposals commit, and failover works. `make hold` measures the shortest safe heartbeat interval.
# machine: vm

# hogs SECONDS: runs a SCHED_FIFO busy loop on each CPU, under a timeout(1) of higher priority.
hogs() {
	local cpu
	for ((cpu = 0; cpu < $(nproc); cpu++)); do
		chrt -f 95 timeout -s KILL "$1" taskset -c "$cpu" chrt -f 50 sh -c 'while :; do :; done' &
		HOGS+=($!)
	done
}
hogs_gone() { local pid; for pid in "${HOGS[@]}"; do wait "$pid" || :; done; HOGS=(); }
above() { chrt -f 90 "$@"; }

# above_ends NODE COMMAND: runs COMMAND at a higher priority than the CPU hogs, and then kills the
# hogs. Fails if the hogs exited before COMMAND finished.
above_ends() {
	above nsenter "--net=/run/netns/n$1" sh -c "$2 && kill ${HOGS[*]}"
}

# Counts the traced timers that were handled more than half a second late.
much_too_late() { awk -F late_ns= '/raft_timer:/ && $2 > 500000000 { n++ } END { print n + 0 }' /sys/kernel/tracing/trace; }

t_hold() {
	local term tracing=/sys/kernel/tracing HOGS=()
	cluster g 3 Heartbeat=100ms
	term=$(raft_get g "$leader" term)
	echo >$tracing/trace
	echo 1 >$tracing/events/raft/raft_timer/enable
	hogs 5
	lines busy 20 | above nsenter "--net=/run/netns/n$leader" "$RAFT_TOOLS/raftctl" propose -g g -q -
	hogs_gone
	echo 0 >$tracing/events/raft/raft_timer/enable
	[ "$(grep -c raft_timer: $tracing/trace)" -gt 20 ] || fail "no heartbeats were traced"
	is "$(much_too_late)" 0 "deadlines that were looked at half a second late"
	is "$(raft_get g "$leader" role)" leader "role of who led"
	is "$(raft_get g "$leader" term)" "$term" "term"
	same_logs g 1 2 3
	once 20 busy
}
realtime "a SCHED_FIFO process on each processor: the leader stays, and is heard" t_hold

t_hold_replaced() {
	local old HOGS=()
	cluster g 3 Heartbeat=100ms
	old=$leader
	# shellcheck disable=SC2046
	set -- $(others 3 "$old")
	hogs 60
	above ip -n labbr link set "v$old" down
	above_ends "$1" "$RAFT_TOOLS/raftctl propose -g g -q after-1" || fail "not proposed, or those processes were gone before"
	hogs_gone
	leader=$(raft_wait_leader g "$@")
	[ "$leader" != "$old" ] || fail "node $old leads"
	ip -n labbr link set "v$old" up
	same_logs g 1 2 3
	once_any_order 1 after
}
realtime "a SCHED_FIFO process on each processor: a leader that is gone is replaced" t_hold_replaced

NVME=/dev/nvme0n1
nvme_ready() {
	[ -d /sys/module/nvme ] || modprobe -q nvme || lacking um "NVMe disk"
	until_true test -b $NVME || fail "no NVMe disk came"
	is "$(cat /sys/block/nvme0n1/queue/fua)" 1 "whether it knows FUA"
}

# hold_on DEVICE: commits to a disk with FUA while the hogs run. The write path must not depend on
# kernel threads that are not real-time, because those get only 50 ms of each second.
hold_on() {
	local term times dev=$1 HOGS=()
	mkfs.ext4 -q -F "$dev"
	mkdir -p /lab/nvme
	mount "$dev" /lab/nvme
	# shellcheck disable=SC2034 # cluster uses it
	RAFT_DIR=/lab/nvme
	RAFT_ET=500ms cluster g 3 -s 16M Heartbeat=50ms
	times=$(stat -c '%n %y' /lab/nvme/g.*.log)
	term=$(raft_get g "$leader" term)
	hogs 60
	# The sleep gives the CPU hogs time to start. It is part of the high-priority command,
	# because the hogs starve this shell.
	above_ends "$leader" "sleep 2; $RAFT_TOOLS/raft-bench propose -g g -t 8 -r 50 -T 10 -j" >"$TMP/bench" ||
		fail "those processes were gone before: $(cat "$TMP/bench")"
	hogs_gone
	is "$(stat -c '%n %y' /lab/nvme/g.*.log)" "$times" "times of the logs, which would be the journal's work"
	# If its writes had stalled, the leader would have stepped down.
	is "$(raft_get g "$leader" term)" "$term" "term ($(cat "$TMP/bench"))"
	same_logs g 1 2 3
	raft_down g 1 2 3
	umount /lab/nvme
}
t_hold_disk() { nvme_ready; hold_on $NVME; }
realtime "a SCHED_FIFO process on each processor: logs on a disk that knows FUA" t_hold_disk

t_hold_crypt() {
	nvme_ready
	modprobe -a dm_crypt xts aesni_intel
	dmsetup create crypt --table "0 262144 crypt aes-xts-plain64 $(printf '%064d' 1) 0 $NVME 0 1 no_write_workqueue"
	hold_on /dev/mapper/crypt
}
long "... and on dm-crypt without its write workqueue" t_hold_crypt

# count_flushes LOG: sets $flushes to the cache flushes that 50 commands cost.
count_flushes() {
	RAFT_LOG=$1 cluster g 1 -s 1M
	flushes=$(awk '{ print $16 }' /sys/block/nvme0n1/stat)
	lines a 50 | propose g 1 -q
	flushes=$(($(awk '{ print $16 }' /sys/block/nvme0n1/stat) - flushes))
	raft_down g 1
}

# A log on a raw device needs cache flushes, which depend on a kworker that is not real-time. A log
# file on ext4 uses FUA instead. This test confirms the manual's advice to prefer a file.
t_hold_flushes() {
	nvme_ready
	dd if=/dev/zero of=$NVME bs=1M count=1 status=none oflag=direct
	modprobe dm_mod
	dmsetup create raw --table "0 2048 linear $NVME 0"
	count_flushes /dev/mapper/raw
	case $(uname -r) in
	6.1.* | 6.12.*) [ "$flushes" -ge 50 ] || fail "a block device needs only $flushes flushes: update the manual" ;;
	6.* | 7.[0-2].*) ;;	# The manual makes no claim about these.
	*) [ "$flushes" -lt 10 ] || fail "a block device needs $flushes flushes: update the manual" ;;
	esac
	until_true dmsetup remove raw
	mkfs.ext4 -q -F $NVME 16M
	mkdir -p /mnt/tnvme
	mount $NVME /mnt/tnvme
	count_flushes /mnt/tnvme/log
	[ "$flushes" -lt 10 ] || fail "a file on ext4 needs $flushes flushes"
}
realtime "with FUA, a log on ext4 needs no flushes, but on older kernels a log on the device does" t_hold_flushes 1

thread_priorities() { ps -o cls=,rtprio= -p "$(pgrep -d, '^raft(_wal)?/')" | sort | uniq -c | xargs; }

t_thread_priority() {
	local bad
	cluster g 1
	is "$(thread_priorities)" "2 FF 99" "threads, policy and default priority"
	raft_down g 1
	raft_unload
	for bad in 0 100 high; do refused 1 'Invalid' insmod "$RAFT_KO" priority=$bad; done
	klog_gets 'priority must be from 1 to 99'
	insmod "$RAFT_KO" priority=40
	raft_up g 1
	is "$(thread_priorities)" "2 FF 40" "threads, policy and priority"
	is "$(cat /sys/module/raft/parameters/priority)" 40 "the parameter"
	raft_down g 1
	raft_unload
	raft_load
}
t "the priority of the threads is a module parameter" t_thread_priority 1

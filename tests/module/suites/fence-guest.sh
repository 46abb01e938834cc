#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# fence-guest.sh STORY - runs one scenario in the guest of fence.sh. Node 1 is in the initial
# network namespace, and runs a service with raftctl lead --fence. The fence is a timer that panics
# the kernel if the service outlives the leader's lease. A scenario that expects this panic creates
# the file "doomed".
# machine: um-sim --faults -t 600
set -eu
TMP=/run/t
# shellcheck source=tests/module/lib.sh
. "$TOP/tests/module/lib.sh"
# shellcheck source=tests/module/service.sh
. "$TOP/tests/module/service.sh"
TICKS=$LAB_OUT/ticks
ADDRESS=10.77.0.100/24%eth0

network() {
	lab_net_up 3
	ip -n n1 link set eth0 netns 1
	ip netns del n1
	ip netns attach n1 1
	lab_node_up 1
}

fence() { cat /sys/class/raft/g/fence; }
link() { ip -n labbr link set v1 "$1"; }
starts() { until_true started "$token" || fail "the service does not start"; }
keep() {
	( service_at 1 --stop 2s --address $ADDRESS --fence "$@" ) &
	keeper=$!
}

# fenced: move the service to node 1, and check that the fence is armed.
fenced() {
	until_true ctl 1 transfer g 1 >/dev/null
	starts
	until [ "$at" = 1 ]; do starts; done
	is "$(fence)" "$token" "the fence in sysfs"
}

# three: start three nodes, run raftctl lead on nodes 1 and 2, and move its service to node 1.
three() {
	cluster g 3 "Keys=$TMP/key"
	keep
	( service_at 2 --stop 2s --address $ADDRESS ) &
	fenced
}

# moved: check that the service has moved to node 2, and that the fence is disarmed.
moved() {
	starts
	is "$at $(fence)" "2 0" "the node of the service, and the fence"
}

doom() {
	kill -STOP "$keeper" "$(guard_of "$keeper")"
	touch "$LAB_OUT/doomed"
}

story_refused() {
	cluster g 3
	refused 1 'needs a group with a key' ctl 1 lead g --fence -- true
	refused 1 'first network namespace' ctl 2 lead g --fence -- true
	refused 1 'outside any container' unshare --pid --fork "$RAFT_TOOLS/raftctl" lead g --fence -- true
	refused 1 'CAP_SYS_BOOT' setpriv --bounding-set -sys_boot "$RAFT_TOOLS/raftctl" lead g --fence -- true
	refused 2 'neither --status nor a command' ctl 1 lead g --cleanup -- true
	until_true ctl 1 transfer g 1 >/dev/null
	ctl 1 read g >/dev/null
	probe 1 fence g
	raft_down g 1 2 3
	raft_unload
}

story_standby() {
	cluster g 3 "Keys=$TMP/key"
	keep --standby "echo >>$TMP/standby; sleep 8"
	( service_at 2 --stop 2s --address $ADDRESS ) &
	sleep 10
	fenced
	link down
	moved
	sleep 10
	is "$(wc -l <"$TMP/standby")" 2 "the runs of --standby"
}

story_spared() {
	three
	is "$(ctl 1 lead g --status)" "node 1, token $token, fence armed" "--status"
	refused 1 'fence of a service is armed' ctl 1 down g
	refused 1 'fence of a service is armed' ctl 1 resize "$RAFT_DIR/g.conf" 9M --force
	refused 1 'fence of a service is armed' on_machine 1 "cp $RAFT_DIR/g.conf /etc/raft; raftctl leave g --force"
	refused 1 busy bash -c 'echo freeze >/sys/power/state'
	klog_has 'stays awake while the fence is armed'
	sleep 10
	is "$(now_runs)" "$token 1" "the service after a refused stop"
	ctl 1 transfer g 2 >/dev/null
	moved
	fenced
	kill -STOP "$keeper"
	link down
	moved
	# Restore the link before raftctl lead resumes. If it found the link down, it would pause
	# and hand the service back to node 2.
	link up
	sleep 2
	kill -CONT "$keeper"
	sleep 1
	fenced
	kill -KILL "$keeper"
	moved
	keep
	fenced
	kill -STOP "$keeper"
	kill -KILL "$(guard_of "$keeper")" "$keeper"
	is "$(now_runs) $(fence)" "$token 1 $token" "service and fence without keeper and guard"
	ctl 1 lead g --cleanup --address $ADDRESS --address 10.77.0.101/24%gone0
	# Check only for a service on node 1, because node 2 may already have started its own.
	is "$(matching ' 1$' now_runs)$(output ip -o addr show to ${ADDRESS%/*})" "" "service and address after --cleanup"
	ctl 1 down g
	starts
	kill_in_namespaces
	raft_down g 2 3
	raft_unload
}

story_alone() {
	cluster g 1 "Keys=$TMP/key"
	keep
	starts
	sleep 10
	kill -STOP "$keeper" "$(guard_of "$keeper")"
	echo pause >"$(hooks 1)"
	sleep 10
	is "$(now_runs) $(fence)" "$token 1 $token" "service and fence"
}

# The nodes share one network lock. So node 2 gets no address, which would block its keeper too.
busy_driver() {
	cluster g 3 "Keys=$TMP/key"
	keep
	( service_at 2 --stop 2s ) &
	fenced
	sleep 30
	answers || fail "the address does not answer"
	"$@"
	echo rtnl 40000 >"$(hooks 1)" &
	driver=$!
	sleep 0.1
}
answers() { ns 3 busybox ping -qc 1 -W 1 ${ADDRESS%/*} >/dev/null; }
released() { ctl 3 tail g --no-follow --local | grep -x "lead release line=$1"; }

outlasts_driver() {
	local claim=$token
	moved
	! answers || fail "node 1 answers beside its successor"
	! released "$claim" || fail "the claim is released before the address is deleted"
	kill -0 "$driver" || fail "the service has moved only after the driver was done"
	wait "$driver"
	kill -CONT "$keeper" || :
	until_true released "$claim"
	is "$(output ip -o addr show to ${ADDRESS%/*})" "" "the address on node 1"
}

story_rtnl_running() { busy_driver :; outlasts_driver; }
story_rtnl_frozen() { busy_driver :; kill -STOP "$keeper"; outlasts_driver; }
story_rtnl_killed() { busy_driver :; kill -KILL "$keeper"; outlasts_driver; }

# The guard is frozen, so the keeper must disarm the fence. The program ignores SIGTERM.
story_rtnl_stopped() {
	busy_driver :
	kill -STOP "$(guard_of "$keeper")"
	kill -TERM "$keeper"
	pkill -KILL -P "$keeper" -x sh
	outlasts_driver
}

# Adds a process to the service that waits for a frozen file system, and so cannot be killed.
hang_on_disk() {
	truncate -s 8M $TMP/disk
	mkfs.ext4 -q $TMP/disk
	mount -m -o loop $TMP/disk /mnt/t
	fsfreeze -f /mnt/t
	(echo $BASHPID >"$(</run/raft/g.1.lead)/cgroup.procs"; exec touch /mnt/t/file) &
}
story_rtnl_unkillable() { busy_driver hang_on_disk; touch "$LAB_OUT/doomed"; sleep 35; }
story_rtnl_ungated() { busy_driver :; touch "$LAB_OUT/doomed"; sleep 35; }

# The program mounts a disk in a namespace of its own.
private_mount() {
	truncate -s 8M $TMP/disk
	mkfs.ext4 -q $TMP/disk
	cluster g 3 "Keys=$TMP/key"
	until_true ctl 1 transfer g 1 >/dev/null
	# shellcheck disable=SC2016
	ctl 1 lead g --stop 2s --fence -- unshare --mount sh -ec 'mount -m -o loop $0/disk /mnt/t; echo $$ >$0/program; exec "$@"' \
		$TMP "$RAFT_TOOLS/module-ticker" "$TICKS" 1 &
	starts
	( service_at 2 --stop 2s ) &
	sleep 2
}
visit() { nsenter -m -t "$(<$TMP/program)" sleep 1d & sleep 0.1; touch "$LAB_OUT/doomed"; }

story_mounted() { private_mount; ctl 1 transfer g 2; moved; sleep 10; }
story_visited() { private_mount; visit; ctl 1 transfer g 2; sleep 20; }
story_visited_frozen() { private_mount; visit; pkill -STOP -f 'raftctl lead.*--fence' --oldest; sleep 20; }

# The program leaves a write in the cache of a raw disk, which something else keeps open.
cached_write() {
	truncate -s 1M $TMP/disk
	echo "0 2048 linear $(losetup --find --show $TMP/disk) 0" | dmsetup create db
	sleep 1d 3</dev/mapper/db &
	cluster g 3 "Keys=$TMP/key"
	until_true ctl 1 transfer g 1 >/dev/null
	# shellcheck disable=SC2016
	ctl 1 lead g --stop 2s --fence -- sh -ec 'exec 3<>/dev/mapper/db; printf old >&3; exec "$@"' - \
		"$RAFT_TOOLS/module-ticker" "$TICKS" 1 &
	starts
	( service_at 2 --stop 2s ) &
	sleep 2
}
story_cached() { cached_write; ctl 1 transfer g 2; moved; is "$(head -c 3 $TMP/disk)" old "the disk"; sleep 10; }
story_cached_stalled() {
	cached_write
	dmsetup suspend --noflush --nolockfs db
	touch "$LAB_OUT/doomed"
	ctl 1 transfer g 2
	sleep 20
}

story_cut() { three; doom; link down; sleep 20; }

story_paused() { three; doom; echo pause >"$(hooks 1)"; sleep 20; }

story_again() {
	three
	doom
	ctl 1 transfer g 3
	until_true ctl 1 transfer g 1
	# Kill raftctl lead on node 2, which would otherwise request the leadership.
	ip netns pids n2 | xargs kill -KILL
	sleep 20
}

# Before its service starts, node 1 announces in the log how long a successor must wait. This test
# then lengthens the lease. The successor still waits only for the announced time, so the fence must
# panic node 1 within that time.
story_longer() {
	local i
	three
	for i in 1 2 3; do ctl $i set g ElectionTimeout=60s Heartbeat=100ms; done
	sleep 40
	doom
	ctl 1 transfer g 2
	ctl 2 set g ElectionTimeout=1s
	sleep 20
}

mkdir -p $TMP
(umask 077; "$RAFT_TOOLS/raftctl" genkey >$TMP/key)
raft_load
network
"story_$1"

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# count_guest.sh PART... - runs in the guest of count.sh, which describes the parts. The module is
# $LAB_OUT/today.ko, and any other module there runs only the part "guard". Leaves the results of
# the loads in $LAB_OUT/runs.jsonl; their nanoseconds are instructions.
set -eu
RAFT_TOOLS=/run/count RAFT_KO=none KO_LOG=16M KO_RETAIN=8192
# shellcheck source=tools/lab/netns.sh
. tools/lab/netns.sh
# shellcheck source=tools/lab/cluster.sh
. tools/lab/cluster.sh
# shellcheck source=tools/bench/systems.sh
. tools/bench/systems.sh

# The clock jumps while the guest waits for the host, so copy all programs in before the load.
mkdir -p $RAFT_TOOLS /run/memory/{1,2,3}
cp /usr/bin/chrt "$LAB_OUT"/* $RAFT_TOOLS
top=$PWD
cd $RAFT_TOOLS
BENCH_ETCD=$RAFT_TOOLS module=today threads=()

# With the lowest priority, the client never competes with the kernel's workers.
client() { ns "$leader" ./chrt --idle 0 "./$1" "${@:2}" -g g --json; }
propose() { client raft-bench propose "$@"; }
# On one CPU, a queue forms only if the module's threads cannot preempt the clients.
propose_deep() { ns "$leader" ./chrt --fifo 99 ./raft-bench propose -t 1024 -b 64 "$@" -g g --json; }
# span COUNT SHELL_COMMAND: what happens between the command's first two lines.
span() { ns "$leader" ./bench-span span "$2" -n "$1" --json "${@:3}"; }
# The count is for one second. Half a minute includes the work that comes only every few seconds.
idle() { span 30 'echo; sleep 30; echo' "$@"; }

# Sets $threads to the leader's owner thread and log thread. Nodes start in the order of their ids.
watch_leader() { threads=("$(pgrep '^raft/' | sed -n "${leader}p")" "$(pgrep '^raft_wal/' | sed -n "${leader}p")"); }

# [SIZE=BYTES] measure LOAD COMMAND...
measure() {
	local result i now before=() busiest=0
	for i in "${!threads[@]}"; do read -r "before[i]" _ <"/proc/${threads[i]}/schedstat"; done
	result=$("${@:2}" -s "${SIZE:-256}")
	for i in "${!threads[@]}"; do
		read -r now _ <"/proc/${threads[i]}/schedstat"
		((now - before[i] <= busiest)) || busiest=$((now - before[i]))
	done
	echo "{\"module\":\"$module\",\"load\":\"$1\",\"leader_ns\":$busiest,${result#\{}" >>runs.jsonl
}

stop() {
	"$1_down"
	threads=()
	rm -rf /run/{memory,disk}/?/*
}

offload() {
	local i
	for i in 1 2 3; do ns $i ethtool -K eth0 tx-udp-segmentation "$1"; done
}

# Three RAM disks with ext4, on which a request takes 0.5 ms of the guest's clock.
disks_up() {
	local dev i=0
	[ ! -d /run/disk ] || return 0
	modprobe sd_mod
	modprobe scsi_debug add_host=3 per_host_store=1 dev_size_mb=192 ndelay=500000
	for dev in /dev/sd{a,b,c}; do
		until_true test -b $dev
		# scsi_debug would take 50 ms for a cache flush, which only libraft and etcd need.
		echo 'temporary write through' | tee "/sys/block/${dev##*/}"/device/scsi_disk/*/cache_type >/dev/null
		mkfs.ext4 -q -F -b 4096 -N 512 -J size=4 -E lazy_itable_init=0 $dev
		mkdir -p /run/disk/$((i += 1))
		mount $dev /run/disk/$i
	done
}

# Each node's reader fails unless it gets all COMMANDS.
readers_up() { # readers_up COMMANDS
	local i
	for i in 1 2 3; do in_background $i timeout 600 ./chrt --idle 0 ./raft-bench follow -g g -n "$1"; done
}

readers_wait() {
	local pid
	for pid in "${pids[@]}"; do wait "$pid"; done
	pids=()
}

# group_up DIR ARGUMENT...: like ko_up. The second access to a page of tmpfs moves it to another LRU
# list. That happens once in a log's life, so it must not count as a cost of each commit.
group_up() {
	ko_up "$@"
	[ "$1" != /run/memory ] || cksum "$1"/?/ko.log >/dev/null
}

# ko_loads memory|disk ''|', key': starts a group, with a reader on each node if it uses disks. Its
# log is compacted at about 16,400 entries, then after each 8,200. A load of 8,192 commands covers
# one such period, with the compaction in its middle. The cost of a compaction varies, so shorter
# periods would not give repeatable counts.
ko_loads() {
	group_up "/run/$1" 100 1000 ${2:+"Keys=$PWD/key"}
	watch_leader
	[ "$1" = memory ] || readers_up $((12288 + 8192 + 512))
	measure warm-up propose -t 64 -b 64 -n 12288
	measure "batch, $1$2" propose -t 64 -b 64 -n 8192
	measure "single, $1$2" propose -n 512
	readers_wait
}

# large_loads ''|', key': starts a group with logs of the default size.
large_loads() {
	KO_LOG=64M group_up /run/memory 100 1000 ${1:+"Keys=$PWD/key"}
	watch_leader
	SIZE=1M measure warm-up propose -n 8
	SIZE=1M measure "large$1" propose -n 16
}

# start_load ''|', key': restarts the only node of a group, whose log has the default size.
start_load() {
	local NODES=(1)
	KO_LOG=64M group_up /run/memory 100 1000 ${1:+"Keys=$PWD/key"}
	ko_down
	measure "start$1" span 1 "echo; ./raftctl up $RAFT_DIR/g.conf --node 1 2>/dev/null && echo"
	stop ko
}

part_guard() {
	local key
	for key in '' ', key'; do
		ko_loads memory "$key"
		stop ko
	done
	large_loads ''
	stop ko
	start_load ''
}

part_module() {
	local key
	for key in '' ', key'; do
		ko_loads memory "$key"
		measure "io_uring$key" client bench-pipeline io_uring -t 64 -n 8192
		offload off
		measure "no offload$key" propose -t 64 -b 64 -n 8192
		offload on
		SIZE=16 measure "16 B$key" propose -t 64 -b 64 -n 8192
		SIZE=16 measure "deep$key" propose_deep -n 16384
		stop ko
		# A state machine would have to run on every node for the logs to be compacted.
		KO_RETAIN=0 group_up /run/memory 100 1000 SnapshotAt=100 ${key:+"Keys=$PWD/key"}
		measure warm-up client bench-pipeline packed -t 256 -n 4096
		measure "packed$key" client bench-pipeline packed -t 256 -n 8192
		measure "packed, 64$key" client bench-pipeline packed -t 64 -n 4096
		measure "library$key" client bench-pipeline library -t 64 -n 2048
		stop ko
		large_loads "$key"
		SIZE=4K measure "4 KiB$key" propose -t 64 -b 64 -n 2048
		stop ko
		start_load "$key"
	done
}

part_python() {
	local key
	for key in '' ', key'; do
		KO_RETAIN=0 group_up /run/memory 100 1000 SnapshotAt=100 ${key:+"Keys=$PWD/key"}
		LD_LIBRARY_PATH=$PWD PYTHONPATH=$top/tools/libraftko/python \
			measure "python$key" span 2048 "./chrt --idle 0 $top/tools/bench/pipeline.py g 64 2048 256"
		stop ko
	done
}

# libraft's batches, too, cover one period between snapshots.
part_libraft() {
	local key
	disks_up
	for key in '' ', key'; do
		ko_loads disk "$key"
		measure "idle$key" idle
		stop ko
		ENCRYPTED=$key REALTIME=1 libraft_up /run/disk 100
		measure warm-up libraft_load propose -t 64 -b 64 -n 8192
		measure "batch, disk, peer$key" libraft_load propose -t 64 -b 64 -n 16384
		measure "single, disk, peer$key" libraft_load propose -n 512
		measure "idle, peer$key" idle
		stop libraft
	done
}

# Each of libraft's eight clients makes its own raft_apply(). These loads end before a compaction.
part_eight() {
	local key storage
	disks_up
	for key in '' ', key'; do
		for storage in memory disk; do
			group_up /run/$storage 100 1000 ${key:+"Keys=$PWD/key"}
			[ $storage = memory ] || readers_up $((256 + 1024))
			measure warm-up propose -t 8 -n 256
			measure "eight, $storage$key" propose -t 8 -n 1024
			readers_wait
			stop ko
		done
		ENCRYPTED=$key REALTIME=1 libraft_up /run/disk 100
		measure warm-up libraft_load propose -t 8 -n 256
		measure "eight, disk, peer$key" libraft_load propose -t 8 -n 1024
		stop libraft
	done
}

# etcd_loads SYSTEM SUFFIX [SETTING]: the suffix ends the name of each load.
etcd_loads() {
	"$1_up" /run/disk 100 1000 "${@:3}"
	measure warm-up etcd_load propose -t 64 -n 512
	measure "put$2" etcd_load propose -t 64 -n 2048
	measure "txn$2" etcd_load txn -t 64 -n 512
	measure "get$2" etcd_load read -t 64 -n 1024
	measure warm-up etcd_load propose -t 500 -n 500
	measure "list$2" etcd_load list -n 32
	measure "idle daemons$2" idle
	measure "watchers$2" etcd_load watch -t 1000 -n 8
	stop "$1"
}

# bulk_loads SYSTEM SUFFIX: the pause lets the server finish what the puts have left to do.
bulk_loads() {
	local NODES=(1)
	KO_LOG=128M "$1_up" /run/memory 100 1000
	measure "fill$2" etcd_load fill -t 12 -n 12
	sleep 5
	measure "first count$2" etcd_load count -n 1
	measure "hash$2" etcd_load hash -n 4
	measure "lease keys$2" etcd_load lease-keys -n 4
	stop "$1"
}

part_bulk() {
	bulk_loads api ''
	bulk_loads etcd ', peer'
}

part_etcd() {
	disks_up
	etcd_loads api ''
	etcd_loads api ', key' "Keys=$PWD/key"
	etcd_loads etcd ', peer'
	ENCRYPTED=1 etcd_loads etcd ', peer, key'
}

# run_once LOAD COUNT SHELL_COMMAND: the whole life of a command, divided by COUNT.
run_once() { measure "$1" span "$2" "echo; $3 >/dev/null && echo"; }

print_loads() { # print_loads COMMANDS
	propose -t 64 -b 64 -s 256 -n "$1" >/dev/null
	ctl 1 backup g log.backup >/dev/null
	run_once warm-up 1 './raftdump --check log.backup'
	run_once tail "$1" './raftctl tail g --no-follow'
	run_once 'tail, json' "$1" './raftctl tail g --no-follow --json'
	run_once raftdump "$1" './raftdump log.backup'
}

# The last run of a day. It reads none of the files between a day's first and last, so they are empty.
backup_load() { # backup_load DAYS
	local i day folder names
	mkdir -p /var/backups /etc/raft
	mount -t tmpfs none /var/backups
	echo "days = $1" | install -m 600 /dev/stdin /etc/raft/g.backups
	for ((i = 0; i < $1; i++)); do
		day=$(date -u +%F -s 'tomorrow 00:00')
		folder=/var/backups/raft/g/$day
		mkdir -p "$folder"
		ctl 1 backup g "$folder/" >/dev/null
		mapfile -t names < <(awk -v day="$day" 'BEGIN { for (m = 1; m < 1438; m++)
			printf "%04d_%s_%02d-%02d-00Z.commands\n", m + 1, day, m / 60, m % 60 }')
		(cd "$folder"; touch "${names[@]}")
	done
	mkdir /var/backups/aside
	cp "$folder"/*.backup /var/backups/aside
	date -u -s 23:58 >/dev/null
	ctl 1 backup g /var/backups/aside/ >/dev/null
	day=$(echo /var/backups/aside/*.commands)
	mv "$day" "$folder/1439_${day#*_}"
	date -u -s 23:59 >/dev/null
	run_once 'scheduled backup' 1 './raftctl backup g --saved'
	ls "$folder"/1440_*.commands >/dev/null
	umount /var/backups
}

# After its first ten seconds, the keeper searches /proc every five.
lead_load() { # lead_load LOAD COMMAND...
	in_background 1 ./raftctl lead g -- "${@:2}"
	sleep 30
	measure "$1" idle
	kill "${pids[@]}"
	wait "${pids[@]}" || :
	pids=()
}

processes_load() { # processes_load PROCESSES
	mkfifo blocker
	# Each waits in open(2) for a writer. The subshell keeps the table of jobs, which each would copy, empty.
	busybox sh -c "for i in \$(seq $1); do (true <blocker &); done"
	[ "$(pgrep -c busybox)" -ge "$1" ]
	lead_load 'lead, processes' sleep 1d
	: >blocker
	rm blocker
}

# The service's 20 processes alternate between two mount namespaces.
mounts_load() { # mounts_load POWER_OF_TWO
	local i
	mkdir -p mounts
	mount -t tmpfs none mounts
	for ((i = 0; i < $1; i++)); do mount --mkdir --rbind mounts mounts/$i; done
	# shellcheck disable=SC2016
	lead_load 'lead, mounts' bash -c 'unshare -m sleep 1d & a=$!; unshare -m sleep 1d & b=$!; sleep 1
		for i in {1..9}; do nsenter -m -t $a sleep 1d & nsenter -m -t $b sleep 1d & done; wait'
	umount --lazy mounts
}

part_tools() {
	local NODES=(1)
	KO_LOG=64M KO_RETAIN=65536 group_up /run/memory 100 1000
	backup_load 8
	print_loads 16384
	processes_load 3000
	mounts_load 10
	stop ko
}

modinfo -F depends ./*.ko | tr , ' ' | xargs -r modprobe -a
lab_net_up 3
(umask 077; ./raftctl genkey >key)
insmod today.ko
for part; do "part_$part"; done
[ ! -e blocks ] || { cat /proc/kallsyms >kallsyms; cp kallsyms "$LAB_OUT"; }
for file in *.ko; do
	module=${file%.ko}
	[ "$module" != today ] || continue
	raft_unload
	insmod "$file"
	part_guard
done
cp runs.jsonl "$LAB_OUT"

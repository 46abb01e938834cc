#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# latency_guest.sh NETWORK SYSTEM LOAD... - runs in the guest of latency.sh, and adds a line for
# each load to $LAB_OUT/$RESULTS. latency_plan.py describes the loads. In a comparison, SYSTEM is
# the module: today or released.
# machine: um-sim -m 1536 -t 1800 -e BENCH_ETCD -e RESULTS
set -u
# shellcheck source=tools/lab/guest.sh
. "$(dirname "$0")/../lab/guest.sh"
# shellcheck source=tools/bench/systems.sh
. tools/bench/systems.sh
# shellcheck source=tools/bench/latency_faults.sh
. tools/bench/latency_faults.sh
# shellcheck source=tools/bench/latency_neighbours.sh
. tools/bench/latency_neighbours.sh
# shellcheck source=tools/bench/latency_lifecycle.sh
. tools/bench/latency_lifecycle.sh
# shellcheck source=tools/bench/latency_uneven.sh
. tools/bench/latency_uneven.sh
# shellcheck source=tools/bench/latency_compare.sh
. tools/bench/latency_compare.sh
network=$1 system=$2 KO_LOG=64M KO_RETAIN=0 BENCH_LIBRAFT=bench-libraft-trixie
# etcd is usually faster if it rarely commits its database.
ETCD_COMMITS=60s
# These loads change the links for good, so latency_plan.py gives them a boot of their own.
UNEVEN='jitter-*|bursts-*|kubernetes|distant|blocks-*|*drawn-*'
REALTIME_IO=/sys/module/raft/parameters/realtime_io
MODEL=/sys/module/model/parameters

# Times are in microseconds. $arrivals is the rate of the random loads.
nodes=3 far_trip='' port='' jitter=0 sigma=0 sector=512 seed=1
# shellcheck disable=SC1090
case $network in
draw-* | compare-*) . "$LAB_OUT/$network.sh" ;;
lan) round_trip=200 link=10gbit durable=100 iops=0 mb_per_s=2000 fua=1 arrivals=5000 ;;
cloud) round_trip=1000 link=10gbit durable=1000 iops=3000 mb_per_s=125 fua=0 arrivals=1000 ;;
wan) round_trip=40000 link=1gbit durable=1000 iops=3000 mb_per_s=125 fua=0 arrivals=1000 ;;
esac
[[ $3 != blocks-* ]] || sector=4096
# A request to etcd takes 20 ms to simulate, forty times as long as one to the module.
samples=1500 rounds=300 bursts=16
[ "$system" != etcd ] || samples=400
[[ $network != draw-* ]] || samples=500 rounds=200 KO_LOG=160M
# A comparison runs each load five times.
[[ $network != compare-* ]] || samples=500 rounds=10 bursts=5 KO_LOG=128M module=$2 system=ko
[ "$2" != released ] || RAFT_KO=${RAFT_RELEASED_KO:?}
# A busy loop in Go's runtime stops simulated time. These short runs can do without its collector.
[[ $network != draw-* ]] || export GOGC=off
mapfile -t NODES < <(seq $nodes)

nap() { read -r -t "$1" -u "$RAFT_SILENT_PIPE" _ || :; }

# own_trip LOAD: prints the round trip of a load that does not use the network's.
own_trip() { if [ "$1" = distant ]; then echo 10000; else echo "${1#blocks-}"; fi; }

disks() { # disks DURABLE_US IOPS MB_PER_S
	echo "$1,$1,$1,$1,$1" >$MODEL/durable_us && echo "$2" >$MODEL/iops && echo "$3" >$MODEL/mb_per_s &&
		echo $sigma >$MODEL/sigma
}

write_time() { # write_time NODE DURABLE_US
	local times IFS=,
	read -ra times <$MODEL/durable_us && times[$1 - 1]=$2 && echo "${times[*]}" >$MODEL/durable_us
}

# uplink NODE DELAY_US [NETEM_OPTION...]
uplink() {
	tc -n "n$1" qdisc del dev eth0 root 2>/dev/null
	# shellcheck disable=SC2046
	tc -n "n$1" qdisc add dev eth0 root netem limit 100000 delay "$2us" "${@:3}" $([[ $* == *rate* ]] || echo rate $link)
}

node_up() {
	mkfs.ext4 -q -b 4096 -N 1024 -J size=32 -E lazy_itable_init=0,lazy_journal_init=1 "/dev/model$1" &&
		mkdir -p "/lab/$1" "$RAFT_SYSFS/$1" && mount "/dev/model$1" "/lab/$1" && raft_mount_sysfs "$1" &&
		uplink "$1" $((round_trip / 2)) &&
		# libraft and etcd use TCP, which would otherwise restart slow start after each
		# pause.
		ns "$1" sysctl -qw net.ipv4.tcp_slow_start_after_idle=0
}

machine_up() {
	local i
	echo 1 >/proc/self/timerslack_ns &&
		insmod "$LAB_OUT/model.ko" fua=$fua sector=$sector seed=$seed \
			"time_address=0x$(awk '$3 == "time_travel_time" { print $1; exit }' /proc/kallsyms)" &&
		lab_net_up $nodes && lab_static_arp && raft_load &&
		(umask 077; "$RAFT_TOOLS/raftctl" genkey >/run/key) || return
	for i in "${NODES[@]}"; do node_up "$i" || return; done
}

# On uneven links, the order of the followers' ids must not depend on who wins the election.
lead_on_first_node() {
	[ "$leader" = 1 ] || { ctl "$leader" transfer g 1 &>/dev/null && nap 1.5 && leader=1; }
}

# The disks are infinitely fast until the nodes have made their files. The leadership can move while
# the daemons of raft-etcd start.
cluster_up() {
	local i settings=(Keys=/run/key) KO_LOG=$KO_LOG preload=''
	local commit_interval=$ETCD_COMMITS
	case $1 in
	snapshots | kubernetes) commit_interval=100ms ;;
	disk-catch-up) KO_LOG=160M settings+=(Memory=2M) ;;
	restart) KO_LOG=256M ;;
	zeroed*) preload=$RAFT_TOOLS/bench-zeroed.so ;;
	shared-bulk-realtime) echo Y >$REALTIME_IO || return ;;
	# Start on the slow links. Otherwise the load would also measure a change of route.
	distant | blocks-*) for i in "${NODES[@]}"; do uplink "$i" $(($(own_trip "$1") / 2)) || return; done ;;
	esac
	disks 0 0 0
	# Go's runtime polls every 20 us, so etcd keeps the default timer slack. With several threads, it
	# need not wait for that poll after a blocking system call.
	[ "$system" != etcd ] || echo 50000 >/proc/self/timerslack_ns
	LD_PRELOAD=$preload GOMAXPROCS=4 ETCD_BACKEND_BATCH_INTERVAL=$commit_interval "${system}_up" /lab 100 1000 "${settings[@]}" || return
	echo 1 >/proc/self/timerslack_ns
	nap 1.5
	[ "$system $1" != "etcd zeroed" ] || for i in /lab/?/etcd/member/wal/*.wal; do
		dd if=/dev/zero of="$i" bs=64K seek=1 count=160 conv=notrunc,fsync status=none || return
	done
	# raft.ko does not compact its log under these loads either.
	[ "$system" != libraft ] || for i in "${NODES[@]}"; do libraft_ask "$i" low-latency >/dev/null || return; done
	sync
	"${system}_find_leader" || return
	[[ $system != @(ko|api) || ($1 != @($UNEVEN) && $network != compare-*) ]] || lead_on_first_node
}

cluster_down() {
	disks 0 0 0
	"${system}_down"
	[ ! -e $REALTIME_IO ] || echo N >$REALTIME_IO
	rm -rf /lab/?/*
	leader=''
}

# client_on NODE MODE OPTION...: runs the system's benchmark client on that node.
client_on() { leader=$1 "${system}_load" "$2" -s 256 "${@:3}"; }

# A rate needs a whole second, which is too expensive to simulate for the faster loads.
writers() {
	local length=(-n $(($1 * 40)))
	case $network:$system:$1 in
	cloud:*:1 | cloud:*:32 | wan:* | lan:ko:1 | lan:libraft:1 | cloud:ko:? | cloud:libraft:?) length=(-T 1) ;;
	esac
	client_on "$leader" propose -t "$1" --warm-up $(($1 * 8)) "${length[@]}" "${@:2}"
}

# at_random NODE MODE OPTION...: Poisson arrivals, with enough clients to cover five round trips.
at_random() {
	client_on "$1" "$2" -t $((32 + arrivals * round_trip / 200000)) -r $arrivals --random --warm-up 100 "${@:3}"
}

# The result counts only if every node has taken a snapshot. etcd writes its database all the time.
during_snapshots() {
	local i result
	result=$(client_on "$leader" propose -t 128 -s 16K -r 400 --random -n 2600) || return
	for i in "${NODES[@]}"; do
		[[ $system == etcd || $(raft_get g "$i" snapshot) -gt 0 ]] ||
			{ say "node $i has taken no snapshot"; return 1; }
	done
	echo "$result"
}

# After a snapshot, the log no longer begins at the start of its file.
compact() {
	client_on "$leader" propose -t 64 -b 64 -s 4096 -n 512 >/dev/null && echo state >/run/state &&
		ctl "$leader" snapshot g --file /run/state --index "$(raft_get g "$leader" applied)" >/dev/null && nap 2
}

# catch_up COUNT COMMAND...: a follower misses COUNT entries of 4 KiB. The time runs from the end of
# the partition, while the command runs.
catch_up() {
	local commit field began ended writes
	ip -n labbr link set "v$follower" nomaster
	client_on "$leader" propose -t 256 -b 64 -s 4096 -n "$1" >/dev/null || return
	nap 3
	commit=$(raft_get g "$leader" commit)
	ip -n labbr link set "v$follower" master br0
	began=${EPOCHREALTIME/./}
	"${@:2}" >/dev/null &
	writes=$!
	until raft_read g $follower applied && [ "$field" -ge "$commit" ]; do
		[ $((${EPOCHREALTIME/./} - began)) -lt $((LOAD_LIMIT * 1000000)) ] || return
		nap 0.005
	done
	ended=${EPOCHREALTIME/./}
	wait $writes && echo "{\"done\":$1,\"size\":4096,\"failed\":0,\"unknown\":0," \
		"\"mean_ns\":$((ended - began))000,\"elapsed_ns\":$((ended - began))000}"
}

# The sectors and the flushes that the leader's disk has received.
disk_counters() { awk '{ print $7, $16 }' "/sys/block/model$leader/stat"; }

# renewals RATE: the first run grants the leases, so that only renewals are counted.
renewals() {
	local clients=$(($1 > 100 ? 16 : 1)) count=$(($1 > 100 ? samples : 40)) first last result
	client_on "$leader" keep-alive -t $clients -n 1 >/dev/null && nap 2 && sync || return
	read -ra first < <(disk_counters)
	result=$(client_on "$leader" keep-alive -t $clients -r "$1" -n $count) || return
	read -ra last < <(disk_counters)
	echo "{\"disk_bytes\":$(((last[0] - first[0]) * 512)),\"disk_flushes\":$((last[1] - first[1])),${result#\{}"
}

udp_round_trip() {
	in_background $follower "$RAFT_TOOLS/raft-bench" udp-server "10.77.0.$follower:9000"
	nap 0.1
	client_on "$leader" udp "10.77.0.$follower:9000" -n 20
	end_processes
}

# run_load LOAD [OPTION]: prints the client's JSON.
run_load() {
	local words client=$leader
	IFS=- read -ra words <<<"$1"
	case $1 in
	drawn-*) drawn "${words[@]:1}" "${@:2}" ;;
	jitter-*) thinkers "${words[1]}" 256 "${@:2}" ;;
	bursts-*) bursts "${words[@]:1:3}" "${@:2}" ;;
	distant) poisson 1000 256 "${@:2}" ;;
	blocks-*) thinkers 32 100 ;;
	slow-followers-*) write_time "$leader" 100 && pausers 16 "${words[@]:2}" 256 ;;
	kubernetes) kubernetes ;;
	round-trip) udp_round_trip ;;
	durable-write) client_on "$leader" fsync "/lab/$leader" -n 200 ;;
	writers-*) writers "${1#*-}" "${@:2}" ;;
	used-writers-*) { writers 65 && at_random "$leader" propose -n 200; } >/dev/null && writers "${1##*-}" ;;
	follower-writer) client_on $follower propose --warm-up 5 -n 50 ;;
	random) at_random "$leader" propose -n $samples "${@:2}" ;;
	read | watch | keep-alive | time-to-live) client_on "$leader" "$1" --warm-up 5 -n 30 ;;
	follower-read | follower-watch | follower-keep-alive) client_on $follower "${1#*-}" --warm-up 5 -n 30 ;;
	read-after-write) client_on $follower read-after-write "/run/netns/n$leader" --warm-up 5 -n 50 ;;
	random-reads) at_random "$leader" read -n $samples ;;
	follower-random-reads) at_random $follower read -n $samples ;;
	visible) client_on $follower visible "/run/netns/n$leader" -r 7 --warm-up 2 -n 20 ;;
	large) client_on "$leader" propose -s 256K -r 1 --warm-up 4 -n 5 ;;
	large-*) client_on "$leader" propose -s "${1#*-}" -r 2 --warm-up 3 -n 4 ;;
	renewals-*) renewals "${1#*-}" ;;
	snapshots) during_snapshots ;;
	slow-disks) client_on "$leader" propose -t 1000 -r 8000 --random --warm-up 500 -n 3000 ;;
	catch-up) catch_up 6144 at_random "$leader" propose -n 1000 ;;
	lagging-catch-up) catch_up 3072 : ;;
	disk-catch-up) compact && catch_up 24576 : ;;
	restart) ctl $follower down g && timed raft_up g $follower ;;
	create | join | restart-half-full | resize) lifecycle "$1" ;;
	pausing) client_on "$leader" propose -t 32 --pause 1ms --warm-up 256 -n $samples "${@:2}" ;;
	zeroed) writers 32 "${@:2}" ;;
	zeroed-*) run_load "${1#*-}" "${@:2}" ;;
	bulk-*) client_on "$leader" propose -t 16 -s "${1#*-}" --warm-up 128 -n 320 "${@:2}" ;;
	loss-*) under_loss "${1#*-}" ;;
	sick-*) beside_sick_node "${1#*-}" "${@:2}" ;;
	shared-alone) writers 1 ;;
	shared-bulk-log | shared-bulk-backup) beside_raftctl "${1##*-}" ;;
	shared-bulk-scrubs) beside_scrubs ;;
	shared-bulk-snapshot*) beside_command 16 large_snapshot "$RAFT_TOOLS/bench-snapshot" ;;
	shared-bulk-python*) beside_command 16 large_snapshot tools/bench/snapshot.py ;;
	shared-bulk*) beside_bulk_writer ;;
	shared-*) beside_writers "${words[@]:1}" ;;
	*) die "no such load: $1" ;;
	esac
}

# with_log_bytes COMMAND...: adds the leader's log space per new entry to the command's JSON. Some
# loads add no entry, or end without that node.
with_log_bytes() {
	local field room last result
	raft_read g "$leader" log_room && room=$field && raft_read g "$leader" last && last=$field || return
	result=$("$@") || return
	if [[ $result == '{'* ]] && raft_read g "$leader" last 2>/dev/null && ((field > last)); then
		last=$((field - last))
		raft_read g "$leader" log_room && result="{\"log_bytes\":$(((room - field) / last)),${result#\{}"
	fi
	echo "$result"
}

# measure LOAD [OPTION]: the result counts only if the leader has stayed the same, or if it
# reports the elections.
measure() {
	local result before=$leader durable=$durable iops=$iops mb_per_s=$mb_per_s scheduler=none
	[ "$1" != slow-disks ] || durable=10000
	[[ $1 != slow-followers-* ]] || durable=8000
	[[ $1 != *lagging* ]] || durable=10000
	local round_trip=$round_trip far_trip=$far_trip jitter=$jitter sigma=$sigma
	# With this median and spread, a durable write still takes 1 ms on average.
	[[ $1 != @(jitter-*|kubernetes) ]] || jitter=20 sigma=775 durable=741
	[ "$1" != kubernetes ] || far_trip=2000
	[[ $1 != @(distant|blocks-*) ]] || round_trip=$(own_trip "$1") durable=100 iops=0
	[[ $1 != @(bulk-*|*-fast|*lagging*) ]] || iops=16000 mb_per_s=1000
	[[ $1 != shared-* ]] || scheduler=mq-deadline durable=1000 mb_per_s=125
	say "$network $system $*"
	io_scheduler $scheduler || die "cannot select the I/O scheduler $scheduler"
	writeback_throttling "$1" || die "the kernel has no writeback throttling"
	disks $durable $iops $mb_per_s
	[[ $1 != *lagging* ]] || write_time "$leader" 1000
	[[ $1 != @($UNEVEN) ]] || uneven_links || die "cannot set up the links"
	nap 0.2
	if [ "$system" = ko ]; then result=$(with_log_bytes run_load "$@"); else result=$(run_load "$@"); fi || result=''
	[[ $1 != @(sick|loss)-* ]] || heal
	"${system}_find_leader" || result=''
	[[ $leader == "$before" || $result == *elections* ]] || { say "the leader has changed"; result=''; }
	[[ $result == '{'* ]] || result='{"done":0}'
	echo "{\"network\":\"$network\",\"system\":\"$system\",\"load\":\"$1\"," \
		"\"round_trip_us\":$round_trip,\"durable_us\":$durable,${result#\{}" >>"$LAB_OUT/$RESULTS"
}

libraft_heartbeat() {
	local i
	for i in "${NODES[@]}"; do libraft_ask "$i" heartbeat "$1" >/dev/null || die "libraft does not answer"; done
}

# The report takes the best of several ways to drive libraft. After a pause, a command may wait for
# the next heartbeat, so frequent heartbeats help.
measure_libraft() {
	if [[ $1 == @($UNEVEN) ]]; then
		libraft_heartbeat $((5 + ${far_trip:-0} / 10000 * 10))
		measure "$1"
		[[ $1 == *-1?(-*) ]] || measure "$1" --gather
		libraft_heartbeat 100
		[[ $1 != jitter-* ]] || { measure "$1"; measure "$1" --gather; }
		return
	fi
	measure "$1"
	[[ ${1#zeroed-} != @(writers-*|random|pausing|zeroed|bulk-*|sick-*) ]] || measure "$1" --gather
	[[ ${1#zeroed-} == @(large*|random*|pausing|read) ]] || return 0
	libraft_heartbeat $((5 + round_trip / 10000 * 10))
	measure "$1"
	libraft_heartbeat 100
}

measure_all() { # measure_all LOAD...
	local load previous=''
	for load; do
		# These loads need a new cluster: they depend on the log's contents or the congestion
		# window.
		[[ -z $leader || $previous == zeroed-drawn-* || $load != @(bursts-*|kubernetes|distant|blocks-*|writers-@(150|[2-9]00)|large*|snapshots|slow-*|*catch-up|restart|zeroed*|bulk-*|sick-*|loss-*|shared-@(alone|bulk*)) ]] ||
			cluster_down
		[ -n "$leader" ] || cluster_up "$load" || die "cannot start $system"
		follower=$((leader % nodes + 1)) previous=$load
		if [ "$system" = libraft ]; then measure_libraft "$load"; else measure "$load"; fi
	done
	cluster_down
}

machine_up || die "cannot set up the machine"
if [[ $network == compare-* ]]; then compare_all "${@:3}"; else measure_all "${@:3}"; fi
# With many writers, etcd's default can be faster. The report takes the better result.
if [ "$system" = etcd ]; then
	mapfile -t loads < <(printf '%s\n' "${@:3}" | grep -xE '(writers|jitter)-(8|32|128)')
	ETCD_COMMITS=100ms measure_all "${loads[@]}"
fi

# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # latency_guest.sh sets the variables
# latency_neighbours.sh - the loads of latency_guest.sh in which the leader shares its disk with other
# programs. The disks use mq-deadline, the default scheduler for SATA.

io_scheduler() {
	local i
	for i in "${NODES[@]}"; do echo "$1" >"/sys/block/model$i/queue/scheduler" || return; done
}

# writeback_throttling LOAD: it is on, as in Debian's kernel, unless the load's name says otherwise.
writeback_throttling() {
	local i default=-1
	for i in "${NODES[@]}"; do
		if [[ $1 == *-@(unthrottled|realtime) ]]; then echo 0; else echo $default; fi \
			>"/sys/block/model$i/queue/wbt_lat_usec" || return
	done
}

# neighbour read|fsync: uncached reads of 4 KiB, or appends of that size, each with a journal commit.
neighbour() {
	local count=50 file=/lab/$leader/neighbour began=${EPOCHREALTIME/./}
	case $1 in
	read) dd if="$file" of=/dev/null bs=4k count=$count iflag=direct status=none ;;
	fsync) dd if=/dev/zero of="$file" bs=4k count=$count oflag=sync,append conv=notrunc status=none ;;
	esac && echo "{\"done\":$count,\"failed\":0,\"unknown\":0,\"mean_ns\":$(((${EPOCHREALTIME/./} - began) * 1000 / count))}"
}

disk_writes() { awk '{ print $5 }' "/sys/block/model$leader/stat"; }

# beside_writers read|fsync groups|programs 1|2: each group or program makes one durable write after
# the other, which is 100 writes in 0.1 seconds.
beside_writers() {
	local names=(g h) name i writes status=1
	dd if=/dev/zero of="/lab/$leader/neighbour" bs=1M count=1 conv=fsync status=none || return
	if [ "$2 $3" = "groups 2" ]; then
		RAFT_LOG=/lab/%n/$1.log raft_conf h 3 -s 16M Heartbeat=100ms
		raft_up h 1 2 3 && raft_wait_leader h 1 2 3 >/dev/null || return
	fi
	for name in "${names[@]:0:$3}"; do
		case $2 in
		groups) in_background "$leader" "$RAFT_TOOLS/raft-bench" propose -g "$name" -s 1900 -t 32 -r 2000 -T 3 ;;
		programs) in_background "$leader" "$RAFT_TOOLS/raft-bench" fsync "/lab/$leader" -T 3 ;;
		esac >/dev/null
	done
	nap 0.05
	writes=$(disk_writes)
	nap 0.1
	writes=$(($(disk_writes) - writes))
	if ((writes < 95 * $3)); then
		say "the $2 have made only $writes writes"
	elif neighbour "$1"; then
		status=0
	fi
	end_processes
	[ "$2 $3" != "groups 2" ] || for i in 1 2 3; do ctl $i down h --no-transfer; done
	return $status
}

# beside_command SECONDS COMMAND...: proposes for that time, and counts the elections.
beside_command() {
	local term result
	term=$(ko_term)
	"${@:2}" >/dev/null &
	result=$(client_on "$leader" propose -t 64 -r 50 -T "$1") && wait $! &&
		echo "{\"elections\":$(($(ko_term) - term)),${result#\{}"
}

# The bulk write lasts longer than the five seconds for which mq-deadline may postpone another write.
beside_bulk_writer() {
	beside_command 7 dd if=/dev/zero of="/lab/$leader/bulk" bs=1M count=800 conv=fsync status=none
}

large_snapshot() { # large_snapshot PROGRAM
	local seconds
	TMPDIR=/lab/$leader LD_LIBRARY_PATH=$RAFT_TOOLS PYTHONPATH=tools/libraftko/python \
		in_background "$leader" "$1" g 1000
	for ((seconds = 0; seconds < LOAD_LIMIT; seconds++)); do
		[ "$(raft_get g "$leader" snapshot)" = 0 ] || break
		nap 1
	done
	end_processes
	((seconds < LOAD_LIMIT))
}

# beside_raftctl log|backup: raftctl writes 64 MiB, which takes over three seconds at 20 MB/s.
beside_raftctl() {
	disks "$durable" 0 20
	if [ "$1" = log ]; then
		RAFT_LOG=/lab/%n/new.log raft_conf new 3 -s 64M
		beside_command 4 raft_up new "$leader" && ctl "$leader" down new --no-transfer
	else
		truncate -s 64M /run/sparse && client_on "$leader" propose -n 1 >/dev/null &&
			ctl "$leader" snapshot g --file /run/sparse --index "$(raft_get g "$leader" applied)" >/dev/null &&
			beside_command 4 ctl "$leader" backup g "/lab/$leader/backup"
	fi
}

all_terms() { cat "$RAFT_SYSFS"/[123]/class/raft/*/term; }
sectors_read() { awk '{ print $3 }' "/sys/block/model$leader/stat"; }
stays_quick() { # stays_quick SECONDS: the leader's disk never counts as slow, a state that lasts 10 s.
	local seconds
	for ((seconds = 0; seconds < $1; seconds += 10)); do
		nap 10
		ctl "$leader" metrics | grep '^raft_disk_stays_slow{group="g".* 0$' >/dev/null || { say "SLOW DISK"; return 1; }
	done
}

# Each of 50 groups has a full log, and so reads 4 MiB within five minutes, from disks of 20 MB/s.
beside_scrubs() {
	local names=(full{1..50}) name i terms sectors result LOAD_LIMIT=400
	disks 0 0 0
	for name in "${names[@]}"; do
		RAFT_LOG=/lab/%n/$name.log raft_conf "$name" 3 -s 5M Memory=64K
		raft_up "$name" 1 2 3 || return
	done
	for name in "${names[@]}"; do
		i=$(raft_wait_leader "$name" 1 2 3) &&
			ns "$i" "$RAFT_TOOLS/raft-bench" propose -g "$name" -s 30K -n 145 >/dev/null || return
	done
	nap 2
	sync
	disks "$durable" 0 20
	terms=$(all_terms) sectors=$(sectors_read)
	result=$(beside_command 320 stays_quick 320) || return
	[ "$(all_terms)" = "$terms" ] || { say "a group has had an election"; return 1; }
	(($(sectors_read) - sectors >= 50 * 8192)) || { say "some scrubs have not run"; return 1; }
	for i in 1 2 3; do for name in "${names[@]}"; do ctl $i down "$name" --no-transfer || return; done; done
	echo "$result"
}

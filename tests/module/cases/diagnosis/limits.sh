# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# limits.sh - tests the known cases in which one degraded node hinders the whole group (exceptions
# to rule 8 of how-it-is-tested.rst), and their workarounds from the manual.
# machine: um

# shellcheck source=tests/module/machines.sh
. "$TOP/tests/module/machines.sh"
# shellcheck source=tests/module/space.sh
. "$TOP/tests/module/space.sh"

t_limit_full_voter() {
	local i
	create
	for i in 2 3; do joins $i --log-size 2M; done
	ctl 1 transfer g 2
	fill_up 2
	raft_level g 2 3
	stop 2
	sleep 5
	refused 5 . ctl 3 read g --timeout 5s
	on 1 resize g 3M
	ctl 3 read g --timeout 30s
}
t "beside a full, lagging voter one failure ends reads, and resizing that voter helps" t_limit_full_voter

# commits_in SECONDS: prints how far node 2's commit index advances in that time.
commits_in() {
	local before
	before=$(raft_get g 2 commit)
	sleep "$1"
	echo $(($(raft_get g 2 commit) - before))
}

t_limit_slow_leader() {
	local i disk slow fast
	for i in 1 2 3; do part log$i $((4 * i)) 4; done
	RAFT_ET=1s RAFT_LOG=/dev/mapper/log%n cluster g 3 -s 4M RetainBytes=1M "Snapshots=$TMP/snap%n"
	until_true ctl 1 transfer g 1
	disk=$(the_disk)
	dmsetup load log1 --table "0 8192 delay $disk 8192 0 $disk 8192 200"
	dmsetup resume log1
	ns 2 "$RAFT_TOOLS/raft-bench" propose -g g -t 4 -s 64K -r 200 -T 60 &
	sleep 2
	slow=$(commits_in 3)
	ctl 1 transfer g
	fast=$(commits_in 2)
	((slow < 300 && fast >= 300)) || fail "$slow commits in 3 s before the transfer, and $fast in 2 s after it"
}
t "a leader with a slow disk sets the pace, and a transfer helps" t_limit_slow_leader

# narrow_leader: saturates leader 1's slow link, so that a leadership transfer fails. Sets $writers
# to the pids of the proposers.
narrow_leader() {
	writers=()
	create --log-size 8M
	joins 2
	joins 3
	ns 1 tc qdisc add dev eth0 root netem rate 2mbit limit 100
	for _ in {1..16}; do
		seq -f %016000g 100 | nsenter --net=/run/netns/n1 "$RAFT_TOOLS/raftctl" propose -q --batch 1 - &
		writers+=($!)
	done
	sleep 10
	refused 3 UNKNOWN ctl 1 transfer g
}

t_limit_narrow_pause() {
	narrow_leader
	kill -STOP "${writers[@]}"
	raft_level g 1 2 3
	ctl 1 transfer g
	shows 1 role follower
}
t "a transfer away from a narrow link works once the leader's writers pause" t_limit_narrow_pause

t_limit_narrow_down() {
	narrow_leader
	on 1 down g
	ctl 2 propose again
}
t "raftctl down moves the leadership away from a narrow link under load" t_limit_narrow_down

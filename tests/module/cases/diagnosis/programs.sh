# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154,SC2119 # $leader is set by cluster
# programs.sh - raftctl health --programs and --may-stop. tests/runbooks runs them under systemd.
# machine: um

# shellcheck source=tests/module/holders.sh
. "$TOP/tests/module/holders.sh"
# shellcheck source=tests/module/etcd.sh
. "$TOP/tests/module/etcd.sh"
# shellcheck source=tests/module/machines.sh
. "$TOP/tests/module/machines.sh"

may_stop() { passes "$1" --may-stop "${@:2}"; is "$(<"$TMP/health")" "g: may stop" "the answer of node $1"; }
quietly() { is "$(errors "$@")" "" "the warnings of $*"; }
only_warns() { succeeds_saying 'this machine has none' passes "$1" --programs; }

# two_servers OPTION...: node 1 has the service, node 2 is its standby, and node 3 has no keeper.
two_servers() {
	rm -rf /run/raft
	ip -n labbr link show br1 &>/dev/null || client_net_up
	ctl "$leader" transfer g 1
	hold 1 "$@"
	reports 1 running
	hold 2 "$@"
	sleep 1
	passes 2 --programs --timeout 30s
}

t_checks_service() {
	local i holder_line
	cluster g 3
	two_servers --check "test ! -e $TMP/broken.\$NODE"
	for i in 1 2 3; do quietly may_stop $i; done
	quietly passes 1 --programs
	only_warns 3
	! status_has 3 'full one day' || fail "the third node warns of a log that the kernel compacts"
	quietly ctl 1 lead g --status
	holder_line=$(ctl 1 lead g --status)

	touch "$TMP/broken.2"
	keeper_says 2 'not fit'
	sleep 4
	unhealthy 2 2 'UNFIT' --programs
	unhealthy 1 1 'NO STANDBY' --may-stop
	passes 1 --cluster
	for i in 2 3; do may_stop $i; done
	succeeds_saying 'no other node is fit' ctl 3 lead g --status
	is "$(<"$TMP/out")" "$holder_line" "the line for scripts"

	unhealthy 1 3 'SILENT' --may-stop --timeout 10s &
	sleep 2
	raft_down g 3
	rm "$TMP/broken.2"
	wait $!
	raft_up g 3
	may_stop 1

	kill "${keeper[2]}"
	unhealthy 2 2 'NO PROGRAM' --programs
	unhealthy 1 1 'NO STANDBY' --may-stop
	touch "$TMP/broken.1"
	reports 1 degraded
	refused 1 '^  state: degraded' ctl 1 lead g --status
}
t "a broken or stopped standby fails --programs, and keeps only the holder from stopping" t_checks_service 4

t_status_reads_no_disk() {
	local hook
	cluster g 3 Memory=64K
	hook=$(hooks 3)
	two_servers
	window_fill 1 other 300
	until_true at_least 3 window 2
	echo unread >"$hook"
	quietly status_has 3 'full one day'
}
t "the status of a node without the service does not read a shared log from the disk" t_status_reads_no_disk 4

t_checks_program() {
	cluster g 3
	two_servers --check 'test $NODE = 1' -- sleep infinity
	succeeds_saying 'only a move proves it' may_stop 1
	kill "${keeper[1]}"
	unhealthy 1 1 'NO SERVICE' --may-stop
}
t "a program's broken standby passes with a warning, and the advised move exposes it" t_checks_program 4

t_checks_crash_loop() {
	cluster g 3
	two_servers -- sleep infinity
	quietly passes 2 --programs
	succeeds_saying 'without --check' may_stop 2
	kill "${keeper[@]}"
	wait "${keeper[@]}" || :
	two_servers --check true -- sleep infinity
	quietly may_stop 2
}
t "--may-stop on a standby warns that a program without --check proves nothing" t_checks_crash_loop 4

t_checks_hook() {
	cluster g 3
	two_servers --pre-down true
	quietly may_stop 1
	kill "${keeper[@]}"
	wait "${keeper[@]}" || :
	two_servers --post-up 'test $NODE = 1'
	succeeds_saying 'program or hook, so only a move proves it' may_stop 1
	kill "${keeper[1]}"
	until_true state_is 1 degraded
	unhealthy 1 1 'NO SERVICE|NO STANDBY' --may-stop
}
t "a standby's broken --post-up passes with a warning, and the advised move exposes it" t_checks_hook 4

t_checks_addresses() {
	local check
	cluster g 3
	two_servers
	kill "${keeper[2]}"
	wait "${keeper[2]}" || :
	hold 2 --address 10.77.0.101/24%eth0
	for check in --programs --may-stop; do succeeds_saying 'other addresses here' passes 2 $check --timeout 30s; done
	quietly ctl 2 metrics
	quietly ctl 2 status g
	kill "${keeper[2]}"
	wait "${keeper[2]}" || :
	sleep 1
	quietly may_stop 2
	hold 2
	quietly passes 2 --programs --timeout 30s

	ip -n n4 address add 10.88.0.100/24 dev eth1
	RAFT_PATIENCE=200 keeper_says 1 'address conflict'
	for check in --programs --may-stop; do succeeds_saying 'another machine answers' passes 1 $check; done
}
t "both checks warn of a standby with other addresses, and of an address conflict" t_checks_addresses 4

t_checks_shared_group() {
	local i
	cluster g 3
	for i in 1 2 3; do ns $i "$RAFT_TOOLS/example-total" g & done
	two_servers
	kill "${keeper[2]}"
	succeeds_saying 'can pass for a standby' may_stop 1
	quietly passes 1 --programs
	quietly may_stop 3
}
t "the holder's --may-stop warns that a state machine can pass for a standby" t_checks_shared_group 4

replicas_are() { status_has "$1" "^  replicas $2\$" || fail "the replicas on node $1: $(cat "$TMP/page")"; }
# shared_with_etcd: all three nodes run raft-etcd, and nodes 1 and 2 a service too.
shared_with_etcd() { cluster g 3; daemons 1 2 3; two_servers; sleep 5; may_stop 1; }

t_checks_dead_replicas() {
	shared_with_etcd
	kill_daemon 2
	unhealthy 2 2 'NO PROGRAM' --programs
	is "$(metric 1 raft_state_machine_fit) $(metric 2 raft_state_machine_fit)" "1 0" "the metrics"
	sleep 20
	may_stop 1
	kill_daemon 3
	sleep 20
	unhealthy 1 1 'NO STANDBY' --may-stop
	replicas_are 1 'node 1 fit, node 2 no report, node 3 no report'
	quietly ctl 1 lead g --status
	daemons 2
	passes 2 --programs --timeout 2m
	may_stop 1
	is "$(metric 2 raft_state_machine_fit) $(n_starts)" "1 1" "the metric, and the starts of the service"
	kill_daemon 1
	kill_daemon 2
	sleep 20
	status_says 3 'no member has a working replica'
}
t "a keeper hides no dead replica from the checks, the status or the metric" t_checks_dead_replicas 4

t_checks_dead_before_start() {
	shared_with_etcd
	kill_daemon 2
	raft_down g 1
	kill_daemon 3
	raft_up g 1
	daemons 1
	hold 1
	sleep 20
	unhealthy 1 1 'NO STANDBY' --may-stop
	daemons 2
	may_stop 1 --timeout 1m
}
t "... nor one that has ended before this node started" t_checks_dead_before_start 4

t_checks_silent_replicas() {
	local i
	rm -rf /run/raft
	cluster g 3
	for i in 2 3; do probe $i replica g & done
	daemon 1
	sleep 20
	may_stop 1
	replicas_are 1 'node 1 fit, node 2 fit, node 3 fit'
}
t "a replica that has never compared itself is a standby" t_checks_silent_replicas

t_checks_replicas_fall_silent() {
	local i
	shared_with_etcd
	for i in 3 2 1; do
		kill_daemon $i
		probe $i replica g &
		sleep 2
	done
	sleep 20
	may_stop 1
	replicas_are 1 'node 1 fit, node 2 fit, node 3 fit'
}
t "... also if its predecessor did" t_checks_replicas_fall_silent 4

t_checks_other_user() {
	local check='health g --programs >/dev/null'
	rm -rf /run/raft
	three
	machine_exec 1 'exec raftctl lead g --address 10.77.0.100/24%eth0' &
	on 2 lead g --enable --address 10.77.0.100/24%eth0
	passes 1 --programs --timeout 1m
	chmod 700 "$TMP/node2/etc"
	chmod 644 /dev/raft
	install "$RAFT_TOOLS/raftctl" "$TMP"
	refused 1 'NO PROGRAM' on 2 health g --programs '>&2'
	succeeds_saying 'has none$' on 3 "$check"
	succeeds_saying 'a disabled one that only root can see' \
		on_machine 2 "setpriv --reuid 65534 --regid 65534 --clear-groups $TMP/raftctl $check"
}
t "--programs tells a user who is not root that it cannot see a disabled service" t_checks_other_user

t_checks_compacted() {
	cluster g 3 -s 1M
	two_servers --check "test ! -e $TMP/broken"
	until at_least 2 snapshot 1 && at_least 3 snapshot 1; do
		seq -f 'lead release line=9%0130g' 1000 | propose g 1 -q --batch 50
		sleep 1
	done
	reports 2 unknown
	succeeds_saying 'does not prove that raftctl lead runs' passes 2 --programs
	succeeds_saying 'does not prove that raftctl lead runs' may_stop 2
	quietly passes 1 --programs
	only_warns 3
	# The third machine is replaced, in a group that also has other commands.
	ctl 1 propose -g g other
	blank g 4
	member 1 add "$(where 4)"
	member 1 remove 3
	at_least 4 snapshot 1
	only_warns 4
	ctl 1 transfer g 2
	reports 4 running
	only_warns 4
}
t "compaction fails neither a standby nor the third machine, also after its replacement" t_checks_compacted 4

t_checks_restored() {
	local i
	rm -rf /run/raft
	create
	daemons 1
	call 1 kv/put '{"key":"key1"}'
	on 1 backup g "$TMP/backup"
	kill_daemon 1
	wipe 1
	on 1 restore g "$TMP/backup" >"$TMP/token"
	daemon 1
	passes 1 --programs --timeout 30s
	for i in 2 3; do joins $i; done
	unhealthy 2 2 'NO PROGRAM' --programs
	unhealthy 1 1 'NO STANDBY' --may-stop
	daemon 2
	quietly passes 2 --programs --timeout 30s
	may_stop 1
}
t "after a restore, a machine without raft-etcd fails --programs" t_checks_restored

t_checks_before_snapshot() {
	local i
	rm -rf /run/raft
	cluster g 3
	for i in 1 2; do ns $i "$RAFT_TOOLS/example-total" g & done
	is "$(total 1 5)" 5 "the total"
	sleep 5
	shows_now 3 snapshot 0
	unhealthy 3 3 'NO PROGRAM' --programs
	quietly passes 1 --programs
}
t "so does a machine without the group's state machine, before the first snapshot" t_checks_before_snapshot

t_checks_state_machine() {
	local i pid=()
	rm -rf /run/raft
	cluster g 2
	ctl "$leader" transfer g 1
	succeeds_saying 'fewer than three voters' passes 1 --programs
	unhealthy 1 1 'NEEDED' --may-stop --timeout 10m
	for i in 3 4; do blank g $i; done
	member 1 add-learner "$(where 4)"
	may_stop 4
	member 1 add-witness "$(where 3)"
	quietly may_stop 1
	for i in 1 2 4; do
		nsenter "--net=/run/netns/n$i" "$RAFT_TOOLS/example-total" g &
		pid[i]=$!
	done
	ctl 1 propose -g g 1
	for i in 1 2 3 4; do quietly passes $i --programs --may-stop; done
	kill -STOP "${pid[2]}"
	ctl 1 propose -g g 1
	unhealthy 2 2 'BEHIND' --programs
	kill -KILL "${pid[2]}"
	raft_down g 2
	raft_up g 2
	unhealthy 2 2 'NO PROGRAM' --programs
	unhealthy 1 1 'NO STANDBY' --may-stop
}
t "the checks with two voters, a witness, a learner, and a frozen or dead state machine" t_checks_state_machine 4

t_checks_snapshot() {
	rm -rf /run/raft
	cluster g 1
	echo state | snap 1 --file - --index "$(ctl 1 propose -g g a)"
	blank g 2
	member 1 add "$(where 2)"
	unhealthy 2 2 'NO PROGRAM' --programs
}
t "a snapshot with data shows that a new node lacks its state machine" t_checks_snapshot 2

# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# create.sh - raftctl create, token, and join with a token.
# machine: um

# shellcheck source=tests/module/machines.sh
. "$TOP/tests/module/machines.sh"

t_create_reboot() {
	create
	is "$(stat -c %a "$TMP/node1/etc/g.key")" 600 "the mode of the key file"
	stop 1
	boot 1
	ctl 1 propose one
	on 1 token g >"$TMP/again"
	grep -qFf "$TMP/again" "$TMP/token" || fail "token prints another token than create"
	on 2 join g 10.77.0.1 "<$TMP/again"
	via=10.77.0.2 joins 3
	stop 1 2 3
	boot 1 2 3
	ctl 3 propose two
	has_log 2 "one two"
	members_are 1 "1 voter 2 voter 3 voter"
	isnt "$(ctl 3 show g keys)" none "the key"
}
t "create and join survive a reboot of the first node alone, and of all three" t_create_reboot

t_join_replace() {
	three
	ctl 1 propose one
	refused 1 'node 3 is still running' joins 4 --replace 3
	refused 1 'node 1 is still running' joins 4 --replace 1
	refused 1 'no node 33 to replace' joins 4 --replace 33
	untouched 4
	pull 1
	via=10.77.0.2 joins 4 --replace 1
	via=10.77.0.2 joins 4 --replace 1
	members_are 2 "2 voter 3 voter 4 voter"
	# The replacement has the address of the dead machine.
	stop 3
	rm -r "$TMP/node3"
	via=10.77.0.4 joins 3 --replace 3
	members_are 2 "2 voter 4 voter 5 voter"
	has_log 3 one
	# The replaced machine returns after the leader has stopped announcing its removal.
	sleep 11
	mend 1
	via=10.77.0.2 refused 1 'node 1 was removed' joins 1
}
t "join --replace replaces a dead leader or follower, but no running node" t_join_replace 4

t_join_wiped() {
	local i
	three
	ctl 1 propose one
	stop 1 2 3
	rm "$TMP"/node1/lib/*
	on 1 up g
	refused 5 . ctl 1 wait-leader g --timeout 20s
	boot 2 3
	on 1 join g 10.77.0.2
	has_log 1 one
	stop 3
	rm -r "$TMP/node3"
	joins 3
	members_are 3 "1 voter 2 voter 3 voter"
	stop 1 2 3
	rm "$TMP"/node?/lib/*
	for i in 1 2 3; do on $i up g; done
	refused 1 'only raftctl restore or raftctl create' joins 2
	refused 5 . ctl 1 wait-leader g --timeout 20s
}
t "a wiped machine waits or joins, and never begins a group" t_join_wiped

t_join_roles() {
	create
	ctl 1 set g RetainEntries=500 ElectionTimeout=2s
	joins 2 --witness
	refused 1 'more witnesses than half' joins 3 --witness
	untouched 3
	via=10.77.0.2 joins 3 --learner
	joins 3
	members_are 1 "1 voter 2 witness 3 learner"
	is "$(ctl 3 showconf g | grep -E '^(LogSize|ElectionTimeout|RetainEntries)' | xargs)" \
		"LogSize = 1048576 ElectionTimeout = 2000ms RetainEntries = 500" "the inherited settings"
	joins 4
	refused 1 'has another role' joins 4 --witness
	stop 4
	rm "$TMP"/node4/lib/*
	refused 1 'has another role' joins 4 --witness
	[ ! -e "$TMP/node4/lib/g.log" ] || fail "the refused join has left a log"
	joins 4
	stop 2
	rm -r "$TMP/node2"
	refused 1 'node 2 is a witness: add --witness' joins 2 --replace 2
	joins 2 --replace 2 --witness
	members_are 1 "1 voter 3 learner 4 voter 5 witness"
}
t "join as a witness or a learner, with the leader's settings" t_join_roles 4

t_join_together() {
	local i pids=()
	create
	# Delay the leader's replies, so that it offers the same node id to all three machines.
	ns 1 tc qdisc add dev eth0 root netem delay 100ms
	for i in 2 3 4; do
		joins $i 2>"$TMP/said.$i" &
		pids+=($!)
	done
	all_succeed "${pids[@]}"
	grep -q 'another machine has just become node 2' "$TMP"/said.* || fail "there was no conflict"
	stop 1 2 3 4
	boot 1 2 3 4
	for i in 2 3 4; do members_are $i "1 voter 2 voter 3 voter 4 voter"; done
}
t "machines that join at the same time get different ids" t_join_together 4

t_join_new_id() {
	local id
	create
	for id in 2 3 4; do
		joins 2 --learner
		members_are 1 "1 voter $id learner"
		ctl 1 member remove g $id
		ctl 1 member address g 1=10.77.0.1:7000
		[ $id = 2 ] || ctl 1 snapshot g --empty
		stop 1 2
		rm -r "$TMP/node2"
		boot 1
	done
}
t "a removed node's id is not reused after a reboot or a snapshot" t_join_new_id 2

t_join_fails() {
	create
	on 3 create g --log-size 1M >"$TMP/other"
	refused 2 'stdin: no token found' on 2 join g 10.77.0.1
	sed 's/raft1-..../raft1-AAAA/' "$TMP/token" >"$TMP/mistyped"
	refused 2 'incomplete or mistyped' joins 2 --token-file "$TMP/mistyped"
	refused 2 'use --token-file' on 2 join g "$(tail -n 1 "$TMP/token")"
	refused 5 'no answer from 10.77.0.1:7000.* the token belongs' joins 2 --token-file "$TMP/other"
	via=nobody.invalid refused 2 'cannot resolve' joins 2
	refused 2 'not an address of this machine' joins 2 --address 10.77.0.9
	refused 1 'another machine is node 1' joins 2 --node 1
	refused 1 'space|room' joins 2 --log-size 900G
	ctl 1 set g Join=off
	refused 1 'Join = off' joins 2
	ctl 1 set g Join=on
	untouched 2
	refused 2 'the token is for another group' joins 3
	echo precious >"$TMP/node2/lib/g.log"
	refused 1 'g.log already exists' joins 2
	is "$(cat "$TMP"/node2/*/*)" precious "the files"
	members_are 1 "1 voter"
	rm "$TMP/node2/lib/g.log"
	joins 2
	stop 2 3
	rm -r "$TMP/node3"
	sleep 3
	refused 5 'no leader' joins 3 --replace 2 --timeout 3s
	untouched 3
}
t "a join that fails says why, and leaves nothing behind" t_join_fails

t_join_repeated() {
	create
	queries_only 2
	refused 5 'repeat the command' joins 2 --timeout 2s
	stop 2
	joins 3
	ns 2 nft flush ruleset
	joins 2
	members_are 2 "1 voter 2 voter 3 voter"
	is "$(raft_get g 2 node)" 3 "the id, after the first one was taken"
}
t "a join that timed out continues after a reboot, even if its id was taken" t_join_repeated

# killed N I ARGUMENT...: runs raftctl on machine I, and kills it at its Nth fsync or ioctl call.
# Returns 1 if raftctl finishes before that call.
killed() {
	local status=0
	on_machine "$2" "KILL_AT=$1 LD_PRELOAD=$RAFT_TOOLS/module-kill.so exec raftctl ${*:3}" >/dev/null 2>&1 || status=$?
	[ $status = 137 ] || { is $status 0 "raftctl $3"; return 1; }
}
t_create_killed() {
	local n=1 reboot acknowledged written=0
	while :; do
		for reboot in : stop; do
			killed $n 1 create g --log-size 1M --force || break 2
			acknowledged=
			if ctl 1 propose -g g early 2>/dev/null; then
				acknowledged="early " written=$((written + 1))
				$reboot 1
			fi
			create
			grep -q raft1- "$TMP/token" || fail "no token after step $n"
			[ ! -e "$TMP/node1/etc/g.creating" ] || fail "the draft is left after step $n"
			stop 1
			boot 1
			ctl 1 propose one
			has_log 1 "${acknowledged}one"
			wipe 1
			[ -n "$acknowledged" ] || break
		done
		n=$((n + 1))
	done
	[[ $n -gt 10 && $written -gt 4 ]] || fail "only $n steps, and $written with a running group"
}
t "create, killed at any step, is finished by a repeat that keeps all commands" t_create_killed 1

t_join_killed() {
	local n=1
	create
	while killed $n 2 join g 10.77.0.1 --token-file "$TMP/token"; do
		joins 2
		members_are 2 "1 voter $((n + 1)) voter"
		ctl 1 member remove g $((n + 1))
		stop 2
		rm -r "$TMP/node2"
		n=$((n + 1))
	done
	[ $n -gt 10 ] || fail "only $n steps"
}
t "join, killed at any step, can be repeated" t_join_killed 2

t_create_refused() {
	refused 2 'invalid group name' on 1 create ../g
	refused 1 'space|room' create --log-size 900G
	untouched 1
	create
	ctl 1 propose one
	refused 1 'g.conf already exists' create
	mv "$TMP/node1/etc/g.conf" "$TMP/"
	refused 1 'already running' create
	stop 1
	refused 1 'g.log already exists' create
	# An interrupted create leaves its draft configuration in g.creating. A draft with another
	# group id must not make the next create delete the existing log.
	sed 's/^Id = .*/Id = 7/' "$TMP/g.conf" >"$TMP/node1/etc/g.creating"
	refused 1 'g.log already exists' create
	mv "$TMP/g.conf" "$TMP/node1/etc/"
	boot 1
	has_log 1 one
}
t "create never overwrites a group" t_create_refused 1

t_create_addresses() {
	ip -n n1 addr add 10.78.0.1/24 dev eth0
	refused 2 'several addresses and no default route' create
	ip -n n1 route add default via 10.78.0.9
	on 1 create routed --log-size 1M >"$TMP/out"
	grep -q 'raftctl join routed 10.78.0.1$' "$TMP/out" || fail "$(cat "$TMP/out")"
	create --address '\[fd77::1]:7001'
	printf '%s first\n' fd77::99 fd77::1 10.77.0.1 >>/etc/hosts
	via=first joins 2
	via=fd77::1 joins 3 --address '\[fd77::3]:7003'
	is "$(ctl 1 member list g | cut -f3 | xargs)" "[fd77::1]:7001 [fd77::2]:7001 [fd77::3]:7003" "the addresses"
	# Create and join a second group on the same port.
	on 1 create second --log-size 1M --address 10.77.0.1:7001 >"$TMP/second"
	on 2 join second first:7001 "<$TMP/second"
}
t "addresses: the default route, IPv6, other ports, and a host name" t_create_addresses

t_join_common_file() {
	cluster g 3 -s 1M
	on_machine 4 "cp $RAFT_DIR/g.conf /etc/raft/"
	refused 1 'space|room' on 4 join g 10.77.0.2 --log-size 900G
	cmp "$RAFT_DIR/g.conf" "$TMP/node4/etc/g.conf"
	on 4 join g 10.77.0.2
	stop 4
	boot 4
	ctl 1 token "$RAFT_DIR/g.conf" >"$TMP/token"
	joins 5
	members_are 4 "1 voter 2 voter 3 voter 4 voter 5 voter"

	succeeds_saying 'Delete it, and set Node = 1 and Listen = 10.77.0.1:7000' ctl 1 sync "$RAFT_DIR/g.conf"
	sed '/^\[Peer/,$d; s/^\[Group.*/&\nNode = 1\nListen = 10.77.0.1:7000/' "$RAFT_DIR/g.conf" >"$TMP/g.conf"
	is "$(output ctl 1 sync "$TMP/g.conf" 2>&1)" "" "sync, after following the advice"
	stop 1
	ctl 1 up "$TMP/g.conf"
	ctl 1 propose one
}
t "a hand-written group grows by its common file or by a token" t_join_common_file 5

t_join_recovered() {
	three
	ctl 2 propose one
	stop 1 2 3
	on_machine 2 'raftctl recover g --yes-i-lost-the-majority >/etc/raft/new; mv /etc/raft/{new,g.conf}; raftctl up g'
	on 2 token g >"$TMP/token"
	rm -r "$TMP/node1"
	via=10.77.0.2 joins 1
	has_log 1 one
	members_are 1 "2 voter 4 voter"
}
t "a created group is recovered, and joined again" t_join_recovered

t_join_terminal() {
	create --log-size 8M
	head -c 1M /dev/zero | ctl 1 snapshot g --file - --index 2
	window_text entry 1000 | propose g 1 -q --batch 64
	ns 1 tc qdisc add dev eth0 root netem rate 4mbit
	on_machine 2 "{ sleep 2; tail -n 1 $TMP/token; sleep 30; } |
		TERM=xterm script -qec 'raftctl join g 10.77.0.1' /dev/null" >"$TMP/screen"
	tr '\r\n' '  ' <"$TMP/screen" | grep -qE 'Token: .*receiving the snapshot.*%.*receiving the log.*%.*Joined' ||
		fail "$(cat "$TMP/screen")"
	! grep raft1- "$TMP/screen" || fail "the token is on the screen"
}
t "on a terminal, join asks for the token and shows its progress" t_join_terminal 2

# replacement_stalls: node 3 is dead, and machine 4 drops the packets that it needs to catch up.
replacement_stalls() {
	three
	head -c 50000 /dev/zero | ctl 1 propose -g g -q --stdin
	until_true ctl 1 transfer g 1
	stop 3
	ns 4 nft 'table inet t { chain in { type filter hook input priority -1; udp length > 1200 drop; }; }'
}

t_join_replace_stalls() {
	replacement_stalls
	refused 1 . joins 4 --replace 3
	tail -n 1 "$TMP/err" | grep 'node 3 stays removed, .* Mend the cause, and repeat the command'
	members_are 1 '1 voter 2 voter'
	untouched 4
	ns 4 nft delete table inet t
	joins 4 --replace 3
	is "$(ctl 1 member list g | grep -c voter)" 3 "the number of voters"
	# A replacement that is refused has removed nobody, and does not say so.
	refused 1 'still running' joins 5 --replace 2
	is "$(matching removed cat "$TMP/err")" "" "the report of a removal"
}
t "a failed replacement says that the dead node stays removed, and can be repeated" t_join_replace_stalls 5

t_join_replace_times_out() {
	replacement_stalls
	refused 5 'it may become one' joins 4 --replace 3 --timeout 10s
	tail -n 1 "$TMP/err" | grep 'node 3 stays removed, .* until this machine has joined$'
	ns 4 nft delete table inet t
	until_true eval "ctl 1 member list g | grep '^4.voter'"
}
t "... but one that times out reports no failure, because it may complete by itself" t_join_replace_times_out 4

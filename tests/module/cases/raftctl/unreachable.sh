# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $count is set by lib.sh
# unreachable.sh - a join that cannot succeed must exit with the reason, and must not leave a
# membership change pending in the group.
# machine: um

# shellcheck source=tests/module/machines.sh
. "$TOP/tests/module/machines.sh"

PRIVATE=192.168.1.4

private_address() { ip -n "n$1" addr add $PRIVATE/32 dev lo; }
is_joining() { ctl 1 member list g | grep -q joining; }
attempts_are() { is "$(klog_since "$count" | grep -c 'was not let in')" "$1" "failed attempts"; }

t_join_given_up() {
	create
	private_address 2
	refused 1 "cannot reach this node at $PRIVATE:7000, and sees this machine as 10.77.0.2" joins 2 --address $PRIVATE
	grep 'given up: the new node did not catch up' "$TMP/err"
	attempts_are 1
	untouched 2
	members_are 1 "1 voter"
	# The leader sets no deadline for a learner to catch up, so raftctl must detect the stall.
	refused 1 'makes no progress' joins 2 --address $PRIVATE --learner
	untouched 2
	members_are 1 "1 voter"
	# After an attempt times out, a retry may use another address.
	refused 5 'repeat the command' joins 2 --address $PRIVATE --timeout 3s
	member 1 abort
	joins 2 --address 10.77.0.2
	members_are 1 "1 voter 5 voter"
}
t "a join at an unreachable address ends, and names both addresses" t_join_given_up 2

t_join_aborted() {
	local pid lose
	create
	private_address 2
	for lose in : pull; do
		refused 1 'taken back by an operator' joins 2 --address $PRIVATE &
		pid=$!
		until_true is_joining
		sleep 18
		$lose 2
		member 1 abort
		mend 2
		wait $pid
		untouched 2
		members_are 1 "1 voter"
	done
	attempts_are 2
}
t "member abort ends a join, even if the answer is lost" t_join_aborted 2

t_join_leader_dies() {
	local pid
	three
	queries_only 4
	via=10.77.0.2 joins 4 --timeout 50s &
	pid=$!
	until_true ctl 4 status g >/dev/null 2>&1
	stop 1
	ns 4 nft flush ruleset
	wait $pid
	members_are 4 "1 voter 2 voter 3 voter 4 voter"
}
t "a join turns to the next leader" t_join_leader_dies 4

t_join_same_address() {
	private_address 1
	private_address 2
	create --address $PRIVATE
	refused 1 "node 1 has the address $PRIVATE:7000, which is also this machine's" joins 2
	refused 1 'raftctl renumber g 1=10.77.0.1:7000' joins 2 --address 10.77.0.2
	untouched 2
	on 1 renumber g 1=10.77.0.1:7000
	until_true on 1 member list g "| grep 10.77.0.1"
	[[ $(ctl 1 status g) != *MOVED* ]] || fail "the status advises moving back"
	joins 2
	joins 1 | grep 'node 1 .* at 10.77.0.1:7000'
	refused 1 'already node 1' on 1 join other 10.77.0.1 "<$TMP/token"
}
t "join does not take the id of a leader whose address every machine has" t_join_same_address 2

t_join_old_log() {
	three
	stop 3
	cp "$TMP/node3/lib/g.log" "$TMP/old"
	boot 3
	stop 3
	cp "$TMP/old" "$TMP/node3/lib/g.log"
	refused 1 'is an old log' joins 3
	refused 4 . ctl 3 status g
}
t "join does not start a log that has forgotten votes and entries" t_join_old_log

t_join_replace_fails() {
	create
	joins 2 --witness
	joins 3
	stop 3
	private_address 4
	refused 1 'space|room' joins 4 --replace 3 --log-size 900G
	refused 1 'more witnesses' joins 4 --replace 3 --witness
	refused 5 'check --address' joins 4 --replace 3 --address $PRIVATE
	untouched 4
	members_are 1 "1 voter 2 witness 3 voter"
	rm "$TMP"/node3/lib/*
	refused 1 'no node 33' joins 3 --replace 33
	stopped 3
	[ ! -e "$TMP/node3/lib/g.log" ] || fail "the new log is left"
	wipe 3
	joins 3 --replace 3 --node 3
	members_are 3 "1 voter 2 witness 3 voter"
}
t "join --replace removes no node if the new one cannot follow" t_join_replace_fails 4

# on_small_disk I KIB ARGUMENT...: runs raftctl on machine I, with /etc/raft and /var/lib/raft on
# one file system of KIB KiB. If raftctl fails, it must leave that file system empty.
on_small_disk() {
	on_machine "$1" "mount -t tmpfs -o size=$2k tmpfs /etc/raft; mount --bind /etc/raft /var/lib/raft
		raftctl ${*:3} || { status=\$?; ! ls -A /etc/raft | grep . >&2 || exit 99; exit \$status; }"
}
t_setup_full_disk() {
	local kib
	for kib in 4 8 1032; do
		refused 1 'space|room' on_small_disk 1 $kib create g --log-size 1M
		stopped 1
	done
	create
	ns 1 tc qdisc add dev eth0 root netem delay 20ms
	head -c 128K /dev/urandom | ctl 1 snapshot g --file - --index "$(ctl 1 propose one)" --keep 0
	for kib in 4 8 1100; do
		refused 1 'space|room' on_small_disk 2 $kib join g 10.77.0.1 "<$TMP/token"
		stopped 2
		members_are 1 "1 voter"
	done
}
t "create and join leave nothing behind, whichever file fills the disk" t_setup_full_disk 2

# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# rollback.sh - nodes that go back to a VM snapshot with memory, or are cloned from one.
# machine: um
#
# Two starts from one copy of the files stand in for the snapshot. If the clock shows the same past
# date at both starts, they get the same incarnation, and so issue the same serials.

# shellcheck source=tests/module/machines.sh
. "$TOP/tests/module/machines.sh"

# raft_incarnation_at() counts the clock in steps of 65 us. A step begins at this date, and a start
# reads the simulated clock in the middle of the next step.
SNAPSHOT_DATE=$((1 << 30))

boot_in_the_past() {
	local now=$EPOCHSECONDS
	date -s @$SNAPSHOT_DATE >/dev/null
	boot "$1"
	date -s "@$now" >/dev/null
}
save() {
	local i
	stop "$@"
	for i; do
		cp -a "$TMP/node$i" "$TMP/saved$i"
		boot_in_the_past "$i"
		raft_get g "$i" incarnation >"$TMP/saved$i/incarnation"
	done
}
resume() {
	local i
	for i; do
		boot_in_the_past "$i"
		is "$(raft_get g "$i" incarnation)" "$(<"$TMP/node$i/incarnation")" "the incarnation of machine $i"
	done
}
put_back() { rm -rf "$TMP/node${2:-$1}"; cp -a "$TMP/saved$1" "$TMP/node${2:-$1}"; }
# The peers' replay windows would hold the node's packets back for as long as it had run.
restart() { stop "$@"; boot "$@"; }

log_of() { find "$TMP/node$1" -name g.log; }
is_marked() { "$RAFT_TOOLS/raftdump" --check "$(log_of "$1")" >"$TMP/dump" 2>&1 || true; grep -q '^rolled back or cloned' "$TMP/dump"; }

# The mark must reach the disk without a clean stop.
stays_stopped() {
	until_true is_marked "$1" || fail "raftdump says: $(<"$TMP/dump")"
	stop "$1"
	"$RAFT_TOOLS/raftdump" --json "$(log_of "$1")" | grep '"rolled_back": *true' >/dev/null
	succeeds_saying 'stays FAILED.*vm-snapshot.rst' boot "$1"
	restart "$1"
	status_says "$1" 'FAILED .invariant: rolled back'
	! ctl "$1" tail g --no-follow --local || fail "the marked log is served"
	! ctl "$1" backup g "$TMP/marked" --local || fail "the marked log is backed up"
}

stops_itself() {
	refused 3 UNKNOWN ctl "$1" propose --timeout 60s new
	shows "$1" failed invariant
	status_says "$1" 'FAILED .*rolled back or cloned.*runbooks/vm-snapshot.rst'
	klog_gets 'was rolled back or cloned while it ran'
	unhealthy "$1" "$1" 'FAILED'
	stays_stopped "$1"
}

# Node 3 goes back to before its own command "old".
roll_back_third() {
	save 3
	ctl 3 propose old
	stop 3
	put_back 3
	restart 1 2
	resume 3
}

t_rollback() {
	three
	roll_back_third
	stops_itself 3
	has_log 1 old
	on 3 leave g --force
	joins 3 --replace 3
	has_log 3 old
}
t "a rolled-back node stops instead of acknowledging a forgotten command, and joins again" t_rollback

t_rollback_snapshot() {
	local i
	three
	save 3
	lines old 2 | propose g 3
	raft_level g 1 2 3
	stop 3
	for i in 1 2; do snap $i --empty; done
	put_back 3
	restart 1 2
	resume 3
	stops_itself 3
	stop 3
	rm "$(dirname "$(log_of 3)")"/g.{log,snap.?}
	on 3 up g
	passes 3 --timeout 60s
	ctl 3 propose again
}
t "so does a node that gets its forgotten commands in a snapshot, and a new log ends the stop" t_rollback_snapshot

t_rollback_last_log() {
	three
	ctl 3 propose kept
	roll_back_third
	stops_itself 3
	stop 1 2 3
	! is_marked 1 || fail "a sound log is marked"
	succeeds_saying 'its commands may be wrong' on 3 recover g --create --yes-i-lost-the-majority
	ctl 3 propose again
	[[ $(raft_log g 3 | xargs) == kept*again ]] || fail "the log: $(raft_log g 3)"
	! is_marked 3 || fail "the recovered log is marked"
}
t "if only a marked log is left, recover warns and works" t_rollback_last_log

t_rollback_backup() {
	three
	ctl 3 propose kept
	roll_back_third
	shows 3 failed invariant
	ctl 3 backup g "$TMP/evidence" --local
	"$RAFT_TOOLS/raftdump" "$TMP/evidence" | grep 'command from 3: kept'
}
t "until its restart, such a node gives a local backup, to compare diverged logs" t_rollback_backup

t_rollback_second_group() {
	three
	snap 3 --empty
	ctl 3 propose kept
	roll_back_third
	on 3 create h --force --log-size 1M
	stays_stopped 3
}
t "up reports the mark while another group runs" t_rollback_second_group

t_rollback_two() {
	create --force
	joins 2
	save 2
	ctl 2 propose old
	stop 2
	put_back 2
	restart 1
	resume 2
	stops_itself 2
	stop 1 2
	on 1 recover g --create --yes-i-lost-the-majority >"$TMP/token"
	on 2 leave g --force
	joins 2
	has_log 2 old
}
t "in a group of two, that stop costs the quorum, and the other node recovers every command" t_rollback_two 2

t_rollback_all() {
	local i
	three
	save 1 2 3
	for i in 1 2 3; do ctl $i propose old; done
	stop 1 2 3
	for i in 1 2 3; do put_back $i; done
	resume 1 2 3
	for i in 1 2 3; do ctl $i propose "new$i"; done
	for i in 1 2 3; do has_log $i "new1 new2 new3"; done
}
t "nodes that all go back to the same moment have no proof, and go on together" t_rollback_all

t_rollback_clone() {
	local mac
	three
	pull 3
	save 3
	put_back 3 4
	mac=$(<"$RAFT_SYSFS/3/class/net/eth0/address")
	ip -n n4 -batch - <<<"address flush dev eth0"$'\n'"link set eth0 address $mac"$'\n'"address add 10.77.0.3/24 dev eth0"
	resume 4
	ctl 4 propose --timeout 60s cloned
	# The switch now delivers the address's packets to the original, while the clone keeps running.
	pull 4
	restart 1 2
	mend 3
	stops_itself 3
	has_log 1 cloned
	on 3 leave g --force
	joins 3 --replace 3
	has_log 3 cloned
}
t "of two live copies of a node, the one that sees the other's command stops, and joins again" t_rollback_clone 4

t_founder_same_term() {
	create --force
	cp -a "$TMP/node1" "$TMP/saved1"
	joins 2
	joins 3
	ctl 1 transfer g 2
	raft_level g 1 2 3
	stop 1
	put_back 1
	pull 1
	boot 1
	shows 1 role leader
	shows 1 term "$(raft_get g 2 term)"
	mend 1
	shows 1 alarm diverged
	shows 2 alarm diverged
}
t "a founder that goes back to before the joins leads in the group's term, and both leaders alarm" t_founder_same_term

t_nonlocal_bind() {
	local i
	for i in 1 2; do ns $i sh -c 'echo 1 >/proc/sys/net/ipv4/ip_nonlocal_bind'; done
	create --force 2>"$TMP/err"
	! grep nonlocal "$TMP/err" || fail "a warning about the machine's own address"
	cp -a "$TMP/node1" "$TMP/node2"
	succeeds_saying 'no interface has 10.77.0.1:7000.*ip_nonlocal_bind' boot 2
	wipe 2
	succeeds_saying 'no interface has 10.77.0.22:7000' on 2 create g --force --log-size 1M --address 10.77.0.22
}
t "up and create warn of a copy or a typo that ip_nonlocal_bind lets through" t_nonlocal_bind 2

# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# binding.sh - tests how an open /dev/raft binds to a group: programs that attach late, that do not
# name their group, or that keep running after the group stops.
# machine: um

t_pollers_wake() {
	host_up a
	host_ctl down a
	"$TOP/tests/module/progs/device.py" pollers "$RAFT_DIR/a.conf"
}
t "epoll wakes for a file that was attached later, and for sysfs when the group stops" t_pollers_wake 1

no_warning() { ! status_has 1 'without naming' || fail "a warning $1"; }

t_unnamed() {
	local named unnamed
	cluster g 1
	raft_conf other 1 -s 1M
	nsenter --net=/run/netns/n1 "$RAFT_TOOLS/raftctl" tail g >"$TMP/tail" &
	named=$!
	ctl 1 propose 1
	until_true test -s "$TMP/tail"
	raft_up other 1
	no_warning "for a named program"
	! { grep 'without naming' "$RAFT_DIR/up.err" || klog_has 'without naming'; } || fail "the start warns"
	raft_down other 1

	nsenter --net=/run/netns/n1 "$RAFT_TOOLS/example-total" &
	unnamed=$!
	is "$(total 1 1)" 2 "the total"
	no_warning "beside no other group"
	succeeds_saying 'g: warning: .*without naming it.*/dev/raft-NAME/log' on_machine 1 'raftctl create second --log-size 1M --force'
	klog_gets 'g: a program uses this group without naming it'
	status_says 1 'WARNING  a program uses this group without naming it'
	is "$(grep -oh '[a-z-]* (pid.*' "$TMP/err" "$TMP/page" | uniq -c | xargs)" "2 example-total (pid $unnamed)" "the programs"
	raft_down second 1
	no_warning "after the other group's stop"
	raft_up other 1
	grep 'without naming' "$RAFT_DIR/up.err"
	kill $unnamed $named
	wait $unnamed || :
	no_warning "after the program's end"

	raft_down other 1
	ns 1 bash -ec "exec 3>/dev/raft; echo 1 >&3; cd $RAFT_TOOLS
		./raftctl up $RAFT_DIR/other.conf --node 1; ./raftctl down g; echo switched >/dev/raft"
	is "$(raft_log other 1)" switched "the log of a script that switches groups on purpose"
}
t "a program that named no group is reported beside a second group, and not refused" t_unnamed 1

polled_with() {
	ns 1 python3 -Sc "import os, select
p = select.poll(); p.register(os.open('/dev/raft', os.O_RDWR), $1); p.poll()"
}

t_default_poll() {
	cluster g 1
	ctl 1 propose x
	polled_with ''
	refused 1 'polled for POLLPRI' ctl 1 set g RetainEntries=20
	snap 1 --empty --force
	polled_with select.POLLOUT
	ctl 1 set g RetainEntries=20
}
t "Python's default poll mask bars retention, and the refusal says so" t_default_poll 1

removed_as() { [ "$(sed -n '/^ACTION=remove/,/^SEQNUM/s/RAFT_ROLE=//p' "$TMP/uevents" | xargs)" = "$1" ]; }

t_last_uevents() {
	cluster g 1 -s 1M
	probe 1 uevents >"$TMP/uevents" &
	sleep 0.5
	head -c 600K /dev/zero | ctl 1 propose -g g --stdin
	until_true grep -q EVENT=snapshot "$TMP/uevents" || fail "no uevent requests a snapshot"
	snap 1 --empty
	shows 1 snapshot_wanted no
	sleep 1
	raft_down g 1
	until_true removed_as follower || fail "the roles: $(grep -E 'ACTION|ROLE' "$TMP/uevents" | xargs)"
	is "$(grep -c EVENT=snapshot "$TMP/uevents")" 1 "the uevents of one snapshot request"
}
t "a cleared snapshot request has no uevent, and a leader is removed as a follower" t_last_uevents 1

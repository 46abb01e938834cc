# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# leave.sh - raftctl leave stops the services that use the node, and disables their systemd units.
# machine: um

# shellcheck source=tests/module/units.sh
. "$TOP/tests/module/units.sh"

REMINDER='stay disabled.*raft-lead@demo, raft-etcd@demo, raft-backup@demo.timer'

is_member() { is "$(raft_get demo "$1" removed)" no "whether node $1 is removed"; }
no_unit_remains() {
	is "$(output at "$1" 'systemctl list-units -q --plain "raft*@*"; find /etc/systemd/system -type l -name "raft*"')" "" "units"
}

t_unit_leave() {
	local i
	# This service needs 40 s to stop. That is longer than the next leader would wait before
	# starting its own instance.
	cat >"$TMP/service" <<-EOF
		trap 'sleep 40; echo stop \$1 >>$TMP/events; exit' TERM
		echo start \$1 >>$TMP/events
		sleep infinity & wait
	EOF
	demo 2
	for i in 1 2; do at $i "raftctl lead demo --enable -- /bin/sh $TMP/service $i"; done
	until_true test -s "$TMP/events"
	at 1 'systemctl enable --now raft-etcd@demo raft-backup@demo.timer; raftctl leave demo' >"$TMP/left"
	until_true grep -q 'start 2' "$TMP/events"
	is "$(xargs <"$TMP/events")" "start 1 stop 1 start 2" "the service's events"
	no_unit_remains 1
	succeeds_saying "$REMINDER" systemd_on 1 'raftctl join demo 10.77.0.2' <"$TMP/token"
	unit_is 1 inactive raft-lead@demo
	at 1 'raftctl join demo 10.77.0.2' <"$TMP/token" 2>"$TMP/err"
	! grep "$REMINDER" "$TMP/err" || fail "a member is reminded again"
	at 1 "$(grep -o 'systemctl enable.*' "$TMP/left")"
	is "$(at 1 'systemctl is-active raft{,-lead,-etcd}@demo raft-backup@demo.timer' | uniq)" active "the units"
	at 1 "raftctl backup demo $TMP/backup; raftctl leave demo"
	succeeds_saying "$REMINDER" systemd_on 1 "raftctl restore demo $TMP/backup --force"
	unit_is 1 inactive raft-backup@demo.timer
}
t "leave stops the service before the removal, and its units come back as it says" t_unit_leave 2

t_unit_leave_reminds() {
	demo 1
	at 1 "raftctl backup demo $TMP/backup; raftctl leave demo --force"
	at 1 "raftctl restore demo $TMP/backup" 2>"$TMP/err"
	is "$(matching disabled cat "$TMP/err")" "" "the reminder of a group without further units"
	at 1 'systemctl enable raft-etcd@demo; raftctl leave demo --force'
	restart_machine 1
	succeeds_saying 'stay disabled.*you use: raft-etcd@demo$' systemd_on 1 "raftctl restore demo $TMP/backup"
}
t "a restore reminds only of the units that leave has disabled, also after a reboot" t_unit_leave_reminds 1

t_unit_leave_refused() {
	demo 2
	at 1 'raftctl lead demo --enable -- /bin/sleep infinity; systemctl start raft-etcd@demo'
	refused 3 UNKNOWN ctl 1 member add demo 9=10.77.0.9:7000 --timeout 1s
	refused 137 '' systemd_on 1 'timeout -s KILL 5 raftctl leave demo; exit'
	unit_is 1 inactive raft-lead@demo
	refused 1 'under way' systemd_on 1 'raftctl leave demo'
	unit_gets 1 active raft-lead@demo
	unit_gets 1 active raft-etcd@demo
	ctl 1 member abort demo
	at 1 'systemctl stop raft-lead@demo; systemd-run -u own raftctl lead demo --saved; sleep 1'
	refused 1 'outside the unit' systemd_on 1 'raftctl leave demo'
	refused 1 'outside the unit' systemd_on 1 'raftctl leave demo --force'
	unit_is 1 inactive raft-lead@demo
	is_member 1
	at 1 'systemctl stop own raft@demo; rm /var/lib/raft/demo.log; ! systemctl start raft@demo'
	at 1 '! systemctl start raft-backup@demo; raftctl leave demo --force; test ! -e /run/raft/demo.backup-failed'
	no_unit_remains 1
	restart_machine 1
	sleep 5
	no_unit_remains 1
}
t "a refusal restarts the services, also after a kill; a keeper outside its unit is refused" t_unit_leave_refused 2

t_unit_leave_stuck() {
	local keeper
	part db 0 1
	trap 'dmsetup resume db' EXIT
	dmsetup suspend --noflush --nolockfs db
	demo 2
	unit_file 1 raft-lead@demo.service.d/own.conf '[Service]' TimeoutStopSec=3
	at 1 'raftctl lead demo --enable --check false --start 1s -- /bin/dd if=/dev/mapper/db of=/dev/null bs=4k iflag=direct'
	sleep 20
	keeper=$(at 1 'systemctl show -P MainPID raft-lead@demo')
	refused 1 'have not ended' systemd_on 1 'raftctl leave demo --force'
	is "$(at 1 'systemctl show -P MainPID raft-lead@demo')" "$keeper" "the keeper"
	# Delete the status file of raftctl lead. raftctl leave then detects the stuck service only
	# after it has stopped the unit.
	at 1 'rm /run/raft/demo.1.service'
	refused 1 'have not ended' systemd_on 1 'raftctl leave demo'
	is_member 1
	dmsetup resume db
	unit_gets 1 active raft-lead@demo
	at 1 'raftctl leave demo'
	no_unit_remains 1
}
t "even --force refuses a service whose process cannot be killed" t_unit_leave_stuck 2

t_unit_leave_unknown() {
	demo 2
	at 1 'raftctl lead demo --enable -- /bin/sleep infinity'
	at 2 'raftctl lead demo --enable -- /bin/sleep infinity'
	sleep 5
	pull 1
	refused 3 'stays stopped' systemd_on 2 'raftctl leave demo'
	is "$(grep -o 'systemctl start.*' "$TMP/err")" "systemctl start raft-lead@demo.service" "the advice"
	unit_is 2 inactive raft-lead@demo
}
t "after an unknown outcome, leave names the units that stay stopped" t_unit_leave_unknown 2

# slow_service I: runs a service on machine I that needs 20 s to stop, and logs to $TMP/events.
slow_service() {
	cat >"$TMP/service" <<-EOF
		trap 'sleep 20; echo stop >>$TMP/events; exit' TERM
		echo start >>$TMP/events
		sleep infinity & wait
	EOF
	at "$1" "raftctl lead demo --enable -- /bin/sh $TMP/service"
	until_true test -s "$TMP/events"
}

t_unit_leave_overtaken() {
	demo 2
	slow_service 1
	(sleep 3; at 2 'raftctl leave demo') &
	refused 1 'last voter' systemd_on 1 'raftctl leave demo'
	wait $!
	grep 'Stopped raft-lead' "$TMP/out"
	! grep 'let a witness' "$TMP/err" || fail "the group has no witness"
}
t "when all nodes leave at once, the last one is told how to end the group" t_unit_leave_overtaken 2

t_unit_leave_repeated() {
	demo 2
	slow_service 1
	refused 124 '' systemd_on 1 'timeout -v -s INT 3 raftctl leave demo'
	unit_is 1 deactivating raft-lead@demo
	at 1 'raftctl leave demo'
	is "$(xargs <"$TMP/events")" "start stop" "the service's events"
	no_unit_remains 1
}
t "a leave that is repeated during the service's slow stop waits for it" t_unit_leave_repeated 2

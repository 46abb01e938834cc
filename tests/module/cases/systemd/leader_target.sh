# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# leader_target.sh - the units of use/leader-target.rst, as printed.
# machine: um

# shellcheck source=tests/module/units.sh
. "$TOP/tests/module/units.sh"

IDLE=('[Service]' 'ExecStart=/bin/sleep infinity')

lines_of() { example Documentation/use/leader-target.rst "$1" 1; }
two_machines() {
	local i
	demo 2
	for i in 1 2; do at $i 'systemctl start udev; udevadm trigger --settle -s raft'; done
}
# tie NAME LINE...: both machines get this service, tied to the target.
tie() {
	local i
	for i in 1 2; do unit_file $i "$1.service" "$(lines_of 'A service')" "${@:2}"; done
}
lead_from() { ctl "$1" transfer demo "$1" >/dev/null; }

t_recipe_leader_target() {
	two_machines
	tie app "${IDLE[@]}"
	at 1 'systemctl enable --now app'
	refused 1 'dependency job' systemd_on 2 'systemctl enable --now app'
	at 1 'systemctl default; sleep 2'
	unit_is 1 active app
	ctl 1 transfer demo 2
	unit_gets 2 active app
	unit_gets 1 inactive app
	unit_file 2 rescue.target '[Unit]' AllowIsolate=yes Wants=sysinit.target
	at 2 'systemctl isolate rescue.target'
	unit_gets 2 inactive app
}
t "a service follows raft-leader@, and survives systemctl default" t_recipe_leader_target 2

# Sleep until this second of a minute.
sleep_to() { sleep $((($1 - EPOCHSECONDS % 60 + 59) % 60 + 1)); }

t_leader_job() {
	local i
	two_machines
	for i in 1 2; do
		unit_file $i job.service "$(lines_of 'A scheduled job')" Type=oneshot "ExecStart=sh -c 'echo $i >>$TMP/runs'"
		unit_file $i job.timer '[Timer]' OnCalendar=minutely AccuracySec=1s
	done
	sleep_to 10
	for i in 1 2; do at $i 'systemctl start job.timer'; done
	sleep_to 10
	for i in 2 1 2; do
		lead_from $i
		unit_gets $i active raft-leader@demo.target
	done
	is "$(xargs <"$TMP/runs")" 1 "the runs after three elections"
	sleep_to 10
	is "$(xargs <"$TMP/runs")" "1 2" "the runs after the second minute"
	ctl 1 down demo
	sleep_to 10
	is "$(xargs <"$TMP/runs")" "1 2" "the runs after a minute without a leader"
	unit_is 2 inactive job
}
t "a scheduled job runs once on the leader, never for an election, and not without a leader" t_leader_job 2

# The writer follows the page's rules. It writes while $TMP/write exists, to the receiver $TMP/highest.
writer() {
	install /dev/stdin "$TMP/writer" <<-EOF
		#!/bin/bash -e
		status=\$(raftctl status demo --json)
		[[ \$status == *'"role":"leader"'* && \$status =~ '"term":'([0-9]+) ]]
		term=\${BASH_REMATCH[1]}
		while sleep 1; do
			[ -e $TMP/write ] || continue
			[ \$term -ge \$(<$TMP/highest) ]
			echo \$term >$TMP/highest
		done
	EOF
	tie writer "$(lines_of 'Guard against the overlap')" "ExecStart=$TMP/writer"
}
writer_pid() { at "$1" 'systemctl show -P MainPID writer'; }
has_written() { [ "$(<"$TMP/highest")" = "$(raft_get demo "$1" term)" ]; }

t_leader_overlap() {
	local i pid
	two_machines
	writer
	tie front '[Unit]' After=writer.service "${IDLE[@]}" 'ExecStop=/bin/sleep 30'
	for i in 1 2; do at $i 'systemctl enable writer front'; done
	at 1 'systemctl start writer front'
	pid=$(writer_pid 1)

	lead_from 2
	sleep 10
	unit_is 1 deactivating front
	for i in 1 2; do unit_is $i active writer; done

	# The receiver has seen node 2's term when the leadership returns.
	raft_get demo 2 term >"$TMP/highest"
	lead_from 1
	unit_gets 2 inactive writer
	is "$(writer_pid 1)" "$pid" "the process whose stop was canceled"
	touch "$TMP/write"
	until_true has_written 1
	isnt "$(writer_pid 1)" "$pid" "the process after the rejection"
}
t "two copies overlap while a unit stops, and a copy with a rejected term restarts" t_leader_overlap 2

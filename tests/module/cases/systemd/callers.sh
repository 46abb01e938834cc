# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# callers.sh - raftctl activates the unit from any caller, and never waits for systemd for ever.
# machine: um

# shellcheck source=tests/module/units.sh
. "$TOP/tests/module/units.sh"

ONESHOT=('[Service]' Type=oneshot RemainAfterExit=yes)

t_unit_console() {
	demo 1
	# A console login inherits this variable from getty@.service.
	at 1 'systemctl stop raft@demo; INVOCATION_ID=1 raftctl up demo; systemctl reload raft@demo'
	at 1 'systemctl stop raft@demo'
	refused 4 . ctl 1 status demo
	unit_file 1 raft@demo.service.d/own.conf '[Service]' ExecStart= 'ExecStart=env -i /usr/local/sbin/raftctl up %i'
	at 1 'systemctl start raft@demo'
	! journal 1 | grep systemctl || fail "the unit has waited for itself"
}
t "up activates the unit from a console, but not from the unit itself" t_unit_console 1

t_unit_first_boot() {
	local i commands=('' "create demo --log-size 1M --force >$TMP/token" "join demo 10.77.0.1 <$TMP/token")
	for i in 1 2; do
		systemd_boot $i
		unit_file $i first.service '[Unit]' Before=raft@demo.service "${ONESHOT[@]}" \
			"ExecStart=sh -c 'raftctl ${commands[i]}'" 'ExecStart=systemctl is-active raft@demo'
	done
	at 1 'systemctl start first'
	# Here the job of raft@demo is already queued.
	at 2 'systemctl start first raft@demo'
}
t "create and join activate the unit from a unit that is ordered before it" t_unit_first_boot 2

t_unit_network_hook() {
	demo 1
	unit_file 1 networking.service '[Unit]' Before=network-online.target "${ONESHOT[@]}" \
		'ExecStart=raftctl up --all' 'ExecStart=systemctl is-active raft@demo'
	at 1 'systemctl add-wants network-online.target networking'
	restart_machine 1
	unit_gets 1 active networking
	unit_file 1 networking.service '[Unit]' Before=network-online.target "${ONESHOT[@]}" 'ExecStart=sleep infinity'
	unit_file 1 'my\x2dapp.service' '[Unit]' {After,Requires}=raft@demo.service "${ONESHOT[@]}" ExecStart=true
	unit_file 1 raft@demo.service.d/own.conf '[Unit]' 'Wants=missing.service my\x2dapp.service'
	at 1 'systemctl stop raft@demo network-online.target networking'
	is "$(at 1 'raftctl up demo' 2>&1)" "" "the output of up"
	unit_is 1 active raft@demo
	unit_gets 1 active "'my\x2dapp'"
	unit_is 1 inactive network-online.target
}
t "up does not wait for the network, and starts the units that the group wants" t_unit_network_hook 1

t_unit_hung_systemd() {
	local hung="PATH=$TMP/bin:\$PATH raftctl"
	systemd_boot 1
	printf '%s\n' '#!/bin/sh' 'exec sleep infinity' | install -D /dev/stdin "$TMP/bin/systemctl"
	refused 0 'gave up on systemctl enable' systemd_on 1 "$hung create demo --log-size 1M --force"
	at 1 'systemctl enable raft@demo; raftctl down demo'
	refused 0 'the node runs, but systemctl start' systemd_on 1 "$hung up demo"
	refused 1 'gave up on systemctl stop' systemd_on 1 "$hung lead demo --disable"
	ctl 1 propose works
}
t "each command ends although systemctl hangs" t_unit_hung_systemd 1

t_unit_slow_stop() {
	demo 1
	unit_file 1 raft-lead@demo.service.d/own.conf '[Service]' TimeoutStopSec=5min 'ExecStopPost=sleep 220'
	at 1 'raftctl lead demo --enable -- /bin/sleep infinity'
	refused 0 'waiting up to 400 s for systemctl stop' systemd_on 1 'raftctl lead demo --disable'
	unit_is 1 inactive raft-lead@demo
}
t "a slow stop gets the time that its unit allows" t_unit_slow_stop 1

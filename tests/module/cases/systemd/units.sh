# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# units.sh - raftctl and systemd agree about a node.
# machine: um

# shellcheck source=tests/module/units.sh
. "$TOP/tests/module/units.sh"
# shellcheck source=tests/module/machines.sh
. "$TOP/tests/module/machines.sh"

t_unit_up() {
	demo 2
	at 1 'raftctl propose kept; systemctl stop raft@demo; raftctl up demo'
	unit_is 1 active raft@demo
	raft_wait_leader demo 1 2
	ctl 1 transfer demo 1
	systemd_shutdown 1
	# Node 2 cannot win an election alone. If it leads, node 1 handed over before it shut down.
	is "$(raft_get demo 2 role)" leader "node 2 after the leader's shutdown"
	systemd_boot 1
	unit_gets 1 active raft@demo
	at 1 'raftctl read demo; raftctl tail --no-follow | grep -x kept; raftctl down demo; systemctl stop raft@demo'
	unit_is 1 inactive raft@demo
}
t "after raftctl up, a shutdown hands over and unmounts, and the boot starts the node" t_unit_up 2

t_unit_left_alone() {
	local command
	demo 1
	at 1 'systemctl stop raft@demo'
	mkdir "$TMP/draft"
	cp "$TMP/node1/etc/demo.conf" "$TMP/draft"
	for command in 'demo --boot' 'demo --node 1' "$TMP/draft/demo.conf"; do
		at 1 "raftctl up $command; raftctl down demo"
		unit_is 1 inactive raft@demo
	done
	at 1 'systemctl disable raft@demo; raftctl up demo; raftctl down demo; systemctl enable raft@demo'
	unit_is 1 inactive raft@demo
	# Use the ExecStart line of the first release's unit.
	unit_file 1 raft@demo.service.d/own.conf '[Service]' ExecStart= 'ExecStart=raftctl up %i'
	at 1 'timeout 20 systemctl start raft@demo; systemctl stop raft@demo'
	unit_file 1 raft@demo.service.d/own.conf '[Service]' ExecStartPre=false Restart=no
	succeeds_saying 'the node runs, but systemctl start' at 1 'raftctl up demo; raftctl down demo'
	unit_file 1 raft@demo.service.d/own.conf ''
	at 1 'raftctl up --all; raftctl down demo; sleep 5'
	unit_is 1 active raft@demo
	refused 4 . ctl 1 status demo
}
t "up starts no unit that is disabled or might wait for it, and survives one that fails" t_unit_left_alone 1

t_unit_failed_join() {
	local verb
	demo 1
	systemd_boot 2
	# Node 2's firewall passes only the replies to raftctl's queries. So the join passes its
	# initial checks, and fails later because no log entry arrives.
	queries_only 2
	ctl 1 set demo ElectionTimeout=400ms
	for verb in disable enable; do
		at 2 "systemctl $verb raft@demo"
		refused 1 'no entry has reached' systemd_on 2 "raftctl join demo 10.77.0.1 <$TMP/token"
		is "$(systemd_on 2 'systemctl is-enabled raft@demo')" ${verb}d "the unit"
	done
}
t "a failed join leaves the unit enabled or disabled, as it was" t_unit_failed_join 2

t_unit_keeper() {
	demo 1
	at 1 'raftctl lead demo --enable -- /bin/sleep infinity; systemctl stop raft@demo; raftctl up demo'
	unit_gets 1 active raft-lead@demo
	at 1 'systemctl stop raft-lead@demo; raftctl down demo; raftctl up demo; raftctl join demo 10.77.0.1; sleep 3'
	unit_is 1 inactive raft-lead@demo
	at 1 'systemctl stop raft@demo; raftctl up demo; sleep 3'
	unit_is 1 active raft@demo
	unit_is 1 inactive raft-lead@demo
	at 1 'systemctl start raft-lead@demo; raftctl down demo; sleep 3; systemctl stop raft@demo; raftctl up demo'
	unit_gets 1 active raft-lead@demo
}
t "up brings back a keeper that stopped with its group, but none in maintenance" t_unit_keeper 1

t_unit_keeper_reload() {
	demo 1
	at 1 'raftctl lead demo --enable --post-up true; systemctl reload raft-lead@demo'
	echo 'address = 10.77.0.101/24%eth0' >>"$TMP/node1/etc/demo.lead"
	refused 1 failed systemd_on 1 'systemctl reload raft-lead@demo'
	journal 1 | grep '^/etc/raft/demo.lead has changed: systemctl restart raft-lead@demo'
}
t "a reload of the keeper fails once its options were edited" t_unit_keeper_reload 1

t_unit_no_module() {
	demo 1
	at 1 'raftctl lead demo --enable -- /bin/sleep infinity'
	systemd_shutdown 1
	raft_unload
	systemd_boot 1
	sleep 30
	unit_is 1 failed raft@demo
	is "$(at 1 'systemctl show -P NRestarts raft-lead@demo')" 0 "the keeper's restarts"
	journal 1 | grep 'not loaded: see systemctl status raft@demo'
	refused 4 'not loaded' ctl 1 propose -g demo lost
	trap '[ ! -f /dev/raft ] || rm /dev/raft' EXIT
	echo lost >/dev/raft
	for command in 'propose -g demo lost' 'up demo' status 'checkconf demo --strict'; do
		refused 1 'is a plain file' systemd_on 1 "raftctl $command"
	done
	rm /dev/raft
	raft_load
	at 1 'systemctl restart raft@demo'
	unit_gets 1 active raft-lead@demo
}
t "a boot without the module names the cause once, and one restart repairs it" t_unit_no_module 1

t_unit_etcd_slips() {
	demo 1
	unit_file 1 raft-etcd@demo.service.d/own.conf '[Service]' Environment=OPTIONS=--lisen
	refused 1 'raft-etcd@demo.service failed' systemd_on 1 'systemctl restart raft-etcd@demo'
	at 1 'systemctl start raft-etcd@later; sleep 2; systemctl status -n 0 raft-etcd@later | grep "waiting for .*later"'
	at 1 'raftctl create later --force --log-size 16M; sleep 5; systemctl status -n 0 raft-etcd@later' >"$TMP/status"
	! grep waiting "$TMP/status" || fail "the status is stale"
}
t "raft-etcd@ fails with a mistyped option, and shows that it waits for its group" t_unit_etcd_slips 1

ONESHOT=('[Service]' Type=oneshot RemainAfterExit=yes)

t_unit_console() {
	demo 1
	# systemd sets INVOCATION_ID in every unit, but a console login also inherits it from
	# getty@.service. raftctl must not conclude that it runs inside raft@demo.
	at 1 'systemctl stop raft@demo; INVOCATION_ID=1 raftctl up demo; systemctl reload raft@demo'
	at 1 'systemctl stop raft@demo'
	refused 4 . ctl 1 status demo
	unit_file 1 raft@demo.service.d/own.conf '[Service]' ExecStart= 'ExecStart=env -i /usr/local/sbin/raftctl up %i'
	at 1 'systemctl start raft@demo'
	is "$(matching systemctl journal 1)" "" "the unit has waited for itself"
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
	# On machine 2, the start job of raft@demo is already queued when raftctl join runs.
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
	unit_file 1 raft@demo.service.d/own.conf '[Unit]' 'Wants=my\x2dapp.service'
	at 1 'systemctl stop raft@demo network-online.target networking'
	is "$(output at 1 'raftctl up demo' 2>&1)" "" "the output of up"
	unit_is 1 active raft@demo
	unit_gets 1 active "'my\x2dapp'"
	unit_is 1 inactive network-online.target
}
t "up does not wait for the network, and starts the units that the group wants" t_unit_network_hook 1

t_unit_hung_systemd() {
	local hung="PATH=$TMP/bin:\$PATH raftctl"
	systemd_boot 1
	printf '%s\n' '#!/bin/sh' 'exec sleep infinity' | install -D /dev/stdin "$TMP/bin/systemctl"
	succeeds_saying 'gave up on systemctl enable' systemd_on 1 "$hung create demo --log-size 1M --force"
	at 1 'systemctl enable raft@demo; raftctl down demo'
	succeeds_saying 'the node runs, but systemctl start' systemd_on 1 "$hung up demo"
	refused 1 'gave up on systemctl stop' systemd_on 1 "$hung lead demo --disable"
	ctl 1 propose works
}
t "each command ends although systemctl hangs" t_unit_hung_systemd 1

t_unit_slow_stop() {
	demo 1
	unit_file 1 raft-lead@demo.service.d/own.conf '[Service]' TimeoutStopSec=5min 'ExecStopPost=sleep 220'
	at 1 'raftctl lead demo --enable -- /bin/sleep infinity'
	succeeds_saying 'waiting up to 400 s for systemctl stop' systemd_on 1 'raftctl lead demo --disable'
	unit_is 1 inactive raft-lead@demo
}
t "a slow stop gets the time that its unit allows" t_unit_slow_stop 1

t_unit_hook_before_remote_fs() {
	local unit units=(raft-lead@demo raft-leader@demo.target)
	demo 1
	at 1 'raftctl lead demo --enable -- /bin/sleep infinity; systemctl stop raft@demo'
	unit_file 1 networking.service '[Unit]' Before=network-online.target "${ONESHOT[@]}" 'ExecStart=raftctl up --all'
	unit_file 1 nfs.service '[Unit]' {After,Wants}=networking.service "${ONESHOT[@]}" \
		"ExecStart=sh -c 'until [ -e /run/mounted ]; do sleep 1; done'"
	unit_file 1 remote-fs.target '[Unit]' {After,Wants}=nfs.service
	at 1 'mount -m -t tmpfs none /var/backups; echo days = 1 >/etc/raft/demo.backups'
	at 1 "systemctl start --no-block remote-fs.target raft@demo raft-backup@demo ${units[*]}"
	unit_gets 1 activating nfs
	at 1 'raftctl read demo; sleep 5'
	for unit in "${units[@]}"; do unit_is 1 inactive "$unit"; done
	at 1 '[ ! -e /var/backups/raft ]; touch /run/mounted'
	for unit in "${units[@]}"; do unit_gets 1 active "$unit"; done
	until_true systemd_on 1 'ls /var/backups/raft/demo/*/*.backup'
}
t "services and backups wait for remote file systems, although a hook has started the node" t_unit_hook_before_remote_fs 1

t_unit_bound() {
	local order
	demo 1
	unit_file 1 vpn.service "${ONESHOT[@]}" 'ExecStart=sleep 1'
	for order in '' After=vpn.service; do
		unit_file 1 raft@demo.service.d/own.conf '[Unit]' BindsTo=vpn.service "$order"
		at 1 'systemctl stop raft@demo vpn; raftctl up demo'
		unit_gets 1 active vpn
		unit_gets 1 active raft@demo
		ctl 1 read demo
	done
	# A hook of the VPN must not wait for the VPN.
	unit_file 1 vpn.service "${ONESHOT[@]}" 'ExecStart=raftctl up demo'
	at 1 'systemctl stop raft@demo vpn; systemctl start raft@demo'
	is "$(matching 'gave up' journal 1)" "" "the hook has waited for its own unit"
}
t "up activates a unit that is bound to an inactive one" t_unit_bound 1

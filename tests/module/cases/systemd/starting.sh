# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# starting.sh - a node whose unit is starting is neither called stopped nor given up on.
# machine: um

# shellcheck source=tests/module/units.sh
. "$TOP/tests/module/units.sh"

# health_fails REGEX [OPTION...]: raftctl health exits with 1, and prints a matching line.
health_fails() { refused 1 "$1" systemd_on 1 "raftctl health ${*:2} >&2"; }

is_called_starting() {
	refused 4 'demo is starting, so no such group' systemd_on 1 'raftctl status demo'
	succeeds_saying 'demo is starting' systemd_on 1 'raftctl status'
	refused 4 'no such group.*it will run, unless' systemd_on 1 'raftctl down demo'
	succeeds_saying 'it will run, unless' systemd_on 1 'raftctl down --all'
	health_fails '^demo: STARTING: no such group' --timeout 1s
	health_fails '"state": ?"stopped"' --timeout 1s --json
	at 1 'raftctl metrics' | grep '^raft_group_up.* 0$'
}

t_starting_queued() {
	demo 1
	mkfifo "$TMP/online"
	unit_file 1 wait-online.service '[Unit]' Before=network-online.target '[Service]' Type=oneshot "ExecStart=cat $TMP/online"
	at 1 'systemctl add-wants network-online.target wait-online.service'
	restart_machine 1
	is_called_starting
	raft_unload
	at 1 'raftctl health --timeout 300s' &
	sleep 3
	raft_load
	sleep 3
	echo >"$TMP/online"
	wait $!
	# A stopped node must not use up the timeout, whether or not its unit is active.
	for command in 'raftctl down demo' 'systemctl stop raft@demo'; do
		at 1 "$command"
		refused 1 '^demo: STOPPED' systemd_on 1 'timeout 60 raftctl health --timeout 300s >&2'
		refused 4 'stopped already' systemd_on 1 'raftctl down demo'
	done
}
t "health waits for a unit that waits for the network, but not for a stopped node" t_starting_queued 1

t_starting_slow() {
	local table
	part log 0 8
	demo 1
	at 1 'raftctl leave demo --force'
	RAFT_LOG=/dev/mapper/log raft_conf demo 1
	at 1 "cp $RAFT_DIR/demo.conf /etc/raft; systemctl start raft@demo; raftctl propose kept; systemctl stop raft@demo"
	table=$(dmsetup table log)
	dmsetup load log --table "${table/linear/delay} 2000 ${table#*linear} 0"
	dmsetup resume log
	at 1 'systemctl start --no-block raft@demo; sleep 8'
	is_called_starting
	refused 1 'node 1 is starting' systemd_on 1 'raftctl leave demo'
	at 1 'systemctl stop raft@demo; sleep 100'
	refused 4 'demo is stopped' systemd_on 1 'raftctl status demo'
	at 1 'systemctl start --no-block raft@demo; raftctl health --timeout 300s; raftctl tail --no-follow | grep -x kept'
}
t "a node that is reading its log is starting, and the advised command cancels the start" t_starting_slow 1

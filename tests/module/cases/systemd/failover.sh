# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# failover.sh - raft-lead@ under systemd: the everyday tasks of the manual, as printed, and restarts of
# the units beside a program that cannot be killed.
# machine: um

# shellcheck source=tests/module/units.sh
. "$TOP/tests/module/units.sh"

# shellcheck disable=SC2034 # until_true reads it
RAFT_SLOW_POLL=1
HOLD='Restart the server without a failover'

# task SECTION N: prints that example of the page, for the group demo.
task() { example Documentation/use/failover.rst "$@" | sed 's/\bweb\b/demo/g'; }
claims() { raft_log demo 2 | grep -c '^lead claim'; }
runs_on() { [[ $(ctl 2 lead demo --status 2>/dev/null) == "node "$1,* ]]; }

# web COMMAND I...: these machines run a server that takes five seconds to start, and enable the
# service with COMMAND. Machine 1 gets the address.
web() {
	local i
	demo 3
	echo hello >"$TMP/index.html"
	for i in "${@:2}"; do
		unit_file "$i" nginx.service '[Service]' 'ExecStartPre=/bin/sleep 5' "ExecStart=/bin/busybox httpd -f -h $TMP"
		at "$i" 'systemctl start --no-block nginx'
	done
	sleep 5
	for i in "${@:2}"; do at "$i" "$1"; done
	until_true runs_on 1
}

t_task_restart_server() {
	web "$(task "$HOLD" 1)" 1 2
	at 1 "$(task "$HOLD" 2)"
	sleep 2
	runs_on 1 && [ "$(claims)" = 1 ] || fail "the restart has moved the service"
	# The operator has forgotten the file for nearly ten minutes, and the server is down.
	at 1 "touch -d '-595 seconds' $(task "$HOLD" 2 | sed -n 's/^touch //p'); systemctl stop nginx"
	sleep 5
	runs_on 1 || fail "the file does not hold the service"
	sleep 6
	runs_on 2 || fail "the file does not expire"
	at 1 'systemctl start nginx'
	at 2 'systemctl restart nginx'
	sleep 1
	runs_on 1 || fail "a restart without the file does not move the service"
}
t "the manual's restart of the server keeps the address, and a forgotten file expires" t_task_restart_server

t_task_change_options() {
	local prompt command i
	task 'Change the options' 1 >"$TMP/commands"
	command=$(sed -n '1s/^node.# //p' "$TMP/commands")
	web "${command% --fall 5}" 1 2 3
	while read -r -u 3 prompt command; do
		is "$(claims)" 1 "the starts before $prompt $command"
		at "${prompt//[^1-3]/}" "$command"
	done 3<"$TMP/commands"
	sleep 4
	runs_on '[123]' || fail "the service does not run"
	is "$(claims)" 2 "the starts of the service"
	for i in 1 2 3; do at $i 'grep -q "fall = 5" /run/raft/demo.options'; done
	at 1 'raftctl health demo --programs'
}
t "the manual's change of options interrupts the service once" t_task_change_options

# Something else keeps the raw disk open, so no close empties its cache.
t_units_cached_write() {
	local i on_disk="dd if=/dev/mapper/other bs=4k count=1 iflag=direct status=none"
	part db 0 1
	part other 0 1
	sleep 1d 3</dev/mapper/db &
	demo 3
	until_true ctl 1 transfer demo 1
	echo 'exec 3<>/dev/mapper/db; printf $1 >&3; exec sleep 1d' >"$TMP/program"
	for i in 1 2; do
		at $i "raftctl lead demo --enable -- sh $TMP/program node$i"
		until_true runs_on 1
	done
	sleep 2
	at 1 'systemctl stop raft-lead@demo'
	is "$($on_disk | head -c 5)" node1 "the disk after the unit's stop"
	until_true runs_on 2
	sleep 2
	at 2 'systemctl kill --signal KILL raft-lead@demo; systemctl stop raft-lead@demo'
	is "$($on_disk | head -c 5)" node2 "the disk after the kill of all the unit's processes"
}
t "a stop of the unit writes the cache of a raw disk, even after a kill" t_units_cached_write

t_units_stuck_program() {
	local i command
	echo 'blocked for more than' >>"$LAB_EXPECT"
	demo 3
	part db 0 1
	trap 'dmsetup resume db' EXIT
	mkfifo "$TMP/write"
	for i in 1 2 3; do
		at $i "raftctl lead demo --enable -- sh -c 'read _ <$TMP/write; exec dd if=/dev/zero of=/dev/mapper/db count=1 bs=4k oflag=direct'"
	done
	until_true runs_on 1
	dmsetup suspend --noflush --nolockfs db
	echo >"$TMP/write"
	unit_file 1 raft-lead@.service.d/quick.conf '[Service]' TimeoutSec=5
	for command in 'restart raft-lead@demo' 'restart raft@demo' 'stop raft-lead@demo'; do
		systemd_on 1 "systemctl $command" || :
		sleep 15
		is "$(claims)" 1 "the starts after systemctl $command"
	done
	dmsetup resume db
	until_true runs_on '[23]'
}
t "no restart or stop of a unit starts a second copy beside a write that hangs" t_units_stuck_program

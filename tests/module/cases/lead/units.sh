# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# units.sh - raftctl lead under systemd: stops that must not hang, and hooks that call systemctl.
# machine: um

# shellcheck source=tests/module/units.sh
. "$TOP/tests/module/units.sh"

# shellcheck disable=SC2034 # until_true reads it
RAFT_SLOW_POLL=1

service_runs() { ctl 1 lead demo --status; }

# A lone machine whose program hangs in a write.
hanging_machine() {
	echo 'blocked for more than' >>"$LAB_EXPECT"
	demo 1
	part db 0 1
	trap 'dmsetup resume db' EXIT
	dmsetup suspend --noflush --nolockfs db
	unit_file 1 raft-lead@.service.d/quick.conf '[Service]' TimeoutStopSec=3
	at 1 'raftctl lead demo --enable -- /bin/dd if=/dev/zero of=/dev/mapper/db count=1 bs=4k oflag=direct'
	until_true service_runs
}

t_units_stop_refused() {
	hanging_machine
	systemd_on 1 'systemctl stop raft@demo' || :
	ctl 1 status demo
	journal 1 -u raft@demo | grep 'The node keeps running'
	at 1 'systemctl start raft@demo; systemctl start --job-mode=replace-irreversibly shutdown.target'
	unit_is 1 failed raft@demo
	is "$(matching 'Stopping timed out' journal 1 -u raft@demo)" "" "the timeouts of raft@demo"
}
t "beside a program that hangs, stopping raft@ keeps the node, and a shutdown still ends" t_units_stop_refused 1

t_units_removal() {
	hanging_machine
	at 1 "sh $TOP/debian/raft-tools.prerm remove"
	refused 4 'no such group' ctl 1 status demo
}
t "the removal of the package stops even such a node" t_units_removal 1

t_units_hook_job() {
	local hook
	hook=$(grep -oP "\`\`\K--standby 'systemctl[^\`]*" "$TOP/Documentation/use/failover.rst")
	demo 1
	unit_file 1 nginx.service '[Service]' 'ExecStart=/bin/sleep infinity' "ExecStartPost=/bin/sh -c 'echo >>$TMP/starts'"
	unit_file 1 raft-lead@demo.service.d/order.conf '[Unit]' After=nginx.service
	at 1 "raftctl lead demo --enable --address 10.77.0.10/24%eth0 $hook"
	until_true service_runs
	: >"$TMP/starts"
	at 1 'systemctl stop raft-lead@demo'
	until_true test -s "$TMP/starts" || fail "the hook has not restarted the server"
	is "$(matching 'timed out' journal 1 -u raft-lead@demo)" "" "the timeouts of the hook"
}
t "the manual's hook with systemctl does not wait for the stop of its own unit" t_units_hook_job 1

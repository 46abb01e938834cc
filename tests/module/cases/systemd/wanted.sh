# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# wanted.sh - raftctl up starts the units that a group wants, also beside one that cannot start.
# machine: um

# shellcheck source=tests/module/units.sh
. "$TOP/tests/module/units.sh"

# up_wanting UNIT: stops the group, lets it want UNIT and app.service, and starts it with raftctl.
up_wanting() {
	unit_file 1 raft@demo.service.d/own.conf '[Unit]' "Wants=$1 app.service"
	at 1 'systemctl stop raft@demo app'
	at 1 'raftctl up demo' 2>"$TMP/said"
	unit_gets 1 active app
}

t_unit_wants_missing() {
	demo 1
	unit_file 1 app.service '[Service]' Type=oneshot RemainAfterExit=yes ExecStart=true
	up_wanting missing.service
	grep -q 'wants missing.service, but its state is not-found' "$TMP/said" || fail "up said: $(<"$TMP/said")"
	unit_file 1 needy.service '[Unit]' Requires=missing.service '[Service]' ExecStart=true
	up_wanting needy.service
	grep -q 'systemctl start needy.service failed' "$TMP/said" || fail "up said: $(<"$TMP/said")"
	at 1 'systemctl -q mask unwanted.service'
	up_wanting unwanted.service
	is "$(output cat "$TMP/said")" "" "the warnings about a masked unit"
}
t "a wanted unit that cannot start is named, and keeps no other from starting" t_unit_wants_missing 1

# systemd lets only other units start time-sync.target, so the operator has nothing to repair.
t_unit_wants_passive() {
	demo 1
	unit_file 1 app.service '[Service]' Type=oneshot RemainAfterExit=yes ExecStart=true
	unit_file 1 time-sync.target '[Unit]' RefuseManualStart=yes
	unit_file 1 job.service '[Service]' Type=oneshot "ExecStart=sh -c 'echo ran >>$TMP/runs'"
	up_wanting 'time-sync.target job.service'
	until_true test -s "$TMP/runs"
	unit_gets 1 inactive job
	is "$(xargs <"$TMP/runs")" ran "the runs of the job"
	is "$(output cat "$TMP/said")" "" "the warnings about a passive target"
}
t "a wanted unit that refuses a manual start causes no warning, and no second run of a job" t_unit_wants_passive 1

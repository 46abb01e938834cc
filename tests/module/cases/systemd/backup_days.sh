# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# backup_days.sh - the backup of every minute: its timer, its days, their copy, and its alerts.
# machine: um

# shellcheck source=tests/module/units.sh
. "$TOP/tests/module/units.sh"
# shellcheck source=tests/module/backups.sh
. "$TOP/tests/module/backups.sh"

LOCAL=$TMP/local/demo

# by_hand DAYS: sets up the manual's files, but not the timer, so that a test decides on each run.
by_hand() {
	demo 1
	copy_to_monitor
	minute_files demo "Environment=RSYNC_RSH=$TMP/ssh DIRECTORY=$TMP/local DAYS=$1"
	at 1 'systemctl daemon-reload'
	began=$(date +%s)
	trap 'date -s "@$began" >/dev/null' EXIT
}
copy_folder() { echo "$TMP"/monitor/files/demo-*; }
# contents FOLDER: prints each day with its number of files, and the other files.
contents() { find "$1" -type f -printf '%P\n' | cut -d/ -f1 | LC_ALL=C sort | uniq -c | awk '{ print $2 ":" $1 }' | xargs; }
# run_at TIME: the group gets a command, and the unit runs. systemd allows five starts in ten seconds.
run_at() {
	sleep 3
	date -u -s "$1" >/dev/null
	systemd_on 1 "raftctl propose -q -g demo '$1'; systemctl start raft-backup@demo"
}
both_have() { is "$(contents "$LOCAL")" "$1" "the node's files"; is "$(contents "$(copy_folder)")" "${2:-$1}" "the copy"; }
# ends_with TEXT FILE
ends_with() {
	at 1 "raftctl restore trial $2 --force >/dev/null"
	is "$(at 1 'raftctl tail trial --last 1 --no-follow; raftctl leave trial --force >/dev/null')" "$1" "the last command of $2"
}

t_days_expire() {
	by_hand 3
	run_at '2029-12-30 12:00'
	run_at '2029-12-31 23:58'
	# Monitor is away over midnight.
	chmod -x "$TMP/ssh"
	refused 1 failed run_at '2029-12-31 23:59'
	chmod +x "$TMP/ssh"
	run_at '2030-01-01 00:00'
	both_have '2029-12-30:1 2029-12-31:2 2030-01-01:1'

	# A run offers only its own day, so its cost does not grow with the week.
	rm "$(copy_folder)"/2029-12-31/0002*
	run_at '2030-01-01 00:01'
	both_have '2029-12-30:1 2029-12-31:2 2030-01-01:2' '2029-12-30:1 2029-12-31:1 2030-01-01:2'

	# Days without a success neither count nor delete, and nor does a day in the future.
	at 1 'raftctl down demo'
	date -u -s '2030-01-09 12:00' >/dev/null
	refused 1 failed systemd_on 1 'systemctl start raft-backup@demo'
	mkdir "$LOCAL"/{2030-01-09,2031-01-01}
	touch "$LOCAL/2031-01-01/0001_2031-01-01_00-00-00Z.backup"
	at 1 'raftctl up demo'
	run_at '2030-01-20 12:00'
	both_have '2029-12-31:2 2030-01-01:2 2030-01-20:1 2031-01-01:1' '2029-12-31:1 2030-01-01:2 2030-01-20:1'

	at 1 'sed -i s/DAYS=3/DAYS=0/ /etc/systemd/system/raft-backup@demo.service.d/copy.conf; systemctl daemon-reload'
	refused 1 failed run_at '2030-01-21 12:00'
	journal 1 | grep 'DAYS is "0", expected a number'
}
t "days expire by their count on both machines, and a late copy catches up" t_days_expire 1

t_days_lost_folder() {
	by_hand 2
	run_at '2030-01-01 12:00'
	run_at '2030-01-02 00:00'
	run_at '2030-01-02 11:59'
	rm -r "$TMP/local"
	run_at '2030-01-02 12:00'
	run_at '2030-01-02 12:01'
	rm "$LOCAL"/2030-01-02/*
	run_at '2030-01-02 13:00'
	both_have '2030-01-02:1' '2030-01-01:1 2030-01-02:5'
	ends_with '2030-01-02 11:59' "$(copy_folder)/2030-01-02/0002_*_11-59-*"
	ends_with '2030-01-02 12:01' "$(copy_folder)/2030-01-02/0002_*_12-01-*"
	run_at '2030-01-03 00:00'
	both_have '2030-01-02:1 2030-01-03:1' '2030-01-02:5 2030-01-03:1'
}
t "if the node loses its folder, the copy keeps both chains until their day expires" t_days_lost_folder 1

with_snapshot() { at 1 "echo state | raftctl snapshot demo --file - --index \$(raftctl propose -g demo state)"; }
all_drift() { start_ready 1 "$TOP/tests/module/progs/verdict.py" demo drifted; }

t_days_drifted() {
	local day
	by_hand 2
	with_snapshot
	for day in 1 2; do run_at "2030-01-0$day 12:00"; done
	cp "$LOCAL"/2030-01-02/0001* "$TMP/newest"
	all_drift
	for day in 3 4 5; do run_at "2030-01-0$day 12:00"; done
	both_have '2030-01-04:1 2030-01-05:1 demo.LKG.backup:1'
	cmp "$TMP/newest" "$(copy_folder)/demo.LKG.backup"

	# The same with the nightly backup, and its copy.conf.
	kill $!
	rm -r "$TMP"/{local,monitor/files/*}
	at 1 'rm -r /etc/systemd/system/raft-backup@demo.*.d; systemctl daemon-reload'
	for day in 1 2; do run_at "2030-01-0$day 12:00"; done
	cp "$TMP/local/demo.Wed.backup" "$TMP/newest"
	all_drift
	for day in 8 9; do run_at "2030-01-0$day 12:00"; done
	is "$(contents "$(copy_folder)")" 'demo.LKG.backup:1 demo.Tue.backup:1 demo.Wed.backup:1' "the nightly copy"
	cmp "$TMP/newest" "$(copy_folder)/demo.LKG.backup"
}
t "while all nodes have drifted, both kinds of copy keep the last known good backup" t_days_drifted 1

t_days_alerts() {
	demo 1
	watch_machines 1
	copy_to_monitor
	at 1 'systemctl enable --now raft-backup@demo.timer'
	minute_files demo "Environment=RSYNC_RSH=$TMP/ssh"
	at 1 "$(minute_example demo 4)"
	sleep 125
	at 1 'systemctl stop raft-backup@demo.timer; sleep 5'
	(($(find "$TMP/monitor" -name '*Z.*' | wc -l) >= 3)) || fail "the timer does not run every minute"
	scrape 1

	age 1 '25 minutes'
	alert_quiet 1 RaftBackupMissing
	age 1 '35 minutes'
	alert_fires 1 RaftBackupMissing node=1
	at 1 'systemctl disable raft-backup@demo.timer'
	alert_fires 1 RaftBackupMissing node=
	at 1 'systemctl enable raft-backup@demo.timer'
	back_up 1
	alert_ends 1 RaftBackupMissing

	chmod -x "$TMP/ssh"
	refused 1 failed systemd_on 1 'systemctl start raft-backup@demo'
	age 1 '8 minutes'
	alert_quiet 1 RaftBackupFailed
	age 1 '11 minutes'
	alert_fires 1 RaftBackupFailed
	chmod +x "$TMP/ssh"

	# The way back to nightly backups.
	at 1 "rm /etc/systemd/system/raft-backup@demo.*.d/*.conf; $(minute_example demo 4)"
	ls "$(copy_folder)"/demo.???.backup
	age 1 '47 hours'
	alert_quiet 1 RaftBackupMissing
}
t "a minutely backup alerts after ten minutes of failures, or half an hour without a run" t_days_alerts 1

# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# backup_schedule.sh - backup --enable and --saved without systemd: days, histories, the copy, and the restore by time.
# machine: um

# shellcheck source=tests/module/backups.sh
. "$TOP/tests/module/backups.sh"

LOCAL=$TMP/backups1/raft/g SAVED=$TMP/node1/etc/g.backups FOLDER=/var/backups/raft/g

on() { on_machine "$1" "raftctl $(printf '%q ' "${@:2}")"; }
dump() { "$RAFT_TOOLS/raftdump" "$@"; }
clock() { date -u -s "$1" >/dev/null; }
create() { on "$1" create g --address "10.77.0.$1" --log-size 1M --force >/dev/null; }
recreate() { on 1 leave g --force >/dev/null; create 1; }

# begin TIME: machine 1 has the group, and the share $TMP/share.
begin() {
	began=$(date +%s)
	trap 'clock "@$began"; umount "$TMP/share"' EXIT
	mount -m -t tmpfs none "$TMP/share"
	clock "$1"
	own_backups 1
	create 1
}
# run_at TIME: the group gets that time as a command, and the scheduled run follows.
run_at() { clock "$1"; ctl 1 propose -q -g g "$1"; on 1 backup g --saved; }
copy_folder() { echo "$TMP"/{share,monitor/files}/g-* | xargs -n 1 | grep -vF '*'; }
# contents FOLDER: prints each day or subfolder with its number of files.
contents() { find "$1" -type f ! -name .copied -printf '%P\n' | cut -d/ -f1 | LC_ALL=C sort | uniq -c | awk '{ print $2 ":" $1 }' | xargs; }
both_have() { is "$(contents "$LOCAL")" "$1" "the node's files"; is "$(contents "$(copy_folder)")" "${2:-$1}" "the copy"; }
# ends_with TEXT BACKUP [OPTION...]
ends_with() { is "$(dump --raw "${@:2}" | tail -n 1)" "$1" "the last command of ${*:2}"; }
status_shows() { on 1 status g | grep -E "$1" || fail "status lacks /$1/: $(on 1 status g)"; }

t_schedule_expiry() {
	begin '2029-12-30 12:00'
	monitor_up 1
	on 1 backup g --enable --days 3 --copy raft-backup@monitor:
	run_at '2029-12-31 23:58'
	touch "$TMP/monitor/away"
	refused 1 'the copy has failed' run_at '2029-12-31 23:59'
	status_shows 'newest [0-9] s ago, since 2029-12-30, copied [56][0-9] s ago'
	status_shows 'WARNING  the last copy has failed'
	rm "$TMP/monitor/away"
	# Only days are copied or deleted.
	mkdir "$LOCAL/notes" "$(copy_folder)/2029-notes"
	touch "$LOCAL/notes/0001_2029-01-01_00-00-00Z.backup"
	ln -s nowhere "$LOCAL/2029-12-31/link"
	run_at '2030-01-01 00:00'
	both_have '2029-12-30:1 2029-12-31:2 2030-01-01:1 notes:1' '2029-12-30:1 2029-12-31:2 2030-01-01:1'

	# A run offers only its own day, so its cost does not grow with the week.
	rm "$(copy_folder)"/2029-12-31/0002*
	run_at '2030-01-01 00:01'
	is "$(contents "$(copy_folder)")" '2029-12-30:1 2029-12-31:1 2030-01-01:2' "the copy"

	# Days without a success neither count nor delete, and nor does a day in the future.
	run_at '2031-01-01 00:00'
	on 1 down g
	clock '2030-01-09 12:00'
	refused 4 'no such group' on 1 backup g --saved
	mkdir "$LOCAL/2030-01-09"
	on 1 up g
	run_at '2030-01-20 12:00'
	both_have '2029-12-31:2 2030-01-01:2 2030-01-20:1 2031-01-01:1 notes:1' '2029-12-31:2 2030-01-01:2 2030-01-20:1 2031-01-01:1'
	run_at '2030-02-02 12:00'
	run_at '2030-02-03 12:00'
	run_at '2030-02-04 12:00'
	status_shows 'newest [0-9] s ago, since 2030-02-02'
	is "$(contents "$(copy_folder)")" '2030-02-02:1 2030-02-03:1 2030-02-04:1 2031-01-01:1' "the copy"
	ls -d "$(copy_folder)/2029-notes"
}
t "days expire by their count on both machines, and a late copy catches up" t_schedule_expiry 1

t_schedule_options() {
	local day
	begin '2030-01-01 12:00'
	refused 1 'NO BACKUP IS TAKEN' on 1 backup g --saved
	refused 2 'expected minute, hour or day' on 1 backup g --enable --every week
	refused 2 'expected USER@HOST' on 1 backup g --enable --copy ./nas:
	refused 2 'need --enable' on 1 backup g "$TMP/file" --days 3
	refused 2 'only one of' on 1 backup g --enable --disable
	refused 2 'line break' on 1 backup g --enable --copy-command $'a\nb'
	refused 1 'is it mounted' on 1 backup g --enable --copy "$TMP/backups1"
	refused 4 'no such group' on 1 backup none --enable
	[ ! -e "$SAVED" ] || fail "a refused command has saved its options"

	on 1 backup g --enable --days 30 --copy "$TMP/share" --copy-command 'ls -d "2"* | tail -n 1 >>../ran # it'"'s"
	# An omitted option keeps its value.
	on 1 backup g --enable --every hour | grep 'every hour, for 30 days'
	for day in 2 3 4 5 6 7 8 9; do run_at "2030-01-0$day 12:00"; done
	run_at '2030-01-09 12:59'
	is "$(find "$(copy_folder)" -type f | wc -l) $(wc -l <"$LOCAL/../ran") $(tail -n 1 "$LOCAL/../ran")" '10 10 2030-01-09' "the copies"
	sed -i 's/$/ \r/; 1s/^/\xef\xbb\xbf/' "$SAVED"
	run_at '2030-01-09 13:00'
	ends_with '2030-01-09 13:00' "$(copy_folder)"
	echo 'day = 3' >>"$SAVED"
	refused 2 'g.backups:6: expected OPTION = VALUE' on 1 backup g --saved
	chmod 666 "$SAVED"
	refused 2 'others than root' on 1 backup g --saved

	on 1 backup g --disable
	is "$(matching backups on 1 status g)" "" "the status of retired backups"
	refused 1 'more than 8 days: say with --days' on 1 backup g --enable
	refused 3 'the options are saved' on 1 backup g --enable --days 2 --copy-command false
	is "$(contents "$LOCAL")" '2030-01-08:1 2030-01-09:3' "the days"
	on 1 backup g --enable --copy-command '' | grep 'on this machine only'
	status_shows 'since 2030-01-08, no copy$'
}
t "--enable checks and keeps its options, and never shortens the retention unasked" t_schedule_options 1

t_schedule_slow_copy() {
	begin '2030-01-01 12:00'
	on 1 backup g --enable --copy-command "touch $TMP/copying; while [ -e $TMP/copying ]; do sleep 1; done" &
	until_true test -e "$TMP/copying"
	on 1 down g
	raft_unload
	raft_load
	rm "$TMP/copying"
	wait $!
}
t "the module can be replaced during a slow copy" t_schedule_slow_copy 1

t_schedule_stopped() {
	begin '2030-01-01 12:00'
	on 1 backup g --enable --every day
	on 1 down g
	on 1 backup g --saved
	clock '2030-01-02 00:00'
	refused 4 'no such group' on 1 backup g --saved
}
t "a stopped node fails a run only if a backup is due" t_schedule_stopped 1

t_schedule_damage() {
	local file
	begin '2030-01-01 12:00'
	on 1 backup g --enable --days 2 --copy "$TMP/share"
	for file in 1 2 3; do run_at "2030-01-01 12:0$file"; done
	truncate -s 0 "$LOCAL"/*/0002_*
	succeeds_saying '0002_.*now ends in .damaged' run_at '2030-01-01 12:04'
	ends_with '2030-01-01 12:04' "$LOCAL"/*/0005_*.backup
	ends_with '2030-01-01 12:03' "$(copy_folder)"/*/0004_*

	# Damage that leaves no time of change is found in the next hour. The copy keeps its file even before that.
	run_at '2030-01-01 12:05'
	clock '2030-01-01 11:00'
	spoil "$LOCAL"/*/0005_* 600
	clock '2030-01-01 12:06'
	on 1 backup g --enable --every day | grep '0007_.*commands$'
	dump --check "$(copy_folder)"
	succeeds_saying '0005_.*now ends in .damaged' run_at '2030-01-01 13:00'
	ends_with '2030-01-01 13:00' "$LOCAL"
	run_at '2030-01-01 14:00'
	ends_with '2030-01-01 13:00' "$LOCAL"

	# The node loses its folder. The copy keeps both chains until their day expires.
	run_at '2030-01-02 00:00'
	rm -r "$LOCAL"
	run_at '2030-01-02 12:00'
	both_have '2030-01-02:1' '2030-01-01:8 2030-01-02:2'
	run_at '2030-01-03 00:00'
	both_have '2030-01-02:1 2030-01-03:1' '2030-01-02:2 2030-01-03:1'

	# No day is deleted in favour of a damaged backup.
	spoil "$LOCAL"/2030-01-03/0001_* 600
	sed -i 's/days = 2/days = 1/' "$SAVED"
	succeeds_saying 'now ends in .damaged' run_at '2030-01-03 00:01'
	ls "$LOCAL/2030-01-02" "$(copy_folder)/2030-01-02"
}
t "damage begins a new chain within an hour, and neither it nor a lost folder harms the copy" t_schedule_damage 1

t_schedule_drifted() {
	local day
	begin '2030-01-01 12:00'
	echo state | ctl 1 snapshot g --file - --index "$(ctl 1 propose -g g state)"
	on 1 backup g --enable --days 2 --copy "$TMP/share"
	run_at '2030-01-02 12:00'
	start_ready 1 "$TOP/tests/module/progs/verdict.py" g drifted
	for day in 3 4 5; do run_at "2030-01-0$day 12:00"; done
	both_have '2030-01-02:1 2030-01-04:1 2030-01-05:1'
	succeeds_saying 'DRIFTED.  The last unmarked one before it is .*/2030-01-02/0001_' dump --check "$LOCAL"
	rm -r "$LOCAL/2030-01-02"
	run_at '2030-01-06 12:00'
	ls "$(copy_folder)/2030-01-02"
	kill $!
	run_at '2030-01-07 12:00'
	both_have '2030-01-06:1 2030-01-07:1'
}
t "the last day with an unmarked backup outlives a drift, here and in the copy" t_schedule_drifted 1

history_name() { echo "g-$(ctl 1 show g group_id)-$(ctl 1 show g history)"; }

t_schedule_histories() {
	local first second day
	begin '2030-01-01 12:00'
	first=$(history_name)
	# 0.13 has left two histories, and a day with both.
	mkdir -p "$LOCAL"
	for day in 1 2 2; do
		clock "2030-01-0$day 12:00"
		ctl 1 propose -q -g g "first $day"
		ctl 1 backup g "$LOCAL/2030-01-0$day/"
	done
	recreate
	second=$(history_name)
	ctl 1 propose -q -g g second
	ctl 1 backup g "$LOCAL/2030-01-02/"
	succeeds_saying 'also has another history.*/2030-01-02/0002_' dump --check "$LOCAL"
	succeeds_saying 'also has another history.*/2030-01-02/0003_' dump --check "$LOCAL" --until '2030-01-02 00:00 UTC'

	# An earlier run has ended during the move, at its last file: the first rename saves the options.
	refused 3 'Input/output error' on_machine 1 'strace -o /dev/null -e inject=/^rename:error=EIO:when=4 raftctl backup g --enable'
	is "$(find "$LOCAL/$first.part" -type f | wc -l)" 2 "the files that were moved"
	on 1 backup g --enable --every day --days 1 --copy "$TMP/share"
	both_have "2030-01-02:2 $first:3" '2030-01-02:2'

	# The old group's backup of today does not count for the new one, and never expires.
	recreate
	succeeds_saying "are now in $FOLDER/$second, where they never expire" run_at '2030-01-02 13:00'
	ends_with '2030-01-02 13:00' "$LOCAL"
	run_at '2030-01-03 00:00'
	ends_with 'first 2' "$LOCAL/$first"
	ends_with second "$LOCAL/$second"
	ends_with second "$TMP/share/$second-node1"
	status_shows "another history never expires: $first$"
	refused 1 "the subfolder $second has another history" on 2 restore t "$LOCAL" --until '2030-01-02 12:30 UTC'

	# Another cluster has a group of the same name, and uses the same folder.
	machine_mount 2 "$TMP/backups1" /var/backups
	create 2
	on 2 backup g --enable
	run_at '2030-01-03 00:01'
	refused 1 'Does another cluster use this folder' on 2 backup g --saved
	ends_with '2030-01-03 00:01' "$LOCAL"
}
t "another history's days move into a subfolder that never expires, and a shared folder fails" t_schedule_histories 2

# restores TEXT [OPTION...]: machine 2 restores the folder, and gets this last command.
restores() {
	on 2 restore t "$LOCAL" --address 10.77.0.2 "${@:2}" >/dev/null
	is "$(ctl 2 tail t --last 1 --no-follow)" "$1" "the last command with ${*:2}"
	on 2 leave t --force >/dev/null
}

t_schedule_restore() {
	local text index
	begin '2030-01-01 12:00'
	on 1 backup g --enable
	for text in '01 23:59' '02 14:01' '02 14:02' '02 14:03'; do run_at "2030-01-$text"; done
	restores '2030-01-02 14:03'
	restores '2030-01-02 14:01' --until '2030-01-02 14:02 UTC'
	index=$(dump "$LOCAL" | awk '/: 2030-01-02 14:01/ { print $1 }')
	restores '2030-01-01 23:59' --until "$index"
	for text in '2030-01-02 15:02:30 +01:00' 2030-01-02T14:02:30.5Z '2030-01-02 09:03 -0500'; do
		ends_with '2030-01-02 14:02' "$LOCAL" --until "$text"
	done
	for text in '2030-01-02 14:02' '2030-01-02 14:02 CET' '2030-02-30 14:02 UTC' 2030-01-02; do
		refused 2 'a time with its zone' on 2 restore t "$LOCAL" --until "$text"
	done
	refused 4 'a time with its zone' dump "$LOCAL" --until 7
	refused 4 'no backup from before that time' dump "$LOCAL" --until '2030-01-01 12:00 UTC'
	refused 4 'is no folder' dump "$LOCAL"/2030-01-01/0001_* --until '2030-01-02 12:00 UTC'
	refused 4 'has no backups' dump "$TMP/share"
	succeeds_saying 'more than a day older' dump --check "$LOCAL" --until '2030-08-02 14:02 UTC'
	dump --check "$LOCAL" 2>&1 >/dev/null | diff - <(echo "raftdump: using $(echo "$LOCAL"/2030-01-02/0003_*)")

	# A run with a wrong clock has left the newest date.
	run_at '2031-01-01 00:00'
	run_at '2030-01-02 14:04'
	succeeds_saying '2031-01-01/0001_.* has fewer entries than an older file' restores '2030-01-02 14:04'
	truncate -s 0 "$LOCAL"/2031-01-01/0001_*
	refused 1 'that file is unreadable' on 2 restore t "$LOCAL"
}
t "restore and raftdump choose in a folder by time or index, and say what they chose" t_schedule_restore 2

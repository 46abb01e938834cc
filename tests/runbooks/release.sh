# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2034,SC2154,SC2317 # operator.sh reads the variables, and calls the functions
# release.sh - from the last release to this version with all that is new, and back by the release notes.

# An operator's script has each new form of a command that may run unattended.
NEW_COMMANDS=(
	'raftctl backup web /var/backups/own --force'
	'raftctl backup web /var/backups/folder/'
	'raftctl down spare --force'
	'raftctl stop spare --force'
)
OWN_SCRIPT=/var/backups/own-script

write_own_script() {
	printf '%s\n' 'raftctl create spare --log-size 1M --force' "${NEW_COMMANDS[@]}" 'raftctl leave spare --force' |
		sed '/ stop /i raftctl up spare' | at 1 "cat >$OWN_SCRIPT"
}
run_own_script() { at 1 "sh -e $OWN_SCRIPT >/dev/null"; }
edit_own_script() { [ "$1" != 1 ] || at 1 "sed -i -E '/ (backup|down|stop) /s/ --force//; s|folder/|file|' $OWN_SCRIPT"; }

# restores FILE: machine 3 restores this copy of "store", which must have all that clients have written.
restores() {
	at 3 "raftctl restore trial $1 --log-size 4M >/dev/null
		systemd-run -q --unit trial raft-etcd --group trial --memory 64M --listen http://127.0.0.1:12379
		raftctl health trial --programs --timeout 1m"
	is "$(ns 3 busybox wget -qO- --post-data '{"key":"AA==","range_end":"AA==","keys_only":true}' \
		http://127.0.0.1:12379/v3/kv/range | grep -oP '"key":"\K\d+' | xargs)" "${WRITTEN[*]}" "the keys in $1"
	at 3 'systemctl stop trial; raftctl leave trial --force >/dev/null; rm -r /var/lib/raft/trial.left-*'
}
# copies PATTERN: lists these files of "store" on monitor with their times, the newest last.
copies() { find "$TMP"/monitor/files/store-* -name "$1" -printf '%T@ %p\n' | sort -n; }
newest_copy() { copies "$1" | tail -n 1 | cut -d' ' -f2; }
nightly_copy_is_current() { restores "$(newest_copy 'store.???.backup')"; }

use_what_is_new() {
	local i group
	for group in web store; do
		minute_files $group "Environment=RSYNC_RSH=$TMP/ssh"
		at 1 "$(minute_example $group 4)"
	done
	for i in 1 2 3; do
		at $i "sed -i 's/\"$/ --ignore-damage\"/' /etc/default/raft-etcd; systemctl restart raft-etcd@store
			raftctl health store --programs"
	done
	write_own_script
	run_own_script
	watchers_start
	clients_write 2
	sleep $((125 - $(date +%-S)))
	interruption 0
	restores "$(newest_copy '*.commands')"
}

prepare_way_back() {
	prepare_change raft "$TO_RELEASED_TOOLS" "$TO_RELEASED_MODULE" '--allow-downgrades ./*_0.12*.deb'
	runs_released() { at "$1" 'ls -d /sys/class/raft_released/{web,store}'; }
	substitute 'raftctl --version' runs_released "the released module has both groups"
	HAND[3]=edit_own_script WHO['each machine with a backup every minute']=1
	# No write may follow the last step, whose backup must have them all.
	after_step() { [ "$1" != 11 ] || ONLINE=''; }
}

# Each of these is the reason for a step of the way back.
release_refuses_what_is_new() {
	local command
	for command in "${NEW_COMMANDS[@]}" 'raftctl restore trial /var/backups/own --until 2' \
		'raftctl show web lowest_release' 'raft-etcd --group store --ignore-damage' \
		"raftctl restore trial $(newest_copy '*.commands')"; do
		fails_with 'unrecognized option|Is a directory|is no field|has format 3' systemd_on 1 "$command"
	done
	minute_files store "Environment=RSYNC_RSH=$TMP/ssh"
	copies '*.backup' >"$TMP/copies"
	fails_with failed systemd_on 1 'systemctl daemon-reload; systemctl start raft-backup@store'
	copies '*.backup' | diff - "$TMP/copies"
	at 1 'rm -r /etc/systemd/system/raft-backup@store.*.d; systemctl daemon-reload'
}

t_upgrade() {
	# The log must keep a minute of the watchers' writes.
	local LOG_SIZE=16M
	deploy_released
	monitor_up
	unit_file 1 raft-backup@.service.d/copy.conf "$(example Documentation/operate/checklist.rst 'Back up every night' 3)" \
		"Environment=RSYNC_RSH=$TMP/ssh"
	at 1 'systemctl start raft-backup@{web,store}'

	prepare_upgrade
	follow upgrade 'Upgrade the machines'
	at 1 'systemctl start raft-backup@store'
	nightly_copy_is_current
	use_what_is_new

	prepare_way_back
	PAGES=${PAGES%/runbooks}
	follow releases 'Back to 0.12'
	PAGES+=/runbooks
	nightly_copy_is_current
	at 1 "raftdump --check $(newest_copy '*Z.backup')"
	is "$(at 1 'stat -c %s /var/lib/raft/*.backup-done' | xargs)" '0 0' "the marks of a timer that runs every minute"
	run_own_script
	release_refuses_what_is_new

	prepare_upgrade
	follow upgrade 'Upgrade the machines'
	until_true rmmod raft_released
	verify
}
t "rolling upgrade from the last release, a backup every minute, the way back, and forward again" t_upgrade

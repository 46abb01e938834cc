# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2034,SC2154,SC2317 # operator.sh reads the variables, and calls the functions
# release.sh - from the last release to this version, and back by the release notes.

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

prepare_way_back() {
	prepare_change raft "$TO_RELEASED_TOOLS" "$TO_RELEASED_MODULE" '--allow-downgrades ./*_0.13*.deb'
	runs_released() { at "$1" 'ls -d /sys/class/raft_released/{web,store}'; }
	substitute 'raftctl --version' runs_released "the released module has both groups"
	# No write may follow the last step, whose backup must have them all.
	after_step() { [ "$1" != 8 ] || ONLINE=''; }
}

t_upgrade() {
	deploy_released
	monitor_up
	unit_file 1 raft-backup@.service.d/copy.conf "$(example Documentation/operate/checklist.rst 'Back up every night' 3)" \
		"Environment=RSYNC_RSH=$TMP/ssh"
	at 1 'systemctl start raft-backup@{web,store}'

	prepare_upgrade
	follow upgrade 'Upgrade the machines'
	at 1 'systemctl start raft-backup@store'
	nightly_copy_is_current

	prepare_way_back
	PAGES=${PAGES%/runbooks}
	follow releases 'Back to 0.13'
	PAGES+=/runbooks
	nightly_copy_is_current

	prepare_upgrade
	follow upgrade 'Upgrade the machines'
	until_true rmmod raft_released
	verify
}
t "rolling upgrade from the last release, the way back, and forward again" t_upgrade

# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2034,SC2154,SC2317 # operator.sh reads the variables, and calls the functions
# release.sh - from the last release to this version, and back by the release notes.

# restores FILE [KEYS]: machine 3 restores this copy of "store", which must have KEYS, or all that clients have written.
restores() {
	at 3 "raftctl restore trial $1 --log-size 4M >/dev/null
		systemd-run -q --unit trial raft-etcd --group trial --memory 64M --listen http://127.0.0.1:12379
		raftctl health trial --programs --timeout 1m"
	is "$(ns 3 busybox wget -qO- --post-data '{"key":"AA==","range_end":"AA==","keys_only":true}' \
		http://127.0.0.1:12379/v3/kv/range | grep -oP '"key":"\K\d+' | xargs)" "${2:-${WRITTEN[*]}}" "the keys in $1"
	at 3 'systemctl stop trial; raftctl leave trial --force >/dev/null; rm -r /var/lib/raft/trial.left-*'
}
# copies I PATTERN: lists these files in monitor's copy of machine I's "store", the newest last.
copies() { find "$TMP"/monitor/files/store-*-node"$1" -name "$2" -printf '%T@ %p\n' | sort -n | cut -d' ' -f2; }
all_files() { find "$TMP"/{monitor,storage,node?/root/var/backups/raft} -type f ! -name '.*' | sort; }
old_example() { TOP=$RELEASED_MANUAL example "operate/$1.rst" "${@:2}"; }

# The three set-ups of 0.13, from its manual. Machine 1 has the nightly backup and its copy, machine 2
# that of every minute, and machine 3 other storage. Machine 1 also has its own unit for the firewall.
set_up_as_released() {
	local i
	monitor_up 1 2
	for i in 1 2; do unit_file $i raft-backup@.service.d/copy.conf "$(old_example checklist 'Back up every night' 3)"; done
	mkdir -p "$TMP/storage" /mnt/backup
	unit_file 3 mnt-backup.mount '[Mount]' "What=$TMP/storage" Options=bind
	for i in web store; do
		unit_file 2 "raft-backup@$i.timer.d/minute.conf" "$(old_example backup 'A backup every minute' 2)"
		unit_file 2 "raft-backup@$i.service.d/copy.conf" "$(old_example backup 'A backup every minute' 3)"
		at 2 "$(old_example backup 'A backup every minute' 4 | sed "s/^node1# //; s/demo/$i/")"
		unit_file 3 "raft-backup@$i.service.d/override.conf" "$(old_example backup 'Use other storage' 1)"
	done
	for i in 1 3; do at $i 'systemctl start raft-backup@{web,store}'; done
	echo 'table inet raft {}' >/etc/nftables-raft.conf
	unit_file 1 raft-firewall.service "$(old_example checklist 'The firewall' 2)"
	at 1 'systemctl -q enable --now raft-firewall'
}

# follow_upgrade: the release notes' steps for the backups, and then the rolling upgrade.
# OTHER_STORAGE names a machine, and OPTIONS has the backup options of each.
declare -A OPTIONS=()
follow_upgrade() {
	after_step() {
		WHO['that machine if it had another DIRECTORY']=$(matching "$current" echo "${OTHER_STORAGE:-}")
		CHOICE['--days 8 --copy raft-backup@monitor:']=${OPTIONS[$current]:-}
		[[ $1 != 3 || -z ${OPTIONS[$current]:-} ]] || at "$current" 'raftctl status store' | grep 'backups on this machine have stopped'
	}
	follow releases 'Backups that 0.13 has set up'
	after_step() { :; }
	follow upgrade 'Upgrade the machines'
}

prepare_way_back() {
	prepare_change raft "$TO_RELEASED_TOOLS" "$TO_RELEASED_MODULE" '--allow-downgrades ./*_0.13*.deb'
	runs_released() { at "$1" 'ls -d /sys/class/raft_released/{web,store}'; }
	substitute 'raftctl --version' runs_released "the released module has both groups"
	WHO=(['each machine with the firewall']='1 2' [monitor]=3 ['each machine with backups']='1 2 3')
	example Documentation/operate/checklist.rst 'Set up alerts' 2 | install -D /dev/stdin /etc/prometheus/prometheus.yml
	# No write may follow the last backups, which must have them all.
	after_step() { [ "$1" != 11 ] || ONLINE=''; }
}

t_upgrade() {
	local i file keys OTHER_STORAGE=3
	OPTIONS=([1]='--every day --copy raft-backup@monitor:' [2]='--days 8 --copy raft-backup@monitor:' [3]='--every day')
	deploy_released
	set_up_as_released
	all_files >"$TMP/old-files"

	prepare_upgrade
	for i in 1 2 3; do
		fails_with 'would stop the backups' install_packages $i
		at $i "test -e $OF_RELEASE; systemctl start raft-backup@store"
	done
	follow_upgrade
	for i in 1 2 3; do at $i 'raftctl backup store --enable'; done
	is "$(output comm -23 "$TMP/old-files" <(all_files))" "" "the files of 0.13 that are gone"
	is "$(find "$TMP/monitor/files" -mindepth 1 -maxdepth 1 | wc -l)" 4 "the folders of the copies"
	for file in "$TMP"/monitor/files/store-* "$TMP/storage/store"; do restores "$file"; done
	file=$(copies 2 '*Z.commands' | tail -n 1) keys=${WRITTEN[*]}
	"$RAFT_TOOLS/raftdump" --raw "$file" >"$TMP/commands"
	at 2 'systemctl -q enable --now raft-firewall'

	prepare_way_back
	follow releases 'Back to 0.13'
	at 3 "raftdump --raw $file" | cmp - "$TMP/commands"
	restores "$file" "$keys"
	for file in "$(copies 1 'store.???.backup' | tail -n 1)" "$(copies 2 '*Z.*' | tail -n 1)" "$TMP"/storage/store.???.backup; do
		restores "$file"
	done
	at 2 'systemctl show -P TimersCalendar raft-backup@store.timer' | grep -F '*-*-* *:*:00 ;'
	for i in 1 2; do at $i 'systemctl restart raft-firewall; test -e /etc/systemd/system/multi-user.target.wants/raft-firewall.service'; done
	grep -F 'alerts.yml, machines.yml]' /etc/prometheus/prometheus.yml
	is "$(grep -oP '(^groups|alert): ?\K\w*' /etc/prometheus/machines.yml | xargs)" RaftMachineDown "the rule for machines"

	prepare_upgrade
	follow_upgrade
	until_true rmmod raft_released
	verify
}
t "the last release's three kinds of backup through a rolling upgrade, the way back, and forward again" t_upgrade

t_back_new_backups() {
	local i file keys
	deploy_released
	for i in 1 2 3; do at $i 'systemctl -q disable --now raft-backup@{web,store}.timer'; done
	monitor_up 1
	prepare_upgrade
	follow upgrade 'Upgrade the machines'
	at 1 'for g in web store; do raftctl backup $g --enable --days 30 --copy raft-backup@monitor:; done'
	file=$(copies 1 '*Z.*' | tail -n 1) keys=${WRITTEN[*]}
	mkdir "$TMP/storage"
	all_files >"$TMP/new-files"

	prepare_way_back
	WHO+=(['each machine with the firewall']='' ['each machine with backups']=1)
	follow releases 'Back to 0.13'
	at 1 'systemctl status raft-backup@store.timer' | grep -z 'Nightly backup.*Active: active'
	is "$(output comm -23 "$TMP/new-files" <(all_files))" "" "the files of 0.14 that are gone"
	restores "$file" "$keys"
	restores "$(echo "$TMP"/node1/root/var/backups/raft/store.???.backup)"
}
t "backups that began with this version become nightly ones on the way back, and their days stay" t_back_new_backups

t_pair_upgrade() {
	pair
	deploy_released
	prepare_upgrade
	follow_upgrade
	until_true rmmod raft_released
	verify
}
t "rolling upgrade of two servers and a third machine" t_pair_upgrade 4

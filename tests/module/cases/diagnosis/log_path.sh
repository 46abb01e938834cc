# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# log_path.sh - raftctl reports an open log file that was moved or deleted, without false alarms.
# machine: um

metric_is() { is "$(ctl 1 metrics | sed -n 's/^raft_log_moved{.*} //p')" "$1" "raft_log_moved $2"; }

t_log_moved() {
	local dir=/mnt/t1/raft
	mkdir -p /mnt/t1
	mount -t tmpfs none /mnt/t1
	mkdir $dir
	RAFT_LOG=$dir/log cluster g 1
	scrape 1
	mv $dir $dir.old
	cp -a $dir.old $dir
	diagnosed 1 1 'LOG MOVED' 'may open an old copy'
	alert_fires 1 RaftLogMoved node=1
	unhealthy 1 1 'LOG MOVED' --strict --timeout 1s
	passes 1
	ctl 1 propose -g g kept
	mv $dir.old/log $dir/log
	metric_is 0 "once the original is back"
	alert_ends 1 RaftLogMoved
	mount -t tmpfs none $dir
	metric_is 1 "beneath a mount"
	umount $dir
	ln $dir/log $dir/link
	metric_is 0 "with a second name"
	rm $dir/log
	metric_is 1 "with only the second name"
	rm $dir/link
	top_says 1 1 'LOG DELETED'
	metric_is 1 "without a name"
}
t "a log is swapped, mounted over and deleted" t_log_moved 1

t_log_mounts() {
	local dir=/mnt/t1/disk point
	mkdir -p $dir
	part t1 20 16
	mkfs.ext4 -q /dev/mapper/t1
	mount /dev/mapper/t1 $dir
	RAFT_LOG=$dir/log raft_conf g 1 -s 1M
	lab_in 1 "$RAFT_TOOLS/raftctl" up "$RAFT_DIR/g.conf" --node 1
	metric_is 0 "after the starter's mount namespace has ended"
	mv $dir/log $dir/other
	metric_is 1 "after a rename"
	ctl 1 propose -g g kept
	raft_down g 1
	mv $dir/other $dir/log
	raft_up g 1
	passes 1 --strict
	is "$(raft_log g 1)" kept "the log after the advised repair"
	ns 1 unshare -m sh -ec "mount -t tmpfs none /mnt/t1; $RAFT_TOOLS/raftctl health g --strict"
	mount --bind $dir $dir
	metric_is 0 "beneath a bind mount of its own directory"
	umount $dir
	for point in $dir /mnt/t1; do
		mount -t tmpfs none $point
		metric_is 1 "beneath a mount on $point"
		umount $point
	done
	sleep 3
	sync
	echo 3 >/proc/sys/vm/drop_caches
	dmsetup suspend t1
	trap 'dmsetup resume t1' EXIT
	metric_is 0 "on a hung file system"
	STATE_DIRECTORY=$dir on_machine 1 'touch /etc/raft/stopped.place; raftctl status; raftctl metrics' >"$TMP/page"
	dmsetup resume t1
	umount -l $dir
	metric_is 1 "after a lazy unmount"
}
t "other mount namespaces and a hung file system cause no false report" t_log_mounts 1

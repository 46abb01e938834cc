# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# file_guard.sh - cleaners, defragmenters and offline tools leave a running node's files alone.
# machine: um

# shellcheck disable=SC2034 # lib.sh reads it
TEST_LIMIT=9000

# A long election timeout makes the hours cheap to simulate.
old_files() {
	mounted ext4 16 -b 4096 -E lazy_itable_init=0 "$@"
	RAFT_ET=60s cluster g 1 -s 1M
	lines a 20 | propose g 1 -q
	sleep 120
	touch -d '40 days ago' /mnt/tfs/log*
}
cleanable() { find /mnt/tfs -type f -mtime +30; }

t_cleaner() {
	old_files
	is "$(cleanable | wc -l)" 3 "the old files"
	sleep 4000
	is "$(output cleanable)" "" "the old files after an hour"
	# An operator may still do all this to a running log.
	chmod 640 /mnt/tfs/log
	mv /mnt/tfs/log /mnt/tfs/moved
	mv /mnt/tfs/moved /mnt/tfs/log
	raft_down g 1
	until_true umount /mnt/tfs
}
t "the files of an idle node do not look old to a cleaner" t_cleaner 1

t_cleaner_frozen() {
	old_files
	fsfreeze --freeze /mnt/tfs
	trap 'fsfreeze --unfreeze /mnt/tfs' EXIT
	sleep 4000
	passes 1 --strict --timeout 1s
	fsfreeze --unfreeze /mnt/tfs
	trap - EXIT
	sleep 320
	is "$(output cleanable)" "" "the old files after the thaw"
}
t "a frozen file system only postpones the update of the files' times" t_cleaner_frozen 1

t_cleaner_journal() {
	part journal 16 8
	mke2fs -q -b 4096 -O journal_dev /dev/mapper/journal
	old_files -J device=/dev/mapper/journal
	echo 'blocked for more than' >>"$LAB_EXPECT"
	dmsetup suspend --nolockfs journal
	trap 'dmsetup resume journal' EXIT
	sleep 4000
	[ $(($(date +%s) - $(stat -c %Y /mnt/tfs/log))) -lt 4000 ] || fail "the update has not begun"
	lines b 20 | propose g 1 -q --timeout 5s
}
t "commits go on while the update of the log's time waits for the journal" t_cleaner_journal 1

# e4defrag skips a file if F_GETLK reports a lock.
has_record_lock() { grep -q "OFDLCK.*$2.*:$(stat -c %i "$1") " /proc/locks; }

t_locks_without_raftctl() {
	mounted ext4 96 -b 4096
	cc -I"$TOP/uapi" -o "$TMP/start" "$TOP/examples/start.c"
	cd /mnt/tfs || exit
	echo none >demo.secret
	ns 1 "$TMP/start" new 1 10.77.0.1
	has_record_lock demo.log WRITE || fail "e4defrag would move the log"
	has_record_lock demo.snap.0 READ || fail "e4defrag would move a snapshot file"
	! flock -n demo.log true || fail "raftctl's offline commands would take the log"
	ns 1 "$TMP/start" stop
	until_true flock -n demo.log true
	! has_record_lock demo.log WRITE || fail "the lock outlasts the node"
	ns 1 "$TMP/start" again 1 10.77.0.1
}
t "a node that was started without raftctl has its files locked" t_locks_without_raftctl 1

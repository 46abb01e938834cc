# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# housekeeping.sh - a log beside defragmenters, a btrfs mirror and a full journal. The step
# "housekeeping" runs the long cases, each on the kernel and the module that it needs.
# machine: vm

# shellcheck source=tests/module/scrub.sh
. "$TOP/tests/module/scrub.sh"

# fragmented_log MIB: starts a node whose log has several extents, on a file system with free space.
fragmented_log() {
	local n=0
	while fallocate -l "$1M" /mnt/tfs/old$n 2>/dev/null; do n=$((n + 1)); done
	seq -f /mnt/tfs/old%g 0 2 $n | xargs rm -f
	sync
	cluster g 1 -s $((4 * $1))M
	rm /mnt/tfs/old*
	sync
	[ "$(extents | wc -l)" -gt 1 ] || fail "the log is not fragmented"
}
extents() { filefrag -e /mnt/tfs/log | awk -F: '/^ *[0-9]+:/ { print $3 }'; }

# beside_writer COMMAND...: the defragmenter must leave the log alone.
beside_writer() {
	local before
	before=$(extents)
	lines a 300 | propose g 1 -q --batch 1 &
	until_true at_least 1 commit 10
	"$@" /mnt/tfs/log || :
	wait $!
	is "$(extents)" "$before" "the log's extents"
	raft_down g 1
	raft_up g 1
	ctl 1 read g
	same_logs g 1
	once 300 a
}

t_xfs_fsr() {
	mounted xfs 300
	fragmented_log 4
	# A log of an earlier version lacks the flag.
	raft_down g 1
	xfs_io -c 'chattr -f' /mnt/tfs/log
	raft_up g 1
	beside_writer xfs_fsr
	raft_down g 1
	xfs_io -c 'chattr -f' /mnt/tfs/log
	xfs_fsr /mnt/tfs/log
	is "$(extents | wc -l)" 1 "the extents after xfs_fsr, without the flag"
}
t "xfs_fsr beside a writer skips the log" t_xfs_fsr 1

t_e4defrag() {
	mounted ext4 48 -b 4096
	fragmented_log 2
	beside_writer e4defrag
	raft_down g 1
	e4defrag -v /mnt/tfs/log | grep -aE 'Success:.*1/1' || fail "e4defrag skips a stopped log too"
}
t "e4defrag beside a writer skips the log" t_e4defrag 1

mount_mirror() { mount -o device=/dev/mapper/second /dev/mapper/fs /mnt/tfs; }
second_disk() { dmsetup load second --table "0 $((200 * 2048)) $*" && dmsetup resume --nolockfs second; }
mirrored() {
	modprobe -q btrfs || lacking um btrfs
	part second 200 200
	mounted btrfs 200 -d raid1 -m raid1 /dev/mapper/second
}

t_btrfs_mirror() {
	local pid
	mirrored
	# The log must not inherit this flag from its folder.
	chattr +C /mnt/tfs
	cluster g 1 -s 4M
	! grep checksums "$RAFT_DIR/up.err" || fail "a warning for a new log"
	lines a 10 | propose g 1 -q
	sync
	second_disk error
	lines b 20 | propose g 1 -q
	raft_down g 1
	until_true umount /mnt/tfs
	second_disk linear "$(the_disk)" $((200 * 2048))
	mount_mirror
	# btrfs chooses the disk by the parity of the reader's process id.
	for pid in 20000 21001; do
		echo $pid >/proc/sys/kernel/ns_last_pid
		raft_up g 1
		ctl 1 read g
		same_logs g 1
		once 20 b
		raft_down g 1
	done
}
t "a disk of a btrfs mirror that has missed writes costs no command" t_btrfs_mirror 1

t_btrfs_old_log() {
	mirrored
	on_machine 1 'touch /mnt/tfs/log; chattr +C /mnt/tfs/log; head -c 4096 /dev/zero >>/mnt/tfs/log'
	mkdir -p "$TMP/node1/etc"
	RAFT_DIR=$TMP/node1/etc raft_conf g 1 -s 4M
	succeeds_saying 'has no checksums' on_machine 1 'raftctl up g'
	until_true ctl 1 propose -g g kept
	on_machine 1 'raftctl resize g 5M && raftctl down g'
	on_machine 1 'raftctl up g' 2>"$TMP/err"
	! grep checksums "$TMP/err" || fail "the warning outlasts its remedy"
	ctl 1 read g
	is "$(raft_log g 1)" kept "the log"
}
t "up warns of a log without checksums on a btrfs mirror, and a resize repairs it" t_btrfs_old_log 1

disk_reads() { awk '{ print $1 }' "/sys/block/$(dmsetup info -c --noheadings -o blkdevname fs)/stat"; }

# The lab has no ZFS, whose direct reads can crash. The module treats it like btrfs.
t_scrub_cached() {
	local before
	mounted btrfs 200
	cluster g 1 -s 2M
	save_state 1
	hurry 1
	more_scrubs 1
	before=$(disk_reads)
	more_scrubs 1
	is "$(disk_reads)" "$before" "the disk's reads"
}
t "on btrfs, the scrub uses the page cache, and lets an idle disk sleep" t_scrub_cached 1

t_scrub_xfs() { mounted xfs 300; scrub_beside_work; }
long "the scrub raises no false alarm on XFS" t_scrub_xfs

t_scrub_btrfs() { mounted btrfs 200; scrub_beside_work; }
long "the scrub raises no false alarm on btrfs" t_scrub_btrfs

t_repair_xfs() { mounted xfs 300; repairs_files emptied with_hole put_back one_byte; }
long "damaged logs are repaired on XFS" t_repair_xfs

t_repair_btrfs() { mounted btrfs 200; repairs_files emptied with_hole put_back one_byte; }
long "damaged logs are repaired on btrfs" t_repair_btrfs

# A write that updated the file's times would wait for space in the journal, which the flood fills.
t_xfs_flood() {
	local term
	[[ $(uname -r) == 6.1.* ]] || skip "the flood takes too long on this kernel"
	modprobe null_blk gb=2 memory_backed=1 irqmode=2 completion_nsec=500000 hw_queue_depth=1 max_sectors=32
	mkfs.xfs -q /dev/nullb0
	mkdir -p /mnt/tfs
	mount /dev/nullb0 /mnt/tfs
	RAFT_ET=100ms RAFT_LOG=/mnt/tfs/%n.log cluster g 3 -s 8M
	term=$(raft_get g "$leader" term)
	nsenter "--net=/run/netns/n$leader" "$RAFT_TOOLS/raft-bench" propose -g g -s 100 -r 50 -T 600 >/dev/null &
	python3 -S - <<-'PYTHON'
		import os
		for process in range(8):
		    if os.fork() == 0:
		        os.mkdir(f"/mnt/tfs/{process}")
		        for n in range(4000):
		            fd = os.open(f"/mnt/tfs/{process}/{n}", os.O_CREAT | os.O_RDWR)
		            os.setxattr(fd, "user.flood", bytes(3800))
		            os.close(fd)
		        os._exit(0)
		assert not any([os.wait()[1] for _ in range(8)])
	PYTHON
	kill $!
	echo "$(raft_get g "$leader" commit) commits; the slowest write took $(raft_get g "$leader" disk_max_ns) ns" >>"$TMP/remarks"
	isnt "$(awk '$1 == "push_ail" { print $3 }' /proc/fs/xfs/stat)" 0 "the waits for space in the journal"
	is "$(raft_get g "$leader" role) $(raft_get g "$leader" term)" "leader $term" "the role and the term"
}
long "a flood of XFS's journal causes no election" t_xfs_flood

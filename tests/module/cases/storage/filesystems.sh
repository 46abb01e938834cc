# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# filesystems.sh - a log's mtime (for backups), other sector sizes, and bad sectors, on ext4, XFS
# and btrfs.
# machine: vm

# A start and a stop must update the log's mtime, or rsync would skip the file in a backup. rsync
# compares only the size, which is fixed, and the mtime in whole seconds.
t_log_times() {
	local step before
	mounted ext4 8
	cluster g 1 -s 1M
	for step in raft_down raft_up; do
		before=$(stat -c %Y /mnt/tfs/log)
		sleep 1.1
		$step g 1
		isnt "$(stat -c %Y /mnt/tfs/log)" "$before" "the log's time after $step"
	done
}
t "a stop and a start change the log's time" t_log_times 1

t_larger_sectors() {
	local small large
	truncate -s 1M "$TMP/log"
	small=$(losetup --find --show --sector-size 512 "$TMP/log")
	RAFT_LOG=$small cluster g 1
	ctl 1 propose -g g -q kept
	raft_down g 1
	! klog_has 'made for sectors' || fail "a warning on the first disk"
	large=$(losetup --find --show --sector-size 4096 "$TMP/log")
	RAFT_LOG=$large cluster g 1
	klog_gets 'the log was made for sectors of 512 bytes, but this disk has 4096'
	ctl 1 read g
	is "$(raft_log g 1)" kept "the log"
}
t "a log that moves to larger sectors opens with a warning" t_larger_sectors 1

t_btrfs_full() {
	mounted btrfs 128
	cluster g 1 -s 4M
	grep -q 'copy-on-write' "$RAFT_DIR/up.err" || fail "raftctl up does not warn"
	refused 1 'No space' dd if=/dev/zero of=/mnt/tfs/rest bs=64k
	sync -f /mnt/tfs
	refused 1 'No space' dd if=/dev/zero of=/mnt/tfs/more bs=4k
	large 1 propose g a 20 100000
}
t "a log on btrfs goes on when the file system is full" t_btrfs_full 1

t_xfs_restart() {
	mounted xfs 300
	cluster g 1 -s 4M
	lines a 50 | propose g 1 -q
	raft_down g 1
	umount /mnt/tfs
	mount /dev/mapper/fs /mnt/tfs
	raft_up g 1
	lines b 50 | propose g 1 -q
	same_logs g 1
	once 50 a
	once 50 b
}
t "a log on XFS survives a restart and a new mount" t_xfs_restart 1

# A mark is the simplest way to find a block of a file on every file system's disk.
marked_sector() {
	python3 -S - <<-'PYTHON'
		disk = open("/dev/mapper/fs", "rb", buffering=1 << 20)
		blocks = enumerate(iter(lambda: disk.read(4096), b""))
		print(next(8 * n for n, block in blocks if block.startswith(b"THE-MARK")))
	PYTHON
}

# break_block N MIB: makes the log's Nth block of 4 KiB unreadable, on a file system of this size.
break_block() {
	local disk sector
	disk=$(the_disk)
	cmp -n 4096 -i $(($1 * 4096)):0 /mnt/tfs/log /dev/zero || fail "block $1 is in use"
	echo THE-MARK | dd of=/mnt/tfs/log bs=4096 seek="$1" conv=notrunc,sync status=none
	umount /mnt/tfs
	sector=$(marked_sector)
	# The error target keeps no statistics, so a second device counts its reads.
	dmsetup create error --table '0 8 error'
	dmsetup create bad --table '0 8 linear /dev/mapper/error 0'
	# Both lie beneath fs, so the cleanup must remove fs first.
	echo fs >>"$TMP/mapped"
	dmsetup load fs <<-TABLE
		0 $sector linear $disk 0
		$sector 8 linear /dev/mapper/bad 0
		$((sector + 8)) $(($2 * 2048 - sector - 8)) linear $disk $((sector + 8))
	TABLE
	dmsetup resume fs
	mount /dev/mapper/fs /mnt/tfs
}

reads_of() { awk '{ print $1 }' "/sys/dev/block/$(dmsetup info -c --noheadings -o major,minor "$1")/stat"; }
failed_reads() { reads_of bad; }

# bad_sector_on TYPE MIB [OPTION...]: an unused block just behind the last entry becomes unreadable.
# The log is long enough for the read-ahead to reach large folios, where the kernel has them.
bad_sector_on() {
	local before reads
	mounted "$@"
	cluster g 1 -s 8M SnapshotAt=100
	large 1 propose g a 70 100000
	raft_down g 1
	break_block 1758 "$2"
	"$RAFT_TOOLS/raftdump" --check /mnt/tfs/log
	before=$(failed_reads)
	raft_up g 1
	reads=$(($(failed_reads) - before))
	echo "$1: $before failed reads in raftdump, and $reads in the start" >>"$TMP/remarks"
	! klog_has 'damaged|lost' || fail "intact entries count as lost"
	ctl 1 read g
	is "$(large 1 list g | wc -l)" 70 "the commands"
	# The start scans the log up to eleven times, to rule out a passing fault.
	((before <= 16 && reads >= 1 && reads <= 11 * 8)) || fail "the bad sector was read too often, or never"
}

t_bad_sector_ext4() { bad_sector_on ext4 32 -b 4096; }
t "a bad sector on ext4 costs no intact entry, and few reads" t_bad_sector_ext4 1

t_bad_sector_xfs() { bad_sector_on xfs 300; }
t "a bad sector on XFS costs no intact entry, and few reads" t_bad_sector_xfs 1

t_bad_sector_btrfs() { bad_sector_on btrfs 128; }
t "a bad sector on btrfs costs no intact entry, and few reads" t_bad_sector_btrfs 1

# reads_ahead COMMAND...: COMMAND scans a log of 8,192 blocks, with far fewer reads than that.
reads_ahead() {
	local reads failed
	reads=$(reads_of fs) failed=$(failed_reads)
	"$@"
	reads=$(($(reads_of fs) - reads)) failed=$(($(failed_reads) - failed))
	echo "${1##*/}: $reads reads, of which $failed failed" >>"$TMP/remarks"
	((failed >= 1 && failed <= 11 * 8)) || fail "$1 read the bad sector too often, or never"
	((reads < 4096)) || fail "$1 read the rest of the log block by block"
}

t_read_ahead_restarts() {
	mounted ext4 64 -b 4096
	cluster g 1 -s 32M
	raft_down g 1
	break_block 512 64
	# Each failed read makes the kernel shrink the read-ahead, and one this small soon reaches zero.
	blockdev --setra 128 /dev/mapper/fs
	reads_ahead "$RAFT_TOOLS/raftdump" --check /mnt/tfs/log
	reads_ahead raft_up g 1
}
t "a scan reads ahead again once it has passed a bad sector" t_read_ahead_restarts 1

t_fuse_lock() {
	modprobe -q fuse || lacking um FUSE
	mkdir -p /mnt/tfs
	exec 7<>/dev/fuse
	mount -i -t fuse -o fd=7,rootmode=40700,user_id=0,group_id=0 one-file /mnt/tfs
	python3 -S "$TOP/tests/module/progs/fuse_file.py" <&7 &
	exec 7<&-
	RAFT_LOG=/mnt/tfs/log cluster g 1 -s 1M "Snapshots=$TMP/snap"
	ctl 1 propose -g g -q kept
	raft_down g 1
	until_true umount /mnt/tfs
	! klog_has 'Leaked' || fail "a lock has outlasted its file"
}
t "a log on a FUSE file system with its own flock leaves no lock in the kernel" t_fuse_lock 1

# nfs_mount: serves /mnt/texport to this guest's loopback, and mounts it at /mnt/tfs. Filling the
# kernel's export caches by hand spares the server's package, which would start daemons on the host.
nfs_mount() {
	local caches=/proc/net/rpc never=2147483647
	modprobe -qa nfsd nfsv4 || lacking um NFS
	mount -t tmpfs -o X-mount.mkdir none /mnt/texport
	mount -t nfsd -o X-mount.mkdir none /mnt/tnfsd
	echo '-3 +4' >/mnt/tnfsd/versions
	echo 10 >/mnt/tnfsd/nfsv4gracetime
	echo 'tcp 2049' >/mnt/tnfsd/portlist
	echo 2 >/mnt/tnfsd/threads
	echo "nfsd 127.0.0.1 $never lab" >$caches/auth.unix.ip/channel
	# The flags mean fsid=0, no_subtree_check and insecure.
	echo "lab /mnt/texport $never $((0x2402)) 65534 65534 0" >$caches/nfsd.export/channel
	echo "lab 1 \x00000000 $never /mnt/texport" >$caches/nfsd.fh/channel
	mount -i -t nfs4 -o X-mount.mkdir,vers=4.2,addr=127.0.0.1,clientaddr=127.0.0.1 127.0.0.1:/ /mnt/tfs
}

t_nfs_deleted() {
	local file
	nfs_mount
	trap 'ctl 1 down g || :; umount -l /mnt/tfs; sleep 1; echo 0 >/mnt/tnfsd/threads' EXIT
	for file in snap.0 log; do
		mkdir "/mnt/tfs/$file"
		RAFT_LOG=/mnt/tfs/$file/log cluster g 1 -s 1M "Snapshots=/mnt/tfs/$file/snap"
		is "$(raft_get g 1 faults)" none "the faults"
		rm "/mnt/tfs/$file/$file"
		is "$(raft_get g 1 faults)" log_deleted "the faults without $file"
		raft_down g 1
	done
}
t "a log or snapshot file that is deleted on NFS is reported as deleted" t_nfs_deleted 1

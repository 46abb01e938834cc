# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# scrub.sh - helpers for the cases that test the scrub and the repair of a log.

# Most cases run at the scrub's real pace. A long election timeout makes the wait cheap to simulate.
slow_cluster() { RAFT_ET=10s RAFT_LOG=/mnt/tfs/%n.log cluster g "$@"; }
next_step() { sleep 320; }

# ext4_on TARGET...: mounts a new ext4 at /mnt/tfs, on a device-mapper target over $TMP/image.
ext4_on() {
	truncate -s 48M "$TMP/image"
	disk=$(losetup --find --show "$TMP/image")
	dmsetup create fs --table "0 98304 $1 $disk 0 ${*:2}"
	mkfs.ext4 -q -b 4096 -E lazy_itable_init=0 /dev/mapper/fs
	mkdir -p /mnt/tfs
	mount -o strictatime /dev/mapper/fs /mnt/tfs
}

# spoil_on_disk TEXT: changes a sector beneath the file system and its page cache.
spoil_on_disk() { sync; spoil "$TMP/image" "$(offset_in "$1" "$TMP/image")"; }

# bad_block TEXT: makes the block with this text unreadable.
bad_block() { dmsetup message fs 0 addbadblock $(($(offset_in "$1" "$TMP/image") / 4096)); }

hurry() { local i; for i; do echo "scrub 20" >"$(hooks "$i")"; done; }
scrubs() { sed -n 's/^scrubs //p' "$(hooks "$1")"; }
has_scrubbed() { [ "$(scrubs "$1")" -ge "$2" ]; }
# more_scrubs I...: waits until each of these nodes has begun and finished some more steps.
more_scrubs() { local i; for i; do until_true has_scrubbed "$i" $(($(scrubs "$i") + 5)); done; }
no_alarm() { ! klog_has 'no longer holds|is damaged' || fail "the scrub has raised a false alarm"; }

# churn I N: proposes N commands of 20 KB on node I.
churn() { seq -f %020000g "$2" | propose g "$1" -q --batch 4 --timeout 60s; }

# save_state I...: these nodes take a snapshot of 300 KB.
save_state() {
	local i index
	index=$(ctl "$1" propose -g g state)
	head -c 300001 /dev/urandom >"$TMP/state"
	for i; do
		ctl "$i" wait-applied g "$index"
		snap "$i" --file "$TMP/state" --index "$index"
	done
}

# scrub_beside_work: three nodes with their files in /mnt/tfs go through everything that changes them.
# shellcheck disable=SC2046,SC2154 # cluster sets $leader
scrub_beside_work() {
	local old round
	RAFT_LOG=/mnt/tfs/%n.log cluster g 3 -s 2M
	hurry 1 2 3
	for round in 1 2 3 4; do
		churn "$leader" 50
		save_state 1 2 3
		more_scrubs 1 2 3
	done
	# The old leader's last entries are truncated. The second time, it also needs a snapshot.
	for round in truncation snapshot; do
		old=$leader
		pull "$old"
		! ctl "$old" propose -g g --timeout 1s "lost before the $round" || fail "a commit without a quorum"
		leader=$(raft_wait_leader g $(others 3 "$old"))
		churn "$leader" 10
		[ $round = truncation ] || save_state $(others 3 "$old")
		mend "$old"
		raft_level g 1 2 3
		leader=$(raft_wait_leader g 1 2 3)
		more_scrubs "$old"
	done
	is "$(snap "$old" --save - | sha1sum)" "$(sha1sum <"$TMP/state")" "the snapshot that node $old has received"
	fsfreeze --freeze /mnt/tfs
	trap 'fsfreeze --unfreeze /mnt/tfs' EXIT
	more_scrubs 1 2 3
	fsfreeze --unfreeze /mnt/tfs
	trap - EXIT
	churn "$leader" 10
	for round in 1 2 3; do
		raft_down g $round
		raft_up g $round
		hurry $round
		more_scrubs $round
	done
	no_alarm
	! klog_has 'cannot be read back' || fail "a read of the scrub has failed"
}

# repaired I...: waits until these nodes have repaired their logs, and a clean pass has ended the alarm.
repaired() { local i; for i; do until_true faults_are "$i" log_repaired || fail "the faults of node $i: $(faults "$i")"; done; }
faults() { ip netns exec "n$1" cat /sys/class/raft/g/faults; }
faults_are() { [ "$(faults "$1")" = "$2" ]; }

# all_restart: restarts all three nodes at once, and waits until their logs agree.
all_restart() {
	local i
	for i in 1 2 3; do ctl $i down g --no-transfer; done
	raft_up g 1 2 3
	leader=$(raft_wait_leader g 1 2 3)
	ctl 1 read g
	same_logs g 1 2 3
	! klog_has 'are fetched from the other nodes|its term and vote are lost' || fail "a start has found damage"
}

# Kinds of damage. Each takes the path of a log, of which $TMP has an older copy.
emptied() { truncate -s 0 "$1"; }
with_hole() { fallocate --punch-hole --offset 16K --length 8K "$1"; }
put_back() { dd if="$TMP/${1##*/}" of="$1" conv=notrunc,fsync status=none; }
one_byte() { spoil "$1" "$(offset_in b-10 "$1")"; sync "$1"; }

# repairs_files DAMAGE...: three nodes with their logs in /mnt/tfs repair each DAMAGE, and restart whole.
# shellcheck disable=SC2154 # cluster sets $leader
repairs_files() {
	local damage i
	RAFT_LOG=/mnt/tfs/%n.log cluster g 3 -s 2M
	lines a 50 | propose g "$leader" -q --batch 5
	raft_level g 1 2 3
	for i in 1 2 3; do
		until_true noted $i "/mnt/tfs/$i.log"
		dd if="/mnt/tfs/$i.log" of="$TMP/$i.log" bs=1M iflag=direct status=none
	done
	lines b 50 | propose g "$leader" -q --batch 5
	for damage; do
		raft_level g 1 2 3
		for i in 1 2 3; do
			until_true noted $i "/mnt/tfs/$i.log"
			"$damage" "/mnt/tfs/$i.log"
		done
		lines "$damage" 5 | propose g 2 -q
		hurry 1 2 3
		repaired 1 2 3
		all_restart
		once 50 a
		once 50 b
		once 5 "$damage"
	done
}

# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# disks.sh - raftctl lead with a program whose mount or write outlives it, and with the similar
# programs that must not delay a move.
# machine: um

# shellcheck source=tests/module/holders.sh
. "$TOP/tests/module/holders.sh"

DB=/dev/mapper/db
MOUNT="mount $DB /mnt/tdb"

file_system() { part db 0 8; mkfs.ext4 -q $DB; }
image() { truncate -s 4M "$1"; mkfs.ext4 -q "$1"; }
visited_program() { file_system; in_namespace "$MOUNT; exec sleep 1d"; visit; }
moves_after() { "$@"; keeper_says 2 'the service starts'; }

# node_1_says TEXT: its journal, its kernel log and both forms of its status have TEXT.
node_1_says() {
	keeper_says 1 "$1"
	klog_has "$1"
	refused 1 "on this node, $1" ctl 1 lead g --status
	[[ $(ctl 1 lead g --status --json) == *"\"warning\":\"$1"* ]] || fail "$(ctl 1 lead g --status --json)"
}

t_disk_visitor() {
	visited_program
	ctl 1 transfer g 2
	still_awaited "beside the visitor"
	keeper_says 1 "does not end: .* process $visitor (sleep) holds it"
	node_1_says "$DB is still mounted, and process $visitor"
	refused 1 "$DB is still mounted" node_1_leaves
	refused 1 "$DB is still mounted" ctl 1 down g
	moves_after kill "$visitor"
	until_true test ! -e /run/raft/g.1.disks
}
t "a visitor of the program's mount is named, and awaited by a move, by leave and by down" t_disk_visitor 4

# As from a container, the path of the program's control group leads nowhere.
t_disk_status_elsewhere() {
	local cgroup=/sys/fs/cgroup/elsewhere
	file_system
	in_namespace "$MOUNT; exec sleep 1d"
	mkdir $cgroup
	ns 1 sh -ec "echo 0 >$cgroup/cgroup.procs; exec unshare --cgroup --mount sh -ec 'umount /sys/fs/cgroup
		mount -t cgroup2 none /sys/fs/cgroup; exec $RAFT_TOOLS/raftctl lead g --status'" 2>"$TMP/said"
	until_true rmdir $cgroup
	is "$(output cat "$TMP/said")" "" "the warnings"
}
t "the status does not take the running program for a visitor of its own disk" t_disk_status_elsewhere 4

t_disk_keeper_killed() {
	local guard
	visited_program
	guard=$(guard_of "${keeper[1]}")
	kill -KILL "${keeper[1]}"
	still_awaited "with only the guard"
	kill -KILL "$guard"
	still_awaited "without any process of raftctl"
	ctl 1 down g --force
	raft_up g 1
	: >"$TMP/keeper.1"
	hold 1 --stop 1s -- sleep 1d
	keeper_says 1 "process $visitor"
	sleep 10
	is "$(n_starts)" 0 "the new starts after a restart of the node and its keeper"
	kill -KILL "${keeper[1]}"
	moves_after kill "$visitor"
}
t "such a mount is awaited without the keeper, and by the next keeper" t_disk_keeper_killed 4

t_disk_keeper_frozen() {
	visited_program
	kill -STOP "${keeper[1]}"
	still_awaited "with a frozen keeper"
	moves_after kill "$visitor"
}
t "the guard of a frozen keeper reports such a mount" t_disk_keeper_frozen 4

# The keeper searches for disks only every five seconds by then.
t_disk_mounted_last() {
	file_system
	mkfifo "$TMP/go" "$TMP/mounted"
	in_namespace "read _ <$TMP/go; $MOUNT; echo >$TMP/mounted; exec sleep 1d"
	sleep 8
	echo >"$TMP/go"
	read -r _ <"$TMP/mounted"
	(cd "/proc/$program/root/mnt/tdb" && exec sleep 1d) &
	visitor=$!
	until_true test "/proc/$visitor/cwd" -ef "/proc/$program/root/mnt/tdb"
	ctl 1 transfer g 2
	still_awaited "beside a working directory on the disk"
	node_1_says "$DB is still mounted, and process $visitor"
	moves_after kill "$visitor"
}
t "a mount just before the stop counts, and so does a visitor that came through /proc" t_disk_mounted_last 4

uring_program() {
	file_system
	in_namespace "$MOUNT -o lazytime; cd /mnt/tdb; dd if=/dev/zero of=file bs=4k count=1 conv=fsync status=none
		exec $RAFT_TOOLS/module-disk-writer file"
}

t_disk_uring() {
	uring_program
	trap 'dmsetup resume db' EXIT
	dmsetup suspend --noflush --nolockfs db
	sleep 1
	ctl 1 transfer g 2
	still_awaited "beside the write"
	node_1_says "$DB is still mounted, but no process holds it"
	moves_after dmsetup resume db
}
t "a mount that a write through io_uring keeps is awaited" t_disk_uring 4

t_disk_uring_healthy() { uring_program; moves_at_once; }
t "io_uring on a healthy disk delays no move" t_disk_uring_healthy 4

# The writer is the last of many processes, which have more open files than one search reads.
t_disk_raw() {
	local raw
	part db 0 8
	raw=$(losetup --find --show --direct-io=on $DB)
	# shellcheck disable=SC2064
	trap "dmsetup resume db; losetup -d $raw" EXIT
	# shellcheck disable=SC2016
	program_on_1 bash -c 'for _ in {1..900}; do exec {fd}</dev/null; done
		for _ in {1..6}; do sleep 1d & done; "$@" & wait' - "$RAFT_TOOLS/module-disk-writer" "$raw"
	sleep 5
	dmsetup suspend --noflush --nolockfs db
	sleep 1
	ctl 1 transfer g 2
	still_awaited "beside the write"
	node_1_says "$raw still has writes in flight"
	signal_both KILL 1
	still_awaited "without any process of raftctl"
	moves_after dmsetup resume db
}
t "a write through io_uring to a raw disk is awaited, also without the keeper" t_disk_raw 4

t_disk_late_ring() {
	local raw
	part db 0 8
	raw=$(losetup --find --show --direct-io=on $DB)
	# shellcheck disable=SC2064
	trap "dmsetup resume db; losetup -d $raw" EXIT
	# shellcheck disable=SC2016
	program_on_1 bash -c 'ulimit -n 2000; for fd in {4..1100}; do eval "exec $fd</dev/null"; done; exec "$@" 3<>"$2"' - \
		"$RAFT_TOOLS/module-disk-writer" "$raw"
	sleep 2
	dmsetup suspend --noflush --nolockfs db
	sleep 1
	ctl 1 transfer g 2
	still_awaited "beside the write"
	moves_after dmsetup resume db
}
t "... and if the ring is beyond the files that a search reads" t_disk_late_ring 4

# Reads take 20 seconds. dm-delay does not count the requests that it delays, but the disk above does.
t_disk_raw_healthy() {
	dmsetup create slow --table "0 16384 delay $(the_disk) 0 20000 $(the_disk) 0 0"
	dmsetup create db --table '0 16384 linear /dev/mapper/slow 0'
	program_on_1 "$RAFT_TOOLS/module-disk-writer" $DB
	dd if=$DB of=/dev/null bs=4k count=1 iflag=direct &
	sleep 2
	moves_at_once
	kill -0 $! || fail "the move has waited for the reader"
	wait $!
}
t "a raw disk delays no move once its writes are done, even beside a slow reader" t_disk_raw_healthy 4

# The visitor keeps all these mounts. None is a writable disk that only the program has.
t_disk_of_host() {
	local name
	for name in bound gone same readonly; do image "$TMP/$name"; mkdir -p "/mnt/t$name"; done
	mount -o loop "$TMP/bound" /mnt/tbound
	mount -o loop "$TMP/gone" /mnt/tgone
	in_namespace "mount --bind /mnt/tbound /mnt/tdb; mount -o loop $TMP/same /mnt/tsame
		mount -o loop,ro $TMP/readonly /mnt/treadonly; exec sleep 1d"
	visit
	umount /mnt/tgone
	mount "$(losetup -nO NAME -j "$TMP/same")" /mnt/tsame
	sleep 6
	moves_at_once
}
t "no move waits for a disk that the host has mounted before or since, or that is read-only" t_disk_of_host 4

t_disk_two_namespaces() {
	file_system
	mkdir -p /mnt/tdb
	program_on_1 sh -ec "unshare --mount sleep 1d & first=\$!
		unshare --mount sh -ec '$MOUNT; exec sleep 1d' & echo \$! >$TMP/program
		sleep 1; nsenter -m -t \$first sleep 1d & wait"
	sleep 20
	program=$(<"$TMP/program")
	searched "${keeper[1]}" >"$TMP/files"
	is "$(grep -cE "^/proc/($(pgrep -d '|' -xf 'sleep 1d'))/mountinfo" "$TMP/files")" 2 \
		"the lists of mounts in one search"
	visit
	ctl 1 transfer g 2
	still_awaited "beside the visitor"
	moves_after kill "$visitor"
}
t "each mount namespace of the program is searched, and only once" t_disk_two_namespaces 4

t_disk_propagated() {
	image "$TMP/later"
	mount -m -t tmpfs --make-shared none /mnt/tshared
	program_on_1 unshare --mount --propagation slave sh -c "echo \$\$ >$TMP/program; exec sleep 1d"
	program=$(<"$TMP/program")
	mount -m -o loop "$TMP/later" /mnt/tshared/later
	grep -q /mnt/tshared/later "/proc/$program/mounts"
	unshare --mount sleep 1d &
	sleep 6
	umount /mnt/tshared/later
	moves_at_once
}
t "no move waits for a later mount of the host that has propagated to the program" t_disk_propagated 4

# jail FOLDER: a command that changes its root to FOLDER at once, and sleeps.
jail() { echo "python3 -Sc 'import os, time; os.chroot(\"$1\"); time.sleep(86400)'"; }

# The mount happens between two searches, so none of them sees it before the chroot.
t_disk_chroot() {
	file_system
	in_namespace "sleep 12; $MOUNT; cd /mnt/tdb; mkdir jail; exec $(jail "$TMP")"
	sleep 20
	visit
	eval "$(jail "/proc/$program/cwd/jail") &"
	until_true test "/proc/$!/root" -ef "/proc/$program/cwd/jail"
	ctl 1 transfer g 2
	still_awaited "beside the visitors"
	kill "$visitor"
	keeper_says 1 "$DB is still mounted, and process $! "
	moves_after kill $!
}
t "a chroot hides neither the program's disk nor a visitor" t_disk_chroot 4

# The keeper's namespace has a disk that neither the keeper nor init can see.
t_disk_chroot_keeper() {
	image "$TMP/outside"
	holder_at() {
		exec nsenter "--net=/run/netns/n$1" unshare --mount sh -ec "mount -m --rbind / /mnt/troot
			[ $1 != 1 ] || mount -m -o loop $TMP/outside /mnt/toutside; exec chroot /mnt/troot \"\$@\"" - "$RAFT_TOOLS/raftctl" lead g "${@:2}"
	}
	file_system
	in_namespace "$MOUNT; exec $(jail "$TMP")"
	moves_at_once
}
t "a program in a chroot moves at once without a visitor, even if its keeper is in one too" t_disk_chroot_keeper 4

# enters_container OPTION: the command of OPTION looks into a container that has a private disk.
enters_container() {
	local container
	image "$TMP/foreign"
	unshare --mount sh -ec "mount -m -o loop $TMP/foreign /mnt/tforeign; exec sleep 1d" &
	container=$!
	until_true grep -q /mnt/tforeign /proc/$container/mounts
	# shellcheck disable=SC2034 # program_on_1 reads it
	OPTIONS=("$1" "nsenter -m -r -t $container sleep $2")
	program_on_1 sleep 1d
	sleep 12
}
t_disk_of_check() { enters_container --check 1.9; moves_at_once; }
t "no move waits for the disk of a container that the check enters" t_disk_of_check 4

# The hook runs again after the link's return, and so beside the program.
t_disk_of_hook() {
	enters_container --post-up 7
	ip -n n1 address del 10.88.0.100/32 dev eth1
	keeper_says 1 'post-up is repeated'
	sleep 8
	moves_at_once
}
t "... or that a hook enters" t_disk_of_hook 4

t_disk_for_host() {
	file_system
	mount -m -t tmpfs --make-shared none /mnt/tshared
	mkdir /mnt/tshared/db
	# shellcheck disable=SC2034
	OPTIONS=(--start 2s --check 'test -s /mnt/tshared/db/data')
	program_on_1 sh -ec "mount $DB /mnt/tshared/db; trap 'umount /mnt/tshared/db; exit' TERM
		echo row >/mnt/tshared/db/data; sleep 1d & wait"
	sleep 10
	is "$(cat /mnt/tshared/db/data) $(n_starts)" "row 1" "the host's view, and the starts"
	moves_at_once
	! mountpoint -q /mnt/tshared/db || fail "the disk is still mounted"
}
t "a program can mount its disk for the host and for its check" t_disk_for_host 4

t_disk_loop() {
	file_system
	in_namespace "$MOUNT; truncate -s 4M /mnt/tdb/image; mkfs.ext4 -q /mnt/tdb/image
		mount -o loop /mnt/tdb/image /mnt/tdb/lost+found; exec sleep 1d"
	moves_at_once
	mount $DB /mnt/tdb
	is "$(output losetup -j /mnt/tdb/image)" "" "the loop device"
}
t "a loop device on the program's disk delays no move" t_disk_loop 4

t_disk_number_reused() {
	local loop
	image "$TMP/first"
	image "$TMP/second"
	in_namespace "mount -o loop $TMP/first /mnt/tdb; exec sleep 1d"
	loop=$(losetup -nO NAME -j "$TMP/first")
	nsenter -m -r -t "$program" umount /mnt/tdb
	until_true losetup "$loop" "$TMP/second"
	unshare --mount sh -ec "mount $loop /mnt/tdb; exec sleep 1d" &
	until_true grep -q "^$loop " /proc/$!/mounts
	moves_at_once
}
t "no move waits for another program's disk that has taken the number of the program's" t_disk_number_reused 4

t_disk_ioctl() {
	part db 0 1
	cluster g 1
	probe 1 disks g $DB
}
t "RAFT_IOC_DISKS checks its arguments, and reports a disk until it has been idle once" t_disk_ioctl 1

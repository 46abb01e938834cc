# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# raw.sh - raftctl lead with a program that writes to a raw disk through the page cache.
# machine: um

# shellcheck source=tests/module/holders.sh
. "$TOP/tests/module/holders.sh"

# Two paths to one disk, each with a cache of its own. Node 1 uses the first.
DB=/dev/mapper/db OTHER=/dev/mapper/other
on_disk() { dd if=$OTHER bs=4k count=1 iflag=direct status=none | tr -d '\0'; }

# shared_disk: something else keeps node 1's path open, so the program's close is not the last one.
shared_disk() {
	part db 0 1
	part other 0 1
	sleep 1d 3<$DB &
	opener=$!
	mkfifo "$TMP/write"
	WRITER="exec 3<>$DB; read _ <$TMP/write; printf old >&3"
}
writes() {
	sleep 2
	echo >"$TMP/write"
	sleep 1
	is "$(output on_disk)" "" "the disk before the stop"
}
# cached_write [COMMAND]: the program on node 1 leaves "old" in the cache, and then runs COMMAND.
cached_write() { shared_disk; program_on_1 sh -c "$WRITER; ${1:-exec sleep 1d}"; writes; }

# moves_clean: when node 2 starts, node 1's write is on the disk, and does not come again.
moves_clean() {
	keeper_says 2 'the service starts'
	is "$(on_disk)" old "the disk at the next start"
	printf new | dd of=$OTHER conv=fsync status=none
	kill "$opener"
	wait "$opener" || :
	is "$(on_disk)" new "the disk after node 1's last close"
}

t_raw_cached() { cached_write; moves_at_once; moves_clean; }
t "a cached write reaches the disk before the next node starts, and not after" t_raw_cached 4

t_raw_stale_read() {
	cached_write
	moves_at_once
	printf new | dd of=$OTHER conv=fsync status=none
	is "$(head -c 3 $DB)" new "what node 1 would read if the service returned"
}
t "the old node keeps no stale page" t_raw_stale_read 4

t_raw_stalled() {
	cached_write
	trap 'dmsetup resume db' EXIT
	dmsetup suspend --noflush --nolockfs db
	ctl 1 transfer g 2
	still_awaited "beside the write"
	refused 1 'still stopping on node 1' ctl 1 lead g --status
	refused 1 'have not ended' ctl 1 down g
	signal_both KILL 1
	still_awaited "without any process of raftctl"
	dmsetup resume db
	moves_clean
}
t "a cached write behind a stalled path is awaited, also by down, and without the keeper" t_raw_stalled 4

t_raw_keeper_frozen() { cached_write; kill -STOP "${keeper[1]}"; moves_clean; }
t "the guard of a frozen keeper empties the cache" t_raw_keeper_frozen 4

# The program hangs on another disk, and ends only after raftctl has.
t_raw_stalled_guard() {
	cached_write
	trap 'dmsetup resume db' EXIT
	dmsetup suspend --noflush --nolockfs db
	kill -KILL "${keeper[1]}"
	ctl 1 transfer g 2
	still_awaited "beside the write"
	dmsetup resume db
	moves_clean
}
t "... and if the guard has killed the program" t_raw_stalled_guard 4

t_raw_stuck_program() {
	part hung 1 1
	trap 'dmsetup resume hung' EXIT
	dmsetup suspend --noflush --nolockfs hung
	cached_write 'exec dd if=/dev/mapper/hung of=/dev/null count=1 bs=4k iflag=direct'
	ctl 1 transfer g 2
	# Look early, because the kernel's own writeback starts five seconds after the write.
	keeper_says 1 'two may run'
	is "$(on_disk)" old "the disk beside the program"
	still_awaited "beside the program"
	signal_both KILL 1
	dmsetup resume hung
	moves_clean
}
t "the cache is emptied beside a program that outlives raftctl" t_raw_stuck_program 4

t_raw_cleanup() {
	cached_write
	signal_both STOP 1
	signal_both KILL 1
	ns 1 timeout 20 env --ignore-signal=CHLD "$RAFT_TOOLS/raftctl" lead g --cleanup
	moves_clean
}
t "--cleanup empties the cache that a killed keeper and guard have left" t_raw_cleanup 4

t_raw_not_root() {
	local cgroup=/sys/fs/cgroup/delegated
	shared_disk
	rm -rf /run/raft
	client_net_up
	cluster g 3
	until_true ctl 1 transfer g 1
	mkdir $cgroup /run/raft
	chown -RL nobody $cgroup /run/raft $DB "/dev/dm-$(dmsetup info -c --noheadings -o minor db)" "$TMP/write"
	chmod 666 /dev/raft
	install "$RAFT_TOOLS/raftctl" "$TMP"
	ns 1 sh -ec "echo 0 >$cgroup/cgroup.procs; exec setpriv --reuid nobody --regid nogroup --clear-groups \
		$TMP/raftctl lead g --stop 1s -- sh -c '$WRITER; exec sleep 1d'" 2>"$TMP/keeper.1" &
	trap 'echo 1 >/sys/fs/cgroup/delegated/cgroup.kill; sleep 1; find /sys/fs/cgroup/delegated -type d -delete; rm -r /run/raft' EXIT
	keeper_says 1 'the service runs'
	hold 2 --stop 1s -- sleep 1d
	keeper_says 2 'waits: node 1 leads'
	writes
	moves_at_once
	moves_clean
}
t "a keeper that is not root empties the cache too" t_raw_not_root 4

t_raw_idle_hung() {
	cached_write
	sync $DB
	trap 'dmsetup resume db' EXIT
	dmsetup suspend --noflush --nolockfs db
	moves_at_once
	is "$(matching 'two may run' cat "$TMP/keeper.1")" "" "the warnings"
}
t "a disk that hangs with nothing to write delays no move" t_raw_idle_hung 4

# Writes take 20 seconds. dm-delay does not count the requests that it delays, but the disk above does.
beside_foreign_write() {
	dmsetup create slow --table "0 16384 delay $(the_disk) 0 0 $(the_disk) 0 20000"
	dmsetup create db --table '0 16384 linear /dev/mapper/slow 0'
	program_on_1 sh -c "$1"
	sleep 6
	dd if=/dev/zero of=$DB bs=4k seek=100 count=1 oflag=direct &
	sleep 1
	moves_at_once
	kill -0 $! || fail "the move has waited for the other program"
	wait $!
}
t_raw_foreign_write() { beside_foreign_write "exec 3<>$DB; exec sleep 1d"; }
t "another program's write to a disk that the program has open delays no move" t_raw_foreign_write 4
t_raw_foreign_write_closed() { beside_foreign_write "sleep 2 3<>$DB; exec sleep 1d"; }
t "... nor to one that its start script had open" t_raw_foreign_write_closed 4

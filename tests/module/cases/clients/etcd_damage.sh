# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# etcd_damage.sh - damage in the memory of raft-etcd, or in the kernel's cache, reaches no client.
# machine: um

# shellcheck source=tests/module/etcd_store.sh
. "$TOP/tests/module/etcd_store.sh"

flip() { "$TOP/tests/module/progs/flip.py" "$(<"$TMP/pid$1")" "${@:2}"; }

# lone_store: one node, whose daemon runs without privileges as it does under its unit.
lone_store() {
	cluster g 1 -s 2M
	daemon 1 --user nobody
	daemon_says 1 'stores format 4'
	put_right 1
}

# is_cured I WHAT STOPS: the daemon has ended for damage to WHAT, and the next one serves at once.
is_cured() {
	within 70 has_ended "$1"
	daemon_says "$1" "$2 is damaged in memory"
	daemon_says "$1" '^exit 1$'
	is "$(drift_verdict "$1") $(stops "$1")" " $3" "the verdict and the stops"
	daemon "$1" --user nobody
	within 10 value_is "$1" $RIGHT
}

t_etcd_flipped_bit() {
	lone_store
	scrape 1
	flip 1 $RIGHT $WRONG
	is "$(output value 1)" '' "the answer"
	is_cured 1 'a value' 1
	alert_fires 1 RaftReplicaStopped
	alert_ends 1 RaftReplicaStopped
	passes 1 --programs
}
t "raft-etcd: a daemon with a flipped bit ends before it answers, and needs no other for its cure" t_etcd_flipped_bit

t_etcd_flipped_bit_unread() {
	lone_store
	flip 1 $RIGHT $WRONG
	is_cured 1 'a value' 1
}
t "raft-etcd: a flipped bit that nobody reads is found" t_etcd_flipped_bit_unread

t_etcd_flipped_deadline() {
	local odd sound id_and_ttl='LEASE-ID\x58\x02\0\0\0\0\0\0' id=$((0x44492d455341454c))
	store_up
	call 1 lease/grant "{\"ID\":\"$id\",\"TTL\":600}" | grep -q revision
	call "$odd" kv/put "{\"key\":\"key2\",\"lease\":\"$id\"}" | grep -q revision
	nap 5
	takes_writes "$odd"
	flip "$odd" "$id_and_ttl" "$id_and_ttl"'\0\0\0\0\0\0\0\0'
	is_cured "$odd" 'a lease' 1
	call "$sound" kv/range '{"key":"key2"}' | grep -q "$id" || fail "the lease's key is gone"
	mark
	agree state 1 2 3
}
t "raft-etcd: a damaged deadline on a follower ends no lease" t_etcd_flipped_deadline

t_etcd_crash_counts() {
	lone_store
	kill -SEGV "$(<"$TMP/pid1")"
	daemon_says 1 '^exit 139$'
	is "$(drift_verdict 1) $(stops 1)" " 1" "the verdict and the stops after a crash"
	daemons 1
	kill "$(<"$TMP/pid1")"
	daemon_says 1 '^exit 143$'
	is "$(stops 1)" 1 "the stops after SIGTERM"
}
t "raft-etcd: a crash counts as a stop, and SIGTERM does not" t_etcd_crash_counts

# paused_writer [OPTION...]: a lone daemon begins a snapshot, and its child $writer stops at once.
paused_writer() {
	cluster g 1 -s 2M
	PAUSE_CHILDREN=$TMP/pause DAEMON_PRELOAD=$RAFT_TOOLS/module-pause-children.so daemon 1 "$@"
	daemon_says 1 'stores format 4'
	put_right 1
	touch "$TMP/pause"
	fill 2
	next_writer
}
next_writer() { until_true has_new_writer; }
has_new_writer() { local new; new=$(pgrep -r T -P "$(<"$TMP/pid1")") && [ "$new" != "${writer:-}" ] && writer=$new; }
# Sets a bit in the empty link from the only version, whose revision is 2, to an older one.
crash_writer() {
	local zeros='\0\0\0\0\0\0\0' version
	version="\\2$zeros\\2$zeros\\1$zeros\\0$zeros"
	"$TOP/tests/module/progs/flip.py" "$writer" "$version\\0$zeros" "$version\\1$zeros"
	kill -CONT "$writer"
	daemon_says 1 'a child process has crashed'
}
# goes_on: the same daemon writes its snapshot at a later attempt.
goes_on() {
	next_writer
	rm "$TMP/pause"
	kill -CONT "$writer"
	until_true at_least 1 snapshot 1
	takes_writes 1
	is "$(stops 1)" 0 "the stops"
}

t_etcd_writer_crashes() {
	paused_writer --user nobody
	crash_writer
	daemon_says 1 '^exit 1$'
	is "$(stops 1)" 1 "the stops"
	daemon 1 --user nobody
	within 10 value_is 1 $RIGHT
}
t "raft-etcd: a crash of the snapshot's writer ends the daemon" t_etcd_writer_crashes

t_etcd_writer_crash_ignored() { paused_writer --ignore-damage; crash_writer; goes_on; }
t "raft-etcd: ... except with --ignore-damage" t_etcd_writer_crash_ignored

t_etcd_writer_killed() {
	local signal
	paused_writer
	for signal in KILL SEGV ABRT; do
		kill -$signal "$writer"
		kill -CONT "$writer" || :
		next_writer
	done
	prlimit --pid "$writer" --fsize=1
	kill -CONT "$writer"
	next_writer
	prlimit --pid "$writer" --data=1
	kill -CONT "$writer"
	daemon_says 1 'Cannot allocate memory'
	goes_on
	! has_said 1 crashed || fail "the daemon reports a crash"
}
t "raft-etcd: a writer that is killed, or lacks disk or memory, ends no daemon" t_etcd_writer_killed

# A release without checksums could save a flipped bit. Such a snapshot loads, but the next one
# would lack keys.
t_etcd_damage_repeats() {
	local n index
	lone_store
	for n in 2 3 4 5; do call 1 kv/put "{\"key\":\"key$n\"}" | grep -q revision; done
	call 1 kv/compaction '{"revision":4}' | grep -q revision
	fill 2
	kill_daemon 1
	fill 1
	index=$(ctl 1 snapshot g --save "$TMP/state" | grep -oP '\d+' | tail -n 1)
	# The mod_revision of key5 becomes 2 instead of 6.
	LC_ALL=C sed -i 's/\x10\x06\x18\x06/\x10\x06\x18\x02/' "$TMP/state"
	ctl 1 snapshot g --file "$TMP/state" --index $((index + 1)) --force
	fill 2
	for n in 1 2; do
		daemon 1 --user nobody
		shows 1 outvoted_stops $n
		daemon_says 1 'the index is damaged in memory, so the daemon ends'
		daemon_says 1 '^exit 1$'
	done
	is "$(raft_get g 1 snapshot)" $((index + 1)) "the snapshot"

	ctl 1 backup g "$TMP/backup"
	daemon 1 --user nobody --ignore-damage
	daemon_says 1 'answers and snapshots may be wrong'
	within 20 takes_writes 1
	is "$(value 1) $(stops 1)" "$RIGHT 2" "the value and the stops"
}
t "raft-etcd: a check that fails again ends each daemon, until the operator overrides it" t_etcd_damage_repeats

# --- The kernel's cache ------------------------------------------------------

# Small commands are copied in runs, and a large one by itself.
flip_entries() {
	local index
	for index in $(sed -n '1p; 10p; $p' "$TMP/indexes"); do echo "flip $index" >"$(hooks 1)"; done
}
propose_entries() {
	{ seq -f "$1%g" 20; printf '%02000d\n' 0; } | tee "$TMP/proposed" | propose g 1 >"$TMP/indexes"
}
replays_them() { ctl 1 tail g --no-follow | cmp - "$TMP/proposed"; }

t_flipped_entry() {
	cluster g 1 -s 2M
	propose_entries a
	replays_them
	! klog_has 'in memory' || fail "an intact entry is reported"
	flip_entries
	replays_them
	klog_gets 'is damaged in memory, so it is read from the disk'
}
t "a command that is damaged in the kernel's cache is replayed from the disk" t_flipped_entry

t_flipped_loaded_entry() {
	cluster g 1 -s 2M
	propose_entries a
	raft_down g 1
	raft_up g 1
	raft_wait_leader g 1 >/dev/null
	flip_entries
	replays_them
}
t "so is one that the node has loaded at its start" t_flipped_loaded_entry

t_flipped_entry_of_paused_reader() {
	cluster g 1 -s 2M
	echo first | propose g 1 -q
	# The reader must not wait for the disk, so the kernel reads each entry in the background.
	ns 1 python3 -S - "$TMP/resume" >"$TMP/read" <<-'END' &
		import os, select, struct, sys, time
		device, room = os.open("/dev/raft", os.O_RDONLY), bytearray(65536)
		os.read(device, len(room))
		print("paused", file=open(sys.argv[1] + ".ready", "w"))
		while not os.path.exists(sys.argv[1]):
		    time.sleep(1)
		refusals = 0
		while select.select([device], [], [], 5)[0]:
		    try:
		        records = room[:os.preadv(device, [room], -1, os.RWF_NOWAIT)]
		    except BlockingIOError:
		        records, refusals = b"", refusals + 1
		        time.sleep(0.1)
		    while records:
		        head, size = struct.unpack_from("II", records)
		        print(records[head:head + size].decode())
		        records = records[head + (size + 7) // 8 * 8:]
		sys.exit(refusals < 3)
	END
	until_true test -e "$TMP/resume.ready"
	propose_entries b
	flip_entries
	nap 2
	touch "$TMP/resume"
	wait $! || fail "the reader has failed, or has waited for the disk"
	cmp "$TMP/read" "$TMP/proposed"
}
t "so is one that a paused reader gets, even if that must not sleep" t_flipped_entry_of_paused_reader

# catches_up_despite HOOK: node 3 returns, and needs entries that HOOK has damaged on the leader.
catches_up_despite() {
	local index
	cluster g 3 -s 2M
	until_true ctl 1 transfer g 1
	raft_down g 3
	propose_entries a
	head -c 300000 /dev/zero | ctl 1 propose -g g --stdin >>"$TMP/indexes"
	for index in $(sed -n '1p; 10p; 21p; $p' "$TMP/indexes"); do echo "$1 $index" >"$(hooks 1)"; done
	raft_up g 3
	raft_level g 1 3
	klog_gets 'is damaged in memory, so it is reloaded from the disk'
	ctl 3 tail g --no-follow --count 21 | cmp - "$TMP/proposed"
	same_logs g 1 2 3
	is "$(raft_leader g 1 2 3)" 1 "the leader"
}
t_flipped_entry_sent() { catches_up_despite flip; }
t "a leader sends the disk's copy of a damaged command to a member that catches up" t_flipped_entry_sent
t_flipped_checksum_sent() { catches_up_despite flip-crc; }
t "... also if the bit is in the command's checksum" t_flipped_checksum_sent

t_flipped_entry_uncommitted() {
	cluster g 3 -s 2M
	until_true ctl 1 transfer g 1
	ctl 1 read g
	raft_down g 2 3
	ctl 1 propose -g g --timeout 500ms pending && fail "the command has committed"
	echo "flip $(raft_get g 1 last)" >"$(hooks 1)"
	raft_up g 2
	ctl 2 propose -g g -q --timeout 1m later
	is "$(ctl 2 tail g --no-follow | xargs)" "pending later" "the log"
}
t "... and if the command is not committed yet" t_flipped_entry_uncommitted

t_intact_entries_resent() {
	cluster g 3 -s 2M
	until_true ctl 1 transfer g 1
	echo 'drop append 3 5' >"$(hooks 1)"
	propose_entries a
	same_logs g 1 2 3
	! klog_has 'in memory' || fail "an intact entry is reported"
}
t "entries that are resent after a loss are not reported" t_intact_entries_resent

# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# repair.sh - a running node repairs its log, keeps working with damage, and tells everybody of it.
# machine: um

# shellcheck source=tests/module/scrub.sh
. "$TOP/tests/module/scrub.sh"

# shellcheck disable=SC2034 # lib.sh reads it
TEST_LIMIT=3000

log_of() { echo "$RAFT_DIR/g.$1.log"; }
# spoil_entry I TEXT: changes a byte of that command in the log of node I.
spoil_entry() {
	until_true noted "$1" "$(log_of "$1")"
	spoil "$(log_of "$1")" "$(offset_in "$2" "$(log_of "$1")")"
}
# The scrub's first step comes at a random moment. These cases must meet the damage before it does.
no_scrub() { local i; for i; do hurry "$i"; more_scrubs "$i"; echo "scrub 3600000" >"$(hooks "$i")"; done; sleep 1; }

# on_device TARGET...: starts one node, whose log is a device-mapper target over $TMP/image.
on_device() {
	truncate -s 4M "$TMP/image"
	disk=$(losetup -b 4096 --find --show "$TMP/image")
	dmsetup create fs --table "0 8192 $1 $disk 0 ${*:2}"
	RAFT_LOG=/dev/mapper/fs cluster g 1 "Snapshots=$TMP/snap"
	lines a 100 | propose g 1 -q --batch 2
	sleep 5
}

t_repair_ext4() { ext4_on linear; repairs_files emptied with_hole put_back one_byte; }
t "emptied, punched, outdated and changed logs are repaired on ext4" t_repair_ext4

t_repair_sectors() {
	local i block
	ext4_on dust 4096
	slow_cluster 3 -s 2M
	lines "a-$(printf %03000d 0)" 60 | propose g "$leader" -q
	same_logs g 1 2 3
	cp "$TMP/log" "$TMP/before"
	sleep 5
	for i in 1 2 3; do
		block=$(debugfs -R "bmap /$i.log $((i * 15))" /dev/mapper/fs 2>/dev/null)
		dmsetup message fs 0 addbadblock "$block"
	done
	dmsetup message fs 0 enable
	next_step
	next_step
	for i in 1 2 3; do is "$(faults $i)" log_repaired "the faults of node $i"; done
	all_restart
	cmp "$TMP/before" "$TMP/log"
}
t "with another bad sector on each node, the scrub's own pace saves every command" t_repair_sectors

t_repair_device() {
	on_device dust 4096
	bad_block a-50
	dmsetup message fs 0 addbadblock 1
	dmsetup message fs 0 enable
	spoil_on_disk a-90
	hurry 1
	repaired 1
	raft_down g 1
	raft_up g 1
	ctl 1 read g
	raft_log g 1 >"$TMP/log"
	once 100 a
}
t "a block device gets back a bad sector, its hard state and a changed byte" t_repair_device 1

t_repair_visible() {
	RAFT_ET=10s cluster g 1 -s 1M
	lines a 20 | propose g 1 -q
	is "$(faults 1)" none "the faults of a healthy node"
	ctl 1 events g >"$TMP/events" &
	scrape 1
	spoil_entry 1 a-10
	next_step
	next_step
	is "$(faults 1)" log_repaired "the faults after a clean pass"
	klog_gets 'damaged blocks of the log were written again from memory'
	status_says 1 'WARNING  this node has repaired its log'
	top_says 1 1 'REPAIRED'
	succeeds_saying 'warning: REPAIRED' ctl 1 health g --strict
	alert_fires 1 RaftLogRepaired node=1
	is "$(grep -o 'conditions:.*' "$TMP/events" | tail -n 2 | xargs)" \
		"conditions:log_damaged,log_repaired conditions:log_repaired" "the events"
	raft_down g 1
	raft_up g 1
	is "$(faults 1)" none "the faults after a restart"
	alert_ends 1 RaftLogRepaired
}
t "a repair stays visible until the restart, and health passes" t_repair_visible 1

t_repair_alarm_ends() {
	RAFT_ET=10s cluster g 1 -s 16M
	lines a 20 | propose g 1 -q
	churn 1 500
	spoil_entry 1 a-10
	until faults_are 1 "log_damaged log_repaired"; do sleep 20; done
	next_step
	is "$(faults 1)" log_repaired "the faults one step after the repair"
}
t "the alarm ends one step after a repair, although a pass usually takes several" t_repair_alarm_ends 1

t_repair_foreign() {
	local before
	on_device linear
	{ head -c 510 /dev/zero; printf '\x55\xaa'; } | dd of="$TMP/image" conv=notrunc status=none
	dd if=/dev/urandom of="$TMP/image" bs=4K seek=16 count=16 conv=notrunc status=none
	before=$(sha1sum <"$TMP/image")
	hurry 1
	more_scrubs 1
	klog_gets "the log cannot be repaired at byte .*somebody else's"
	is "$(faults 1)" log_damaged "the faults"
	is "$(sha1sum <"$TMP/image")" "$before" "the disk"
}
t "a disk with a new partition table is not written" t_repair_foreign 1

t_repair_hangs() {
	on_device linear
	printf '0 32 linear %s 0\n32 160 delay %s 32 0 %s 32 5000\n192 8000 linear %s 192\n' "$disk"{,,,} | dmsetup load fs
	dmsetup resume fs
	spoil_on_disk a-10
	hurry 1
	status_says 1 'STUCK    the disk: a write has not completed'
	unhealthy 1 1 'SLOW DISK' --timeout 1s
	repaired 1
}
t "a repair that hangs is reported as a disk fault" t_repair_hangs 1

t_repair_kept_entries() {
	cluster g 1 -s 1M
	lines a 20 | propose g 1 -q
	snap 1 --file /etc/passwd --index "$(ctl 1 propose -g g state)" --keep 15
	lines b 20 | propose g 1 -q
	raft_down g 1
	raft_up g 1
	ctl 1 read g
	spoil_entry 1 a-15
	hurry 1
	repaired 1
}
t "entries that a snapshot covers are repaired after a restart, too" t_repair_kept_entries 1

t_damage_compaction() {
	local i index
	cluster g 3 -s 4M
	no_scrub 1 2 3
	churn "$leader" 50
	index=$(ctl "$leader" propose -g g state)
	lines a 20 | propose g "$leader" -q
	raft_level g 1 2 3
	sleep 5
	for i in 1 2 3; do
		emptied "$(log_of $i)"
		snap $i --file /etc/passwd --index "$index" --keep 2
	done
	lines b 20 | propose g 1 -q
	# The compaction has read the damage, so the scrub does not wait for its schedule.
	for i in 1 2 3; do until_true faults_are $i "log_damaged log_repaired"; done
	for i in 1 2 3; do ctl $i down g --no-transfer; done
	for i in 1 2 3; do "$RAFT_TOOLS/raftdump" --check "$(log_of $i)"; done
}
t "a compaction gets past damage, and has it repaired at once" t_damage_compaction

# shellcheck disable=SC2046
t_damage_truncation() {
	local old
	cluster g 3 -s 2M
	no_scrub 1 2 3
	lines a 20 | propose g "$leader" -q
	old=$leader
	pull "$old"
	! ctl "$old" propose -g g --timeout 1s lost || fail "a commit without a quorum"
	spoil_entry "$old" a-10
	leader=$(raft_wait_leader g $(others 3 "$old"))
	lines b 20 | propose g "$leader" -q
	mend "$old"
	same_logs g 1 2 3
	is "$(raft_get g "$old" failed)" none "the failure of node $old"
	klog_gets "node $old: the log is damaged at entry"
	hurry "$old"
	repaired "$old"
	all_restart
	once 20 b
}
t "a former leader truncates its damaged log, and keeps running" t_damage_truncation

t_damage_retention() {
	cluster g 1 -s 2M Memory=64K RetainBytes=1M
	lines a 20 | propose g 1 -q
	churn 1 20
	spoil_entry 1 a-10
	churn 1 200
	hurry 1
	until_true faults_are 1 none
}
t "retention gets past a damaged entry that is not in memory" t_damage_retention 1

t_damage_learner() {
	local i at=()
	on_machine 1 'raftctl create g --log-size 4M' >"$TMP/token"
	for i in 2 3; do on_machine $i "raftctl join g 10.77.0.1 <$TMP/token"; done
	log_of() { echo "$TMP/node$1/lib/g.log"; }
	for i in 1 2 3; do
		ctl $i set g Memory=256K
		at[i]=$(ctl 1 propose -g g "VICTIM-$i")
		churn 1 30
	done
	raft_level g 1 2 3
	for i in 1 2 3; do
		spoil_entry $i "VICTIM-$i"
		refused 1 "entry ${at[i]} cannot be read from the disk of node $i, which keeps running" raft_log g $i
	done
	for i in 1 2 3; do refused 1 'cannot read its log' ctl $i backup g "$TMP/backup"; done
	on_machine 4 "$(grep -o 'raftctl join demo node1 --learner' "$TOP/Documentation/reference/states.rst" |
		sed 's/demo node1/g 10.77.0.1/') <$TMP/token"
	ctl 4 backup g "$TMP/backup" --timeout 5m
	is "$(raft_log g 4 | grep VICTIM | xargs) $(raft_log g 4 | wc -l)" 'VICTIM-1 VICTIM-2 VICTIM-3 93' "the learner's log"
}
t "tail names a damaged entry, and a learner collects the entries of three damaged logs" t_damage_learner 4

t_damage_snapshot() {
	cluster g 1 -s 16M Memory=256K
	no_scrub 1
	ns 1 "$RAFT_TOOLS/module-seen" g 2>/dev/null &
	until_true ctl 1 propose -g g --timeout 1s --result '?0' >/dev/null
	ctl 1 propose -g g '48 VICTIM'
	churn 1 40
	spoil_entry 1 VICTIM
	refused 1 'cannot read its log' ctl 1 backup g "$TMP/backup" --local
	is "$(faults 1)" log_damaged "the faults after a read of the damage"
	until_true at_least 1 first 42
	ctl 1 backup g "$TMP/backup" --local
	hurry 1
	until_true faults_are 1 none
	raft_down g 1
	raft_up g 1
	ns 1 "$RAFT_TOOLS/module-seen" g 2>/dev/null &
	ctl 1 propose -g g --result '?0' >"$TMP/seen"
	is "$(head -c 14 "$TMP/seen")" ffffffffff0101 "the numbers 0 to 40 and 48 in the state"
}
t "a reader reports damage at once, and a snapshot covers what memory lacks" t_damage_snapshot 1

t_damage_old_snapshot() {
	local state file
	cluster g 1 -s 1M
	for state in older newer; do
		echo $state-state >"$TMP/state"
		snap 1 --file "$TMP/state" --index "$(ctl 1 propose -g g x)"
	done
	raft_down g 1
	file=$(grep -la older-state "$RAFT_DIR"/g.1.snap.?)
	head -c 4096 /dev/urandom | dd of="$file" conv=notrunc status=none
	raft_up g 1
	klog_gets 'is damaged in its head and is not used'
	is "$(snap 1 --save -)" newer-state "the snapshot"
}
t "a destroyed header of the older snapshot file does not stop the start" t_damage_old_snapshot 1

# shellcheck disable=SC2046
t_damage_peers() {
	local first second
	cluster g 3 -s 1M
	lines a 20 | propose g "$leader" -q
	read -r first second < <(others 3 "$leader"; echo)
	passes "$first" --may-stop
	scrape "$first"
	head -c 4096 /dev/urandom | dd of="$(log_of "$first")" conv=notrunc status=none
	hurry "$first"
	diagnosed "$leader" "$first" 'LOG DAMAGED' 'damaged or deleted'
	unhealthy "$second" "$first" 'LOG DAMAGED' --may-stop --timeout 3s
	status_says "$first" 'WARNING  the log is damaged'
	alert_fires "$first" RaftLogMoved "node=$first"
	rm "$RAFT_DIR/g.$second".snap.0
	is "$(faults "$second")" log_deleted "the faults of node $second"
	unhealthy "$leader" "$second" 'LOG DAMAGED' --may-stop --timeout 3s
	is "$(ctl "$leader" metrics | sed -n 's/^raft_voters_working.* //p')" 3 "the working voters"
	for i in 1 2 3; do passes $i; done
	# The remedy is a new log for one node at a time.
	for i in "$first" "$second"; do
		raft_down g "$i"
		rm "$RAFT_DIR/g.$i".*
		raft_up g "$i"
		passes "$i" --timeout 60s
	done
	passes "$leader" --may-stop --timeout 60s
	rm "$(log_of "$leader")"
	sleep 1
	unhealthy "$first" "$leader" 'LOG DAMAGED' --may-stop --timeout 3s
}
t "the other nodes learn of a damaged or deleted log, so none of them may stop" t_damage_peers

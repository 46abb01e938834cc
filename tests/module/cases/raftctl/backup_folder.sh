# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# backup_folder.sh - raftctl backup NAME FOLDER/, the restore of its chains, and restore --until.
# machine: um
#
# Node 1 has the group g, and $TMP/ledger has all its commands. A snapshot is a copy of the ledger,
# so the state of a restored group is its snapshot, followed by its later commands.

DAY=$TMP/day

dump() { "$RAFT_TOOLS/raftdump" "$@"; }
add() { ctl 1 backup g "$DAY/" "$@"; }
kinds() { find "$DAY" -type f -printf '%f\n' | sort | sed 's/.*\.//' | xargs; }
file() { echo "$DAY/$(printf %04d "$1")"_*; }
written() { wc -l <"$TMP/ledger"; }

# write N: proposes the next N commands.
write() {
	touch "$TMP/ledger"
	seq -f "${PREFIX:-}w%.0f${PADDING:-}" $(($(written) + 1)) $(($(written) + $1)) >"$TMP/new"
	propose g 1 -q <"$TMP/new"
	cut -d' ' -f1 "$TMP/new" >>"$TMP/ledger"
}
# write_in SESSION NUMBER: proposes the next command in a session. retry_in sends it again.
write_in() { echo "w$(($(written) + 1))" >>"$TMP/ledger"; retry_in "$@"; }
retry_in() { ctl 1 propose -g g -q --session "$1" --serial "$2" "$(tail -n 1 "$TMP/ledger")"; }
# compact KEEP: takes a snapshot, and drops all but KEEP entries.
compact() { snap 1 --file "$TMP/ledger" --index "$(raft_get g 1 applied)" --keep "$1" >/dev/null; }

# A group's first state begins a full backup, unless a state machine has attached before.
with_state_machine() {
	ns 1 python3 -S -c 'import fcntl, struct
fcntl.ioctl(open("/dev/raft", "r+b", 0), 0x4030bb03, struct.pack("II32sQ", 48, 2, b"g", 0))'
}

restore() { on_machine 2 "raftctl restore t $* --address 10.77.0.2" >"$TMP/restored"; }
discard() { raft_down t 2; rm -r "$TMP"/node2/{etc,lib}/*; }
# restores N FILE [OPTION...]: the restored group has exactly the first N commands.
restores() {
	local snapshot
	restore "${@:2}"
	snapshot=$(ctl 2 show t snapshot)
	{
		[ "$snapshot" = 0 ] || ctl 2 snapshot t --save -
		ctl 2 tail t --no-follow --from $((snapshot + 1)) | cut -d' ' -f1
	} | diff - <(head -n "$1" "$TMP/ledger") >&2 || fail "${*:2} does not restore $1 commands"
	discard
}

t_folder_chain() {
	local session sum
	cluster g 1
	with_state_machine
	write 5
	add | grep -x "added $DAY/0001_....-..-.._..-..-..Z.backup"
	session=$(ctl 1 session g)
	write_in "$session" 1
	retry_in "$session" 1
	add
	add
	sum=$(cksum "$DAY"/*)
	# The order of the files does not depend on the clock.
	move_clock -10800
	write 4
	compact 10
	add
	move_clock 10800
	write_in "$session" 2
	add --local
	is "$(kinds)" "backup commands commands commands commands" "the files"
	is "$(cksum "$DAY"/000[123]*)" "$sum" "the earlier files"
	is "$(stat -c %a "$DAY" "$(file 5)" | xargs)" "700 600" "the modes"
	is "$(grep -la w6 "$DAY"/*)" "$(file 2)" "the files with the sixth command"
	is "$(dump --check "$(file 4)" | sed 1d | xargs)" "no snapshot, 10 commands 4 files, from $(basename "$(file 1)") whole" "raftdump"
	dump --raw "$(file 5)" | cmp - "$TMP/ledger"

	restores 5 "$(file 1)"
	restores 6 "$(file 3)"
	ln -s "$(file 4)" "$TMP/latest"
	restores 10 "$TMP/latest"
	restore "$(file 5)"
	ctl 2 backup t "$TMP/again"
	is "$(dump "$TMP/again" | grep -o 'session .*' | xargs)" "session $session.1: w6 session $session.2: w11" "the sessions"
}
t "each run adds the new commands, and each file restores its moment" t_folder_chain 2

# is_refused REGEX FILE: both readers refuse FILE with this message.
is_refused() {
	refused 2 "$1" dump --raw "$2"
	refused 1 "$1" restore "$2"
	is "$(output find "$TMP"/node2/{etc,lib} -type f)" "" "the files after a failed restore"
}

t_folder_refusals() {
	local n name last
	cluster g 1
	for n in 1 2 3 4; do write 2; add; sleep 1; done
	last=$(file 4)
	cp -a "$DAY" "$TMP/good"
	for n in 1 3; do
		name=$(basename "$(file $n)")
		rm "$DAY/$name"
		is_refused "${name%.*}.\* is missing" "$last"
		head -c -1 "$TMP/good/$name" >"$DAY/$name"
		is_refused "$name: .*truncated" "$last"
		sed 's/w[15]/wX/' "$TMP/good/$name" >"$DAY/$name"
		is_refused "$name: .*wrong checksum" "$last"
		echo text >"$DAY/$name"
		is_refused "$name: not a backup" "$last"
		cp "$(file 2)" "$DAY/$name"
		is_refused "$name: it is not the backup that had this name" "$last"
		[ $n = 3 ] || cp "$TMP/good/$name" "$DAY"
	done
	restores 4 "$(file 2)"
	cp "$TMP/good/$name" "$DAY"
	for n in 1 3; do refused 1 'later backups may need' ctl 1 backup g "$(file $n)"; done
	diff -r "$DAY" "$TMP/good"
	cp "$last" "$TMP/renamed"
	refused 1 'only continues others' restore "$TMP/renamed"
	refused 1 'stdin: .*only continues others' restore - "<$last"
	refused 4 'only continues others' dump --raw - <"$last"

	# A new group with the same id has as many entries.
	raft_down g 1
	rm "$RAFT_DIR"/g.?.*
	cluster g 1
	write 6
	ctl 1 backup g "$TMP/foreign"
	mv "$TMP/foreign" "$(file 3)"
	is_refused "$name: it is a backup of another group" "$last"
}
t "a missing, damaged or foreign file is refused by its name, and no backup replaces a file" t_folder_refusals 2

adds() { add "${@:2}"; is "$(kinds | sed 's/.* //')" "$1" "the kind of the last file"; }

t_folder_starts_anew() {
	cluster g 1 -s 2M
	with_state_machine
	write 5
	adds backup
	write 5
	compact 5
	adds commands
	write 5
	compact 4
	succeeds_saying 'dropped commands after index 11, so this is a full backup' adds backup
	restores 15 "$(file 3)"

	adds commands
	adds commands
	rm "$(file 4)"
	adds backup
	adds commands
	truncate -s -1 "$(file 7)"
	adds backup
	spoil "$(file 8)" 100
	adds backup

	# The commands exceed half the log.
	for _ in 1 2; do
		PADDING=" $(printf %060000d 0)" write 10
		adds commands
		compact 0
	done
	adds backup
	restores 35 "$(file 11)"

	# The folder is ahead of the log, as after a rollback.
	raft_down g 1
	cp -a "$RAFT_DIR" "$TMP/earlier"
	raft_up g 1
	write 9
	adds commands
	raft_down g 1
	cp -a "$TMP/earlier/." "$RAFT_DIR"
	raft_up g 1
	adds backup

	raft_down g 1
	rm "$RAFT_DIR"/g.?.*
	cluster g 1
	write 60
	adds backup
	adds commands
	ctl 1 set g RetainEntries=1000
	adds backup
}
t "a gap, a bad file, a long chain, another log or new retention begins a full backup" t_folder_starts_anew 2

# The new log begins just where the folder ends, so it has no command to compare, and no gap.
t_folder_other_history() {
	cluster g 1
	with_state_machine
	write 5
	adds backup
	raft_down g 1
	rm "$RAFT_DIR"/g.?.*
	cluster g 1
	write 8
	compact 3
	adds backup
}
t "a new group does not continue the old one's chain" t_folder_other_history 1

restart() { raft_down g 1; "${@:-:}"; raft_up g 1; ctl 1 read g >/dev/null; }
save_node() { rm -rf "$TMP/earlier"; cp -a "$RAFT_DIR" "$TMP/earlier"; cp "$TMP/ledger" "$TMP/earlier.ledger"; }
roll_back() { rm "$RAFT_DIR"/g.1.*; cp -a "$TMP/earlier/." "$RAFT_DIR"; cp "$TMP/earlier.ledger" "$TMP/ledger"; }
# load_state: the group gets a state that no command explains.
load_state() { sed -i 's/^/loaded /' "$TMP/ledger"; compact 100; }

t_folder_seam() {
	cluster g 1
	touch "$TMP/ledger"
	restart save_node
	write 1
	adds backup
	# After a rollback, the log has no command where the last file ends, or another one.
	restart roll_back
	restart
	adds backup
	write 2
	restart save_node
	write 2
	adds commands
	restart roll_back
	restart
	write 3
	adds backup
	restores 5 "$(file 4)"

	# The log still has the last command, but that does not explain the first state.
	load_state
	adds backup
	restores 5 "$(file 5)"

	# No restart, idle run or later snapshot costs a full backup.
	adds commands
	restart
	adds commands
	for _ in 1 2; do write 3; adds commands; compact 0; done
	adds commands
	restart
	adds commands
	write 1
	adds commands
	restores 12 "$DAY"
}
t "a rollback and a loaded state begin a full backup, but no restart or later snapshot does" t_folder_seam 2

t_folder_retention() {
	cluster g 1 RetainEntries=40
	write 100
	add
	for _ in 1 2 3 4; do write 30; sleep 2; adds commands; done
	at_least 1 first 120 || fail "the log is not compacted"
	restore "$(file 4)"
	is "$(ctl 2 show t retain_entries)" 40 "the limit"
	ctl 2 tail t --no-follow --last 30 | diff - <(sed -n 161,190p "$TMP/ledger")
}
t "a chain continues across the compactions of a retention limit" t_folder_retention 2

t_folder_storm() {
	local n
	cluster g 1
	for ((n = 0; n < 24; n++)); do write 1; compact 0; add; done
	write 1
	adds commands
	write 1
	compact 0
	refused 1 'only one backup an hour is taken: enlarge the log' add
	move_clock 3600
	adds backup
	write 1
	compact 0
	refused 1 'only one backup an hour' add
	move_clock $((23 * 3600))
	for _ in 1 2; do write 1; compact 0; adds backup; done
	move_clock $((-24 * 3600))
}
t "after 24 full backups in a day, gaps cause one an hour" t_folder_storm 1

t_folder_date() {
	local pid mended
	cluster g 3
	pull 1
	add --timeout 60s &
	pid=$!
	sleep 10
	mended=$(date +%s)
	mend 1
	wait $pid
	(($(dump --json "$(file 1)" | grep -oP '"date_ms": *\K\d+') >= mended * 1000)) || fail "$(file 1) is dated before its barrier"
}
t "a backup is dated after its wait for a quorum" t_folder_date

t_folder_failures() {
	local DAY=/mnt/t/day
	cluster g 1
	mount -m -t tmpfs -o size=1M tmpfs /mnt/t
	refused 1 'No such file' ctl 1 backup g /mnt/t/a/b/
	refused 1 'add a slash' ctl 1 backup g /mnt/t
	refused 4 'no such group' ctl 1 backup none $DAY/
	head -c 900K /dev/zero >/mnt/t/fill
	refused 1 'only 124 KiB are free, expected 204 KiB' add
	is "$(ls -A /mnt/t)" fill "the files after the failures"
	rm /mnt/t/fill
	add
	exec 9>$DAY/.new
	flock 9
	refused 1 'another backup is writing there' add
	exec 9>&-
	touch $DAY/{notes,0007_x.backup}
	add | grep 0002_
}
t "a failed run leaves nothing behind, spares the last space, and excludes a second run" t_folder_failures 1

t_restore_until() {
	local base
	cluster g 1
	with_state_machine
	write 3
	add
	restores 0 "$(file 1)" --until 2
	compact 100
	base=$(raft_get g 1 snapshot)
	write 3
	add
	ctl 1 backup g "$TMP/full"
	write_in "$(ctl 1 session g)" 1
	write 2
	add
	restores 3 "$TMP/full" --until $((base + 1))
	restores 5 - --until $((base + 3)) "<$TMP/full"
	restores 6 "$TMP/full" --until $((base + 4))
	refused 1 "from $((base + 1)) to $((base + 4)): use an earlier backup" restore "$TMP/full" --until "$base"
	refused 1 'use a later backup' restore "$TMP/full" --until $((base + 5))
	refused 2 'until' restore "$TMP/full" --until 14:02
	restores 1 "$(file 3)" --until 3
	restores 7 "$(file 3)" --until $((base + 6))
	sed -i s/w9/wX/ "$(file 3)"
	refused 1 'wrong checksum' restore "$(file 3)" --until 3
}
t "restore --until stops before a command, and still verifies the rest" t_restore_until 2

# power_cut: the file system loses all that has not reached its disk. Sometimes its journal commits
# first, as it does every few seconds.
power_cut() {
	((RANDOM % 2)) || { date >/mnt/t/other; sync /mnt/t/other; }
	cp "$TMP/image" "$TMP/cut"
	umount /mnt/t
	mv "$TMP/cut" "$TMP/image"
	mount -o loop "$TMP/image" /mnt/t
}

fill_disk() { fallocate -l $(($(stat -f -c '%a * %S' /mnt/t) - $1)) /mnt/t/fill; }

# troubled_run TROUBLE: takes a backup, which may fail.
troubled_run() {
	local dice=$RANDOM
	case $1 in
	kill) ns 1 env "LD_PRELOAD=$RAFT_TOOLS/module-kill.so" KILL_AT=$((dice % 7 + 5)) "$RAFT_TOOLS/raftctl" backup g "$DAY/" ;;
	limit) (ulimit -c 0 -f $((dice % 2)); add) ;;
	full) fill_disk $((dice % 3000 * 1024)); add ;;
	*) add ;;
	esac
}

t_folder_troubles() {
	local DAY=/mnt/t/day troubles=(kill kill kill limit full none none) trouble session round path failed=0 cuts=0 rollbacks=0
	local loaded
	local -A sums=()
	RANDOM=${SEED:-1}
	cluster g 1 -s 8M
	truncate -s 12M "$TMP/image"
	mkfs.ext4 -q -m 0 "$TMP/image"
	mount -m -o loop "$TMP/image" /mnt/t
	session=$(ctl 1 session g)
	shopt -s nullglob
	mkdir "$TMP/moments"
	loaded=$((RANDOM % 6 + 6))
	for ((round = 1; round <= ${ROUNDS:-50}; round++)); do
		# The round's number sets its commands apart from those that a rollback has lost.
		case $((round > loaded ? round % 10 : 0)) in
		3) restart save_node ;;
		5) [ ! -d "$TMP/earlier" ] || { restart roll_back; write 12; rollbacks=$((rollbacks + 1)); } ;;
		esac
		PREFIX=r$round write $((RANDOM % 4 + 1))
		write_in "$session" $round
		((RANDOM % 2)) || retry_in "$session" $round
		((round != loaded)) || load_state
		((round <= loaded || RANDOM % 5)) || compact $((RANDOM % 12))
		trouble=${troubles[RANDOM % ${#troubles[@]}]}
		if troubled_run "$trouble" >"$TMP/said" 2>&1; then
			path=$(sed -n 's/^added //p' "$TMP/said")
			sums[$path]=$(cksum <"$path")
		else
			[ "$trouble" != none ] || fail "round $round: $(<"$TMP/said")"
			failed=$((failed + 1))
		fi
		((RANDOM % 2)) || { power_cut; cuts=$((cuts + 1)); }
		rm -f /mnt/t/fill
		for path in "$DAY"/*; do [ -e "$TMP/moments/${path##*/}" ] || cp "$TMP/ledger" "$TMP/moments/${path##*/}"; done
	done

	# This run has enough space to begin, but not to finish.
	PADDING=" $(printf %060000d 0)" write 50
	fill_disk 2500000
	refused 1 'No space left' add
	is "$(output find $DAY -name '.*')" "" "hidden files"

	for path in "${!sums[@]}"; do is "$(cksum <"$path")" "${sums[$path]}" "the reported file $path"; done
	for path in "$DAY"/*; do
		cp "$TMP/moments/${path##*/}" "$TMP/ledger"
		restores "$(written)" "$path"
	done
	((failed && cuts && rollbacks)) || fail "no trouble has struck"
	echo "seed ${SEED:-1}: $failed of $((round - 1)) runs failed, $cuts power cuts, $rollbacks rollbacks; the files: $(kinds | tr ' ' '\n' | sort | uniq -c | xargs)" >>"$TMP/remarks"
}
t "after kills, full disks, power cuts, rollbacks and a loaded state, every file restores the state of its moment" t_folder_troubles 2

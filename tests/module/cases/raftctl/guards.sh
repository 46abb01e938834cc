# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# guards.sh - tests each safety check of raftctl with every command that needs it.
# Add new commands here.
# machine: um

# shellcheck source=tests/module/machines.sh
. "$TOP/tests/module/machines.sh"

RECOVER="recover g --yes-i-lost-the-majority"

# machine_state I: prints a summary that reveals changes on machine I. It has the node's boot number
# (or file checksums, if the node is stopped), and the names of the machine's files.
machine_state() {
	raft_get g "$1" incarnation 2>/dev/null || cksum "$TMP/node$1"/*/g.* 2>/dev/null || :
	echo "$TMP/node$1"/*/*
}
# all_refuse I CODE REGEX COMMAND...: runs each raftctl COMMAND on machine I. Each must exit with
# CODE, print an error that matches REGEX, and change nothing.
all_refuse() {
	local command before
	before=$(machine_state "$1")
	for command in "${@:4}"; do refused "$2" "$3" on "$1" "$command"; done
	is "$(machine_state "$1")" "$before" "machine $1 after the refusals"
}
device() { truncate -s "$2" "$TMP/$1"; losetup --find --show "$TMP/$1"; }
is_blank() { cmp -n $(($2 << 20)) "$1" /dev/zero || fail "$1 is not blank"; }

t_guard_last_log() {
	local lib=$TMP/node2/lib
	local -a readers=("resize g 2M" "$RECOVER" "$RECOVER --create")
	local -a starters=("up --boot g" "up g" "up --all" "join g 10.77.0.1" "renumber g 2=10.77.0.2"
		"checkconf g --strict")
	create --force
	joins 2 --learner
	# Each start of group g must record its log in the file g.place, even if a second group runs
	# on the machine.
	on 2 create other --log-size 1M --force
	stop 2
	cp "$lib/g.log" "$TMP/old"
	boot 2
	stop 2
	cp "$TMP/old" "$TMP/copy"
	echo "Log = $TMP/copy" >>"$TMP/node2/etc/g.conf"
	all_refuse 2 1 'has two logs' "${starters[@]}" "${readers[@]}"
	sed -i '$d' "$TMP/node2/etc/g.conf"
	mv "$lib/g.log" "$TMP/new"
	all_refuse 2 1 'is the file system mounted' "up --boot g" "${readers[@]}"
	mv "$TMP/old" "$lib/g.log"
	all_refuse 2 1 'is an old log' "${starters[@]}" "${readers[@]}"
	grep 'add --log /var/lib/raft/g.log' "$TMP/err"
	on 2 "$RECOVER" --log /var/lib/raft/g.log
	on 2 resize g 2M --log /var/lib/raft/g.log
	# The newer log is at its original path, but the Log setting points to the old copy.
	mv "$lib/g.log" "$TMP/old"
	mv "$TMP/new" "$lib/g.log"
	echo "Log = $TMP/old" >>"$TMP/node2/etc/g.conf"
	all_refuse 2 1 'is an old log' "up g"
	on 2 up g --log "$TMP/old"
}
t "an existing log is opened only if the node last ran with it, or with --log" t_guard_last_log 2

t_guard_traded_ids() {
	local i
	RAFT_LOG=/var/lib/raft/%g.%n.log raft_conf g 2 -s 1M
	for i in 1 2; do on_machine $i "cp $RAFT_DIR/g.conf /etc/raft; exec raftctl up g"; done
	ctl 1 propose kept
	stop 1 2
	for i in 1 2; do printf 'addr flush dev eth0\naddr add 10.77.0.%s/24 dev eth0\n' $((3 - i)) | ip -4 -n n$i -batch -; done
	all_refuse 1 1 'last ran as node 1.*raftctl renumber g' "up --boot g" "up g" "resize g 2M" "$RECOVER --create"
	for i in 1 2; do on $i renumber g 1=10.77.0.2 2=10.77.0.1; done
	has_log 1 kept
}
t "a machine that has another node's address does not begin a new log" t_guard_traded_ids 2

t_guard_size() {
	local small
	small=$(device small 1M)
	create --log-size 4M --force
	echo "RetainEntries = 1000" >>"$TMP/node1/etc/g.conf"
	on 1 sync g
	seq -f %03000g 200 | propose g 1 -q --batch 50
	ctl 1 backup g "$TMP/backup"
	all_refuse 1 1 'at least 2M, or the node would drop retained' "resize g 1M" "resize g 1M --force"
	refused 2 'retained entries.*at least 2M' on 2 restore g "$TMP/backup" --log-size 1M
	stop 1
	all_refuse 1 1 'at least 2M' "resize g 1M" "$RECOVER --log-size 1M" "$RECOVER --to $small" \
		"$RECOVER --create --force --to $small"
	all_refuse 1 2 'at least 2M' "$RECOVER --create --force --log-size 1M"
	is_blank "$small" 1
	on 1 resize g 2M
	boot 1
	sleep 3
	is "$(raft_log g 1 | wc -l)" 200 "the commands at the advised size"
	sed -i 's/^RetainEntries.*/RetainEntries = 10/' "$TMP/node1/etc/g.conf"
	on 1 sync g
	until_true on 1 resize g 1M || fail "a lower limit does not allow a smaller log"
}
t "no log is made so small that it would drop retained commands" t_guard_size 2

t_guard_join_size() {
	local small
	small=$(device small 1M)
	create --log-size 2M --force
	ctl 1 set g RetainEntries=1000
	seq -f %03000g 400 | propose g 1 -q --batch 50
	all_refuse 2 1 'at least 2M, or the node would drop retained' \
		"join g 10.77.0.1 --token-file $TMP/token --log"{"-size 1M"," $small"}
	is_blank "$small" 1
	# Try a configuration file like the one that an earlier join would have generated. Then
	# delete its comments, so that raftctl treats it as hand-written.
	sed -e 's/^Node.*/Node = 2/; s/0\.1:/0.2:/; s/^LogSize.*/LogSize = 1M/; $a RetainEntries = 1000' "$TMP/node1/etc/g.conf" >"$TMP/node2/etc/g.conf"
	cp -p "$TMP"/node{1/etc/g.key,2/etc}
	all_refuse 2 1 'at least 2M' "join g 10.77.0.1"
	sed -i '/^#/d' "$TMP/node2/etc/g.conf"
	all_refuse 2 1 'at least 2M' "join g 10.77.0.1"
	wipe 2
	joins 2
	joins 3 --witness --log-size 1M
	sleep 3
	is "$(raft_log g 2 | wc -l)" 400 "the commands of the new node"
}
t "no node joins with a log that would drop retained commands" t_guard_join_size

# A restore appends 2,048 entries that close the sessions. They must not count toward a limit.
guard_sessions() {
	local session i
	create --force
	echo "$1" >>"$TMP/node1/etc/g.conf"
	on 1 sync g
	session=$(ctl 1 session g)
	ctl 1 propose plain
	for i in 1 1 2; do ctl 1 propose --session "$session" --serial $i number-$i; done
	ctl 1 backup g "$TMP/backup"
	stop 1
	on 1 "$RECOVER" --create --force
	on 2 restore g "$TMP/backup" --force
	sleep 3
	for i in 1 2; do
		has_log $i "plain number-1 number-2"
		refused 3 'session' ctl $i propose --session "$session" --serial 3 late
		"$RAFT_TOOLS/raftdump" --entries 1..20 "$TMP/node$i/lib/g.log" | grep "session $session.2: number-2"
	done
}
t_guard_sessions() { guard_sessions "RetainEntries = 100"; }
t "a restore with RetainEntries keeps the commands and their sessions" t_guard_sessions 2
t_guard_sessions_bytes() { guard_sessions "RetainBytes = 16K"; }
t "... and so does one with RetainBytes" t_guard_sessions_bytes 2

t_guard_device() {
	local one two
	one=$(device one 2M) two=$(device two 2M)
	create --force
	echo state | ctl 1 snapshot g --file - --index "$(ctl 1 propose early)"
	refused 1 'still running' joins 2 --log "$two" --replace 1
	untouched 2
	is_blank "$two" 2
	joins 2 --log "$two" --learner
	is "$(ctl 2 snapshot g --save -)" state "the snapshot of a node on a device"
	stop 1 2
	all_refuse 1 1 "is not blank.*blkdiscard --zeroout $two" "$RECOVER --create --force --to $two"
	refused 1 'nothing was made' on 1 "$RECOVER --to $one >/dev/full"
	is_blank "$one" 2
	on 1 "$RECOVER --create --force --to $one" >"$TMP/token"
	is "$(ctl 1 snapshot g --save -)" state "the snapshot of a recovered node on a device"
	refused 2 "erase its log: blkdiscard --zeroout $two" joins 2
	rm "$TMP"/node2/*/*
	refused 1 'is not blank' joins 2 --log "$two"
	untouched 2
}
t "a new node on a device gets snapshot files, and a failure leaves the device blank" t_guard_device 2

t_guard_history() {
	local asking
	three
	ctl 1 backup g "$TMP/backup"
	stop 3
	all_refuse 3 1 'counts this machine as its node 3' "$RECOVER --create"
	mv "$TMP/node3" "$TMP/away"
	refused 1 'counts this machine' on 3 create g
	refused 1 'counts this machine' on 3 restore g "$TMP/backup"
	rm -r "$TMP/node3"
	mv "$TMP/away" "$TMP/node3"
	# The group sends nothing to a removed node, so listening does not reveal that the group
	# still runs. raftctl recover has to query the members.
	ctl 1 member remove g 3
	sleep 11
	all_refuse 3 1 'the old group has a quorum' "$RECOVER" "$RECOVER --create"

	stop 1 2
	on_machine 3 "{ sleep 30; echo g; } | script -qec 'raftctl recover g --create' /dev/null" >"$TMP/screen" &
	asking=$!
	until_true grep -q 'to go on' "$TMP/screen"
	boot 1 2
	! wait $asking || fail "the group that returned at the prompt was ignored"
	grep 'stop all its nodes' "$TMP/screen"
}
t "no new history begins beside a running group, even if that returns at the prompt" t_guard_history

t_guard_voter() {
	local command
	create --log-size 4M --force
	joins 2
	joins 3 --log-size 1M
	seq -f %04000g 300 | propose g 1 -q --batch 50
	status_says 1 'FULL +the log of node 3'
	for command in "remove g 2" "demote g 1" "change g 2=learner"; do
		refused 1 'node 3 .*cannot store entries' on 2 member "$command"
	done
	all_refuse 1 1 'too few voters' "resize g 5M" "leave g"
	all_refuse 2 1 'too few voters' "resize g 5M" "renumber g 2=10.77.0.2:7001" "leave g"
	ctl 2 propose works
	# A join must not wait for a membership change that cannot complete.
	refused 3 UNKNOWN ctl 1 member remove g 2 --force --timeout 1s
	refused 1 'raftctl member abort' joins 4
	untouched 4
	ctl 1 member abort g
	# Node 3, whose log is full, may itself be resized, even while another voter is down.
	stop 2
	on 3 resize g 4M
	until_true ctl 1 member remove g 2 || fail "the resized voter does not count"
}
t "no voter is taken away while another one cannot store entries" t_guard_voter 4

# interrupted SIGNAL: runs raftctl recover on machine 1, and sends it SIGNAL after it has moved the
# node's old files away.
interrupted() {
	refused $((128 + $(kill -l "$1"))) '' on_machine 1 \
		"LD_PRELOAD=$RAFT_TOOLS/drill-interrupt.so INTERRUPT=$(kill -l "$1"):14 exec raftctl $RECOVER --create --force"
}
t_guard_abandon() {
	local files
	create --force
	ctl 1 propose kept
	joins 2
	stop 1 2
	files=$(machine_state 1)
	interrupted TERM
	is "$(machine_state 1)" "$files" "the files after SIGTERM"
	interrupted KILL
	boot 2
	refused 2 'a recovery was interrupted' boot 1
	via=10.77.0.2 refused 1 'a recovery was interrupted' joins 1
	refused 1 'stop all its nodes' on 1 "$RECOVER" --create
	is "$(machine_state 1)" "$files" "the files after the refused repetition"
	boot 1
	has_log 1 kept
}
t "an interrupted recovery puts the old files back" t_guard_abandon 2

t_guard_copy() {
	local name
	create --force
	stop 1
	echo "Snapshots = $TMP/%g.state" >>"$TMP/node1/etc/g.conf"
	boot 1
	echo good | ctl 1 snapshot g --file - --index "$(ctl 1 propose one)"
	stop 1
	mkdir "$TMP/copy"
	cp "$TMP"/node1/{etc/g.conf,lib/g.log} "$TMP"/g.state.? "$TMP/copy"
	boot 1
	for name in worse bad; do echo $name | ctl 1 snapshot g --file - --index "$(ctl 1 propose $name)"; done
	stop 1
	set -- recover "$TMP/copy/g.conf" --log "$TMP/copy/g.log" --create --force --yes-i-lost-the-majority
	on 2 "$@"
	is "$(ctl 2 snapshot g --save -)" good "the state of the copy"
	wipe 2
	rm "$TMP"/copy/g.state.?
	refused 1 'snapshot is missing' on 2 "$@"
}
t "a copy is recovered with its own snapshots, never with the original's" t_guard_copy 2

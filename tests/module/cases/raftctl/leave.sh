# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# leave.sh - raftctl leave without systemd.
# machine: um

# shellcheck source=tests/module/machines.sh
. "$TOP/tests/module/machines.sh"

# files I: lists machine I's files, without the timestamps in directory names.
files() { find "$TMP/node$1" ! -type d -printf '%P\n' | sed -E 's/left-[0-9TZ]+/left/' | LC_ALL=C sort | xargs; }
has_left() {
	stopped "$1"
	is "$(files "$1")" "$(echo etc/g.left/g.{conf,key,place} etc/g.place lib/g.left/g.{log,place,snap.0,snap.1} lib/g.place)" \
		"the files of machine $1"
}
leaves() { on "$1" leave g "${@:2}" >"$TMP/left"; has_left "$1"; }
# stays I CODE REGEX [OPTION]: raftctl leave on machine I must exit with CODE and print an error
# that matches REGEX. It must neither stop the node nor move a file.
stays() {
	local before
	before=$(files "$1"; raft_get g "$1" incarnation 2>&1 || :)
	refused "$2" "$3" on "$1" leave g "${@:4}"
	is "$(files "$1"; raft_get g "$1" incarnation 2>&1 || :)" "$before" "machine $1 after the refusal"
}
# killed I N: runs raftctl leave on machine I, and kills it before its Nth side effect. Returns 1 if
# raftctl finishes before that point.
killed() { ! on_machine "$1" "LD_PRELOAD=$RAFT_TOOLS/drill-interrupt.so INTERRUPT=9:$2 exec raftctl leave g"; }

t_leave() {
	three
	ctl 1 propose kept
	on 1 metrics >"$TMP/metrics.1"
	leaves 1
	grep '^Moved /var/lib/raft/g.log to /var/lib/raft/g.left-' "$TMP/left"
	is "$(stat -c %a "$TMP"/node1/*/g.left-* | xargs)" "700 700" "the modes of the folders"
	( ctl() { on "$@"; }; alert_quiet 1 RaftGroupStopped )
	leaves 1
	members_are 2 "2 voter 3 voter"
	ctl 2 transfer g 2
	leaves 3
	stays 2 1 'last voter.*--force'
	via=10.77.0.2 joins 1 --witness
	( ctl() { on "$@"; }; alert_quiet 1 RaftGroupStopped )
	stays 2 1 'last voter.*--force'
	on 1 leave g
	on 2 backup g "$TMP/backup"
	leaves 2 --force
	on 2 restore g "$TMP/backup" --force
	has_log 2 kept
	create --force
	stop 1
	boot 1
}
t "a leader, a follower, a witness and the last voter leave; join, restore and create follow" t_leave

t_leave_uncommitted() {
	create --force
	joins 2
	pull 2
	stays 1 3 'UNKNOWN, so the node keeps running'
	shows 1 removed yes
	stays 1 3 UNKNOWN
	mend 2
	shows 2 role leader
	leaves 1
	members_are 2 "2 voter"
}
t "a node that shows REMOVED keeps running until its removal has committed" t_leave_uncommitted 2

t_leave_unaware() {
	local i
	three
	joins 4 --learner
	stop 4
	pull 3
	stays 4 1 'is stopped.*--force'
	stays 3 1 'knows no leader.*--force'
	for i in 3 4; do ctl 1 member remove g $i; done
	sleep 15
	mend 3
	shows 3 removed no
	leaves 3
	leaves 4
	# The leader appends the removal of node 2, but cannot commit it while node 3 is down.
	joins 3
	ctl 1 set g CheckQuorum=off
	stop 2 3
	refused 3 UNKNOWN ctl 1 member remove g 2 --force --timeout 1s
	stays 2 1 'is stopped'
}
t "a node that has missed its removal leaves only if the leader proves the commit" t_leave_unaware 4

t_leave_force() {
	three
	succeeds_saying 'the others were not told' on 3 leave g --force
	has_left 3
	members_are 1 "1 voter 2 voter 3 voter"
	stays 2 1 'too few voters'
	ctl 1 propose kept
	succeeds_saying 'the others have no quorum' on 2 leave g --force
	# Undo the leave, as an operator would after running it on the wrong machine.
	on_machine 2 'for dir in /etc/raft /var/lib/raft; do mv $dir/g.left-*/* $dir; done'
	boot 2
	raft_wait_leader g 1 2
	has_log 2 kept
	queries_only 3
	refused 1 . joins 3
	leaves 3
	ns 3 nft delete table inet t
	joins 3
	members_are 1 "1 voter 2 voter 3 voter"
	rm "$TMP/node3/lib/g.log"
	stays 3 1 'log file was deleted' --force
	on 3 leave g | grep -x 'Did not find /var/lib/raft/g.log.'
	stop 2
	succeeds_saying 'the others have no quorum' on 2 leave g --force
}
t "--force changes no member, warns, can be undone, and spares a deleted log" t_leave_force

t_leave_killed() {
	local n=1 noted=0 moving=0
	create --force
	joins 2
	while killed 2 $n; do
		if [ -e "$TMP/node2/etc/g.leaving" ]; then
			((moving++)) || refused 1 'repeat raftctl leave g' joins 2
		elif [ -e "$TMP/node2/etc/g.conf" ] && grep -q ^left "$TMP"/node2/*/g.place; then
			# Stop the node and cut it off from the leader. The "left" line in its
			# g.place file is then the only proof that its removal has committed.
			stop 2 || :
			((noted++)) || refused 1 'finish with raftctl leave g' boot 2
			pull 2
		fi
		leaves 2
		mend 2
		rm -r "$TMP"/node2/*/g.left-*
		joins 2
		n=$((n + 3))
	done
	((noted && moving)) || fail "of $n effects, $noted came after the note, and $moving among the moves"
	is "$(ctl 1 member list g | cut -f1)" 1 "the members"
}
t "repeating a killed leave finishes it" t_leave_killed 2

t_leave_deployed_again() {
	local command
	RAFT_LOG=/var/lib/raft/%g.log raft_conf g 1 -s 1M
	deploy() { on_machine 1 "cp $RAFT_DIR/g.conf /etc/raft"; }
	deploy
	boot 1
	on 1 leave g --force
	deploy
	for command in 'up --boot g' 'checkconf g --strict' 'up g --node 1' 'up g'; do
		refused 1 'has left the group' on 1 "$command"
	done
	on_machine 1 "$(grep -o 'raftctl up .*' "$TMP/err"); raftctl down g; raftctl up --boot g; raftctl leave g --force"
	is "$(find "$TMP/node1" -name g.log | wc -l)" 2 "the logs that were kept"
	sed -i 's/^\[Group\]/&\nId = 77/' "$RAFT_DIR/g.conf"
	deploy
	boot 1
}
t "a [Peer] file that is deployed again begins the same Id only on request" t_leave_deployed_again 1

t_leave_files() {
	local disk
	create --force
	truncate -s 1M "$TMP/disk"
	disk=$(losetup --find --show "$TMP/disk")
	joins 2 --log "$disk"
	on 2 leave g >"$TMP/out"
	"$RAFT_TOOLS/raftdump" --check "$disk"
	on_machine 2 "$(grep -o 'blkdiscard .*' "$TMP/out")"
	joins 2 --log "$disk"
	on 2 leave g

	stop 1
	mkdir "$TMP/data"
	mount -t tmpfs data "$TMP/data"
	trap 'umount -l "$TMP/data"' EXIT
	on_machine 1 "mv /var/lib/raft/g.log $TMP/data; ln -s $TMP/data/g.log /var/lib/raft; raftctl up g
		raftctl down g; cd /etc/raft; touch g.lead g.password /var/lib/raft/g.1.overrides; cp g.conf g.eu.conf"
	mount -o remount,ro "$TMP/data"
	refused 3 'Read-only' on 1 leave g --force
	mount -o remount,rw "$TMP/data"
	on 1 leave g | grep 'Kept /etc/raft/g.key'
	"$RAFT_TOOLS/raftdump" --check "$TMP"/data/g.left-*/g.log
	is "$(files 1)" "$(echo etc/g.{eu.conf,key,lead,left/g.{conf,place},password,place} \
		lib/g.left/g.{1.overrides,log,place,snap.0,snap.1} lib/g.place)" "the files"
}
t "leave keeps a device, a shared key and the service, and moves a log within its file system" t_leave_files 2

t_leave_slips() {
	create --force
	refused 2 'expected one NAME' on 1 leave
	refused 2 'not a valid group name' on 1 leave /etc/raft/g.conf
	refused 4 'no such group' on 1 leave typo --force
	refused 4 'no such group' on 2 leave g
	untouched 2
	refused 1 'another network namespace' on_machine 1 'unshare -n raftctl leave g --force'
	cp "$TMP/node1/etc/g.conf" "$TMP"
	sed -i 's/^Node.*/Node = 9/' "$TMP/node1/etc/g.conf"
	stays 1 1 'another Id or Node' --force
	echo nonsense >>"$TMP/node1/etc/g.conf"
	stays 1 2 nonsense --force
	rm "$TMP/node1/etc/g.conf"
	stays 1 1 'has no configuration' --force
	cp "$TMP/g.conf" "$TMP/node1/etc"
	stop 1
	refused 137 '' on_machine 1 "LD_PRELOAD=$RAFT_TOOLS/drill-interrupt.so INTERRUPT=9:14 \
		exec raftctl recover g --yes-i-lost-the-majority --create --force"
	refused 1 'run raftctl leave --force g' create --force
	on 1 leave --force g
	create --force
}
t "leave refuses a wrong name, machine or file, and discards an interrupted recovery" t_leave_slips 2

t_leave_stopped() {
	three
	stop 3
	pull 3
	stays 3 1 'is stopped, so it cannot ask'
	mend 3
	stays 3 1 'still a member: start it with raftctl up g,'
	on 3 up g
	leaves 3
	members_are 1 "1 voter 2 voter"
}
t "a stopped member is told to start and leave, but only if its group has a leader" t_leave_stopped

t_leave_stale_copy() {
	local i
	three
	stop 3
	cp -a "$TMP/node3" "$TMP/node4"
	for i in 4 1 2; do on $i renumber g 3=10.77.0.4; done
	sleep 5
	stays 3 1 'node 3 at 10.77.0.4:7000.*stale copy.*--force'
	! grep 'raftctl up' "$TMP/err" || fail "the advice starts a stale copy"
	leaves 3 --force
	members_are 4 "1 voter 2 voter 3 voter"
}
t "the old machine of a node that has moved is told to discard its copy" t_leave_stale_copy 4

t_leave_dead_disk() {
	create --force
	joins 2
	part log 0 1
	joins 3 --log /dev/mapper/log
	dmsetup wipe_table log
	ctl 1 propose kept
	until_true node_failed 3
	stays 3 1 'has failed'
	on_machine 1 "$(grep -oP 'raftctl member remove g \d+' "$TMP/err")"
	on 3 leave g
	members_are 1 "1 voter 2 voter"
}
t "a node with a dead disk leaves by the advice, and does not stay a voter" t_leave_dead_disk

# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# recover.sh - raftctl recover --create, and the fencing tokens after a recovery or a restore.
# machine: um

# shellcheck source=tests/module/machines.sh
. "$TOP/tests/module/machines.sh"

RECOVER="raftctl recover g --create --yes-i-lost-the-majority"
recovers() { on_machine "$1" "exec $RECOVER ${*:2}"; }
# killed_at CALL I: runs raftctl recover on machine I. The preloaded drill-interrupt.so counts the
# library calls that it intercepts, and kills raftctl at call number CALL.
killed_at() { on_machine "$2" "LD_PRELOAD=$RAFT_TOOLS/drill-interrupt.so INTERRUPT=9:$1 exec $RECOVER --force"; }
sums_at() { cksum "$TMP/node$1"/*/*; }

t_recover_create() {
	local session sums old
	three
	echo "Priority = 7" >>"$TMP/node2/etc/g.conf"
	# The snapshot covers the command "early". When that command is retried below, only the
	# session data in the snapshot identifies the retry as a duplicate.
	session=$(ctl 2 session g)
	echo state | ctl 2 snapshot g --file - --index "$(ctl 2 propose --session "$session" --serial 1 early)"
	for old in "1 early" "2 once" "2 once"; do on 2 propose --session "$session" --serial "$old"; done
	refused 1 'down first' recovers 2
	stop 2
	sums=$(sums_at 2) old=$(cksum <"$TMP/node2/lib/g.log")
	refused 1 'stop all its nodes' recovers 2
	stop 1 3
	refused 1 'no terminal' on 2 recover g --create
	refused 2 'takes no --id' recovers 2 --id 5
	refused 2 'need --create' on 2 recover g --force
	refused 1 'No space' recovers 2 --log-size 1024G
	is "$(sums_at 2)" "$sums" "the files after the failures"

	killed_at 6 2 && fail "it was not killed"
	refused 1 'a recovery was interrupted' on 2 create g
	boot 1 3
	refused 1 'stop all its nodes' recovers 2
	wipe 1 3
	recovers 2 >"$TMP/token"
	is "$(cksum <"$TMP"/node2/lib/g.log.old-*)" "$old" "the old log"
	is "$(raft_get g 2 priority)" 7 "a setting"
	refused 3 session ctl 2 propose --session "$session" --serial 3 closed
	via=10.77.0.2 joins 1
	members_are 1 "2 voter 4 voter"
	has_log 1 once
	is "$(ctl 1 snapshot g --save -)" state "the snapshot"

	# If the recovered node loses its log, it must not elect itself and start an empty group.
	stop 1 2
	rm "$TMP"/node2/lib/*
	on 2 up g
	refused 5 . ctl 2 wait-leader g --timeout 10s
}
t "recover --create: a group like one from create, or no change at all" t_recover_create

t_recover_killed() {
	local call=0 files
	create --force
	echo state | ctl 1 snapshot g --file - --index "$(ctl 1 propose early)"
	ctl 1 propose late
	stop 1
	cp -a "$TMP/node1" "$TMP/before"
	until killed_at $((++call)) 1 >"$TMP/token"; do
		# Repeat the recovery. It may be refused only if the killed run has printed the join
		# token, which means that the run was complete.
		recovers 1 --force || grep -q raft1- "$TMP/token" || fail "a kill at call $call is final"
		has_log 1 late
		is "$(ctl 1 snapshot g --save -)" state "the snapshot after a kill at call $call"
		cmp "$TMP"/node1/lib/g.log.old-* "$TMP/before/lib/g.log"
		files=("$TMP"/node1/etc/*)
		[[ ${files[*]} != *g.@(recovering|creating)* ]] || fail "left after a kill at call $call: ${files[*]}"
		wipe 1
		cp -a "$TMP/before" "$TMP/node1"
	done
	[ $call -gt 20 ] || fail "only $call calls were interrupted"
}
t "recover --create is killed at each step, and repeated" t_recover_killed 1

t_recover_paths() {
	cluster g 1
	ctl 1 propose kept
	raft_down g 1
	on 2 recover "$RAFT_DIR/g.conf" --node 1 --create --yes-i-lost-the-majority | grep 'at 10.77.0.2:'
	has_log 2 kept
	test -s "$TMP/node2/lib/g.log" -a -s "$RAFT_DIR/g.1.log"
	stop 2
	recovers 2 --to "$TMP/100%.log"
	stop 2
	# raftctl cannot print the join token, so the recovery counts as unfinished. The recovered
	# group works nevertheless.
	recovers 2 >/dev/full || :
	on 2 resize g 9M
	stop 2
	recovers 2
	stop 2
	boot 2
	has_log 2 kept
	test -s "$TMP/100%.log" -a ! -e "$TMP/node2/lib/g.log"
}
t "recover --create: from a copy on another machine, and with a log at its own path" t_recover_paths 2

t_recover_device() {
	local call=0 disk
	truncate -s 1M "$TMP/disk"
	disk=$(losetup --find --show "$TMP/disk")
	create --force
	echo state | ctl 1 snapshot g --file - --index "$(ctl 1 propose early)"
	stop 1
	cp -a "$TMP/node1" "$TMP/before"
	until RECOVER="$RECOVER --to $disk" killed_at $((call += 2)) 1 >"$TMP/token"; do
		recovers 1 --force --to "$disk" || grep -q raft1- "$TMP/token" || fail "a kill at call $call is final"
		is "$(ctl 1 snapshot g --save -)" state "the snapshot after a kill at call $call"
		wipe 1
		until_true blkdiscard --zeroout "$disk"
		cp -a "$TMP/before" "$TMP/node1"
	done
	wipe 1
	until_true blkdiscard --zeroout "$disk"
	cp -a "$TMP/before" "$TMP/node1"
	on 1 recover g --to "$disk" --yes-i-lost-the-majority >"$TMP/g.conf"
	on 1 up "$TMP/g.conf"
	is "$(ctl 1 snapshot g --save -)" state "the snapshot of the printed configuration"
	stop 1
	sed -i /^Snapshots/d "$TMP/g.conf"
	refused 1 'needs Snapshots = PATH' on 1 up "$TMP/g.conf"
}
t "recover to a device: killed and repeated, and with a printed configuration" t_recover_device 1

t_recover_undelivered() {
	create --force
	stop 1
	recovers 1 --force >/dev/full || :
	on 1 token g >"$TMP/token"
	joins 2
	stop 2
	refused 1 'down first' recovers 1
	stop 1
	recovers 1
	members_are 1 "1 voter"
}
t "an undelivered token does not turn a later recovery into a repetition" t_recover_undelivered 2

# next_token I: runs a command under raftctl lead on node I, and saves its fencing token in $token.
# The new token must be greater than the previous one.
next_token() {
	local before=$token
	token=$(ctl "$1" lead g --stop 1s -- printenv RAFT_TOKEN)
	[ "$token" -gt "$before" ] || fail "token $token follows $before"
	[[ $(ctl "$1" lead g --status || :) == *"token $token"* ]] || fail "the status shows another token"
}

t_recover_tokens() {
	local token=0
	create
	joins 2 --learner
	ctl 1 backup g "$TMP/backup"
	stop 2
	lines lost 20 | propose g 1 -q
	next_token 1
	[ "$token" -le "$(raft_get g 1 last)" ] || fail "a created group's token is not an index"
	wipe 1
	recovers 2 >"$TMP/token"
	next_token 2
	ctl 2 snapshot g --empty
	via=10.77.0.2 joins 1
	until_true ctl 2 transfer g 3
	next_token 1
	wipe 2
	for _ in once again; do
		wipe 1
		on 1 restore g "$TMP/backup"
		next_token 1
	done
}
t "fencing tokens grow across a recovery, a join from a snapshot, and two restores" t_recover_tokens 2

# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# scrub.sh - helpers for the cases that run the scrub at a high pace, beside other work.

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

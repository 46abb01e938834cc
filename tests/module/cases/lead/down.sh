# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2034 # holders.sh reads OPTIONS
# down.sh - raftctl down and stop on the node that runs a program.
# machine: um

# shellcheck source=tests/module/holders.sh
. "$TOP/tests/module/holders.sh"
# shellcheck source=tests/module/vm_ids.sh
. "$TOP/tests/module/vm_ids.sh"

# This program takes a moment to stop, and then creates the file "clean".
ORDERLY=(sh -c "trap 'sleep 0.2; touch $TMP/clean; exit' TERM; sleep 7d & wait")

node_runs() { ctl "$1" status g >/dev/null 2>&1; }
program_runs() { pgrep -xf 'sleep 7d' >/dev/null; }

# stops OPTION...: raftctl down succeeds silently on node 1, and only after the program's end.
stops() {
	until_true program_runs
	ctl 1 down g "$@" 2>"$TMP/said"
	! program_runs || fail "the program outlives raftctl down"
	! node_runs 1 || fail "the node still runs"
	is "$(output cat "$TMP/said")" "" "the messages"
}

hanging_write() {
	part db 0 1
	trap 'dmsetup resume db' EXIT
	mkfifo "$TMP/write"
	program_on_1 sh -c "read _ <$TMP/write; exec dd if=/dev/zero of=/dev/mapper/db count=1 bs=4k oflag=direct"
	dmsetup suspend --noflush --nolockfs db
	echo >"$TMP/write"
	sleep 1
}

t_down_hanging_write() {
	hanging_write
	refused 1 'have not ended.*keeps running.*--force' ctl 1 down g --no-transfer
	is "$(raft_leader g 1 2 3)" 1 "the leader after --no-transfer"
	refused 1 'have not ended' ctl 1 stop --all
	still_awaited "after the refusals"
	signal_both KILL 1
	refused 1 'have not ended' ctl 1 down g
	dmsetup resume db
	ctl 1 down g
	keeper_says 2 'the service starts'
}
t "down and stop refuse while the program hangs in a write, before and after its kill" t_down_hanging_write 4

t_down_force() {
	hanging_write
	ctl 1 down g --force
	! node_runs 1 || fail "the node still runs"
	keeper_says 2 'the service starts'
}
t "down --force stops such a node, so that the service moves" t_down_force 4

resize_1() { ctl 1 resize "$RAFT_DIR/g.conf" 9M --node 1; }
renumber_1() { ctl 1 renumber "$RAFT_DIR/g.conf" --node 1 1=10.77.0.1:7001; }
files() { ls -s "$RAFT_DIR"; cat "$RAFT_DIR/g.conf"; }

# restart_refused COMMAND: it fails beside a program that hangs, and changes no file.
restart_refused() {
	local before
	hanging_write
	before=$(files)
	refused 1 'have not ended.*keeps running.*raftctl down --force' "$1"
	still_awaited "after the refusal"
	is "$(files)" "$before" "the files"
	dmsetup resume db
	keeper_says 2 'the service starts'
	"$1"
}
t_down_resize_refused() { restart_refused resize_1; }
t "resize refuses beside such a program, and works once that has ended" t_down_resize_refused 4
t_down_renumber_refused() { restart_refused renumber_1; }
t "so does renumber with a new port" t_down_renumber_refused 4

vouch_1() { ctl 1 up "$RAFT_DIR/g.conf" --node 1 --lost-nothing; }

t_down_vouch_refused() {
	new_vm_id 1 2 3
	hanging_write
	new_vm_id 1 2 3
	shows 1 faults vm_restored
	refused 1 'have not ended.*keeps running.*raftctl down --force' vouch_1
	shows_now 1 faults vm_restored
	dmsetup resume db
	vouch_1
	isnt "$(raft_get g 1 faults)" vm_restored "the faults"
}
t "so does up --lost-nothing on a restored node" t_down_vouch_refused 4

t_down_resize_holder() {
	program_on_1 "${ORDERLY[@]}"
	resize_1
	[ -e "$TMP/clean" ] || fail "the program was killed"
	node_runs 1
	keeper_says 2 'the service starts'
	is "$(raft_log g 2 | grep -c '^lead release')" 1 "the releases"
}
t "resize on a sound holder lets its program stop in order" t_down_resize_holder 4

# down_releases OPTION...: the next node need not wait as after a crash.
down_releases() {
	local claim
	# --standby delays the release, which must still commit.
	OPTIONS=(--standby 'sleep 0.5')
	program_on_1 "${ORDERLY[@]}"
	claim=$(ctl 1 lead g --status)
	stops "$@"
	[ -e "$TMP/clean" ] || fail "the program was killed"
	keeper_says 2 'the service starts'
	is "$(raft_log g 2 | grep -c "^lead release line=${claim##* }$")" 1 "the releases"
	is "$(n_starts)" 2 "the starts"
}
t_down_in_time() { down_releases; }
t "down lets a program stop in order, and release its claim" t_down_in_time 4

t_down_no_transfer() { down_releases --no-transfer; }
t "so does down --no-transfer" t_down_no_transfer 4

# No other node has a keeper, so the preferred node leads again while its program stops.
t_down_leads_again() {
	rm -rf /run/raft
	client_net_up
	cluster g 3
	ctl 1 set g Priority=5
	hold 1 -- "${ORDERLY[@]}"
	keeper_says 1 'the service runs'
	stops
	isnt "$(raft_get g 2 leader)" 1 "the leader that node 2 follows"
}
t "down hands over again if its node has taken the leadership back" t_down_leads_again 4

t_down_without_majority() {
	program_on_1 "${ORDERLY[@]}"
	raft_down g 2 3
	ctl 1 down g 2>"$TMP/said"
	is "$(grep -c 'no other node took over' "$TMP/said")" 1 "the failed hand-overs"
}
t "down does not repeat a hand-over that has failed" t_down_without_majority 4

t_down_not_allowed() {
	program_on_1 "${ORDERLY[@]}"
	refused 1 'CAP_SYS_ADMIN are needed' ns 1 setpriv --bounding-set -sys_admin "$RAFT_TOOLS/raftctl" down g --no-transfer
	[ ! -e "$TMP/clean" ] || fail "the program was ended"
}
t "down leaves the program alone if the caller may not stop the node" t_down_not_allowed 4

# ip netns exec mounts a new /sys, which has no control groups.
t_down_without_cgroups() {
	hanging_write
	refused 1 'have not ended' ip netns exec n1 "$RAFT_TOOLS/raftctl" down g --no-transfer
	dmsetup resume db
	ip netns exec n1 "$RAFT_TOOLS/raftctl" down g
}
t "down finds the program under ip netns exec too" t_down_without_cgroups 4

t_down_lone_node() {
	keepers_up 1 --stop 1s --check true -- sh -c "trap '' TERM; exec sleep 7d"
	until_true program_runs
	stops
	keeper_says 1 'raftctl down was called'
	wait "${keeper[1]}" || :
	raft_up g 1
	ctl 1 read g
	is "$(raft_log g 1 | grep -c '^lead claim')" 1 "the claims"
}
t "down on a lone node kills a program that ignores its signal, and does not let it restart" t_down_lone_node 4

t_down_last_node() {
	program_on_1 "${ORDERLY[@]}"
	raft_down g 2 3
	stops --no-transfer
	[ -e "$TMP/clean" ] || fail "the program was killed"
}
t "down succeeds on the last node" t_down_last_node 4

t_down_frozen() {
	program_on_1 "${ORDERLY[@]}"
	signal_both STOP 1
	stops --no-transfer
}
t "down kills the program itself if keeper and guard are frozen" t_down_frozen 4

t_down_interrupted() {
	keepers_up 1 -- sh -c "trap '' TERM; exec sleep 7d"
	until_true program_runs
	ns 1 timeout 1 "$RAFT_TOOLS/raftctl" down g && fail "down has not waited"
	keeper_says 1 'did not exit in time'
	reports 1 running
	is "$(n_starts)" 2 "the starts"
}
t "after an interrupted down, the node runs the service again" t_down_interrupted 4

t_down_without_program() {
	part db 0 1
	trap 'dmsetup resume db' EXIT
	dmsetup suspend --noflush --nolockfs db
	keepers_up 1 --stop 1s --check 'dd if=/dev/mapper/db of=/dev/null count=1 bs=4k iflag=direct'
	until_true has_address 1
	pgrep -x dd
	ctl 1 down g
}
t "down does not wait for the check of an address" t_down_without_program 4

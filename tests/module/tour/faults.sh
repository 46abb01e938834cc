# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # driver.sh sets $leader, and nemesis.sh sets $peeked
# faults.sh - the faults of the tour. Each function fault_NAME begins a fault, waits, and repairs it.

OUTAGE=70		# seconds: longer than two ProposeTimeouts
DOWNTIME=40		# seconds: longer than ProposeTimeout

# --- Nodes -------------------------------------------------------------------

machine() { on_machine "$@" >"$TMP/machine" 2>&1 || fail "node $1: $2: $(<"$TMP/machine")"; }

# Fewer heartbeats make a simulated hour cheaper. A restore has kept some settings already.
configure() {
	local setting
	for setting in 'Heartbeat = 330ms' "${SETTINGS[@]}"; do
		sed -i "/^${setting%% *} *=/d; /^\[Group\]/a $setting" "$TMP/node$1/etc/$GROUP.conf"
	done
	machine "$1" "raftctl sync $GROUP"
}
others_join() {
	local i
	for i in 2 3; do machine $i "raftctl join $GROUP 10.77.0.1 <$TMP/token"; done
}
create_group() {
	local i
	machine 1 "raftctl create $GROUP --force --address 10.77.0.1 --log-size $LOG_SIZE >$TMP/token"
	others_join
	for i in 1 2 3; do configure $i; done
}
start_node() { machine "$1" "raftctl up $GROUP"; }
stop_node() { machine "$1" "raftctl down $GROUP --no-transfer"; }
wipe_node() { rm "$TMP/node$1/lib/$GROUP".{log,snap.0,snap.1}; }

back_up() { machine 1 "raftctl backup $GROUP $TMP/backup"; }
drop_node() { machine "$1" "raftctl leave $GROUP --force"; }
restore_group() {
	local i
	machine 1 "raftctl restore $GROUP $TMP/backup --force --address 10.77.0.1 >$TMP/token"
	after_restore
	others_join
	for i in 1 2 3; do configure $i; done
}

# A program that ends is not started again while it is held, as under a unit that needs its node.
hold() { local i; for i; do : >"$TMP/held.$i"; done; }
release() { local i; for i; do rm "$TMP/held.$i"; done; }
down() { hold "$1"; stop_node "$1"; }
up() { start_node "$1"; release "$1"; }

# signal SIGNAL I...: signals every process on these nodes.
signal() {
	local i pids
	for i in "${@:2}"; do
		mapfile -t pids < <(ip netns pids "n$i")
		[ ${#pids[@]} = 0 ] || kill "-$1" "${pids[@]}" 2>/dev/null || :
	done
}

inject() { peek "$1" || fail "node $1 has no fault hooks"; echo "${*:2}" >"$peeked/fault"; }

# fill I N: proposes $FILLER N times on node I.
fill() { yes "$FILLER" | head -n "$2" | ctl "$1" propose -q -t 10s --batch 1 - 2>"$TMP/fill"; }

# --- Faults ------------------------------------------------------------------

# aim leader|follower: sets $victim, and records the calling fault. A follower is never node 1, so
# that one node sees every command.
aim() {
	victim=$leader
	[ "$1" = leader ] || victim=$((leader == 3 ? 2 : 3))
	echo "${FUNCNAME[1]#fault_} $victim" >"$TMP/fault"
	now
	echo "# $now $(<"$TMP/fault")" >>"$OUT/faults"
}

outage() { "$1_begin" "$victim"; fault_began; doze $OUTAGE; outage_ends; "$1_end" "$victim"; }
# This outage is longer than any timeout of the module.
fault_cut() { aim leader; OUTAGE=250 outage cut; }
fault_deaf() { aim follower; outage deaf; }
fault_mute() { aim follower; outage mute; }

fault_quorum() {
	aim follower
	cut_begin "$leader"
	outage cut
	cut_end "$leader"
}

fault_transfer() {
	aim follower
	fault_began
	ctl "$leader" transfer $GROUP "$victim" >/dev/null
	doze 5
	ctl "$victim" transfer $GROUP "$leader" >/dev/null
}

# Leave the victim's proposals undecided: they reach the leader, but no reply comes back.
lose_replies() { deaf_begin "$victim"; fault_began; doze 0.5; }

fault_restart() {
	aim follower
	lose_replies
	down "$victim"
	deaf_end "$victim"
	doze $DOWNTIME
	up "$victim"
}

# The nodes lose their unwritten entries. The programs are killed, but their files stay as they are.
fault_power() {
	local i
	aim follower
	lose_replies
	hold 1 2 3
	for i in 1 2 3; do inject $i crash; done
	signal KILL 1 2 3
	for i in 1 2 3; do stop_node $i; done
	deaf_end "$victim"
	doze $DOWNTIME
	for i in 1 2 3; do up $i; done
}

# The log's disk fails and is replaced. The programs start before the node has heard of the leader.
fault_disk() {
	aim follower
	inject "$victim" error
	fault_began
	fill "$leader" 1
	doze 5
	is "$(raft_get $GROUP "$victim" failed)" disk "the failure of node $victim"
	down "$victim"
	wipe_node "$victim"
	cut_begin "$victim"
	up "$victim"
	doze 5
	cut_end "$victim"
}

fault_kill() {
	aim follower
	lose_replies
	hold 1 2 3
	signal KILL 1 2 3
	deaf_end "$victim"
	release "$leader" "$((6 - leader - victim))"
	doze $DOWNTIME
	release "$victim"
}

fault_freeze() {
	aim leader
	fault_began
	hold "$victim"
	signal STOP "$victim"
	doze $OUTAGE
	signal CONT "$victim"
	release "$victim"
}

# The state machines are frozen while the log fills, and must then make room. The last commands are
# small, so that nothing else fits either.
fault_full() {
	aim leader
	hold 1 2 3
	signal STOP 1 2 3
	fill "$leader" 100000 || :
	FILLER=${FILLER:0:100} fill "$leader" 100000 || :
	grep -qE 'log is full|timed out' "$TMP/fill" || fail "the log does not fill: $(<"$TMP/fill")"
	signal CONT 1 2 3
	release 1 2 3
	fault_began
	doze $DOWNTIME
	make_room
}

# The victim misses so many entries that it needs the leader's snapshot.
fault_compaction() {
	local needed end=$((SECONDS + RAFT_PATIENCE))
	aim follower
	lose_replies
	needed=$(raft_get $GROUP "$leader" last)
	until [ "$(raft_get $GROUP "$leader" first)" -gt $((needed + 20)) ]; do
		[ $SECONDS -lt $end ] || fail "the leader does not compact its log: $(<"$TMP/fill")"
		fill "$leader" 10 || :
		doze 1
		make_room
	done
	deaf_end "$victim"
}

close_sessions() {
	local pid
	ns "$leader" "$RAFT_TOOLS/module-sessions" 1030 &
	pid=$!
	while doze 3; kill -0 $pid 2>/dev/null; do make_room; done
	wait $pid || fail "the log has no room for sessions"
}

# All sessions are closed while they are idle.
fault_sessions() { aim leader; close_sessions; fault_began; }

# The victim's sessions are closed while their commands are undecided.
fault_evicted() {
	aim follower
	lose_replies
	down "$victim"
	deaf_end "$victim"
	close_sessions
	up "$victim"
}

# The group goes back to a backup, and loses the commands since then. Its programs keep running.
fault_restore() {
	local i
	fault_began
	back_up
	FILLER=${FILLER:0:100} fill "$leader" 20
	all_progress
	before_fault restore
	aim follower
	lose_replies
	doze 5
	before_restore
	hold 1 2 3
	for i in 1 2 3; do drop_node $i; done
	deaf_end "$victim"
	doze 0.5
	epoch
	echo $((epoch + 1)) >"$TMP/epoch"
	restore_group
	release 1 2 3
}

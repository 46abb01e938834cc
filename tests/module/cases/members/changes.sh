# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# changes.sh - membership changes, leadership transfers, changed settings and read barriers.
# machine: um

export RAFT_ET=$STOCK_ET

# peers I LIST: waits until sysfs on node I lists exactly these peers.
peers_now() { [ "$(lab_in "$1" ls /sys/class/raft/g/peers | sort -n | xargs)" = "$2" ]; }
peers() { until_true peers_now "$@" || fail "peers of node $1: $(lab_in "$1" ls /sys/class/raft/g/peers)"; }

t_learner() {
	cluster g 3
	lines old 50 | propose g 1 -q
	blank g 4
	is "$(raft_get g 4 member)" no "a blank node is a member"
	refused 1 'not a member' ctl 4 propose -g g x
	refused 1 'not a member' ctl 4 read -g g
	peers 4 ""
	member 2 add-learner "$(where 4)" >/dev/null
	shows 4 role learner
	same_logs g 1 2 3 4
	once 50 old
	peers 1 "1 2 3 4"
	peers 4 "1 2 3 4"
	is "$(lab_in 3 cat /sys/class/raft/g/peers/4/flags)" learner "flags of node 4"
	is "$(lab_in 3 cat /sys/class/raft/g/peers/4/address)" 10.77.0.4:7000 "address of node 4"
	lines new 20 | propose g 4 -q
	same_logs g 1 2 3 4
	once 20 new
	refused 1 'only a voter|only a learner' member 2 demote 4
	ctl 4 member list g | grep -qE '^4\s+learner' || fail "node 4 is not listed as a learner"
	member 3 promote 4 >/dev/null
	shows 4 role follower
	member 1 demote 4 >/dev/null
	shows 4 role learner
	refused 1 'member already' member 1 add-learner "$(where 4)"
	refused 1 'not a member' member 1 promote 9
}
t "a blank node becomes a learner, a voter, a learner again" t_learner 4

t_remove() {
	local gone
	cluster g 4
	# shellcheck disable=SC2046
	set -- $(others 4 "$leader")
	gone=$1
	lines old 20 | propose g "$gone" -q
	member "$leader" remove "$gone" >/dev/null
	shows "$gone" removed yes
	is "$(raft_get g "$gone" member)" no "the removed node is a member"
	refused 1 'not a member' ctl "$gone" propose -g g x
	refused 1 'not a member' ctl "$gone" read -g g
	is "$(ctl "$gone" tail -g g --no-follow --local | grep -c old)" 20 "commands that it still has"
	peers "$leader" "$(others 4 "$gone" | xargs)"
	# The removed node must not campaign or raise the term.
	old=$(raft_get g "$leader" term)
	sleep 2
	is "$(raft_get g "$leader" term)" "$old" "term"
	is "$(raft_get g "$gone" role)" follower "role of the removed node"
	# After a restart, the node knows from its log that it was removed.
	raft_down g "$gone"
	raft_up g "$gone"
	is "$(raft_get g "$gone" removed)" yes "removed, after a restart"
	# A removed node can be added again.
	member "$leader" add "$(where "$gone")" >/dev/null
	is "$(raft_get g "$gone" member)" yes "the node that came back is a member"
	same_logs g 1 2 3 4
}
t "a removed node knows, is quiet, keeps what it has, may come back" t_remove 4

t_remove_leader() {
	local old
	cluster g 3
	old=$leader
	lines old 20 | propose g "$old" -q
	member "$old" remove "$old" >/dev/null
	# shellcheck disable=SC2046
	set -- $(others 3 "$old")
	leader=$(raft_wait_leader g "$@")
	shows "$old" removed yes
	lines new 20 | propose g "$1" -q
	same_logs g "$@"
	once 20 old
	once 20 new
}
t "a leader that removes itself leaves a working group" t_remove_leader

# Node 5 is down while node 1 changes its address, and must then follow node 1 at the new address.
t_leader_moved() {
	cluster g 5
	ctl "$leader" transfer -g g 2 >/dev/null 2>&1 || :
	lines before 5 | propose g 2 -q
	same_logs g 1 2 3 4 5
	raft_down g 1 5
	# This command is so large that the receiver has to request its fragments.
	head -c 200K /dev/zero | tr '\0' x | ctl 2 propose -g g --stdin >/dev/null
	member 2 address 1=10.77.0.1:7777 >/dev/null
	sed -i "s/^Address = 10.77.0.1:7000/Address = 10.77.0.1:7777/" "$RAFT_DIR/g.conf"
	raft_up g 1
	lines moved 20 | propose g 2 -q
	same_logs g 1 2 3 4
	ctl 2 transfer -g g 1 >/dev/null
	# Node 5's configuration file still has node 1's old address, because an operator edits the
	# file only on the node that moves.
	sed -i "s/^Address = 10.77.0.1:7777/Address = 10.77.0.1:7000/" "$RAFT_DIR/g.conf"
	raft_up g 5
	same_logs g 1 2 3 4 5
	is "$(raft_get g 5 leader)" 1 "the leader"
	lines from 5 | propose g 5 -q
}
t "a node that was off finds a leader that has moved meanwhile" t_leader_moved 5

# A new node receives a snapshot that lists the leader at its old address. The node must still reach
# the leader at the new address.
t_snapshot_moved() {
	local i
	cluster g 3
	ctl "$leader" transfer -g g 2 >/dev/null 2>&1 || :
	lines before 5 | propose g 2 -q
	same_logs g 1 2 3
	for i in 1 2 3; do ctl $i snapshot g --empty >/dev/null; done
	raft_down g 1
	member 2 address 1=10.77.0.1:7777 >/dev/null
	sed -i "s/^Address = 10.77.0.1:7000/Address = 10.77.0.1:7777/" "$RAFT_DIR/g.conf"
	raft_up g 1
	lines moved 5 | propose g 1 -q
	ctl 2 transfer -g g 1 >/dev/null
	blank g 4
	member 1 add-learner "$(where 4)" >/dev/null
	shows 4 role learner
	lines from 5 | propose g 4 -q
}
t "a new node finds a leader that has moved since its snapshot" t_snapshot_moved 4

t_transfer() {
	local to old term
	cluster g 3 -s 64M
	# shellcheck disable=SC2046
	set -- $(others 3 "$leader")
	load g "$leader" "$1"
	for to in "$1" "$2" "$leader" "$1"; do
		old=$(raft_wait_leader g 1 2 3)
		is "$(ctl "$old" transfer -g g "$to")" "$to" "leader after the transfer"
		is "$(raft_wait_leader g 1 2 3)" "$to" "leader"
	done
	term=$(raft_get g "$to" term)
	is "$(ctl "$2" transfer -g g "$to")" "$to" "leader after a transfer to the leader"
	is "$(raft_get g "$to" term)" "$term" "term after a transfer to the leader"
	# Request a transfer on a follower, without naming a target.
	old=$to
	to=$(ctl "$2" transfer -g g)
	[ "$to" != "$old" ] || fail "the best is who led already"
	unload
	same_logs g 1 2 3
	refused 1 'is not a member' ctl 1 transfer -g g 9
	refused 2 'expected a number' ctl 1 transfer -g g nobody
	member 1 demote "$old" >/dev/null
	refused 1 'has no vote' ctl 1 transfer -g g "$old"
}
realtime "the leadership goes where it is sent, under load" t_transfer

t_barrier() {
	local i k index rounds pids=()
	cluster g 3
	for k in 1 2 3; do
		for i in 1 2 3; do
			index=$(ctl "$k" propose -g g "b$k$i")
			[ "$(ctl "$i" read -g g)" -ge "$index" ] || fail "barrier at $i below $index"
			[ "$(raft_get g "$i" applied)" -ge "$index" ] || fail "applied at $i below $index"
			[ "$(ctl "$i" read -g g --lease)" -ge "$index" ] || fail "lease at $i below $index"
		done
	done
	# Start 200 readers on each node. The network delay makes their read barriers overlap, so
	# that many readers share one round of quorum confirmation.
	ns "$leader" tc qdisc add dev eth0 root netem delay 40ms
	index=$(ctl "$leader" propose -g g many)
	rounds=$(raft_get g "$leader" read_rounds)
	for i in 1 2 3; do
		probe "$i" barrier g 200 "$index" 0 2>"$TMP/b.$i" &
		pids+=($!)
	done
	for i in "${pids[@]}"; do wait "$i" || fail "a reader: $(cat "$TMP"/b.*)"; done
	rounds=$(($(raft_get g "$leader" read_rounds) - rounds))
	echo "rounds for 600 readers: $rounds"
	[ "$rounds" -ge 1 ] || fail "no round was counted"
	[ "$rounds" -le 200 ] || fail "$rounds rounds for 600 readers"
	for i in 1 2 3; do
		probe "$i" barrier g 200 "$index" 1 || fail "a reader by lease at $i"
	done
}
t "the read barrier from every node, 200 readers at once at each" t_barrier

# batch NODE MIN MAX: runs 1000 concurrent read barriers on NODE. Together they must take between
# MIN and MAX rounds of quorum confirmation, and at most 500 messages.
batch() {
	readers_together g "$1" 1000
	echo "1000 readers at node $1: $rounds rounds, it sent $msgs messages"
	((rounds >= $2 && rounds <= $3)) || fail "$rounds rounds"
	[ "$msgs" -le 500 ] || fail "$msgs messages"
}

t_barrier_batch() {
	local term
	cluster g 3
	patient g
	term=$(raft_get g "$leader" term)
	batch "$leader" 1 5
	# shellcheck disable=SC2046
	set -- $(others 3 "$leader")
	batch "$1" 0 0
	is "$(raft_get g "$leader" term)" "$term" "term"
}
t "a thousand readers who wait together cost a few rounds at most" t_barrier_batch

t_barrier_removed() {
	local i pids=()
	cluster g 3
	# shellcheck disable=SC2046
	set -- $(others 3 "$leader")
	# The follower receives from the leader, but cannot send.
	ns "$1" tc qdisc add dev eth0 root netem loss 100%
	for i in 1 2 3; do
		( exec nsenter "--net=/run/netns/n$1" "$RAFT_TOOLS/raftctl" read -g g \
			--timeout 1000s >"$TMP/r$i" 2>&1 ) & pids+=($!)
	done
	for i in "${pids[@]}"; do
		until_true threads_wait "$i" 1 || fail "a reader does not wait"
	done
	member "$leader" remove "$1" >/dev/null
	for i in "${pids[@]}"; do
		if wait "$i"; then fail "a reader at a removed node got an answer"; fi
	done
	for i in 1 2 3; do grep -q 'not a member' "$TMP/r$i" || fail "a reader: $(cat "$TMP/r$i")"; done
}
t "who waits for a barrier at a node that is removed is told so" t_barrier_removed

t_barrier_minority() {
	local i
	cluster g 3
	# shellcheck disable=SC2046
	set -- $(others 3 "$leader")
	raft_down g "$@"
	refused 5 'timed out' ctl "$leader" read -g g --timeout 500ms
	# The lease must expire without a quorum.
	until_true no_lease "$leader" || fail "a leader without a majority answers by lease"
	raft_up g "$1"
	raft_wait_leader g "$leader" "$1" >/dev/null
	for i in "$leader" "$1"; do ctl "$i" read -g g >/dev/null; done
}
no_lease() {
	local rc=0
	ctl "$1" read -g g --lease --timeout 300ms >/dev/null 2>&1 || rc=$?
	[ $rc = 5 ]
}
t "without a majority no barrier, and no lease for long" t_barrier_minority

t_lease_slow_clock() {
	alone_with_lease
	probe "$leader" slow-clock g
}
t "a time service that slows the clock down does not lengthen a lease" t_lease_slow_clock

t_lease_distant() {
	local i
	cluster g 5
	ctl "$leader" transfer g 3
	for i in {1..5}; do ctl "$i" set g ElectionTimeout=2s Heartbeat=50ms; done
	for i in 3 4 5; do ns $i tc qdisc replace dev eth0 root netem delay 200ms; done
	sleep 3
	ctl 2 set g ElectionTimeout=100ms Heartbeat=10ms
	ctl 3 transfer g 1
	sleep 10
	shows 1 role leader
	for i in {1..10}; do
		at_least 1 lease_left_ns 1 || fail "the leader has no lease"
		sleep 0.3
	done
}
t "a near voter's short timeout does not keep distant voters from granting their first lease" t_lease_distant 5

t_set() {
	local ms
	cluster g 3
	ctl 1 set -g g Heartbeat=20ms ElectionTimeout=5s MaxBatch=7 MaxInflight=3 LeaseDrift=2000ppm
	is "$(raft_get g 1 election_timeout_ms)" 5000 "election timeout"
	is "$(raft_get g 1 heartbeat_ms)" 20 "heartbeat"
	is "$(raft_get g 1 max_batch)" 7 "batch"
	is "$(raft_get g 1 lease_drift_ppm)" 2000 "lease drift"
	is "$(lab_in 1 cat /sys/class/raft/g/heartbeat_ms)" 20 "heartbeat in sysfs"
	ms=$(raft_get g 2 election_timeout_ms)
	refused 2 'at most half' ctl 2 set -g g "Heartbeat=${ms}ms"
	is "$(raft_get g 2 election_timeout_ms)" "$ms" "what was refused"
	lines set 50 | propose g 2 -q
	same_logs g 1 2 3
	once 50 set
	# Failover still works although one node has different settings.
	leader=$(raft_wait_leader g 1 2 3)
	raft_down g "$leader"
	# shellcheck disable=SC2046
	raft_wait_leader g $(others 3 "$leader") >/dev/null
}
t "settings change while it runs" t_set

# Stops a node that has no quorum, while reads, a membership change and a proposal are waiting on
# that node. All these requests must fail.
t_waiters_end() {
	local k i pids
	cluster g 3
	# shellcheck disable=SC2046
	set -- $(others 3 "$leader")
	for k in 1 2 3; do
		raft_down g "$1" "$2"
		pids=()
		probe "$leader" barrier g 100 0 0 2>"$TMP/end.1" & pids+=($!)
		ctl "$leader" read -g g >"$TMP/end.2" 2>&1 & pids+=($!)
		ctl "$leader" member add-learner -g g "$((k + 10))=10.77.0.9:7000" >"$TMP/end.3" 2>&1 & pids+=($!)
		ctl "$leader" propose -g g "end$k" >"$TMP/end.4" 2>&1 & pids+=($!)
		sleep 0.5
		raft_down g "$leader"
		for i in "${pids[@]}"; do
			if wait "$i"; then fail "round $k: who waited got an answer: $(cat "$TMP"/end.*)"; fi
		done
		grep -q 'Operation canceled' "$TMP/end.1" || fail "readers: $(cat "$TMP/end.1")"
		grep -q stopped "$TMP/end.2" || fail "a reader: $(cat "$TMP/end.2")"
		raft_up g 1 2 3
		leader=$(raft_wait_leader g 1 2 3)
		# shellcheck disable=SC2046
		set -- $(others 3 "$leader")
	done
	lines after 10 | propose g "$leader" -q
	same_logs g 1 2 3
	once 10 after
}
t "a node stops while readers, a change and a proposal wait" t_waiters_end

t_member_events() {
	cluster g 3
	probe 1 uevents >"$TMP/ue" &
	sleep 0.5
	member 2 add-learner "$(where 4)" >/dev/null
	until_true grep -q 'RAFT_EVENT=config' "$TMP/ue" || fail "no uevent: $(cat "$TMP/ue")"
	grep -q 'RAFT_MEMBER=1' "$TMP/ue" || fail "does not say that it is a member: $(cat "$TMP/ue")"
	kill $!
}
t "a change of the members is a uevent" t_member_events 4

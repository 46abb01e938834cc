# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# large.sh - megabyte commands reach every node intact over a bad network, without IP fragmentation.
# machine: um

# wires CONDITION...: applies these netem settings to the outgoing traffic of each node.
wires() {
	local i
	modprobe sch_netem 2>/dev/null || :
	for i in 1 2 3; do ns $i tc qdisc add dev eth0 root netem limit 10000 "$@"; done
}
calm() { local i; for i in 1 2 3; do ns $i tc qdisc del dev eth0 root; done; }

t_large() {
	cluster g 3 -s 64M
	# shellcheck disable=SC2046
	set -- $(others 3 "$leader")
	large "$leader" propose g lead 5 $LARGE
	large "$1" propose g follow 5 $LARGE
	large "$1" propose g one 5 $LARGE & pids=($!)
	large "$2" propose g two 5 $LARGE & pids+=($!)
	for i in "${pids[@]}"; do wait "$i" || fail "a proposal failed"; done
	all_there $LARGE lead 5 follow 5 one 5 two 5
	raft_down g 1 2 3
	raft_up g 1 2 3
	raft_wait_leader g 1 2 3 >/dev/null
	all_there $LARGE lead 5 follow 5 one 5 two 5
}
t "commands of $LARGE bytes, at leader and followers, are whole at all nodes, and stay" t_large

t_large_lossy() {
	cluster g 3 -s 64M
	wires loss 5% duplicate 5% delay 1ms 1ms reorder 20%
	for i in 1 2 3; do large $i propose g "n$i" 4 $LARGE & pids[i]=$!; done
	for i in 1 2 3; do wait "${pids[i]}" || fail "a proposal failed"; done
	calm
	all_there $LARGE n1 4 n2 4 n3 4
}
t "commands of $LARGE bytes over a network that loses, doubles, delays and reorders" t_large_lossy

# A slow link alone must not cause retransmissions. The leader's qdisc drops no packets here, and
# sends control messages first, as pfifo_fast does.
t_slow_line() {
	local sent
	RAFT_ET=5s cluster g 3 -s 64M Heartbeat=50ms ProposeTimeout=60s
	modprobe -a sch_tbf sch_prio 2>/dev/null || :
	# Receive on one CPU. Two CPUs would reorder the datagrams, and so cause retransmissions.
	[ "$(nproc)" = 1 ] ||
		ip netns exec labbr sh -c "echo 1 >/sys/class/net/v$leader/queues/rx-0/rps_cpus"
	ns "$leader" tc qdisc add dev eth0 root handle 1: tbf rate 4mbit burst 4k limit 32mb
	ns "$leader" tc qdisc add dev eth0 parent 1:1 prio
	seq -f "%.0f $(printf '%08000d' 0)" 100 | propose g "$leader" -q -J 50
	raft_level g 1 2 3
	sent=$(ns "$leader" tc -s qdisc show dev eth0 | awk '$1 == "Sent" { print $2; exit }')
	[ "$sent" -gt 1600000 ] && [ "$sent" -lt 2400000 ] || fail "$sent bytes were sent for 1600000"
}
t "on a slow line entries are sent once" t_slow_line

# A request for a receipt that overtook its entries would be answered too early, and free nothing.
t_receipts() {
	local i last
	RAFT_ET=5s cluster g 3 -s 8M
	modprobe -a sch_tbf sch_prio 2>/dev/null || :
	for i in 1 2 3; do
		ns $i tc qdisc add dev eth0 root handle 1: tbf rate 1gbit burst 4k limit 32mb
		ns $i tc qdisc add dev eth0 parent 1:1 prio
	done
	for i in $(others 3 "$leader"); do echo 'stall 500000000' >"$(hooks "$i")"; done
	large "$leader" propose g slow 1 4096
	last=$(raft_get g "$leader" last)
	for i in $(others 3 "$leader"); do echo 'stall 0' >"$(hooks "$i")"; done
	seq -f %030000g 40 | propose g "$leader" -q --batch 40 --timeout 60s &
	for i in $(others 3 "$leader"); do RAFT_PATIENCE=3 until_true at_least "$i" last $((last + 40)); done
	is "$(raft_get g "$leader" commit)" "$last" "the commit index while the followers' disks hang"
	for i in $(others 3 "$leader"); do echo disk-ok >"$(hooks "$i")"; done
	wait $!
}
t "a burst of many windows reaches the followers during one disk write, and commits after it" t_receipts

# Heartbeats must be interleaved with the fragments of large messages.
t_large_heartbeat() {
	local term
	cluster g 3 -s 64M
	term=$(raft_get g "$leader" term)
	large "$leader" propose g big 50 $LARGE
	all_there $LARGE big 50
	is "$(raft_get g "$leader" term) $(raft_get g "$leader" role)" "$term leader" "term and role after 50 of $LARGE bytes"
}
realtime "50 commands of $LARGE bytes depose no leader" t_large_heartbeat

# large_mtu MTU [-6]: large commands must pass this MTU without IP fragmentation.
large_mtu() {
	local mtu=$1 i out
	shift
	set_mtu "$mtu"
	# Disable GSO, so that the sniffer sees the packets as they would be on the wire.
	for i in 1 2 3; do ns $i ip link set eth0 gso_max_segs 1; done
	cluster g 3 -s 32M "$@"
	for i in 1 2 3; do
		( exec nsenter "--net=/run/netns/n$i" "$RAFT_TOOLS/module-sniff" eth0 7000 ) >"$TMP/sniff.$i" &
		pids[i]=$!
		until_true sniffs $i || fail "no sniffer at node $i"
	done
	for i in 1 2 3; do large $i propose g "n$i" 3 $LARGE; done
	all_there $LARGE n1 3 n2 3 n3 3
	for i in 1 2 3; do
		kill "${pids[i]}"
		wait "${pids[i]}"
		out=$(cat "$TMP/sniff.$i")
		echo "$out"
		# shellcheck disable=SC2086
		set -- $out
		[ "$2" -ge $((3 * LARGE / 1232)) ] || fail "node $i: few packets were seen: $out"
		is "$4" 0 "fragments"
		[ "$6" -le "$mtu" ] || fail "node $i: a packet is longer than $mtu: $out"
		is "$8" "$2" "packets that must not be cut"
	done
}
t_mtu_1280() { large_mtu 1280 -6; }
t "IPv6, MTU 1280: nothing is cut" t_mtu_1280
t_mtu_9000() { large_mtu 9000; }
t "IPv4, MTU 9000: nothing is cut" t_mtu_9000

# Without checksum offload there is no UDP segmentation offload. Sending must still work.
t_large_singly() {
	local i
	cluster g 3 -s 32M
	for i in 1 2 3; do
		ns $i ethtool -K eth0 tx-checksum-ip-generic off >/dev/null
	done
	for i in 1 2 3; do large $i propose g "s$i" 3 $LARGE; done
	all_there $LARGE s1 3 s2 3 s3 3
}
t "commands of $LARGE bytes over devices that do not sum" t_large_singly

# The MTU is below the required 1280 (wire.rst). Heartbeats pass, so the leader stays. A large
# command causes a warning and waits, without IP fragmentation.
t_mtu_small() {
	local term pid
	cluster g 3 -s 32M
	term=$(raft_get g "$leader" term)
	set_mtu 1000
	( exec nsenter "--net=/run/netns/n$leader" "$RAFT_TOOLS/module-sniff" eth0 7000 ) >"$TMP/sniff" &
	pid=$!
	until_true sniffs "$leader" || fail "no sniffer"
	ctl "$leader" propose -g g before >/dev/null
	refused 3 UNKNOWN ctl "$leader" propose -g g --timeout 2s --stdin < <(head -c 100000 /dev/zero | tr '\0' x)
	[ "$(raft_get g "$leader" send_errors)" -gt 0 ] || fail "no errors of sending"
	klog_has 'raft: g: the path to node . does not carry datagrams of 1232 bytes' || fail "nothing in the log"
	is "$(raft_wait_leader g 1 2 3) $(raft_get g "$leader" term)" "$leader $term" "leader and term"
	kill $pid
	wait $pid
	[ "$(cut -d' ' -f2 "$TMP/sniff")" -ge 20 ] || fail "few packets were seen: $(cat "$TMP/sniff")"
	is "$(cut -d' ' -f3-4 "$TMP/sniff")" "fragments 0" "what was seen: $(cat "$TMP/sniff"), of which"
	set_mtu 1500
	large 1 propose g after 1 $LARGE
	raft_level g 1 2 3
	for i in 1 2 3; do is "$(large $i list g | grep -c "^after-1 $LARGE\$")" 1 "large command at node $i"; done
}
t "IPv4, MTU 1000: it is said, and goes on when the path is right" t_mtu_small

# The route mimics a path MTU learned from ICMP. The kernel caches that for ten minutes, even if the
# MTU was low for only a second.
t_mtu_remembered() {
	local i
	cluster g 3 -s 32M
	for i in $(others 3 "$leader"); do
		ns "$leader" ip route add "10.77.0.$i" dev eth0 mtu 1000
	done
	large "$leader" propose g long 3 $LARGE
	all_there $LARGE long 3
	until_true klog_has 'raft: g: the path to node . did not carry datagrams of 1232 bytes' || fail "nothing in the log"
}
t "IPv4, a path that was narrow a while ago carries large commands" t_mtu_remembered

# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# packets.sh - the messages of many groups to one node share UDP packets.
# machine: um

GROUPS_N=12

many_groups() { # starts groups m1 to m12 on nodes 1 to 3, all led by node 1
	local i
	for i in $(seq $GROUPS_N); do
		raft_conf "m$i" 3 -s 1M
		raft_up "m$i" 1 2 3
	done
	for i in $(seq $GROUPS_N); do until_true led_by_1 "m$i" || fail "node 1 does not lead m$i"; done
}
led_by_1() { [ "$(raft_wait_leader "$1" 1 2 3)" = 1 ] || ctl 1 transfer -g "$1" 1 >/dev/null; }

# each FIELD: prints the sum of FIELD over all groups on node 1.
each() {
	local i field sum=0
	for ((i = 1; i <= GROUPS_N; i++)); do
		raft_read "m$i" 1 "$1" || return
		sum=$((sum + field))
	done
	echo $sum
}
each_reaches() { [ "$(each "$1")" -ge "$2" ]; }

# A node packs the heartbeat datagrams of all its groups into shared UDP packets. The sniffer counts
# both the packets and the datagrams in them, so that both counts cover the same period.
t_packets() {
	local pid before out
	many_groups
	( exec nsenter "--net=/run/netns/n1" "$RAFT_TOOLS/module-sniff" eth0 7000 ) >"$TMP/sniff" &
	pid=$!
	until_true sniffs 1 || fail "the sniffer does not start"
	before=$(each msgs_out)
	until_true each_reaches msgs_out $((before + 1000)) || fail "node 1 sends few heartbeats"
	kill $pid
	wait $pid
	out=$(cat "$TMP/sniff")
	echo "$out"
	# shellcheck disable=SC2086
	set -- $out
	[ "${10}" -gt 100 ] || fail "few datagrams: $out"
	[ $((2 * $2)) -le "${10}" ] || fail "${10} datagrams took $2 packets"
	[ "$6" -le 1260 ] || fail "a packet is longer than 1232 bytes of data: $out"
	is "$(each msgs_bad) $(each send_errors)" "0 0" "what was refused, and not sent"
}
t "heartbeats of twelve groups share packets" t_packets

# A packet full of heartbeats exceeds this MTU, so the leader must send them one by one.
t_packets_mtu() {
	# Set the MTU first. The bridge drops full packets during the change, which would cause
	# leader elections.
	set_mtu 1000
	many_groups
	sleep 3
	lines small 5 | propose m1 2 -q
	is "$(each send_errors)" 0 "heartbeats that were not sent"
	# A worker prints the warning, and may have to wait for a CPU.
	until_true klog_has 'the path to node . does not carry datagrams of 1232 bytes' || fail "nothing in the log"
}
t "heartbeats of twelve groups over a path that carries 1000 bytes" t_packets_mtu

# forged HEX: sends this packet from node 2 to node 1.
forged() {
	# shellcheck disable=SC2059 # the bytes are the format
	ns 2 bash -c "printf '$(sed 's/../\\x&/g' <<<"$1")' >$TMP/forged; cat $TMP/forged >/dev/udp/10.77.0.1/7000"
}
# in_a_row BYTES HEX: sends HEX from node 2 to node 1 as one GSO packet with segments of BYTES
# bytes. Socket option 103 is UDP_SEGMENT.
in_a_row() {
	ns 2 /usr/bin/python3 -c 'import socket, sys
s = socket.socket(type=socket.SOCK_DGRAM)
s.setsockopt(socket.SOL_UDP, 103, int(sys.argv[1]))
s.sendto(bytes.fromhex(sys.argv[2]), ("10.77.0.1", 7000))' "$@"
}
bad_is() { [ "$(raft_get g 1 msgs_bad)" = "$1" ]; }
more_bad() {
	until_true bad_is $((bad + $1)) || fail "$2: $(($(raft_get g 1 msgs_bad) - bad)) refused, not $1"
	bad=$(raft_get g 1 msgs_bad)
}

# The packet holds three datagrams for unknown groups. Each must be parsed and counted as bad.
t_packets_forged() {
	local good zeros bad term
	cluster g 3
	good=$(sed -n 's/^packed //p' "$TOP/tests/golden/frag.hex")
	zeros=$(printf '%02464d' 0)
	term=$(raft_get g 1 term)
	bad=$(raft_get g 1 msgs_bad)
	is "$bad ${#good}" "0 1152" "refused before, digits of the packet"
	forged "$good"
	more_bad 3 "three of other groups"
	forged "${good}00"
	more_bad 4 "... and a byte"
	forged "${good:0:384}ff${good:386}"
	more_bad 2 "the second one damaged"
	forged "${good:0:1150}"
	more_bad 3 "the last one cut off"
	forged "$zeros"
	more_bad 1 "zeroes"
	forged "${zeros}00"
	more_bad 1 "a packet that is too long"
	in_a_row 576 "ff${good:2}$good$good${good:0:384}"
	more_bad 8 "four packets in a row, the first one damaged"
	lines fine 5 | propose g 1 -q
	same_logs g 1 2 3
	is "$(raft_get g 1 term)" "$term" "term"
}
t "packets with datagrams that are not ours, damaged or cut off" t_packets_forged

# A node must not answer message fragments from a non-member, because replies to a spoofed address
# could amplify traffic. Nor may the node allocate memory to reassemble those 1 MiB messages.
t_packets_stranger() {
	cluster g 3
	bad=$(raft_get g 1 msgs_bad)
	is "$(ns 2 "$RAFT_TOOLS/module-stranger" 10.77.0.1 7000 "$(raft_get g 1 group_id)" 1)" 0 "bytes that a stranger is answered"
	more_bad 21 "parts of a stranger's messages"
	lines fine 5 | propose g 1 -q
	same_logs g 1 2 3
}
t "parts of messages of a node that is no member" t_packets_stranger

t_packets_old_module() {
	cluster g 3
	raft_down g 1 2 3
	raft_up g 1
	ns 3 "$RAFT_TOOLS/module-stranger" 10.77.0.1 7000 "$(raft_get g 1 group_id)" 1 3
	klog_gets 'ignoring node 3, whose module is older than 0.10: upgrade it'
	status_says 1 'never heard.*has refused datagrams: see its kernel log'
}
t "a member with one of the first two releases is named" t_packets_old_module

# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# addresses.sh - the source addresses of datagrams, and ports that are temporarily in use.
# machine: vm

# Each node also gets a temporary IPv6 address, which Linux prefers as the source address. The
# module must still send from the configured address.
t_temporary() {
	local i
	for i in 1 2 3; do
		ns $i sysctl -qw net.ipv6.conf.eth0.use_tempaddr=2
		ns $i ip addr del "fd77::$i/64" dev eth0
		ns $i ip addr add "fd77::$i/64" dev eth0 nodad mngtmpaddr
	done
	for i in 1 2 3; do until_true has_temporary $i || fail "node $i has no temporary address"; done
	cluster g 3 -6
	lines six 10 | propose g "$leader" -q
	same_logs g 1 2 3
	! klog_has 'sends from' || fail "datagrams leave from temporary addresses"
}
has_temporary() { [ -n "$(ns "$1" ip -6 addr show dev eth0 temporary -tentative)" ]; }
t "IPv6: datagrams leave from the address that stays" t_temporary

t_speaks_elsewhere() {
	local moved
	cluster g 3
	moved=$(others 3 "$leader")
	moved=${moved%% *}
	ns "$moved" ip addr del "10.77.0.$moved/24" dev eth0
	ns "$moved" ip addr add 10.77.0.33/24 dev eth0
	klog_gets "g: node $moved sends from 10.77.0.33, but is configured as 10.77.0.$moved:7000"
	ctl "$leader" member address -g g "$moved=10.77.0.33:7000" >/dev/null
	lines there 10 | propose g "$leader" -q
	same_logs g 1 2 3
	once 10 there
}
t "a member that has another address now: it is said, and can be set" t_speaks_elsewhere

# The leader's IP address changes, so forwarded proposals no longer reach it. Followers must not
# reply to the new address, because the leader would then keep its quorum and never be replaced.
t_leader_elsewhere() {
	local other
	cluster g 3
	other=$((leader % 3 + 1))
	lines before 5 | propose g "$leader" -q
	same_logs g 1 2 3
	ns "$leader" ip addr del "10.77.0.$leader/24" dev eth0
	ns "$leader" ip addr add 10.77.0.33/24 dev eth0
	lines after 5 | propose g "$other" -q
	[ "$(raft_get g "$other" leader)" != "$leader" ] || fail "node $leader still leads"
}
t "a leader that has another address now is replaced" t_leader_elsewhere

# A node whose IP address has changed must not win elections. It could not stay leader, so elections
# would repeat, and each would append an entry until the logs are full.
t_candidate_elsewhere() {
	local term
	cluster g 2
	lines before 5 | propose g "$leader" -q
	same_logs g 1 2
	term=$(raft_get g 1 term)
	ns 1 ip addr del 10.77.0.1/24 dev eth0
	ns 1 ip addr add 10.77.0.33/24 dev eth0
	sleep 10
	is "$(raft_get g 1 term)" "$term" "the term"
}
t "a node that has another address now wins no elections" t_candidate_elsewhere

# The group needs no IPv6 socket until an IPv6 member is added. By then, the port is in use.
t_taken() {
	local pid take='import signal, socket
s = socket.socket(socket.AF_INET6, socket.SOCK_DGRAM)
s.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, 1)
s.bind(("::", 7000))
print("taken", flush=True)
signal.pause()'
	cluster g 3
	( exec nsenter "--net=/run/netns/n$leader" python3 -c "$take" ) >"$TMP/taken" &
	pid=$!
	until_true test -s "$TMP/taken" || fail "the port could not be taken"
	blank g 4 7000 '[fd77::4]'
	ctl "$leader" member add-learner -g g '4=[fd77::4]:7000' >/dev/null
	klog_gets "g: some members cannot be reached: no socket"
	is "$(raft_get g 4 member)" no "node 4 is a member, though nobody can speak to it"
	kill $pid
	wait $pid || :
	shows 4 role learner
	klog_gets "g: there is a socket for the addresses of all members again"
	lines late 10 | propose g 4 -q
	same_logs g 1 2 3 4
	once 10 late
}
t "another program has the port of a new member's family, and gives it back" t_taken 4

t_vrf_named() {
	local reason='has the address 10.77.0.1:7000, but its interface is in a VRF'
	modprobe -q vrf || lacking um VRF
	raft_conf g 2
	ip -n n1 -batch - <<<$'link add red up type vrf table 10\nlink set eth0 master red'
	refused 1 "$reason" ctl 1 up "$RAFT_DIR/g.conf"
	! grep renumber "$TMP/err" || fail "the advice is wrong"
	refused 5 "$reason" ctl 1 up "$RAFT_DIR/g.conf" --wait-address 1s
	refused 2 "$reason" on_machine 1 'raftctl create g --address 10.77.0.1'
	refused 1 'not one of this network namespace' ctl 1 up "$RAFT_DIR/g.conf" --node 2
}
t "an address in a VRF is refused with that reason" t_vrf_named 1

# Machine 2 reaches the group's network only through a rule for its source address.
t_source_routing() {
	local group
	ip -n n2 link add public up type dummy || lacking um 'dummy interfaces'
	ip -n n2 rule add from 10.77.0.2 table 100 || lacking um 'routing rules'
	ip -n n2 -6 rule add from fd77::2 table 100
	ip -n n2 -batch - <<-END
		address add 198.51.100.2/24 dev public
		address add 2001:db8::2/64 dev public nodad
		route add default via 198.51.100.1
		route add default via 2001:db8::1
		route add 10.77.0.0/24 dev eth0 table 100
		route add fd77::/64 dev eth0 table 100
		route del 10.77.0.0/24
		route del fd77::/64
	END
	cluster g 2
	cluster six 2 -6
	for group in g six; do ctl 2 propose -g $group routed; done
	on_machine 2 'raftctl create joined --address 10.77.0.2 --log-size 1M' >"$TMP/token"
	on_machine 1 "raftctl join joined 10.77.0.2 <$TMP/token"
}
t "a node whose network needs routing by source works, over IPv4 and IPv6" t_source_routing 2

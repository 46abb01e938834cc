# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# address.sh - raftctl lead --address: the gate (the packet filter that blocks a floating address
# when the lease ends), and the address's effect on its machine.
# machine: vm

# shellcheck source=tests/module/holders.sh
. "$TOP/tests/module/holders.sh"

echoes_received() { ns "$1" grep '^Icmp: [0-9]' /proc/net/snmp | cut -d' ' -f10; }

t_gate() {
	local old before
	holders 3
	# Freeze raftctl lead and its guard process on the node that has the address. If the build
	# has fault injection, pause the module's thread too.
	old=$at
	signal_both STOP "$old"
	[ -z "${TEST_FAULTS:-}" ] || echo pause >"$(hooks "$old")"
	pull "$old"
	moves "a cut"
	has_address "$old" || fail "the old node has lost the address, so the gate is not tested"
	before=$(echoes_received "$old")
	isnt "$before" 0 "requests that reached the node while it led"
	pings 4 "10.88.0.$old" || fail "the gate blocks the machine's own address"
	sleep 0.5
	is "$(echoes_received "$old")" $((before + 1)) "requests that reached the old node"
	# The packet filter must also block the floating address on a new interface, and must keep
	# blocking it when the node becomes leader again in a later term.
	ip -n labbr link set "s$old" nomaster
	ip -n labbr link add new up master br1 type veth peer name eth2 address 02:00:00:00:00:09 netns "n$old"
	ip -n "n$old" link set eth2 up
	[ -z "${TEST_FAULTS:-}" ] || echo resume >"$(hooks "$old")"
	mend "$old"
	signal_both STOP "$at"
	kill "${keeper[$((6 - old - at))]}"
	sleep 4
	until_true ctl "$at" transfer g "$old" >/dev/null
	sleep 1
	is "$(grep -c ' 9$' $ANSWERS)" 0 "answers from a new interface, or in a later term"
	! answered_by_other 0 || fail "node $at answers after it has handed over"
	never_two
	is "$(cut -d' ' -f2 $ANSWERS | sort -u | xargs)" "arp echo nd ping" "kinds of answers"
	signal_both KILL "$old"
	until_true no_address "$old" || fail "the address outlives keeper and guard"
	ctl "$at" down g --no-transfer
	no_address "$at" || fail "the address outlives the group"
}
t "the gate silences a node on which nothing runs, and the kernel deletes the address" t_gate 4

t_gate_calls() {
	cluster g 1
	cluster h 1
	probe 1 fit g
	member 1 add-learner "$(where 2)"
	probe 1 gate g h
}
t "RAFT_IOC_FIT and RAFT_IOC_GATE answer as the header says" t_gate_calls 1

t_gate_drain() {
	local old
	holders 3 --stop 10s -- sh -c 'trap "" TERM; exec sleep 600'
	old=$at
	ctl "$old" transfer g >/dev/null
	sleep 0.5
	answered_by_other 0 && [ "$at" = "$old" ] || fail "a command cannot finish its requests"
	moves "a transfer"
	old=$at
	signal_both STOP "$old"
	pull "$old"
	shows "$old" leader 0
	sleep 0.5
	! answered_by_other 0 || fail "node $at answers: a command gets no gate, or no full wait"
	never_two
}
t "a command finishes its requests after a transfer, but not after a cut" t_gate_drain 4

t_address_fit() {
	local first second
	holders 3 --check "test ! -e $TMP/sick.\$NODE"
	first=$at
	ip -n labbr link set "s$first" down
	moves "the loss of the link"
	second=$at
	touch "$TMP/sick.$second"
	moves "a failing check"
	isnt "$at" "$first" "the node with the address"
	reports "$first" running
	ctl "$first" lead g --status --json | json
	grep -q "\"id\":$second,\"fitness\":\"unfit\"" "$TMP/json" || fail "a follower says $(<"$TMP/json")"
	is "$(ctl "$first" metrics | sed -n 's/^raft_service_\(.*\){.*}/\1/p' | xargs)" \
		"running 1 fit 0 starts_total 1" metrics
	# When all nodes are unhealthy, the floating address must stay on its current node.
	touch "$TMP/sick.$at"
	reports "$first" degraded
	refused 1 'not fit' ctl "$first" lead g --status
	answered_by_other 0 || fail "a check that fails everywhere has taken the address away"
	ip -n labbr link set "s$first" up
	moves "the return of the link"
	is "$at" "$first" "the node with the address"
	# Freeze raftctl lead on the only healthy node. The address must move to another node, even
	# though the health check fails there.
	signal_both STOP "$at"
	moves "a frozen keeper"
	pull "$at"
	reports "$at" unknown
	refused 1 'no lease|no leader' ctl "$at" lead g --status
	grep -q '^unknown, last on node' "$TMP/out" || fail "--status says $(<"$TMP/out")"
	never_two
}
t "an address leaves a node whose link is down or whose check fails; --status tells" t_address_fit 4

source_is() { [[ $(ip -n n1 route get 10.88.0.4) == *"src $1 "* ]]; }
network_of_1() { ip -n n1 -br addr; ip -n n1 route; ip -n n1 -6 route show metric 256; }

t_address_neighbours() {
	local before
	holders 1 --address 10.88.0.101/25%eth1
	source_is 10.88.0.1 || fail "the service's address is the source of the machine's packets"
	cluster h 1
	refused 2 'already has it' ctl 1 lead h --address 10.77.0.1/24%eth0
	ctl 1 lead h --cleanup --address 10.77.0.1/24%eth0
	has_address 1 10.77.0.1 || fail "the machine's own address was deleted"
	refused 1 'another raftctl lead here uses it' ctl 1 lead h --stop 1s --address 10.88.0.100/24%eth1
	before=$(network_of_1)
	ctl 1 lead h --stop 1s --address 10.88.0.102/24%eth1 --address fd88::102/64%eth1 -- \
		nsenter --net=/run/netns/n4 ping -c 1 10.88.0.102
	is "$(network_of_1)" "$before" "addresses and routes after a second service"
	# The network restarts, and the machine's own address comes back last.
	ip -n n1 -4 addr flush dev eth1
	until_true pings 4 10.88.0.100 || fail "a deleted address does not come back"
	ip -n n1 addr add 10.88.0.1/24 dev eth1
	until_true source_is 10.88.0.1 || fail "the source is wrong: $(ip -n n1 route)"
	kill "${keeper[1]}"
	wait "${keeper[1]}" || :
	is "$(ip -n n1 -4 -br addr show dev eth1 | awk '{ print $3 $4 }')" 10.88.0.1/24 "the addresses left"
	hold 1
	until_true pings 4 10.88.0.100 || fail "no restart"
	ip -n n1 link del eth1
	client_link_up 1
	until_true pings 4 10.88.0.100 || fail "the address does not come back on a new interface"
}
t "an address leaves the machine's own addresses and other services alone" t_address_neighbours 4

t_address_router() {
	local i
	for i in 1 2 3; do ns $i sysctl -qw net.ipv6.conf.all.forwarding=1; done
	holders 3 --address fe80::1/64%eth1
	ip -n n4 addr add fe80::4/64 dev eth1 nodad
	pings 4 fe80::1%eth1 || fail "the link-local address does not answer"
	ctl "$at" transfer g >/dev/null
	moves "a transfer"
	[[ $(ip -n n4 neigh show fe80::1) == *":0$at router"* ]] || fail "node $at has it, but: $(ip -n n4 neigh show fe80::1)"
}
t "a router's link-local address is announced as a router's" t_address_router 4

t_address_vrf() {
	client_net_up
	modprobe -q vrf || lacking um VRF
	ip -n n1 -batch - <<-END
		addr flush dev eth1
		link add blue up type vrf table 1000
		link set eth1 master blue
	END
	holders 1
	until_true pings 4 fd88::100 || fail "the IPv6 address does not answer"
	sleep 2
	ctl 1 lead g --status || fail "$(<"$TMP/keeper.1")"
	[[ $(ip -n n1 route show table 1000) == *10.88.0.0/24* ]] || fail "the VRF has no route"
}
t "an address works in a VRF" t_address_vrf 4

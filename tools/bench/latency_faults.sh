# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # latency_guest.sh sets the variables
# latency_faults.sh - the loads of latency_guest.sh that run under packet loss, or with a faulty
# node.

# shape NODE EXTRA_DELAY_US [NETEM_OPTION...]: both directions of the node's own link.
shape() {
	uplink "$1" $((round_trip / 2 + $2)) "${@:3}" &&
		tc -n labbr qdisc add dev "v$1" root netem limit 100000 delay "$2us" "${@:3}"
}

impair() { # impair NODE FAULT
	case $2 in
	dead) ip -n labbr link set "v$1" nomaster && nap 3 ;;
	lossy) shape "$1" 0 loss 10% ;;
	narrow) shape "$1" 0 rate 2mbit limit 100 ;;
	far) shape "$1" 50000 ;;
	disk) write_time "$1" $((50 * durable)) ;;
	esac
}

heal() {
	local i
	disks "$durable" "$iops" "$mb_per_s"
	for i in 1 2 3; do
		ip -n labbr link set "v$i" master br0
		tc -n labbr qdisc del dev "v$i" root 2>/dev/null
		uplink $i $((round_trip / 2))
	done
	nap 2
}

# under_loss propose|read
under_loss() {
	local i
	for i in 1 2 3; do uplink $i $((round_trip / 2)) loss 1% || return; done
	client_on "$follower" "$1" --warm-up 20 -n "$samples"
}

# rerouted FAULT [OPTION]: during the warm-up, the leader's round trips grow from 20 to 30 ms.
rerouted() {
	local i round_trip=20000
	for i in 1 2 3; do uplink $i $((round_trip / 2)) || return; done
	nap 1
	impair "$follower" "$1" || return
	{ nap 0.4; tc -n "n$leader" qdisc change dev eth0 root netem limit 100000 delay 20ms; } &
	client_on "$leader" propose -t 32 -s 4000 --warm-up 1024 -T 1 "${@:2}" && wait $!
}

# beside_sick_node ROLE-FAULT [OPTION]: eight writers on a healthy node.
beside_sick_node() {
	local sick=$follower client=$leader seconds=1
	case $1 in
	rerouted-*) rerouted "${1#*-}" "${@:2}"; return ;;
	# Once a dead leader is replaced, it is a dead follower.
	leader-dead) client=$((follower % 3 + 1)) ;;
	leader-*) sick=$leader client=$follower seconds=4 ;;
	esac
	impair "$sick" "${1#*-}" && client_on "$client" propose -t 8 -s 1024 --warm-up 200 -T $seconds "${@:2}"
}

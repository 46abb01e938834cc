#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# network.sh - tests/scenarios/network on the module: loss, reordering, short queues and high
# latency. The last two are compared with the kernel's TCP. Time is simulated, so the host's load
# does not matter. TAP on stdout.
# machine: um-sim --faults -m 1500 -t 900
set -eu -o pipefail
# shellcheck source=tools/lab/guest.sh
. "$(dirname "$0")/../../../tools/lab/guest.sh"
# shellcheck source=tests/module/lib.sh
. "$TOP/tests/module/lib.sh"

# bulk NETEM...: print the ms that a bulk load takes over 500 Mbit/s links. GSO is off, so that
# netem drops or delays each packet independently.
bulk() {
	local i
	for i in 1 2 3; do
		ip -n "n$i" link set eth0 gso_max_segs 1
		ns $i tc qdisc replace dev eth0 root netem limit 100000 "$@"
		tc -n labbr qdisc replace dev "v$i" root netem limit 100000 rate 500mbit
	done
	ns "$leader" "$RAFT_TOOLS/raft-bench" propose -g g -s 4000 -t 1024 -b 64 -n 5120 --json |
		sed -E 's/.*"elapsed_ns":([0-9]+)[0-9]{6}.*/\1/'
}

now_ms() { echo $((${EPOCHREALTIME/./} / 1000)); }
dropped() { tc -n labbr -s qdisc show dev "v$laggard" | sed -nE 's/.*dropped ([0-9]+).*/\1/p'; }

# path DELAY INTERFACE_RATE [RATE QUEUE]: sets the delay and the rate of each node's link. RATE and
# QUEUE add a bottleneck with that rate and queue size in front of the follower $laggard.
path() {
	local i
	for i in 1 2 3; do
		ns $i tc qdisc del dev eth0 root
		ns $i tc qdisc add dev eth0 root netem limit 100000 delay "$1" rate "$2"
		tc -n labbr qdisc del dev "v$i" root 2>/dev/null || :
	done
	[ $# = 2 ] || tc -n labbr qdisc add dev "v$laggard" root tbf rate "$3" burst 16k limit "$4"
}

# tcp BYTES: print the ms needed to send BYTES from the leader to $laggard on a new connection.
tcp() {
	local start
	ns "$laggard" socat -u TCP-LISTEN:9000,reuseaddr /dev/null &
	sleep 0.1
	start=$(now_ms)
	ns "$leader" socat -u -b 262144 "/dev/zero,readbytes=$1" "TCP:10.77.0.$laggard:9000"
	wait $!
	echo $(($(now_ms) - start))
}

# await_laggard FIELD VALUE: waits up to 30 s until this status field of node $laggard reaches
# VALUE.
await_laggard() {
	local field end=$((SECONDS + 30))
	until raft_read g "$laggard" "$1" && [ "$field" -ge "$2" ] || [ $SECONDS -ge $end ]; do
		read -r -t 0.005 -u "$RAFT_SILENT_PIPE" _ || :
	done
}

# Starts $laggard, and sets $start to the time at which it hears the leader.
rejoin() {
	raft_up g "$laggard"
	await_laggard leader 1
	start=$(now_ms)
}

# beside_tcp NAME BYTES INDEX: waits until node $laggard has caught up to INDEX, which transfers
# BYTES. The transfer must reach at least 40 % of TCP's speed, and lose fewer packets than it
# delivers.
beside_tcp() {
	local took drops tcp_took
	await_laggard applied "$3"
	took=$(($(now_ms) - start)) drops=$(dropped)
	tcp_took=$(tcp "$2")
	tap_check "module, $1: $took ms, $drops dropped; TCP $tcp_took ms, $(($(dropped) - drops)) dropped" \
		[ $((2 * took <= 5 * tcp_took && drops < $2 / 1232)) = 1 ]
}

# catch_up PATH...: lets a follower catch up on 5 MB, over a network that path() sets up from PATH.
catch_up() {
	raft_down g "$laggard"
	ns "$leader" "$RAFT_TOOLS/raft-bench" propose -g g -s 4096 -t 256 -b 64 -n 1280 >/dev/null
	path "$@"
	sleep 3
	rejoin
	beside_tcp "5 MB behind $3 with a queue of $4" $((1280 * 4096)) "$(raft_get g "$leader" applied)"
}

take_snapshot() {
	lines x 1 | propose g "$leader" -q
	ctl "$leader" snapshot -g g --file "$RAFT_DIR/state" --index "$(raft_get g "$leader" applied)"
}

superseded_snapshot() {
	local index
	raft_down g "$laggard"
	head -c 20000000 /dev/zero >"$RAFT_DIR/state"
	index=$(take_snapshot)
	path 40ms 1gbit
	sleep 3
	rejoin
	sleep 0.7
	take_snapshot >/dev/null
	tap_check "module: a newer snapshot is taken during the transfer" \
		[ "$(raft_get g "$laggard" snapshot)" = 0 ]
	beside_tcp "a snapshot of 20 MB at 80 ms" 20000000 "$index"
	tap_check "module: the transfer is finished" [ "$(raft_get g "$laggard" snapshot)" = "$index" ]
}

raft_load
lab_net_up 3
cluster g 3 -s 100M
clean=$(bulk delay 100us)
for network in 'delay 100us loss 1%' 'delay 1500us 500us'; do
	# shellcheck disable=SC2086
	took=$(bulk $network)
	tap_check "module, $network: $took ms, clean $clean ms" [ "$took" -le $((2 * clean)) ]
done
laggard=$((leader % 3 + 1))
raft_level g 1 2 3
catch_up 10ms 1gbit 100mbit 256k
catch_up 50us 10gbit 1gbit 128k
superseded_snapshot
tap_done

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# network-guest.sh - tests/scenarios/network on the module: 20 MB over a network that loses or
# reorders packets take at most twice as long as over a clean one. Runs in a guest with simulated
# time, so the load of the host does not count. TAP on stdout.
set -eu -o pipefail
TOP=$(cd "$(dirname "$0")/../../.." && pwd)
# shellcheck source=tests/module/lib.sh
. "$TOP/tests/module/lib.sh"

# bulk NETEM...: prints the ms that it takes. Each packet has its own fate, on links of 500 Mbit/s.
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

raft_load
lab_net_up 3
cluster g 3 -s 100M
clean=$(bulk delay 100us)
for network in 'delay 100us loss 1%' 'delay 1500us 500us'; do
	# shellcheck disable=SC2086
	took=$(bulk $network)
	tap_check "module, $network: $took ms, clean $clean ms" [ "$took" -le $((2 * clean)) ]
done
tap_done

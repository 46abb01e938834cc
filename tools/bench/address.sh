#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# address.sh - how long does a client get no answer when a floating address fails over, and do two
# nodes ever answer? Compares raftctl lead with keepalived in User-mode Linux, on simulated time.
#
#   ROUNDS=9  SYSTEMS="lead lead-fast keepalived keepalived-fast"  FAILURES="cut split link check"
#
# address_guest.sh defines these words. Each measurement is a line in build/address.txt.
set -eu -o pipefail
# shellcheck source=tools/lab/lib.sh
. "$(dirname "$0")/../lab/lib.sh"
cd "$LAB/../.."
# shellcheck source=tools/bench/etcd.sh
. tools/bench/etcd.sh

make -s build/raftctl build/module-asker
ko=$(tools/lab/module.sh um --faults)
env=(-e "RAFT_TOOLS=$PWD/build" -e "RAFT_KO=$ko" -e "KEEPALIVED=$(unpack_keepalived)"
	-e "ROUNDS=${ROUNDS:-9}" -e "FAILURES=${FAILURES:-cut split link check}")
for system in ${SYSTEMS:-lead lead-fast keepalived keepalived-fast}; do
	tools/lab/um.sh --time-travel -m 1024 -t 900 "${env[@]}" tools/bench/address_guest.sh "$system"
done >build/address.txt
sort -k 1,2 -k 3n build/address.txt | awk '
	function row() { printf "%-22s median %.2f s, worst %.2f s, two nodes in %d of %d rounds\n",
		key, (gap[int((n + 1) / 2)] + gap[int(n / 2) + 1]) / 2000, gap[n] / 1000, two, n }
	$1 " " $2 != key { if (n) row(); key = $1 " " $2; n = two = 0 }
	{ gap[++n] = $3; two += $4 > 0 }
	END { row() }'

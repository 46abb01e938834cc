#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# failover.sh address|program - for how long is a service down after a failure, and for how long do
# two nodes have it? Compares raftctl lead with other tools in User-mode Linux, on simulated time.
#
# ROUNDS, SYSTEMS and FAILURES override the defaults below; failover_guest.sh defines the words.
# Each measurement is a line in build/failover-SERVICE.txt.
set -eu -o pipefail
# shellcheck source=tools/lab/lib.sh
. "$(dirname "$0")/../lab/lib.sh"
cd "$LAB/../.."
# shellcheck source=tools/bench/etcd.sh
. tools/bench/etcd.sh

case ${1:-} in
address) : "${ROUNDS:=9}" "${SYSTEMS:=lead lead-fast keepalived keepalived-fast}" "${FAILURES:=cut freeze split link check}" ;;
program) : "${ROUNDS:=3}" "${SYSTEMS:=lead keepalived etcdctl}" "${FAILURES:=killed cut still}" ;;
*) echo "usage: failover.sh address|program" >&2; exit 2 ;;
esac
env=(-e "BENCH_ETCD=$(unpack_etcd)" -e "KEEPALIVED=$(unpack_keepalived)" -e "ROUNDS=$ROUNDS" -e "FAILURES=$FAILURES")
for system in $SYSTEMS; do
	tools/lab/boot.sh "${env[@]}" tools/bench/failover_guest.sh "$1" "$system"
done >"build/failover-$1.txt"

# summary COLUMN TITLE
summary() {
	echo "$2"
	sort -k 1,2 -k "$1n" "$results" | awk -v column="$1" '
		function row() { printf "  %-22s median %.2f s, best %.2f s, worst %.2f s\n",
			key, (ms[int((n + 1) / 2)] + ms[int(n / 2) + 1]) / 2000, ms[1] / 1000, ms[n] / 1000 }
		$1 " " $2 != key { if (n) row(); key = $1 " " $2; n = 0 }
		{ ms[++n] = $column }
		END { row() }'
}
results=build/failover-$1.txt
summary 3 Downtime
summary 4 "On two nodes"

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# failover.sh - for how long does a service run nowhere, and on two machines, after a failure?
# "raftctl lead" beside keepalived and "etcdctl lock", on three nodes of one user-mode machine.
#
#   ROUNDS=3  SYSTEMS="lead keepalived etcdctl"  FAILURES="killed cut still"
#
# Needs root, as tools/lab does. failover_guest.sh says what is done to the nodes. Each
# measurement is a line in build/failover.txt, and the table has their medians.
set -eu -o pipefail
# shellcheck source=tools/lab/lib.sh
. "$(dirname "$0")/../lab/lib.sh"
top=$(cd "$LAB/../.." && pwd)
cd "$top"
# shellcheck source=tools/bench/etcd.sh
. tools/bench/etcd.sh

make -s tools build/module-ticker
ko=$(tools/lab/module.sh um --faults | tail -n 1)
env=(-e "RAFT_TOOLS=$top/build" -e "RAFT_KO=$ko" -e "BENCH_ETCD=$(unpack_etcd)" -e "KEEPALIVED=$(unpack_keepalived)"
	-e "ROUNDS=${ROUNDS:-3}" -e "FAILURES=${FAILURES:-killed cut still}")
out=${OUT:-build/failover.txt}
for system in ${SYSTEMS:-lead keepalived etcdctl}; do
	tools/lab/um.sh -m 1024 -t 3000 "${env[@]}" tools/bench/failover_guest.sh "$system"
done | tee "$out"
tools/bench/failover_report.py "$out"

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# repair-soak.sh [MODE...] - damages the logs of three nodes for many simulated hours, beside a writer,
# restarts and power cuts. No acknowledged command may become unreadable. TAP on stdout.
#
# A MODE is machine, retain or plain: see progs/repair_soak.py. HOURS and SEED choose the run.
# machine: um-sim -m 1024 -t 3000 -e HOURS -e SEED
# shellcheck source=tools/lab/guest.sh
. "$(dirname "$0")/../../../tools/lab/guest.sh"
set -u
lab_net_up 3 && lab_static_arp && raft_load || exit
for i in 1 2 3; do
	mkdir -p "$RAFT_SYSFS/$i"
	raft_mount_sysfs $i
done
[ $# -gt 0 ] || set -- machine retain plain
RAFT_ET=3m RAFT_LOG=/dev/mapper/power%n
for mode; do
	settings=(Heartbeat=45s "Snapshots=$RAFT_DIR/snap%n")
	[ "$mode" != retain ] || settings+=(RetainBytes=2M)
	raft_conf g 3 -s 4M "${settings[@]}"
	mkdir "$RAFT_DIR/$mode"
	mv "$RAFT_DIR/g.conf" "$RAFT_DIR/$mode"
done
exec /usr/bin/python3 -uB tests/module/progs/repair_soak.py "$RAFT_DIR" "${HOURS:-25}" "${SEED:-1}" "$@"

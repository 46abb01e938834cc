#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# many-bursts.sh - 50 groups share a slow link with a deep queue. Each grows its window alone. After
# a pause, all send a burst together, which must cost no group its leader. TAP on stdout.
# machine: um-sim -m 2048 -t 900
set -eu
# shellcheck source=tools/lab/guest.sh
. "$(dirname "$0")/../../../tools/lab/guest.sh"
# shellcheck source=tests/tap.sh
. tests/tap.sh
groups=(g{1..50})

bursts() { ns 1 "$RAFT_TOOLS/raft-bench" propose -g "$1" -s 32K -t 8 -b 8 -n $(($2 * 8)) >/dev/null; }
terms() { cat "$RAFT_SYSFS"/[123]/class/raft/g*/term; }

lab_net_up 3
lab_static_arp
raft_load
for i in 1 2 3; do
	mkdir -p "$RAFT_SYSFS/$i"
	raft_mount_sysfs $i
	tc -n n$i qdisc add dev eth0 root netem limit 1000000 delay 500us rate 100mbit
done
for g in "${groups[@]}"; do
	raft_conf "$g" 3 -s 4M RetainEntries=1
	raft_up "$g" 1 2 3
done
sleep 3
for g in "${groups[@]}"; do until_true ctl 1 transfer "$g" 1 >/dev/null; done
for g in "${groups[@]}"; do bursts "$g" 4; done
terms >/run/terms
sleep 2
jobs=()
for g in "${groups[@]}"; do bursts "$g" 1 & jobs+=($!); done
for job in "${jobs[@]}"; do wait "$job"; done
sleep 2
tap_check "none of ${#groups[@]} groups has an election" diff /run/terms <(terms)
tap_done

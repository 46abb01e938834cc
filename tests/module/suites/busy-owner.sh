#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# busy-owner.sh - readers must not keep the real-time owner thread running without a pause. This
# needs many CPUs, because on one CPU the readers stop while the owner runs. TAP on stdout.
# machine: vm -smp 12 --append maxcpus=1 -t 900
set -eu
# shellcheck source=tools/lab/guest.sh
. "$(dirname "$0")/../../../tools/lab/guest.sh"
# shellcheck source=tests/tap.sh
. tests/tap.sh

cp "$RAFT_TOOLS/module-readers" /run
echo never >/sys/kernel/mm/transparent_hugepage/enabled
lab_net_up 2
raft_load
raft_conf solo 1 -s 2M
raft_up solo 1
owner=$(pgrep '^raft/')
# The same thread sends this group's heartbeats.
raft_conf g 2 -s 2M
raft_up g 1 2
until_true ctl 1 transfer g 1 >/dev/null 2>&1
for i in 2 1; do ctl $i set g ElectionTimeout=10s >/dev/null; done
term=$(raft_get g 1 term)

echo 1 | tee /sys/devices/system/cpu/cpu[1-9]*/online >/dev/null
read -r reads ran longest < <(ns 1 /run/module-readers solo 768 "$owner" 20)
tap_check "$reads reads keep the owner busy for $ran ms" [ $((reads > 0 && ran > 4000)) = 1 ]
# The host can take an emulated CPU away in the middle of a pass, so allow far more than 50 ms.
tap_check "it was seen to run for $longest ms without sleeping" [ "$longest" -lt 2000 ]
tap_check "its heartbeats keep another group's leader in place" [ "$(raft_get g 2 term) $(raft_get g 1 role)" = "$term leader" ]
tap_done

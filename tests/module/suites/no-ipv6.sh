#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# no-ipv6.sh - runs a group on a kernel with IPv6 disabled. That kernel calls modprobe for each IPv6
# socket, as if ipv6.ko were not yet loaded. Starting a group must trigger this call, because a
# worker that loaded IPv6 later could deadlock with namespace teardown. TAP on stdout.
# machine: um-sim --faults --append ipv6.disable=1
set -eu
# shellcheck source=tools/lab/guest.sh
. "$(dirname "$0")/../../../tools/lab/guest.sh"
# shellcheck source=tests/tap.sh
. tests/tap.sh

raft_load
ip netns add n1
ip -n n1 link set lo up
ip -n n1 addr add 10.77.0.1/24 dev lo
raft_conf g 1

printf '#!/bin/sh\necho "$*" >>/run/modprobe.calls\n' >/run/modprobe
chmod +x /run/modprobe
echo /run/modprobe >/proc/sys/kernel/modprobe

raft_up g 1
tap_check "the start of a group with IPv4 addresses asks for the module" grep -w net-pf-10 /run/modprobe.calls
raft_wait_leader g 1 >/dev/null
tap_check "a learner with an IPv6 address is added" ctl 1 member add-learner -g g '2=[fd77::2]:7000'
tap_check "the group commits though it cannot reach that learner" ctl 1 propose -g g x
ip netns del n1
tap_check "the namespace ends, and the module is unloaded" raft_unload
tap_done

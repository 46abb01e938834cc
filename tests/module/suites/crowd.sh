#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# crowd.sh - counts the instructions of the leader's thread for a commit, with few and with many
# waiting threads. TAP on stdout.
# machine: vm --count -t 900
set -eu
# shellcheck source=tools/lab/guest.sh
. "$(dirname "$0")/../../../tools/lab/guest.sh"
# shellcheck source=tests/tap.sh
. tests/tap.sh

# cost THREADS COMMITS: print the instructions that the leader's thread executes per commit. This
# VM's clock advances one nanosecond per instruction, so the thread's CPU time gives the count.
cost() {
	local before after
	read -r before _ <"/proc/$thread/schedstat"
	ns "$leader" /run/raft-bench propose -g g -t "$1" -n "$2" -s 256 >/dev/null || return
	read -r after _ <"/proc/$thread/schedstat"
	echo $(((after - before) / $2))
}

# Copy the programs, because the clock jumps while the guest waits for the host's files.
cp "$RAFT_TOOLS"/{raft-bench,module-crowd} /run
ulimit -n 8192 -s 256
lab_net_up 3
raft_load
raft_conf g 3 -s 64M
raft_up g 1 2 3
leader=$(raft_wait_leader g 1 2 3)
thread=$(pgrep '^raft/' | sed -n "${leader}p")

cost 1 100 >/dev/null
few=$(cost 1 1000)
nsenter "--net=/run/netns/n$leader" /run/module-crowd wait 1000 1000000 2>/run/ready &
until_true grep -qs ready /run/ready
many=$(cost 1 1000)
kill $!
tap_check "1000 idle readers: $many instructions, at most 1.2 times $few" [ $((10 * many)) -le $((12 * few)) ]

# The delay lets the proposers pile up.
for i in 1 2 3; do ns $i tc qdisc add dev eth0 root netem delay 50ms limit 100000; done
cost 1000 4000 >/dev/null
few=$(cost 1000 12000)
many=$(cost 4000 12000)
tap_check "4000 proposers: $many instructions, at most 1.3 times $few with 1000" [ $((10 * many)) -le $((13 * few)) ]
tap_done

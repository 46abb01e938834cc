#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# profile_guest.sh - runs in the guest of profile.sh: samples each load. $LAB_OUT gets kallsyms,
# and a file samples.N for each load: its name, then the address of each sample.
set -eu
TOP=$(cd "$(dirname "$0")/../.." && pwd)
# shellcheck source=tools/lab/netns.sh
. "$TOP/tools/lab/netns.sh"
# shellcheck source=tools/lab/cluster.sh
. "$TOP/tools/lab/cluster.sh"
# shellcheck source=tools/bench/systems.sh
. "$TOP/tools/bench/systems.sh"

n=0
sample() { # sample NAME OPTIONS...: of raft-bench
	ko_load "${@:2}" -T 1 >/dev/null
	perf record -q -N -a -e cpu-clock -F 1000 -o /run/perf.data -- \
		nsenter "--net=/run/netns/n$leader" "$RAFT_TOOLS/raft-bench" "${@:2}" -T 4 -g g >/dev/null
	{ echo "$1"; perf script -i /run/perf.data -F ip; } >"$LAB_OUT/samples.$((n += 1))"
}

mkdir -p /srv/mem
mount -t tmpfs -o size=70% tmpfs /srv/mem
mkdir /srv/mem/{1,2,3}
lab_net_up 3
raft_load
ko_up /srv/mem 100
sample "1 client" propose -s 256 -t 1
sample "64 clients" propose -s 256 -t 64
sample "4 KiB" propose -s 4096 -t 64
sample "60 KiB" propose -s 61440 -t 64
sample reads read -t 64
ko_down
rm /srv/mem/?/*
key_up /srv/mem 100
sample key propose -s 256 -t 64
key_down
ko_up /srv/mem 10
sample "at rest" idle
ko_down
cp /proc/kallsyms "$LAB_OUT"
raft_unload

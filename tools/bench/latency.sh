#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# latency.sh - `make latency`: the latency of the module on simulated networks and disks, beside
# its physical limit and its goals. Documentation/performance.rst has the method.
#
#   latency.sh [WORD...]             prints the tables; fails if a load fails
#   latency.sh --record [WORD...]    also updates the record, performance.rst and the README
#   latency.sh --tap [WORD...]       runs the loads that have a goal, and prints TAP
#
# A word selects a network (lan, cloud, wan), a system (ko, api for raft-etcd, libraft, etcd) or
# loads, as in: latency.sh cloud ko 'writers-*' random. --help lists the loads.
# PEERS=1 adds Debian 13's libraft and etcd. RAFT_KO=FILE measures another build of the module.
# A busy loop in etcd can stop simulated time. The guest then fails at its time limit: run it again.
set -eu -o pipefail
# shellcheck source=tools/lab/lib.sh
. "$(dirname "$0")/../lab/lib.sh"
cd "$LAB/../.."
out=build/latency mode=() select=() versions=()
packages=(build um) programs=(build/{raftctl,raft-bench,bench-snapshot,libraftko.so.0})

case ${1:-} in
--tap) mode=(--tap) select=(--goals); shift ;;
--record)
	mode=(--record --pages Documentation/performance.rst README.md --plot Documentation/performance/latency.svg)
	packages+=(plot)
	shift
	;;
-h | --help) sed -n '3,/^set/s/^# \?//p' "$0"; exec tools/bench/latency_plan.py --list ;;
esac
[ "${PEERS:-0}" = 0 ] || select+=(--peers)
plan=$(tools/bench/latency_plan.py "${select[@]}" -- "$@")

[[ $plan != *@(api|etcd)* ]] || programs+=(build/{bench-etcd,raft-etcd})
[[ $plan != *libraft* ]] || programs+=(build/bench-{libraft-trixie,zeroed.so}) packages+=(bench)
tools/lab/deps.sh "${packages[@]}" >&2
[[ $plan != *@(libraft|etcd)* ]] || peers=$(tools/bench/peers.sh)
if [[ $plan == *libraft* ]]; then
	versions+=("libraft=$(sed -n 's/^Version: *//p' "$peers"/lib/*/pkgconfig/raft.pc)")
fi
if [[ $plan == *etcd* ]]; then
	BENCH_ETCD=$peers/bin
	versions+=("etcd=$("${BENCH_ETCD:?}/etcd" --version | sed -n 's/^etcd Version: //p')")
fi
versions+=("raft.ko=$(tools/dist/version.sh --number)")

use_ccache
make -s "${programs[@]}" >&2
RAFT_KO=${RAFT_KO:-$(tools/lab/module.sh um)}
export RAFT_KO RAFT_TOOLS=$PWD/build BENCH_ETCD
kernel=$(tools/lab/kernel.sh um)
eval "$kernel"
mkdir -p $out
cp -u tools/bench/model/* $out
make -s -C "$KDIR" ARCH="$ARCH" M="$PWD/$out" W=1 modules >&2

echo "$plan" >$out/plan
: >$out/runs.jsonl
status=0
while read -ra job; do
	tools/lab/boot.sh -o $out tools/bench/latency_guest.sh "${job[@]}" >&2 </dev/null || status=$?
done <$out/plan
# After a warning of the kernel, the figures may be complete, but must not be recorded.
[[ $status == 0 || ${mode[0]:-} != --record ]] || mode=()
tools/bench/latency_report.py Documentation/performance/{latency,count}.json --run $out \
	--versions "${versions[@]}" "${mode[@]}"
[ $status = 0 ] || die "a guest has failed with status $status"

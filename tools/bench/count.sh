#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# count.sh - `make count`: counts the instructions for a commit in QEMU, and fails if a guarded
# load needs more than it may. Documentation/performance.rst has the method.
#
#   count.sh [PART...]             prints the tables
#   count.sh --record [PART...]    also updates the record, and its tables in performance.rst
#   count.sh --profile [PART...]   also prints the instructions by function (make profile)
#   count.sh --tap                 runs the part "guard", and prints TAP
#
#   guard     batches and single commands, with and without a key; 1 MiB and a start, without one
#   module    the guard, io_uring, libraftko, other sizes, and no segmentation offload
#   python    libraftko's Python package
#   libraft   libraft with and without WireGuard, and raft.ko on disks, read on every node
#   eight     eight blocking writers: in memory, and on disks beside libraft
#   etcd      raft-etcd and etcd, with and without encryption between the members
#   bulk      raft-etcd and etcd on one node: large transactions, and calls that visit all keys
#   tools     raftctl tail, raftdump, a scheduled backup, and raftctl lead on a crowded host
#
# The default is all but the guard, and takes about ten minutes. KO=FILE counts another module.
set -eu -o pipefail
# shellcheck source=tools/lab/lib.sh
. "$(dirname "$0")/../lab/lib.sh"
cd "$LAB/../.."
# shellcheck source=tests/released/versions.sh
. tests/released/versions.sh
# shellcheck source=tools/bench/etcd.sh
. tools/bench/etcd.sh
record=Documentation/performance/count.json out=build/count
mode='' packages=(build vm) programs=(build/{raftctl,raft-bench,bench-span}) vm=(-m 768)

case ${1:-} in
--tap) mode=$1; set -- guard ;;
--record | --profile) mode=$1; shift ;;
esac
[ $# != 0 ] || set -- module python libraft eight etcd bulk tools
for part; do
	case $part in
	guard) ;;
	module) programs+=(build/bench-pipeline) vm=(-m 1536) ;;
	python) programs+=(build/libraftko.so.0) ;;
	libraft | eight)
		[[ ${programs[*]} == *libraft* ]] || programs+=(build/{bench-libraft,bench-realtime.so})
		packages+=(bench) vm=(-m 1536)
		;;
	etcd | bulk) programs+=(build/{bench-etcd,raft-etcd} "$(unpack_etcd)"/{etcd,etcdctl}) vm=(-m 1536) ;;
	tools) programs+=(build/raftdump) vm=(-m 1536) ;;
	*) die "usage: count.sh [--tap|--record|--profile] [guard|module|python|libraft|eight|etcd|bulk|tools]..." ;;
	esac
done
if [ "$mode" = --profile ]; then
	programs+=(build/bench-profile_plugin.so)
	vm+=(--plugin "build/bench-profile_plugin.so,out=$out/blocks")
fi

tools/lab/deps.sh "${packages[@]}" >&2
use_ccache
make -s "${programs[@]}" >&2
rm -rf $out
mkdir -p $out
cp "${programs[@]}" $out
ko=${KO:-$(tools/lab/module.sh stock)}
strip -g -o $out/today.ko "$ko"
toolchain="Linux $(modinfo -F vermagic "$ko" | cut -d' ' -f1), gcc $(gcc -dumpfullversion)"
toolchain+=", $(getconf GNU_LIBC_VERSION), QEMU $(qemu-system-x86_64 --version | awk 'NR == 1 { print $4 }')"

# Also measure the released module $1. Its source is fixed, so a difference from its recorded counts
# shows how much the toolchain alone has changed the counts.
add_released() {
	local dir
	has_version "$1" || { say "$1 is not counted: this clone's history does not reach back to that release"; return; }
	dir=$(tests/released/cached.sh "$1" module stock)
	strip -g -o "$out/$1.ko" "$dir/raft.ko"
}
if [[ $* =~ guard|module ]]; then
	if [ "$mode" = --record ]; then
		add_released "${RELEASES[0]}"
	elif [ "$mode" != --profile ] && ! grep -qF "\"$toolchain\"" $record; then
		add_released "$(grep -oP '"reference": "\K[^"]+' $record)"
	fi
fi

say "counting in QEMU"
tools/lab/vm.sh --count "${vm[@]}" -t 1800 -o $out tools/bench/count_guest.sh "$@" >&2
report=(tools/bench/count_report.py "$record" --runs "$out/runs.jsonl" --toolchain "$toolchain")
case $mode in
--profile) tools/bench/count_profile.py $out ;;
--record) report+=(--record --page Documentation/performance.rst) ;;
--tap) report+=(--tap) ;;
esac
"${report[@]}"

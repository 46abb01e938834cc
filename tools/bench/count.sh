#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# count.sh - `make count`: counts the instructions for a commit in QEMU, and fails if a batch needs
# more than the record allows. Documentation/performance/method.rst has the method.
#
#   count.sh             prints a table
#   count.sh --tap       prints TAP
#   count.sh --record    writes the record anew, and its table in performance.rst
set -eu -o pipefail
# shellcheck source=tools/lab/lib.sh
. "$(dirname "$0")/../lab/lib.sh"
cd "$LAB/../.."
# shellcheck source=tests/released/versions.sh
. tests/released/versions.sh
[[ $* =~ ^(|--tap|--record)$ ]] || die "usage: count.sh [--tap|--record]"
record=Documentation/performance/count.json out=build/count

tools/lab/deps.sh build vm >&2
use_ccache
make -s build/raftctl build/raft-bench >&2
rm -rf $out
mkdir -p $out

ko=$(tools/lab/module.sh stock)
strip -g -o $out/today.ko "$ko"
if [ "$*" = --record ]; then
	reference=${RELEASED_VERSIONS[0]}
	set -- --record --page Documentation/performance.rst
else
	reference=$(grep -oP '"reference": "\K\w+' $record)
fi
modules=(today)
if has_version "$reference"; then
	dir=$(tests/released/cached.sh "$reference" module stock)
	strip -g -o "$out/$reference.ko" "$dir/raft.ko"
	modules+=("$reference")
else
	say "$reference is not counted: $NO_HISTORY"
fi

toolchain="Linux $(modinfo -F vermagic "$ko" | cut -d' ' -f1), gcc $(gcc -dumpfullversion)"
toolchain+=", $(getconf GNU_LIBC_VERSION), QEMU $(qemu-system-x86_64 --version | awk 'NR == 1 { print $4 }')"
say "counting in QEMU"
tools/lab/vm.sh --count -m 512 -t 1800 -o $out tools/bench/count_guest.sh "${modules[@]}" >&2
tools/bench/count_report.py "$@" $out/runs.jsonl $record "$toolchain"

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# host.sh KERNEL [NAME...] - builds the module and runs its cases (run.sh) on KERNEL: stock,
# stock-6.12, stock-newest, stock-rt, um, um-debug or um-newest. A NAME is a function, or a file or
# folder of cases/: t_elect, cluster/basics, cluster. TAP on stdout.
#
# User-mode Linux boots twice: on simulated time, and on real time for the cases that need it.
# With TEST_FAULTS, the module has the fault hooks that some cases need.
set -eu
cd "$(dirname "$0")/../.."
. tests/tap.sh
kernel=${1:?usage: host.sh stock|stock-6.12|stock-newest|stock-rt|um|um-debug|um-newest [NAME...]}
shift
names=$(tests/module/plan.py named vm "$@")
: "${names:?these are long cases: name their functions}"
out=$(mktemp -d)
trap 'rm -rf "$out"' EXIT
# Time limit for one boot, in seconds. It allows for the long cases, and for KASAN's slowdown.
limit=3000

# boot NAMES KERNEL OPTION...: runs these cases in one boot.
boot() {
	# shellcheck disable=SC2086
	[ -z "$1" ] || tap_include '' tools/lab/boot.sh "${@:2}" ${TEST_FAULTS:+--faults} -o "$out" tests/module/run.sh $1
}

if [[ $kernel == um* ]]; then
	memory=1024 slowdown=1
	[ "$kernel" != um-debug ] || memory=2048 slowdown=10
	names=$(tests/module/plan.py named sim "$@")
	# A busy loop stops simulated time and thus TEST_LIMIT, so a wall-clock limit is needed too.
	simulated=("$kernel" --time-travel)
	[ "$kernel" != um ] || simulated=(um-sim)
	boot "$names" "${simulated[@]}" -m $memory -t $((slowdown * (120 + 15 * $(wc -w <<<"$names"))))
	names=$(tests/module/plan.py named real "$@")
	[ "$kernel" = um-debug ] || memory=768
	boot "$names" "$kernel" -m $memory -t $limit --blank 512M
else
	truncate -s 512M "$out/nvme"
	boot "$names" "$kernel" -t $limit --blank 512M --nvme "$out/nvme"
fi
! compgen -G "$out/alert.*" >/dev/null || tap_include '' tests/module/alerts.py "$out"
tap_done

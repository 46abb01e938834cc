#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# history.sh [PUTS_PER_SECOND...] - the CPU time and the memory of raft-etcd history for a day of backups.
#
# The default is 10 and 100 puts a second, which need 3 GB in $TMPDIR.
set -eu -o pipefail
cd "$(dirname "$0")/../.."
tools/lab/deps.sh bench >&2
make -s build/{raft-etcd,bench-history_day} >&2
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
[ $# != 0 ] || set -- 10 100

printf '%-8s %9s %9s %12s %11s\n' puts/s files changes 'CPU seconds' memory
for rate; do
	mkdir "$dir/day"
	build/bench-history_day "$dir/day" "$rate"
	changes=$(/usr/bin/time -f '%U %S %M' -o "$dir/cost" build/raft-etcd history "$dir/day" | wc -l)
	[ "$changes" = $((rate * 86400)) ] || { echo "history.sh: history lists $changes changes" >&2; exit 1; }
	awk -v rate="$rate" -v changes="$changes" -v bytes="$(du -sb "$dir/day" | cut -f1)" \
		'{ printf "%-8d %6d MB %9d %12.1f %8.0f MB\n", rate, bytes / 1e6, changes, $1 + $2, $3 * 1024 / 1e6 }' "$dir/cost"
	rm -r "$dir/day"
done

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# resize.sh [MIB...] - the time and peak memory of raftctl resize to each size, by default 1024 and
# 4096 MiB. The old log has half that size, and is full of 4 KB commands. Needs GNU time, and room
# for both logs in $TMPDIR or /var/tmp, but no module.
set -euo pipefail
cd "$(dirname "$0")/../.."
[ $# -gt 0 ] || set -- 1024 4096
make -s build/{raftctl,raftmklog}
dir=$(mktemp -d -p "${TMPDIR:-/var/tmp}")
trap 'rm -rf "$dir"' EXIT

for mib; do
	printf '[Group]\nId = 1\nNode = 1\nListen = 127.0.0.1:7000\nLog = %s/log\n' "$dir" >"$dir/resize.conf"
	build/raftmklog --group 1 --node 1 --size $((mib / 2))M --block 4096 --length 3968 \
		--log 1x$((mib * 128 - 4)) "$dir/log"
	command time -f "$mib MiB: %e s, CPU %U + %S s, %M KiB" build/raftctl resize "$dir/resize.conf" "${mib}M"
	rm "$dir/log"
done

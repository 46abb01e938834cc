#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# backup.sh [MB] - the time and peak memory of backup, check and restore, by default with 100 MB.
# Half of the data is a snapshot, and half is commands of 10 kB. Runs one node in User-mode Linux
# with 256 MiB of memory, on ext4, and fails unless the restored data is the same. Needs GNU time.
# machine: um -m 256 -t 3000 --ext4 8G
set -euo pipefail
# shellcheck source=tools/lab/guest.sh
. "$(dirname "$0")/../lab/guest.sh"

mb=${1:-100} PATH=$RAFT_TOOLS:$PATH
measure() { command time -f "$mb MB, $1 $2: %e s, %M KiB" "$@" >/dev/null; }
contents() { { raftctl snapshot "$1" --save - && raftctl tail "$1" --no-follow --raw; } 2>/dev/null | cksum; }

raft_load
ip address add 192.0.2.1/24 dev lo
ip link set lo up
mkdir -p /var/lib/raft
mount /dev/ubda /var/lib/raft
cd /var/lib/raft
raftctl create old --address 192.0.2.1 --log-size $((mb * 6 / 10 + 16))M >/dev/null
dd if=/dev/urandom of=state bs=500k count=$((mb * 500))kB iflag=count_bytes status=none
raftctl snapshot --file state --index "$(raftctl show old applied)" >/dev/null
rm state
python3 -c "for i in range($mb * 50): print(str(i).ljust(10000, '.'))" | raftctl propose -q --batch 64 -
before=$(contents old)

measure raftctl backup old backup
measure raftdump --check backup
raftctl down old
rm old.*
measure raftctl restore new backup --address 192.0.2.1
[ "$(contents new)" = "$before" ] || { echo "the restored data differs" >&2; exit 1; }
echo "$mb MB: ${before#* } bytes are the same"
raftctl down new

# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# buffer.sh - the large buffer for the log's writes is allocated only for large writes.
# machine: um

# The stacks of processes count too, and are freed only a moment after their exit.
vmalloc_used() { sleep 0.5; awk '/^VmallocUsed:/ { print $2 }' /proc/meminfo; }

# The module keeps two large buffers in a pool, so only further groups allocate one.
t_tiny_commands() {
	local disk group groups=(a b c d e f) before
	truncate -s 64M "$TMP/disk"
	disk=$(losetup --find --show --sector-size 4096 "$TMP/disk")
	mkfs.ext4 -q -b 4096 "$disk"
	mkdir -p /mnt/t1
	mount "$disk" /mnt/t1
	for group in "${groups[@]}"; do RAFT_LOG=/mnt/t1/%g.log cluster "$group" 1 -s 4M; done
	# A group returns the buffer of its start after a few idle seconds.
	sleep 10
	before=$(vmalloc_used)
	for group in "${groups[@]}"; do lines tiny 8 | propose "$group" 1 -q -b 8; done
	[ "$(vmalloc_used)" -lt $((before + 1024)) ] || fail "tiny commands took $(($(vmalloc_used) - before)) KiB"
	for group in "${groups[@]}"; do seq -f %04000g 8 | propose "$group" 1 -q -b 8; done
	[ "$(vmalloc_used)" -gt $((before + 2048)) ] || fail "large writes got no large buffer"
}
t "tiny commands on 4 KiB blocks do not allocate the large write buffer" t_tiny_commands 1

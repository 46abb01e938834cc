#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# purity.sh - proves with nm that the core stays pure: its objects may refer to
# each other, to raft_payload_*(), crc32c, a cipher and the memory and string functions
# that a compiler emits, and to nothing else. No clock, lock, allocator, printk.
#
#   purity.sh        compiles the pure folders of kmod/, and checks; TAP on stdout
set -eu
cd "$(dirname "$0")/../.."
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
allowed='^(raft_payload_(get|put|bytes|equal|may_use_reserve)|crc32c|raft_cipher_(seal|open)|mem(cpy|set|move|cmp)|str(cmp|len|ncmp)|bcmp|__stack_chk_(fail|guard)|_GLOBAL_OFFSET_TABLE_)$'
# shellcheck source=tests/tap.sh
. tests/tap.sh
n=0
for f in kmod/{core,transport,format}/*.c; do
	${CC:-cc} -std=gnu11 -O2 -U_FORTIFY_SOURCE -c -Itools/lib/env -Ikmod \
		-o "$dir/$(basename "$f" .c).o" "$f"
	if grep -nE '#include *<|\b(LINUX_VERSION_CODE|BUG|BUG_ON)\b' "$f" >&2; then
		tap_fail "purity: $f includes or asks what it must not"
	fi
	n=$((n + 1))
done
nm --defined-only -g "$dir"/*.o | awk 'NF == 3 { print $3 }' | sort -u >"$dir/own"
nm -u "$dir"/*.o | awk 'NF == 2 { print $2 }' | sort -u | grep -vxFf "$dir/own" |
	grep -vE "$allowed" >"$dir/alien" || true
if [ -s "$dir/alien" ]; then
	tap_fail "purity: the core refers to $(tr '\n' ' ' <"$dir/alien")"
fi
# The check itself must be able to fail.
echo 'long time(long *); long raft_impure(void); long raft_impure(void) { return time(0); }' >"$dir/x.c"
${CC:-cc} -c -o "$dir/x.o" "$dir/x.c"
nm -u "$dir/x.o" | awk '{ print $2 }' | grep -vE "$allowed" | grep -qx time || {
	tap_fail "purity: the check does not see a call of time()"
}
[ $tap_failures = 0 ] && tap_pass "purity: $n core files refer to nothing outside"
tap_done

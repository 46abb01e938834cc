#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# header.sh - checks that uapi/linux/raft.h compiles alone as C90, C99, C11 and C++, has no implicit
# padding, and has the same layout on 32 and 64 bits. TAP on stdout.
set -u
top=$(cd "$(dirname "$0")/../.." && pwd)
h=$top/uapi/linux/raft.h
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT
# shellcheck source=tests/tap.sh
. "$top/tests/tap.sh"
# shellcheck source=tests/runner/needs.sh
. "$top/tests/runner/needs.sh"

# Include the header twice to test its guard, and by its path so that it gets every warning. The
# kernel's own headers need long long.
printf '#include "%s"\n#include "%s"\nstruct raft_ioc_status raft_test;\n' "$h" "$h" >"$tmp/t.c"
cp "$tmp/t.c" "$tmp/t.cc"
warn=(-Wall -Wextra -Wpedantic -Wno-long-long -Wpadded -Werror -fsyntax-only)
for std in c90 c99 c11; do
	tap_check "compiles alone as $std" "${CC:-cc}" -std=$std "${warn[@]}" "$tmp/t.c"
done
for std in c++98 c++17; do
	needs "compiles alone as $std" "${CXX:-g++}" || continue
	tap_check "compiles alone as $std" "${CXX:-g++}" -std=$std "${warn[@]}" "$tmp/t.cc"
done
if needs "compiles alone with clang" clang; then
	tap_check "compiles alone with clang" clang -std=c90 "${warn[@]}" "$tmp/t.c"
fi
tap_check "layout on 64 bits" "${CC:-cc}" -fsyntax-only -I"$top/uapi" "$top/tests/uapi/layout.c"
if [ "$(uname -m)" = x86_64 ]; then
	# The x86-64 headers also work with -m32, but Debian's asm/ is not on that search path.
	tap_check "layout on 32 bits, where u64 is aligned to 4" \
		"${CC:-cc}" -m32 -fsyntax-only -I"$top/uapi" \
		-idirafter /usr/include/x86_64-linux-gnu "$top/tests/uapi/layout.c"
else
	tap_skip "layout on 32 bits" "only x86 aligns u64 to 4"
fi
tap_check "includes only what user space has" \
	sh -c '! grep "^#include" "$1" | grep -vE "<linux/(ioctl|types)\.h>"' sh "$h"
tap_check "types are fixed in size" sh -c \
	'! grep -nE "^	(unsigned|signed|int|long|short|size_t|bool|enum|u8|u16|u32|u64|void)\b" "$1"' sh "$h"
tap_done

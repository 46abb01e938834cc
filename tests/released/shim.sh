#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# shim.sh VERSION DIR - prepares a released core for today's sources. DIR gets:
#
#   renamed/     its headers and core.o with today's identifiers, for disk.c
#   prefixed/    the same with released_ for raft_, so that shim.c can use both cores
#   released.h   includes the latter, and asserts that their constants have today's values
set -eu -o pipefail
here=$(cd "$(dirname "$0")" && pwd)
cached=$("$here/cached.sh" "$1" core)
mkdir -p "$2"
cd "$2"

# translate FROM TO SED_SCRIPT
translate() {
	local symbols
	rm -rf "$2"
	cp -r "$1" "$2"
	find "$2" -name '*.h' -exec sed -i -E -e '/^#include/b' -e "$3" {} +
	symbols=$(nm -gj "$2/core.o")
	paste <(echo "$symbols") <(sed -E -e "$3" <<<"$symbols") >"$2/symbols"
	objcopy --redefine-syms="$2/symbols" "$2/core.o"
}

translate "$cached" renamed "$(<"$here/renamed.sed")"
# Both cores share the environment and the opaque types.
translate renamed prefixed 's/\braft_/released_/g; s/\b(_?)RAFT_/\1RELEASED_/g
	s/\breleased_(payload_|cipher_seal|cipher_open|crc32c|get_le|extent\b)/raft_\1/g'
objcopy -w --keep-global-symbol='released_*' prefixed/core.o
# Today's headers have the same paths.
sed -i 's|^#include "format/|#include "../format/|' prefixed/kmod/*/*.h

mapfile -t headers < <(find prefixed | grep -E '/(raft_(core|status|types)|members|config_code)\.h$')
{
	echo '#include "prefixed/kmod/core/raft_core.h"'
	echo '#include "prefixed/kmod/transport/window.h"'
	sed -nE 's/^(\t|#define )RELEASED_([A-Z0-9_]+)(,|[ \t]+[^ \t].*|,[ \t].*)$/\2/p' "${headers[@]}" |
		sed 's/.*/static_assert((u64)RAFT_& == (u64)RELEASED_&, "RAFT_& differs from the released version");/'
} >released.h

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# licences.sh - the licences of the files that a program links fit together. TAP on stdout.
set -u
# shellcheck source=tests/tools/lib.sh
. "$(dirname "$0")/lib.sh"
cd "$top" || exit 2

# lacking PROGRAM REGEX: prints PROGRAM's sources and headers whose licence does not match REGEX.
lacking() {
	local dependencies
	make -s "$1" >&2 || return
	mapfile -t dependencies < <(make -nB "$1" | grep -oP ' -o \K\S+\.(?=o )' | sed 's/$/d/')
	grep -ohE '\S+\.[ch]\b' "${dependencies[@]}" </dev/null | sort -u |
		xargs grep -LE "SPDX-License-Identifier: .*($2)"
}

is "$(output lacking build/raft-etcd 'or-later|OR MIT')" "" "all of raft-etcd may be linked with OpenSSL 3"
is "$(output lacking build/libraftko.so.0 'OR MIT')" "" "all of libraftko is available under MIT"
is "$(output or_none grep -L 'Identifier: .*OR MIT' tools/libraftko/python/raftko/*.py examples/*.{c,py})" "" \
	"so are the Python package and the examples"
has 'programs may use the library under MIT' README.md "the README says so"
tap_check "the wheel has the same MIT text" cmp LICENSES/MIT tools/libraftko/python/LICENSE
used=$(grep -rIhoP -m 1 'SPDX-License-Identifier: \K.*' kmod uapi tools examples Documentation |
	grep -oP '\w[\w.+-]+' | grep -vxE 'OR|WITH' | sort -u)
is "$(find LICENSES -type f ! -name README -printf '%f\n' | sort)" "$used" "LICENSES has a file for each licence"
for page in SECURITY.md CONTRIBUTING.md; do
	grep -oP '\]\(\K[^)]+' $page | xargs stat >/dev/null
	tap_result $? "the links in $page lead to files"
done
tap_done

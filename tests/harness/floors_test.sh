#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# floors_test.sh - tests/lint/floors.py notices each violation of the layering rules. TAP on stdout.
set -u
cd "$(dirname "$0")/../.." || exit 2
# shellcheck source=tests/harness/lib.sh
. tests/harness/lib.sh
floors=$PWD/tests/lint/floors.py folders=(tools/raftctl/{,*/})

# checked [FILE TEXT]...: runs floors.py on a mock raftctl tree with these sources.
checked() (
	cd "$(mktemp -d -p "$tmp")" && mkdir -p "${folders[@]}" && touch "${folders[@]/%/own.h}" || exit
	while [ $# != 0 ]; do
		echo "$2" >"tools/raftctl/$1.c"
		gcc -w -std=gnu89 -c -o "tools/raftctl/$1."{o,c} || :
		shift 2
	done
	"$floors" tools/raftctl .
)

accepts "floors: a call down" checked setup/a 'a() { b(); }' common/b 'b() { }'
rejects "floors: a call up" 'common/b.c -> setup/a.c' checked setup/a 'a() { }' common/b 'b() { a(); }'
rejects "floors: an include up" '1 files have includes' checked common/b '#include "../setup/own.h"'
rejects "floors: a private header" '1 files include a private' checked setup/a '#include "../common/own.h"'
rejects "floors: a circle of four" '1 circles' \
	checked log/a 'a() { b(); }' log/b 'b() { c(); }' log/c 'c() { d(); }' log/d 'd() { a(); }'
rejects "floors: a file without an object" 'not been built' checked log/a error
tap_done

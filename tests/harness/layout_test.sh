#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# layout_test.sh - tests/released/layout.py must accept new names, and notice each change of a
# structure's layout. TAP on stdout.
set -u
cd "$(dirname "$0")/../.." || exit 2
# shellcheck source=tests/harness/lib.sh
. tests/harness/lib.sh

# compared MEMBERS [NAME...]: runs layout.py to compare a struct that has MEMBERS with a mock
# released version of the struct. Each NAME is a member that is allowed to differ.
compared() {
	gcc -g -xc -c -o "$tmp/layout.o" - <<<"
		struct ${OLD:-released_msg} { long term, index; char flags[2]; } old;
		struct raft_msg { $1; } new;"
	tests/released/layout.py "$tmp/layout.o" "${@:2}"
}

accepts "layout: new names in a union" compared 'long term; union { long prev, match; }; char flags[2]'
rejects "layout: two members swapped" 'term was' compared 'long index, term; char flags[2]'
rejects "layout: a member renamed and shrunk" 'flags .* is gone' compared 'long term, index; char bits'
rejects "layout: a member in the padding" 'full .* is new' compared 'long term, index; char flags[2], full'
accepts "layout: a last member that is known to be gone" compared 'long term, index' msg.flags
accepts "layout: a new member that the shim handles" compared 'long term, index; char flags[2], full' msg.full
OLD=released_gone rejects "layout: a structure is gone" 'raft_gone is gone' compared 'long term'
OLD=other rejects "layout: nothing to compare" 'no released structure' compared 'long term'

tap_done

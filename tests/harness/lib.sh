# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# lib.sh - for the tests of the tests: what is in order passes, what is broken is noticed.
# Source it at the top of the work tree; a file ends with tap_done.
#
#   accepts NAME CMD...        CMD exits with 0
#   rejects NAME REGEX CMD...  it does not, and says this
#   says REGEX                 so did the last one
#   copy PATH...               into $tmp/tree, for scripts that look around themselves
#   stand_in PATH SCRIPT       a program there
#
# CMD may be a function: it runs in a subshell with set -e.

tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT
# shellcheck source=tests/tap.sh
. tests/tap.sh

run() {
	( set -eu; "$@" ) >"$tmp/said" 2>&1 </dev/null
}

result() { tap_result "$1" "$2" "$tmp/said"; }

accepts() {
	run "${@:2}"
	result $? "$1"
}

rejects() {
	local rc
	run "${@:3}"
	rc=$?
	[ $rc != 0 ] && { [ -z "$2" ] || grep -qE -- "$2" "$tmp/said"; }
	result $? "noticed: $1"
}

says() {
	grep -qE -- "$1" "$tmp/said"
	result $? "... and it says: $1"
}

copy() {
	mkdir -p "$tmp/tree"
	cp -r --parents "$@" "$tmp/tree"
}

stand_in() {
	mkdir -p "$(dirname "$tmp/tree/$1")"
	printf '#!/bin/bash\n%s\n' "$2" >"$tmp/tree/$1"
	chmod +x "$tmp/tree/$1"
}

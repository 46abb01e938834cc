# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# lib.sh - helpers for testing the test tools, which must accept good input and reject bad input.
# Source it from the top of the work tree, and end each test file with tap_done.
#
#   accepts NAME CMD...        CMD exits with 0
#   rejects NAME REGEX CMD...  CMD fails, and its output matches REGEX
#   says REGEX                 the output of the last CMD matches REGEX
#   copy PATH...               copies into $tmp/tree, for scripts that use relative paths
#   stand_in PATH SCRIPT       creates a mock program in $tmp/tree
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

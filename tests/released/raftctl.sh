#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# raftctl.sh VERSION [host | CASE...] - runs a released version's own tests of raftctl against
# today's raftctl and module: its scripts for the host, and its module cases. TAP on stdout.
#
# corrected.sed edits the expectations that were wrong results.
set -eu -o pipefail
cd "$(dirname "$0")/../.."
# shellcheck source=tests/tap.sh
. tests/tap.sh
version=${1:?usage: raftctl.sh VERSION [host | CASE...]}
shift
tree=$PWD/build/released/$version/tree

unpack() {
	local file
	rm -rf "$tree"
	mkdir -p "$tree"
	git archive "$version" | tar -x -C "$tree"
	ln -s "$PWD/build" "$tree/build"
	# These files come with raftctl, and the tests compare them with its help.
	for file in raftctl.8 raftctl.bash-completion; do
		find "$tree/tools" -name $file -exec cp tools/raftctl/$file {} \;
	done
	# No result of a later version has been corrected.
	git merge-base --is-ancestor "$version" 556d589b || return 0
	find "$tree/tests" -name '*.sh' -exec sed -i -E --file=tests/released/{reworded,corrected}.sed {} +
}

# Before 0.3, the scripts printed no plan. Each gets one when it reaches its last line, which exits.
with_plan() {
	sed -i '$i echo "# the end"' "$1"
	"$1" | awk '/^(not )?ok / { n++ } /^# the end$/ { print "1.." n; next } !/^1\.\./'
}

on_host() {
	local name
	# 24b59c5 tests raftctl only on the module.
	[ "$version" != 24b59c5 ] || return 0
	for name in raftctl commands keys watch lead; do tap_include $name with_plan "$tree/tests/tools/$name.sh"; done
}

on_module() {
	# shellcheck disable=SC2046
	[ $# != 0 ] || set -- $(find "$tree/tests/module/cases" -regex '.*/\(7[02]-\|29-backup\|47-checkconf\|raftctl/\).*' \
		-exec grep -hoP '^t ".*" \Kt_\w+' {} +)
	TEST_FAULTS=1 tap_include '' tap_at_least $# tools/lab/boot.sh um-sim --faults -m 1024 -t 900 "$tree/tests/module/run.sh" "$@"
}

make -s guest-programs build/standin.so
unpack
[ "${1:-host}" != host ] || on_host
[ "${1:-}" = host ] || on_module "$@"
tap_done

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# readme.sh - runs the README's single-machine commands on Debian's kernel, with no module
# preloaded. Each must succeed, and its output must match any "prints:" comment. TAP on stdout.
#
# The make line runs on the host, in a fresh copy of the sources and for the guest's kernel,
# because it would take the emulator many minutes.
# machine: stock --append lab_bare=1
set -eu -o pipefail
cd "$(dirname "$0")/../../.."
# shellcheck source=tools/lab/lib.sh
. tools/lab/lib.sh
# shellcheck source=tests/tap.sh
. tests/tap.sh
tree=$PWD/build/readme
mapfile -t lines < <(sed -n '/^## On one machine/,/^## On three/s/^    //p' README.md)
[[ ${lines[0]:-} == make* && ${lines[*]} == *insmod*prints:* ]] || die "README.md has no lines for one machine"

# typed LINE: runs a README line in the copy of the sources, and reports a TAP result.
typed() {
	local status=0
	(cd "$tree" && bash -c "$1") >"$tree.out" 2>"$tree.err" </dev/null || status=$?
	[[ $1 != *'# prints: '* || $(<"$tree.out") == "${1#*'# prints: '}" ]] || status=1
	tap_result $status "${1%%  *}" "$tree.out" "$tree.err"
}

if [ -z "${LAB_GUEST:-}" ]; then
	use_ccache
	paths=$("$LAB/kernel.sh" stock)
	eval "$paths"
	rm -rf "$tree"
	mkdir -p "$tree"
	tar -c --exclude=./{.git,build} . | tar -x -C "$tree"
	KDIR=$KDIR typed "${lines[0]}"
	tap_check "make tells whether it has built for another kernel" \
		test "$(grep -cF "built for Linux $KVER, but" "$tree.out")" = "$(uname -r | grep -cvxF "$KVER")"
	RAFT_TOOLS=$tree/build RAFT_KO=$tree/build/module/raft.ko tap_include '' "$LAB/boot.sh" tests/module/suites/readme.sh
	tap_done
fi

# The guest sees the host's files, and the host may have a group of the same name.
mkdir -p /etc/raft /var/lib/raft
mount -t tmpfs tmpfs /etc/raft
mount -t tmpfs tmpfs /var/lib/raft
needs_modprobe() { ! insmod "$RAFT_KO" 2>"$tree.err" && grep -q 'Unknown symbol' "$tree.err"; }
tap_check "nothing is preloaded: insmod alone fails" needs_modprobe
for line in "${lines[@]:1}"; do typed "$line"; done
tap_check "only the note and the folders of raftctl leave remain" test -z "$(output find /etc/raft /var/lib/raft /dev \
	-maxdepth 1 \( -name '*demo*' -o -path /dev/raft \) ! -name demo.place ! -name 'demo.left-*')"
tap_check "the log is kept" test -s /var/lib/raft/demo.left-*/demo.log
tap_done

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# system_test.sh - on a system other than Debian 12 or 13, nothing may be installed. "make shell" must
# refuse to run, and "make demo" and "make check" must say what they lack. TAP on stdout.
set -u
cd "$(dirname "$0")/../.." || exit 2
# shellcheck source=tests/harness/lib.sh
. tests/harness/lib.sh

copy tools/lab tests/{runner,released/versions.sh,steps.sh,tap.sh,scenarios/list.sh}
stand_in tools/dist/apt.sh "touch $tmp/installed"
stand_in bin/uname 'echo x86_64'
export LAB_OS_RELEASE=$tmp/os-release PATH=$tmp/tree/bin:$PATH
cd "$tmp/tree" || exit 2

for system in 'ubuntu noble' 'debian bullseye' 'fedora '; do
	printf 'ID="%s"\nVERSION_CODENAME=%s\nPRETTY_NAME="%s"\n' "${system% *}" "${system#* }" "$system" >"$LAB_OS_RELEASE"
	rejects "make shell on $system" "need Debian 12 or 13 on x86_64, not $system" tools/lab/shell.sh
	RAFT_KERNEL=$tmp rejects "make demo without a kernel on $system" 'missing: a kernel with 9p' tools/lab/demo.sh
	RAFT_KERNEL=$tmp rejects "make check, likewise" 'make check-host' tests/steps.sh smoke_deps
	if [[ $system == fedora* ]]; then says 'dnf install .* kernel-devel'; else says 'apt install .* linux-headers'; fi
	accepts "the step deps on $system" tests/steps.sh deps
done
accepts "the step style in a source archive" tests/steps.sh style
says 'SKIP missing a git clone'
accepts "nothing was installed there" test ! -e "$tmp/installed"
printf 'ID=debian\nVERSION_CODENAME=trixie\n' >"$LAB_OS_RELEASE"
accepts "Debian 13 is admitted" tools/lab/deps.sh build
accepts "... and gets its packages" test -e "$tmp/installed"
tap_done

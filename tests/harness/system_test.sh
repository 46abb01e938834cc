#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# system_test.sh - on a system other than Debian 12 or 13, "make demo" and "make shell" must refuse
# to run, and the tests must install nothing. TAP on stdout.
set -u
cd "$(dirname "$0")/../.." || exit 2
# shellcheck source=tests/harness/lib.sh
. tests/harness/lib.sh

copy tools/lab tests/{runner,released/versions.sh,steps.sh,tap.sh,scenarios/list.sh}
stand_in tools/dist/apt.sh "touch $tmp/installed"
stand_in bin/uname 'echo x86_64'
export LAB_OS_RELEASE=$tmp/os-release PATH=$tmp/tree/bin:$PATH
cd "$tmp/tree" || exit 2

for system in 'ubuntu noble' 'debian bullseye' 'almalinux '; do
	printf 'ID="%s"\nVERSION_CODENAME=%s\nPRETTY_NAME="%s"\n' "${system% *}" "${system#* }" "$system" >"$LAB_OS_RELEASE"
	for script in tools/lab/{demo,shell}.sh; do
		rejects "$script on $system" "need Debian 12 or 13 on x86_64, not $system" $script
	done
	accepts "the step deps on $system" tests/steps.sh deps
done
accepts "nothing was installed there" test ! -e "$tmp/installed"
printf 'ID=debian\nVERSION_CODENAME=trixie\n' >"$LAB_OS_RELEASE"
accepts "Debian 13 is admitted" tools/lab/deps.sh build
accepts "... and gets its packages" test -e "$tmp/installed"
tap_done

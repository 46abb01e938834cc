#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# system_test.sh - on a system other than Debian 12 or 13, the demo, the shell and the tests refuse
# before they install anything. TAP on stdout.
set -u
cd "$(dirname "$0")/../.." || exit 2
# shellcheck source=tests/harness/lib.sh
. tests/harness/lib.sh

copy tools/lab tests/{check.sh,steps.sh,tap.sh,scenarios/list.sh}
stand_in tools/dist/apt.sh "touch $tmp/installed"
export LAB_OS_RELEASE=$tmp/os-release
cd "$tmp/tree" || exit 2

for system in 'ubuntu noble' 'debian bullseye' 'almalinux '; do
	printf 'ID="%s"\nVERSION_CODENAME=%s\nPRETTY_NAME="%s"\n' "${system% *}" "${system#* }" "$system" >"$LAB_OS_RELEASE"
	for script in tools/lab/{demo,shell}.sh tests/check.sh; do
		rejects "$script on $system" "need Debian 12 or 13 on x86_64, not $system" $script
	done
done
accepts "nothing was installed there" test ! -e "$tmp/installed"
printf 'ID=debian\nVERSION_CODENAME=trixie\n' >"$LAB_OS_RELEASE"
accepts "Debian 13 is admitted" tools/lab/deps.sh build
accepts "... and gets its packages" test -e "$tmp/installed"
tap_done

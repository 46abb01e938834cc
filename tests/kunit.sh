#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# kunit.sh DIR [DISK] - runs in the guest: loads raft.ko and raft_kunit.ko from DIR and turns
# the KTAP in the kernel log into TAP lines, one for each case. Once more with the
# write-ahead log on the block device DISK, of 4 MiB, which is overwritten.
set -eu
dir=$1
# shellcheck source=tests/tap.sh
. "$(dirname "$0")/tap.sh"
insmod "$dir/raft.ko" ${RAFT_MUTANT:+"mutant=$RAFT_MUTANT"}

cases() { # cases NAME [PARAMETER...]
	name=$1
	shift
	dmesg -C
	insmod "$dir/raft_kunit.ko" "$@"
	dmesg | sed 's/^\[[^]]*\] //' >/run/ktap
	rmmod raft_kunit
	# Cases and their parameters are indented; suites are not.
	sed -nE "s/^ +((not )?ok) [0-9]+ (- )?(.*)\$/\1 - $name \4/p" /run/ktap
	grep -E -A2 '# .*(EXPECTATION|ASSERTION)|Expected|==' /run/ktap | head -40 || true
	# All suites are in it: a log that is full loses its beginning.
	suites=$(sed -n 's/^1\.\.//p' /run/ktap)
	if [ "$(grep -cE '^(not )?ok ' /run/ktap)" != "$suites" ]; then
		tap_fail "$name: the log has not all of its ${suites:-} suites"
		return 1
	fi
	grep -qE '^ +ok' /run/ktap && ! grep -qE '^ *not ok' /run/ktap
}

tap_include '' cases kunit
[ -z "${2:-}" ] || tap_include '' cases "kunit, log on a disk," "wal_file=$2"
rmmod raft
tap_done

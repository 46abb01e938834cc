#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# judge.sh HISTORY LEAST - what build/lincheck says of a history in which at least LEAST reads,
# and as many writes, were answered: where nothing works, all is linearizable. Exit code: that of
# lincheck, or 4 if there are fewer.
set -u
least=$2
for what in read 'write|append'; do
	n=$(grep -cE "^[0-9]+ [0-9]+ [0-9]+ ([0-9]+/)?($what) " "$1")
	if [ "$n" -lt "$least" ]; then
		echo "$1: only $n answers to ${what/|/ or }, at least $least are wanted"
		exit 4
	fi
done
exec "$(dirname "$0")/../../../build/lincheck" "$1"

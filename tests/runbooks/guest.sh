#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2034 # lib.sh reads the variables
# guest.sh CASE - runs one case in the guest of run.sh. TAP on stdout.
# machine: um-sim --faults -m 1024 -t 1500
set -u
export TMP=/run/t
LOG=/run/t.log TEST_LIMIT=900
# shellcheck source=tests/module/lib.sh
. "$TOP/tests/module/lib.sh"
set +e
touch "$LAB_EXPECT"
only=("$1")
for file in module/{shared,vm_ids} runbooks/{deployment,watch,operator,cases,release,program,packages,playbooks}; do
	# shellcheck disable=SC1090
	. "$TOP/tests/$file.sh"
done
cp $LOG "$LAB_OUT/$1.log"
tests_done

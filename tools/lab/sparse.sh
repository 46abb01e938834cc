#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# sparse.sh OPTION... FILE.c - a sparse wrapper for kbuild's CHECK. It skips a file that has passed
# since its object was last built. kbuild's own C=1 would also skip files that were compiled by a
# build without sparse.
file=${*: -1}
[[ $file == *.c ]] || exec sparse "$@"
stamp=${file%.c}.sparse
[ -e "${file%.c}.o" ] && [ "$stamp" -nt "${file%.c}.o" ] && exit
report=$(sparse "$@" 2>&1)
status=$?
if [ $status = 0 ] && [ -z "$report" ]; then touch "$stamp"; else echo "$report" >&2; fi
exit $status

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# sparse.sh OPTION... FILE.c - sparse for kbuild's CHECK, which skips a file that it accepted
# after the file's object was built. kbuild's own C=1 would also skip the files that a build
# without sparse has compiled.
file=${*: -1}
[[ $file == *.c ]] || exec sparse "$@"
stamp=${file%.c}.sparse
[ -e "${file%.c}.o" ] && [ "$stamp" -nt "${file%.c}.o" ] && exit
report=$(sparse "$@" 2>&1)
status=$?
if [ $status = 0 ] && [ -z "$report" ]; then touch "$stamp"; else echo "$report" >&2; fi
exit $status

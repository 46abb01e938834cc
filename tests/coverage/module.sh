#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# module.sh OUT - builds OUT/raft.ko for the lab's kernel "um", with gcov counters and fault hooks,
# but without mutants.
set -eu
cd "$(dirname "$0")/../.."
tree=$(mktemp -d)
trap 'rm -rf "$tree"' EXIT
vars=$(tools/lab/kernel.sh um) KDIR=''
eval "$vars"

cp -r Kbuild kmod uapi "$tree"
cp tests/coverage/dump.h "$(gcc -print-file-name=include/gcov.h)" "$tree/kmod"
sed -i 's/^module_exit(.*/#include "dump.h"/' "$tree/kmod/main.c"
# Early inlining would hide calls from gcov. The fixed seed keeps counters valid after a rebuild.
cat >>"$tree/Kbuild" <<END
gcov-flags := --coverage -fprofile-info-section -fno-early-inlining -frandom-seed=1
\$(foreach o,\$(filter kmod/units/% kmod/main.o,\$(raft-y)),\$(eval CFLAGS_\$o += \$(gcov-flags)))
\$(obj)/raft.o: private ldflags-y += -T $PWD/tests/coverage/module.lds \
	-u __gcov_info_to_gcda $(gcc -print-file-name=libgcov.a)
END
tools/dist/module.sh "$tree" "$KDIR" "$1" -s ARCH=um FAULTS=1 \
	"RAFT_MODULE_VERSION=$(tools/dist/version.sh --number)"

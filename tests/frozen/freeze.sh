#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# freeze.sh VERSION - lets the module and the programs of that release store their files, and saves
# these as tests/frozen/VERSION.tar.xz. See README.
set -eu -o pipefail
cd "$(dirname "$0")/../.."
version=${1:?usage: freeze.sh VERSION}
out=build/frozen/$version
RAFT_TOOLS=$(tests/released/cached.sh "$version" programs)
RAFT_KO=$(tests/released/cached.sh "$version" module um)/raft.ko
library=$(tests/released/cached.sh "$version" library)
export RAFT_TOOLS RAFT_KO
rm -rf "$out"
tools/lab/boot.sh -o "$out" -e "VERSION=$version" -e "LIBRARY=$library" tests/frozen/freeze-guest.sh
# User-mode Linux has no generation id, so QEMU writes these logs.
RAFT_KO=$(tests/released/cached.sh "$version" module stock)/raft.ko
for id in 1 2; do
	tools/lab/boot.sh -o "$out" --vmgenid "0000000$id-0123-4567-89ab-cdef01234567" tests/frozen/freeze-vm-guest.sh "id$id"
done
tar -r -f "$out/files.tar" -C "$out" --sort=name vm
xz -c "$out/files.tar" >"tests/frozen/$version.tar.xz"

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# shell.sh [um|stock] - runs `make shell`: boots one virtual machine with the three nodes of the
# quick start, and gives the user a shell that can move between them.
#
# stock (default) is Debian's own kernel in QEMU; um is User-mode Linux, up in two seconds
# once it is built. All files but those in /mnt/out (build/shell) are lost when the shell ends.
set -eu
# shellcheck source=tools/lab/lib.sh
. "$(dirname "$0")/lib.sh"
cd "$LAB/../.."
kernel=${1:-stock} interactive=()
[[ $kernel == @(um|stock) ]] || die "usage: shell.sh [um|stock]"
[ ! -t 0 ] || interactive=(-i -e "SHELL_SIZE=$(stty size)")
"$LAB/deps.sh" build vm
make -s -j"$(nproc)" programs
RAFT_KO=$("$LAB/module.sh" "$kernel")
export RAFT_KO RAFT_TOOLS=$PWD/build
say "booting"
exec "$LAB/boot.sh" "$kernel" "${interactive[@]}" -m 1024 -t 86400 -o build/shell \
	-e "SHELL_COMMAND=${SHELL_COMMAND:-}" "$LAB/demo/shell-guest.sh"

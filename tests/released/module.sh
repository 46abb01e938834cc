#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# module.sh KERNEL [NAME] - owns how the module of the released version is built for a kernel
# of the lab. Prints the path of NAME.ko (raft), which stays in the cache.
#
# Another NAME is also that of its device, its class and its folders in debugfs and tracefs. So
# one kernel can have it beside today's module.
set -eu -o pipefail
# shellcheck source=tools/lab/lib.sh
. "$(dirname "$0")/../../tools/lab/lib.sh"
kernel=${1:?usage: module.sh KERNEL [NAME]} name=${2:-raft}
released=$LAB/../sim/released.sh
KDIR='' ARCH=''
vars=$("$LAB/kernel.sh" "$kernel")
eval "$vars"
dir=$CACHE/released/$({ echo "$KDIR"; cat "$0" "$released"; } | sha256sum | cut -c1-12)

build() {
	local tree=$1
	"$released" sources "$tree"
	# The KUnit tests are left out, and what is exported for them.
	sed -i "/CONFIG_KUNIT/,\$d; s/^obj-m := raft\\.o/obj-m := $name.o/; s/^raft-y/$name-y/" "$tree/Kbuild"
	sed -i "/^EXPORT_SYMBOL_IF_KUNIT/d; s/\"raft\"/\"$name\"/; s/^#define TRACE_SYSTEM raft\$/#define TRACE_SYSTEM $name/" \
		"$tree"/kmod/*.[ch]
	make -j"$(nproc)" -C "$KDIR" "ARCH=$ARCH" "M=$tree" RAFT_MODULE_VERSION=released modules >"$dir/$name.log" 2>&1 </dev/null ||
		die "the released version was not built, see $dir/$name.log"
	mv "$tree/$name.ko" "$dir/"
}

if [ ! -e "$dir/$name.ko" ]; then
	lab_lock released
	if [ ! -e "$dir/$name.ko" ]; then
		tmp=$(mktemp -d)
		trap 'rm -rf "$tmp"' EXIT
		mkdir -p "$dir"
		build "$tmp"
	fi
	lab_unlock
fi
echo "$dir/$name.ko"

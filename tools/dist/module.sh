#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# module.sh TREE KDIR OUT [MAKE ARGUMENT...] - builds OUT/raft.ko from the sources in TREE.
#
# Before 6.13, kbuild writes objects beside their sources. The module is therefore built in a
# copy, so that the tree stays clean and kernels do not share objects.
set -eu -o pipefail
die() { echo "module.sh: $*" >&2; exit 1; }
[ $# -ge 3 ] || die "usage: module.sh TREE KDIR OUT [MAKE ARGUMENT...]"
tree=$1 kdir=$2
[ -n "$kdir" ] || die "found no kernel headers. Install those of Linux $(uname -r), or name others with" \
	"KDIR=DIR. make programs needs no headers."
[ -d "$kdir" ] || die "no kernel to build for: KDIR='$kdir' is not a directory"
mkdir -p "$3"
out=$(cd "$3" && pwd)
[[ $out != *[[:space:]:]* ]] ||
	die "the kernel's makefiles cannot build in a folder with a blank or colon in its path: $out"

checksums() {
	(cd "$1" && find Kbuild kmod uapi \( -name Kbuild -o -name '*.[ch]' \) -exec sha1sum {} +)
}

# only_in A B: prints the lines of A that B lacks. The comm of uutils mishandles pipes and locales.
only_in() { grep -vxFf <(echo "$2") <<<"$1" || [ $? = 1 ]; }

# Compare contents, not times: a file that was restored with its old time must be rebuilt.
mkdir -p "$out"/{kmod,uapi}
: >>"$out/Kbuild"
wanted=$(checksums "$tree") present=$(checksums "$out")
only_in "$present" "$wanted" | while read -r _ file; do
	rm -f "$out/$file" "$out/${file%.c}.o"
done
only_in "$wanted" "$present" | while read -r _ file; do
	install -D -m 644 "$tree/$file" "$out/$file"
done
exec make -C "$kdir" M="$out" "${@:4}" modules

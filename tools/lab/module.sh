#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# module.sh - owns how raft.ko is built for one of several kernels.
#
#   module.sh --kdir DIR [--arch A] --out DIR [--faults] [--sparse] [--strict]
#   module.sh NAME [--faults] ...      NAME as in kernel.sh: um, um-debug, 6.1, 6.12,
#                                      newest, arm64, ppc64el; out: build/module-NAME;
#                                      stock is 6.1, stock-6.12 and -newest the others
#
# Copies what changed into the out directory and builds there with W=1, so that
# kernels do not share objects. --faults adds the fault hooks and the deliberate
# mistakes of tests/mutants. --sparse runs sparse, --strict makes any warning
# an error. Prints the path of raft.ko as its last line.
set -eu
top=$(cd "$(dirname "$0")/../.." && pwd)
kdir='' arch='' out='' faults='' args=() strict='' name=''
while [ $# -gt 0 ]; do
	case $1 in
	--kdir) kdir=$2; shift ;;
	--arch) arch=$2; shift ;;
	--out) out=$2; shift ;;
	--faults) faults=1 ;;
	--sparse) args+=(C=2 'CF=-Wno-shift-negative-value') ;;
	--strict) strict=1 ;;
	-*) echo "module.sh: unknown option $1" >&2; exit 2 ;;
	*) name=$1 ;;
	esac
	shift
done
if [ -n "$name" ]; then
	# What is built for the headers of Debian's kernels runs on these.
	case $name in stock) name=6.1 ;; stock-*) name=${name#stock-} ;; esac
	case $name in
	6.1 | 6.12 | newest | arm64 | ppc64el) vars=$("$top/tools/lab/kernel.sh" headers "$name") ;;
	*) vars=$("$top/tools/lab/kernel.sh" "$name") ;;
	esac
	KDIR='' ARCH=''
	eval "$vars"
	kdir=$KDIR arch=${ARCH:-}
	: "${out:=$top/build/module-$name${faults:+-faults}}"
fi
[ -n "$kdir" ] && [ -d "$kdir" ] || {
	echo "module.sh: no kernel to build for: KDIR='$kdir' (install linux-headers)" >&2
	exit 1
}
mkdir -p "$out"
out=$(cd "$out" && pwd)
case $out in
*[[:space:]:]*)
	echo "module.sh: the kernel's makefiles cannot build in a folder with a blank or colon in its path: $out" >&2
	exit 1
	;;
esac
exec 9>"$out/.lock"
flock 9
# What differs is copied, whatever the times of the files say, and make rebuilds only that.
sources=(Kbuild uapi kmod)
if [ -n "$faults" ]; then
	"$top/tests/mutants/mutants.py" put "$out"
	sources=(Kbuild uapi)
fi
(cd "$top" && find "${sources[@]}" -type f) | while read -r f; do
	cmp -s "$top/$f" "$out/$f" || install -D -m 644 "$top/$f" "$out/$f"
done
(cd "$out" && find Kbuild kmod uapi -name '*.[ch]') | while read -r f; do
	[ -e "$top/$f" ] || case $f in *.mod.c) ;; *) rm -f "$out/$f" ;; esac
done
[ -n "$arch" ] && args+=("ARCH=$arch")
[ -n "$faults" ] && args+=(FAULTS=1)
# Only what is compiled warns: after a build that did, or did not get to its end, --strict
# compiles all of it anew.
unclean=$out/.unclean
if [ -e "$unclean" ] && [ -n "$strict" ]; then
	find "$out" -name '*.o' -delete
	rm "$unclean"
fi
before=$(ls "$unclean" 2>/dev/null) || :
touch "$unclean"
log=$out/build.log
if ! make -C "$kdir" M="$out" W=1 "${args[@]}" modules >"$log" 2>&1 </dev/null; then
	grep -E 'error|Error|warning' "$log" | head -40 >&2
	echo "module.sh: the build failed, see $log" >&2
	exit 1
fi
# A kernel's own notice about another compiler or a missing vmlinux is not ours.
if grep -E 'warning: |WARNING: |: error: ' "$log" | grep -vE 'the compiler differs|pahole version differs|Symbol info of vmlinux' >&2; then
	[ -z "$strict" ] || { echo "module.sh: warnings, see $log" >&2; exit 1; }
elif [ -z "$before" ]; then
	rm "$unclean"
fi
echo "$out/raft.ko"

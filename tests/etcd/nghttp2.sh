#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# nghttp2.sh - the HTTP/2 tests with nghttp2 1.65 or later, which schedules streams differently from
# Debian's versions. TAP on stdout.
set -eu
cd "$(dirname "$0")/../.."
# shellcheck source=tests/tap.sh
. tests/tap.sh

prefix=$(tools/lab/conda.sh 'libnghttp2>=1.65') || {
	[ $? = 4 ] || exit 1
	tap_missing nghttp2 "libnghttp2 1.65 or later, from micromamba"
	tap_done
}
make -s build/raft-etcd-solo
# The prefix has other libraries too, which must not replace the system's.
mkdir -p build/nghttp2
cp "$prefix/lib/libnghttp2.so.14" build/nghttp2/
export LD_LIBRARY_PATH=$PWD/build/nghttp2
for name in lists protocols; do tap_include $name tests/etcd/$name.py build/raft-etcd-solo; done
tap_done

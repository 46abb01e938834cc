#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# run.sh - libraftko and the Python package as `make tools-install` leaves them, without the
# module, and not as root. TAP on stdout.
#
# PYTHON names another interpreter. It runs as the caller, because it may be in root's cache.
set -u
# shellcheck source=tests/tools/lib.sh
. "$(dirname "$0")/../tools/lib.sh"
stage=$tmp/stage
lib=$stage/usr/lib
python=${PYTHON:-/usr/bin/python3}

run make -s -C "$top" tools-install "DESTDIR=$stage" LIBDIR=/usr/lib PYTHONDIR=/python
is "$rc" 0 "make tools-install"
cp "$top"/tests/library/*.py "$top"/Documentation/use/{state-machine,recipes,new-version}.rst \
	"$stage"/usr/share/man/man3/raftko.3 "$stage"/usr/share/doc/*raftko*/examples/* "$tmp"
cd "$tmp" || exit 2
chmod -R a+rX .
export PKG_CONFIG_SYSROOT_DIR=$stage PKG_CONFIG_LIBDIR=$lib/pkgconfig LD_LIBRARY_PATH=$lib PYTHONPATH=$stage/python

declared=$(grep -oP '^[a-z].*\b\Kraftko_\w+(?=\()' "$stage/usr/include/raftko.h" | sort)
is "$(nm -D --defined-only "$lib/libraftko.so" | awk '$2 != "A" { print $3 }' | sed 's/@@RAFTKO_[0-9]*$/ versioned/' | sort)" \
	"$(sed 's/$/ versioned/' <<<"$declared")" "it exports exactly the functions of raftko.h, with versions"
is "$(grep -oP '^\.It Fn \Kraftko_\w+' "$stage/usr/share/man/man3/raftko.3" | sort -u)" "$declared" "raftko(3) has them all"
is "$(objdump -p "$lib/libraftko.so" | awk '/NEEDED|SONAME/ && !/ld-/ { print $2 }' | xargs)" "libc.so.6 libraftko.so.0" "it needs only libc"
is "$(matching '^\w+ ' nm -g --defined-only "$lib/libraftko.a" | grep -vE ' (raftko_|rko_|DW\.ref\.)')" "" "the static library keeps to its prefixes"

for static in '' --static; do
	# shellcheck disable=SC2046
	run cc -std=c99 -Wall -Wextra -Wpedantic -Werror $static total.c -o total $(pkg-config $static --cflags --libs raftko)
	is "$rc" 0 "total.c builds with pkg-config $static"
done
# shellcheck disable=SC2046
c++ "$top/tests/library/exception.cc" -o exception $(pkg-config --cflags --libs raftko)
tap_check "a C++ exception fails the replica, and leaves its position true" ./exception

cp -r "$top/tools/libraftko/python" package
(cd package && "$python" -c 'from setuptools import build_meta; build_meta.build_wheel("..")') &>wheel.log || cat wheel.log
"$python" -m zipfile -e raftko-*.whl unpacked
is "$(sed -n 's/^Version: //p' unpacked/*.dist-info/METADATA)" "$("$top/tools/dist/version.sh" --number)" \
	"the wheel has the project's version"
tap_check "the wheel names its licence" grep -q '^License: .* OR MIT' unpacked/*.dist-info/METADATA
tap_check "the wheel has the licence's text" grep -rq '^Copyright' unpacked --include=LICENSE

user=()
[[ $EUID != 0 || -n ${PYTHON:-} ]] || user=(setpriv --reuid=65534 --regid=65534 --clear-groups env -u TMPDIR)
for file in *_test.py; do tap_include "${file%_test.py}" "${user[@]}" "$python" "$PWD/$file"; done
tap_check "a job queue passes its test" "${user[@]}" "$python" jobs.py --test
tap_done

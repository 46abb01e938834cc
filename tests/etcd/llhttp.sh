#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# llhttp.sh - the HTTP tests with Debian 13's llhttp. Debian 12 has only http-parser. TAP on stdout.
set -eu
cd "$(dirname "$0")/../.."
# shellcheck source=tools/lab/lib.sh
. tools/lab/lib.sh
# shellcheck source=tests/tap.sh
. tests/tap.sh
dir=$CACHE/llhttp

if [ ! -e "$dir/usr/include/llhttp.h" ]; then
	# This fetches the package lists of Debian 13.
	tools/lab/kernel.sh headers newest >/dev/null
	apt=$CACHE/apt/trixie+trixie-backports-amd64
	mkdir -p "$dir"
	(cd "$dir" && apt-get -qq -o "Dir::Etc::SourceList=$apt/sources.list" -o Dir::Etc::SourceParts=/dev/null \
		-o "Dir::State::Lists=$apt/lists" -o "Dir::Cache=$apt/cache" -o APT::Sandbox::User=root \
		download libllhttp-dev >&2 && dpkg-deb -x ./*.deb .)
fi
make -s build/raft-etcd-solo
# The build must detect the library by itself. Only http.c differs.
mkdir -p build/llhttp/obj
cp -au build/obj/asan build/llhttp/obj/
rm build/llhttp/obj/asan/tools/etcd/net/http.o
CPATH=$dir/usr/include LIBRARY_PATH=$dir/usr/lib/x86_64-linux-gnu make -s B=build/llhttp build/llhttp/raft-etcd-solo
nm build/llhttp/raft-etcd-solo | grep llhttp_execute >/dev/null || die "the build did not choose llhttp"
tap_include '' tests/etcd/protocols.py build/llhttp/raft-etcd-solo
tap_include '' tests/etcd/planned.sh connections build/llhttp/raft-etcd-solo
tap_done

# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# etcd.sh - fetches etcd and keepalived; source it after tools/lab/lib.sh. The packages are only
# unpacked, because installing them would start their daemons on the host.

# unpack NAME PROGRAM PACKAGE...: unpacks the packages into the cache, and prints the directory.
unpack() (
	dir=$CACHE/$1
	lab_lock "$1"
	if [ ! -x "$dir/$2" ]; then
		say "fetching $1"
		rm -rf "$dir"
		mkdir -p "$dir"
		(cd "$dir" && apt-get -q -o APT::Sandbox::User=root download "${@:3}" >&2) ||
			{ say "CANNOT: $1 is not there"; return 0; }
		for deb in "$dir"/*.deb; do dpkg-deb -x "$deb" "$dir"; done
	fi
	echo "$dir"
)

# unpack_etcd: prints the directory of etcd's programs.
unpack_etcd() {
	local dir
	dir=$(unpack etcd usr/bin/etcdctl etcd-server etcd-client)
	echo "${dir:+$dir/usr/bin}"
}

# unpack_haproxy: prints the directory that holds HAProxy and its libraries.
unpack_haproxy() { unpack haproxy usr/sbin/haproxy haproxy liblua5.3-0 libopentracing-c-wrapper0 libopentracing1; }

# unpack_keepalived: prints the directory that holds keepalived and its libraries.
unpack_keepalived() {
	unpack keepalived usr/sbin/keepalived keepalived libnl-genl-3-200 libsnmp40 libsensors5 libpci3
}

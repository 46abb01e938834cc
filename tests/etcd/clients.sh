#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# clients.sh etcd3gw|tooz|vip-manager - runs another project's client on raft-etcd. The first two run
# their own test suites, and vip_manager.py tests the third. TAP on stdout.
set -eu
cd "$(dirname "$0")/../.."
. tools/lab/lib.sh
. tools/lab/archive.sh
. tests/tap.sh
MODULES=usr/lib/python3/dist-packages

# fetched SUITE PACKAGE: prints the directory in which the package is unpacked.
fetched() (
	dir=$CACHE/clients/$1-$2
	if [ ! -d "$dir" ]; then
		lists "$1" amd64
		unpack "$dir.tmp" "$2"
		mv "$dir.tmp" "$dir"
	fi
	echo "$dir"
)

# own_suite SUITE PACKAGE MODULE COUNT. The tests expect port 2379, so they get a network of their own.
own_suite() {
	local dir gateway
	dir=$(fetched "$1" "$2")
	# Debian 12's own etcd3gw is too old for its tooz.
	gateway=$(fetched trixie python3-etcd3gw)
	make -s build/raft-etcd-solo
	PYTHONPATH=$dir/$MODULES:$gateway/$MODULES tap_include "$2" unshare --map-root-user --net \
		sh -c 'ip link set lo up && exec "$@"' sh tests/etcd/foreign_suite.py build/raft-etcd-solo "$3" "$4"
}

case ${1:-} in
etcd3gw) own_suite trixie python3-etcd3gw etcd3gw.tests.test_etcd3gw 23 ;;
tooz)
	export TOOZ_TEST_URL='etcd3+http://127.0.0.1:2379?api_version=v3'
	own_suite bookworm python3-tooz tooz.tests.test_coordination 52
	;;
vip-manager)
	dir=$(fetched trixie vip-manager2)
	TEST_VIP_MANAGER=$dir/usr/bin/vip-manager tap_include '' tests/etcd/patroni.sh vip
	;;
*) die "etcd3gw, tooz or vip-manager?" ;;
esac
tap_done

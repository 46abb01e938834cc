#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# machines.sh nodes_admin|nodes_import|kubernetes - runs that test on three nodes of the module, in
# User-mode Linux. TAP on stdout.
set -eu
top=$(cd "$(dirname "$0")/../.." && pwd)
cd "$top"
# shellcheck source=tests/tap.sh
. tests/tap.sh

if [ -n "${LAB_GUEST:-}" ]; then
	# shellcheck source=tools/lab/netns.sh
	. tools/lab/netns.sh
	insmod "$RAFT_KO"
	lab_net_up 4
	mkdir -p /etc/raft /var/lib/raft /lab/test
	cd /lab/test
	exec nsenter --net=/run/netns/n4 /usr/bin/python3 -B "$top/tests/etcd/$1.py"
fi
if [ "$1" = kubernetes ] && ! command -v kube-apiserver >/dev/null; then
	prefix=$(tools/lab/conda.sh kubernetes-server) || {
		[ $? = 4 ] || exit 1
		tap_skip Kubernetes "no kube-apiserver on PATH, and none from micromamba"
		tap_done
	}
	PATH=$PATH:$prefix/bin
fi
# shellcheck source=tools/lab/lib.sh
. tools/lab/lib.sh
# shellcheck source=tools/bench/etcd.sh
. tools/bench/etcd.sh
PATH=$PATH:$(unpack_etcd)
make -s build/raftctl build/raft-etcd
ko=$(tools/lab/module.sh um --faults)
# Signals and page faults are slow in User-mode Linux, and Go's runtime causes many by default.
tools/lab/um.sh -m 1500 -t "${TEST_LIMIT:-1200}" -e "RAFT_KO=$ko" -e "PATH=$top/build:$PATH:/usr/sbin:/sbin" \
	-e GODEBUG=asyncpreemptoff=1 tests/etcd/machines.sh "$1"

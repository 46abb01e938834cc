#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# machines.sh nodes_admin|nodes_import|kubernetes - runs that test on three nodes of the module, in
# User-mode Linux. TAP on stdout.
#
# Signals and page faults are slow in User-mode Linux, and Go's runtime causes many by default.
# machine: um --faults -m 1500 -t 1200 -e GODEBUG=asyncpreemptoff=1
set -eu
cd "$(dirname "$0")/../.."
. tests/tap.sh

if [ -n "${LAB_GUEST:-}" ]; then
	. tools/lab/guest.sh
	raft_load
	lab_net_up 4
	mkdir -p /lab/test
	cd /lab/test
	exec nsenter --net=/run/netns/n4 /usr/bin/python3 -B "$TOP/tests/etcd/$1.py"
fi
if [ "$1" = kubernetes ] && ! command -v kube-apiserver >/dev/null; then
	prefix=$(tools/lab/conda.sh kubernetes-server) || {
		[ $? = 4 ] || exit 1
		tap_missing Kubernetes "kube-apiserver on PATH, or from micromamba"
		tap_done
	}
	PATH=$PATH:$prefix/bin
fi
# shellcheck source=tools/lab/lib.sh
. tools/lab/lib.sh
# shellcheck source=tools/bench/etcd.sh
. tools/bench/etcd.sh
PATH=$PATH:$(unpack_etcd)
tools/lab/boot.sh -e "PATH=$PWD/build:$PATH:/usr/sbin:/sbin" tests/etcd/machines.sh "$1"

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# same.sh [--record] - Debian's etcd and raft-etcd answer the same. With --record what etcd answers
# is kept in same.json, with which `make check` compares. TAP on stdout.
set -eu
cd "$(dirname "$0")/../.."
# shellcheck source=tools/lab/lib.sh
. tools/lab/lib.sh
# shellcheck source=tools/bench/etcd.sh
. tools/bench/etcd.sh
etcd=$(unpack_etcd)/etcd
[ -x "$etcd" ] || die "etcd cannot be fetched"
[ "${1:-}" != --record ] || exec tests/etcd/same.py --record "$etcd"
make -s build/raft-etcd-solo
tests/etcd/same.py build/raft-etcd-solo "$etcd"
tests/etcd/password.py build/raft-etcd-solo "$etcd"

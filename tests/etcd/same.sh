#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# same.sh [--record | --random SEEDS | --import PROGRAM [CASE...]] - compares raft-etcd with Debian's
# etcd. TAP on stdout. --import runs importing.py.
# --record saves etcd's responses in same.json, for `make check`. --random runs differential.py.
set -eu
cd "$(dirname "$0")/../.."
# shellcheck source=tools/lab/lib.sh
. tools/lab/lib.sh
# shellcheck source=tools/bench/etcd.sh
. tools/bench/etcd.sh
etcd=$(unpack_etcd)/etcd
[ -x "$etcd" ] || die "etcd cannot be fetched"
[ "${1:-}" != --record ] || exec tests/etcd/same.py --record "$etcd"
[ "${1:-}" != --import ] || exec tests/etcd/importing.py "$2" "$etcd" "${@:3}"
make -s build/raft-etcd-solo
[ "${1:-}" != --random ] || exec tests/etcd/differential.py build/raft-etcd-solo "$etcd" "$2"
tests/etcd/same.py build/raft-etcd-solo "$etcd"
tests/etcd/password.py build/raft-etcd-solo "$etcd"
tests/etcd/protocols.py build/raft-etcd-solo "$etcd"

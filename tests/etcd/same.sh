#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# same.sh [--record | --random SEEDS | --import PROGRAM [CASE...]] - compares raft-etcd with Debian's
# etcd. TAP on stdout. --import runs importing.py.
# --record saves etcd's responses in same.json, for `make check-ci`. --random runs differential.py.
set -eu
cd "$(dirname "$0")/../.."
# shellcheck source=tools/lab/lib.sh
. tools/lab/lib.sh
# shellcheck source=tests/tap.sh
. tests/tap.sh
# shellcheck source=tools/bench/etcd.sh
. tools/bench/etcd.sh
etcd=$CACHE/etcd/usr/bin/etcd
if [ -x "$etcd" ] || ! etcd=$(type -P etcd); then etcd=$(unpack_etcd)/etcd; fi
[ -x "$etcd" ] || die "etcd cannot be fetched"
if [ "${1:-}" = --record ]; then
	tests/etcd/same.py --record "$etcd"
	# One line for each response, so that a diff shows which ones have changed.
	exec python3 -c 'import json, pathlib
record = pathlib.Path("tests/etcd/same.json")
lines = [json.dumps(dict([item]))[1:-1] for item in json.loads(record.read_text()).items()]
record.write_text("{\n" + ",\n".join(lines) + "\n}\n")'
fi
[ "${1:-}" != --import ] || exec tests/etcd/importing.py "$2" "$etcd" "${@:3}"
make -s build/raft-etcd-solo
[ "${1:-}" != --random ] || exec tests/etcd/differential.py build/raft-etcd-solo "$etcd" "$2"
for name in same password; do tap_include '' tests/etcd/planned.sh $name build/raft-etcd-solo "$etcd"; done
tap_include '' tests/etcd/protocols.py build/raft-etcd-solo "$etcd"
tap_done

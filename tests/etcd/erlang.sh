#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# erlang.sh - runs eetcd, the Erlang client in Debian 12's RabbitMQ, on raft-etcd and on etcd. The
# packages are only unpacked, because installing them would start their daemons. TAP on stdout.
set -eu
cd "$(dirname "$0")/../.."
. tools/lab/lib.sh
. tools/lab/archive.sh

dir=$CACHE/clients/bookworm-eetcd
if [ ! -d "$dir" ]; then
	bookworm_lists
	unpack "$dir.tmp" rabbitmq-server erlang-{base,ssl,crypto,public-key,asn1} etcd-server
	sed -i "s,ROOTDIR=/usr,ROOTDIR=$dir/usr," "$dir.tmp/usr/lib/erlang/bin/erl"
	mv "$dir.tmp" "$dir"
fi
make -s build/raft-etcd-solo
export ERL_LIBS
ERL_LIBS=$(echo "$dir"/usr/lib/rabbitmq/lib/*/plugins)
PATH=$dir/usr/lib/erlang/bin:$PATH exec tests/etcd/erlang.py build/raft-etcd-solo "$dir/usr/bin/etcd"

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# freeze-vm-guest.sh GROUP - runs in a VM of freeze.sh that has a generation id, with a release's module
# and programs. It stores a group of one, whose only command is its name.
# machine: vm
set -eu -o pipefail
PATH=$RAFT_TOOLS:$PATH
insmod "$RAFT_KO"
raftctl create "$1" --address 127.0.0.1 --log-size 1M --force >/dev/null
raftctl propose -g "$1" -q "$1"
raftctl status "$1" | grep 'has a generation id'
raftctl down "$1"
mkdir -p "$LAB_OUT"/vm/{etc,lib}
cp -p /etc/raft/"$1".* "$LAB_OUT/vm/etc"
cp -p /var/lib/raft/"$1".* "$LAB_OUT/vm/lib"

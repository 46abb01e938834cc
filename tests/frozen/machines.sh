# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# machines.sh - what freeze-guest.sh and open.sh share: four machines with their own /etc/raft
# and /var/lib/raft, and the programs that run on them. Source it in the guest.

TMP=/run/t LOG=/run/t.log
RAFT_DIR=/lab/raft RAFT_PATIENCE=30
export TMP
# shellcheck source=tests/module/lib.sh
. "$TOP/tests/module/lib.sh"
set +e
touch "$LAB_EXPECT"
mkdir -p "$TMP"

home=()		# per machine: the pid of a process in its namespaces
daemons=()

machines_up() {
	local i
	for i in 1 2 3 4; do
		machine_exec $i "touch $TMP/home.$i; exec sleep infinity" &
		home[i]=$!
		until_true test -e "$TMP/home.$i"
	done
}
ns() { nsenter -t "${home[$1]}" -n -m -r -w "${@:2}"; }
# The machines have no sysfs of their own.
raft_read_sysfs() { return 1; }

SHARE=$TMP/share

# mount_backups I: the scheduled backups of "plain" go to $KEPT/plain.days, and their copy to an empty share.
mount_backups() {
	ns "$1" mount -m --bind "$KEPT/plain.days" /var/backups/raft/plain
	ns "$1" mount -m -t tmpfs none "$SHARE"
}

daemon_up() {
	nsenter -t "${home[$1]}" -n -m -r -w "$RAFT_TOOLS/raft-etcd" --group store --name "n$1" 2>"$TMP/daemon.$1" &
	daemons[$1]=$!
	until_true grep -q serves "$TMP/daemon.$1" || fail "daemon $1 does not start: $(<"$TMP/daemon.$1")"
}
daemon_down() { kill "${daemons[$1]}"; wait "${daemons[$1]}" || :; }

# request I PATH BODY: prints the response of raft-etcd on machine I.
request() { ns "$1" curl -sSf -m 60 -w '\n' -d "$3" "http://127.0.0.1:2379/v3/$2"; }

# keys I [REVISION]: prints all keys, with their values, versions, revisions and leases.
keys() { request "$1" kv/range '{"key":"AA==","range_end":"AA==","revision":'"${2:-0}"'}' | grep -o '"kvs".*'; }

# leases I: prints the TTL and the keys of the two leases.
leases() {
	local id
	for id in 1 2; do request "$1" lease/timetolive '{"ID":'$id',"keys":true}' | grep -o '"grantedTTL".*'; done
}

# replica I <PYTHON: runs the script on machine I. Its variable "node" is a replica of examples/total.py.
replica() {
	ns "$1" env "LD_LIBRARY_PATH=$LIBRARY" "PYTHONPATH=$PACKAGE" /usr/bin/python3 -Bc "import pathlib, raftko, total
with raftko.BlockingNode(total.Total(), 'total', 'total', pack=True) as node:
$(sed 's/^/    /')"
}

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# foreign-guest.sh DISK BOOT "MACHINE PAGE_SIZE CIPHER" - boot number BOOT of foreign.sh. It leaves
# three nodes that run raft-etcd on DISK, with a backup, and does not stop them. TAP on stdout.
# machine: um --faults -t 1200
set -eu -o pipefail
# shellcheck source=tests/tap.sh
. tests/tap.sh
# shellcheck source=tools/lab/netns.sh
. tools/lab/netns.sh
# shellcheck source=tools/lab/cluster.sh
. tools/lab/cluster.sh
# shellcheck source=tests/module/machines.sh
. tests/module/machines.sh
boot=$2 expected=$3 TMP=/run/disk

# call I PATH JSON: send a request to node I's raft-etcd. Any four-letter word is valid base64.
call() { ns "$1" curl -fs -m 60 "http://127.0.0.1:2379/v3/$2" -d "$3"; }
answers() { call "${@:2}" | grep -F "$1" >/dev/null; }
daemon() { ns "$1" "$RAFT_TOOLS/raft-etcd" 2>"/run/etcd.$1" & }
has_snapshot() { [ "$(raft_get g "$1" snapshot)" != 0 ]; }
no_daemon() { ! pgrep raft-etcd >/dev/null; }
all_know_format() { for i in 1 2 3; do grep -q 'stores format 4' /run/etcd.$i || return; done; }

# has_keys I BOOT: node I serves the lease and the keys of that boot, from a snapshot and from the log.
has_keys() {
	until_true answers "\"lease\":\"$2\"" "$1" kv/range "{\"key\":\"old$2\"}" &&
		answers '"grantedTTL":"9000"' "$1" lease/timetolive "{\"ID\":$2}" &&
		answers "\"value\":\"val$2\"" "$1" kv/range "{\"key\":\"new$2\"}"
}

# form_group COMMAND...: the command makes a group of one, and prints its token.
form_group() {
	on 1 "$@" >/run/token
	daemon 1
	until_true answers header 1 kv/range '{"key":"none"}'
	for i in 2 3; do
		on $i join g 10.77.0.1 --token-file /run/token
		daemon $i
	done
	until_true all_know_format
}

discard_group() {
	pkill -KILL raft-etcd
	until_true no_daemon
	raft_down g 1 2 3
	rm -r $TMP/node?
}

# Over half of the log is written, so each daemon takes a snapshot.
write_keys() {
	call 1 lease/grant "{\"ID\":$boot,\"TTL\":9000}"
	call 2 kv/put "{\"key\":\"old$boot\",\"lease\":$boot}"
	for _ in {1..20}; do call 3 kv/put "{\"key\":\"fill\",\"value\":\"$(printf %080000d 0)\"}"; done
	for i in 1 2 3; do until_true has_snapshot $i; done
	call 1 kv/put "{\"key\":\"new$boot\",\"value\":\"val$boot\"}"
}

mkdir $TMP
mount "$1" $TMP
modinfo -F depends "$RAFT_KO" | tr , ' ' | xargs -r modprobe -a
raft_load
lab_net_up 3
if [ "$boot" = 1 ]; then
	form_group create g --log-size 2M >&2
else
	for i in 1 2 3; do on $i up g >&2; done
	for i in 1 2 3; do daemon $i; done
	for i in 1 2 3; do tap_check "node $i serves the keys on the disk of boot $((boot - 1))" has_keys $i $((boot - 1)); done
	discard_group >&2
	form_group restore g $TMP/backup >&2
	tap_check "a new member serves the keys in the backup of boot $((boot - 1))" has_keys 3 $((boot - 1))
fi
write_keys >/dev/null
tap_check "a group of three serves new keys" has_keys 2 "$boot"
found="$(uname -m) $(getconf PAGESIZE)"
found+=" $(ctl "$(raft_wait_leader g 1 2 3)" status g | sed -nE 's/^  cipher +(\S+).*/\1/p')"
tap_check "the machine, page size and cipher are $expected (found: $found)" [ "$found" = "$expected" ]
rm -f $TMP/backup
on 2 backup g $TMP/backup >&2
tap_done

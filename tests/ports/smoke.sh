#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# smoke.sh ROOT [PYTHONPATH...] - each program installed under ROOT does its main job on the module,
# in a guest that hides the work tree. So does the Python package in each PYTHONPATH. TAP on stdout.
# machine: um-sim --faults -t 120
set -u
# shellcheck source=tests/tools/lib.sh
. "$(dirname "$0")/../tools/lib.sh"
root=$1
lib=$(find "$root" -name libraftko.so.0 -printf %h)

if [ -z "${LAB_GUEST:-}" ]; then
	tap_check "the installed example builds" "${CC:-cc}" -o "$root/total" "-I$root/usr/include" \
		"$root/usr/share/doc/libraftko-dev/examples/total.c" "-L$lib" -lraftko
	RAFT_TOOLS=$root/usr/sbin tap_include '' "$top/tools/lab/boot.sh" "$0" "$@"
	tap_done
fi

# shellcheck source=tools/lab/wait.sh
. "$top/tools/lab/wait.sh"
RAFT_PATIENCE=30
insmod "$RAFT_KO" && cd "$tmp" && mount -t tmpfs none "$top" || exit
unset CONFIGURATION_DIRECTORY
export PATH=$root/usr/sbin:$PATH LD_LIBRARY_PATH=$lib

for group in log etcd total service; do
	run raftctl create $group --address 127.0.0.1 --log-size 8M
	is "$rc" 0 "raftctl create $group"
done
is "$(raftctl show | grep -c ^group:)" 4 "raftctl lists the groups"
run raftctl propose -g log hello
is "$(raftctl tail log --no-follow)" hello "raftctl reads what it proposed"
run raftctl backup log backup
run raftdump backup
is "$rc" 0 "raftdump accepts a backup"

raftctl lead service --signal INT -- sleep 1000 2>lead.log &
run until_true raftctl lead service --status
tap_result "$rc" "raftctl lead runs a service" lead.log
is "$(ps -o cls= -C raftctl-guard | xargs)" FF "its guard has real-time priority"

raft-etcd --group etcd 2>etcd.log &
kv() { curl -fsS --noproxy '*' "127.0.0.1:2379/v3/kv/$1" -d "$2"; }
run until_true kv put '{"key": "aw==", "value": "dg=="}'
kv range '{"key": "aw=="}' | grep -q '"value":"dg=="'
tap_result $? "raft-etcd stores a key" etcd.log

# counts NAME COMMAND...: run a counter state machine, which must continue from the previous total.
sum=0
counts() {
	"${@:2}" total &
	sleep 5
	sum=$((sum + 5))
	is "$(raftctl propose -g total --result 5)" $sum "$1 runs a state machine"
	kill $!
	wait $!
}
counts libraftko "$root/total"
for path in "${@:2}"; do
	PYTHONPATH=$path counts "raftko in ${path##*/}" python3 "$root/usr/share/doc/python3-raftko/examples/total.py"
done
tap_done

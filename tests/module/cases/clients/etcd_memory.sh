# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $cgroup is set by cgroup_of
# etcd_memory.sh - raft-etcd under a memory limit.
# machine: vm

# shellcheck source=tests/module/etcd.sh
. "$TOP/tests/module/etcd.sh"
# shellcheck source=tests/module/drift.sh
. "$TOP/tests/module/drift.sh"

# The values are smaller than a page, so that freeing them writes to every page of the store.
write_versions() {
	local key puts=() value
	value=$(printf %04000d 0)
	for key in {1000..1099}; do puts+=("{\"request_put\":{\"key\":\"$key\",\"value\":\"$value\"}}"); done
	(IFS=,; echo "{\"success\":[${puts[*]}]}") >"$TMP/txn"
	is "$(call 1 "kv/txn?[1-$1]" "@$TMP/txn" | grep -o '"succeeded":true' | wc -l)" "$1" "the transactions"
}

t_etcd_digest_memory() {
	local daemon holder
	cgroup_of max
	cluster g 2 -s 64M
	daemons 1 2
	daemon=$(<"$TMP/pid1")
	echo "$daemon" >"$cgroup/cgroup.procs"
	write_versions 50
	echo $(($(<"$cgroup/memory.current") * 3 / 2)) >"$cgroup/memory.max"

	# The new daemon asks for a check, whose child is held as if the store were far larger.
	"$TOP/tests/module/progs/hold_child.py" "$daemon" >"$TMP/child" &
	holder=$!
	kill_daemon 2
	daemon 2
	within 110 test -s "$TMP/child"
	call 1 kv/compaction '{"revision":51,"physical":true}' | grep -q revision
	within 20 test ! -e "/proc/$(<"$TMP/child")"
	wait $holder
	mark
	agree state 1 2
	is "$(grep '^oom ' "$cgroup/memory.events")" "oom 0" "the times that the memory ran out"
}
realtime "raft-etcd: a compaction during a digest fits into 1.5 times the store's memory" t_etcd_digest_memory 2

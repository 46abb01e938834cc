# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# etcd.sh - raft-etcd on the module. The clients are in tests/etcd/nodes.py.
# machine: vm

t_etcd() {
	cluster demo 3 -s 1M SnapshotAt=20
	ns 4 /usr/bin/python3 -B "$TOP/tests/etcd/nodes.py" "$RAFT_TOOLS" "$leader"
}
t "raft-etcd: one store, leases, a late write, snapshots" t_etcd 4

# Node 3 switches to a higher incarnation (boot number) while raft-etcd is running, which restarts
# the node's proposal numbers. raft-etcd must still recognize its own writes in the log.
t_etcd_boot() {
	boot_behind
	ns 3 "$RAFT_TOOLS/raft-etcd" 2>"$TMP/daemon" &
	until_true grep -q serves "$TMP/daemon" || fail "it does not start: $(cat "$TMP/daemon")"
	raft_up g 1 2
	until_true klog_has 'g: .* it goes on as boot' || fail "node 3 goes on as the boot that nobody hears"
	move_clock 1000
	until_true ns 3 curl -sf -d '{"key":"key1"}' http://127.0.0.1:2379/v3/kv/put || fail "no write is answered: $(cat "$TMP/daemon")"
}
t "raft-etcd: keeps serving when its node continues as a later boot" t_etcd_boot

t_etcd_refused() {
	refused 1 "no group is named" ns 1 "$RAFT_TOOLS/raft-etcd"
	cluster demo 1 RetainEntries=100
	refused 1 "RetainEntries or RetainBytes" ns 1 "$RAFT_TOOLS/raft-etcd"
	refused 1 "no such group" ns 1 "$RAFT_TOOLS/raft-etcd" --group other
}
t "raft-etcd: a group that it cannot use is refused" t_etcd_refused 1

t_etcd_wait() {
	ns 1 "$RAFT_TOOLS/raft-etcd" --group demo --wait 2>"$TMP/daemon" &
	until_true grep -q waiting "$TMP/daemon" || fail "it does not wait: $(cat "$TMP/daemon")"
	sleep 3
	cluster demo 1
	until_true grep -q serves "$TMP/daemon" || fail "it does not start: $(cat "$TMP/daemon")"
	is "$(grep -c waiting "$TMP/daemon")" 1 "messages while the group was down"
	raft_down demo 1
	until_true grep -q "demo was stopped" "$TMP/daemon" || fail "it gives no reason: $(cat "$TMP/daemon")"
}
t "raft-etcd: --wait waits for the group with one message" t_etcd_wait 1

# in_user_namespace UID ALLOW: user 1000, who is UID in a user namespace, runs the daemon there. Prints
# the HTTP status of a write by that user, and by user 4322.
in_user_namespace() {
	local uid as=(nsenter --net=/run/netns/n1 setpriv --regid 1000 --clear-groups --reuid)
	RAFT_ETCD_ALLOW=$2 "${as[@]}" 1000 unshare --map-user "$1" "$TMP/raft-etcd" >"$TMP/daemon" 2>&1 &
	until_true ns 1 curl -sfo /dev/null http://127.0.0.1:2379/readyz || fail "it does not start: $(cat "$TMP/daemon")"
	for uid in 1000 4322; do
		"${as[@]}" $uid curl -qso /dev/null -w '%{http_code}\n' -d '{"key":"key1"}' http://127.0.0.1:2379/v3/kv/put
	done | xargs
	kill $!
	wait $! || :
}

t_etcd_user_namespace() {
	unshare --user true || lacking um 'user namespaces'
	cluster g 1 -s 1M
	cp "$RAFT_TOOLS/raft-etcd" "$TMP"
	chmod 666 /dev/raft
	is "$(in_user_namespace 0 65534)" '200 403' "the answers if the overflow id is listed"
	grep 'all users outside this user namespace have the id 65534' "$TMP/daemon"
	is "$(in_user_namespace 65534 '')" '403 403' "the answers if the daemon has that id"
	is "$(in_user_namespace 0 '*')" '200 200' "the answers if all are allowed"
}
t "raft-etcd: in a user namespace, the users outside it are refused" t_etcd_user_namespace 1

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# freeze-guest.sh - runs in the guest of freeze.sh, with a release's module and programs. README
# describes the files that it stores.
# machine: um-sim -m 768 -t 300
set -u
# shellcheck source=tests/frozen/machines.sh
. "$TOP/tests/frozen/machines.sh"
PACKAGE=$LIBRARY/python:$LIBRARY/examples
KEPT=$TMP/kept EXPECTED=$TMP/expected

form() {
	local i
	ctl 1 create "$1" --log-size 1M >"$KEPT/$1.token"
	for i in 2 3; do ctl $i join "$1" 10.77.0.1 --token-file "$KEPT/$1.token"; done
}

back_up() { ctl 1 backup "$1" "$KEPT/$1.backup"; }
extend_chain() { ctl 1 backup "$1" "$KEPT/$1.chain/"; }

# Commands before and after a snapshot, with and without a session, from two terms.
store_plain() {
	local i index
	form plain
	ctl 1 session -g plain >"$EXPECTED/session"
	index=$(ctl 1 propose -g plain --session "$(<"$EXPECTED/session")" --serial 1 early)
	raft_level plain 1 2 3
	for i in 1 2 3; do echo state | ctl $i snapshot -g plain --file - --index "$index"; done
	extend_chain plain
	lines late 3 | propose plain 2 -q
	extend_chain plain
	until_true ctl 1 transfer -g plain $(($(raft_get plain 1 leader) % 3 + 1))
	ctl 3 propose -g plain --session "$(<"$EXPECTED/session")" --serial 2 once >"$EXPECTED/index"
	printf '%09000d\n' 7 | propose plain 1 -q
	raft_level plain 1 2 3
	{ lines late 3; echo once; printf '%09000d\n' 7; } >"$EXPECTED/commands"
	back_up plain
	extend_chain plain
	ctl 1 member list plain | cut -f3 >"$EXPECTED/members"
	ctl 4 join plain 10.77.0.1 --token-file "$KEPT/plain.token"
	ctl 4 leave plain
}

# A snapshot of libraftko, a packed entry, and a stored session in each of its versions.
store_total() {
	local i
	form total
	replica 1 <<<'node.propose(b"1")'
	for i in 1 2 3; do replica $i <<<'node.barrier(); node.snapshot()'; done
	ns 1 env "LD_LIBRARY_PATH=$LIBRARY" "PYTHONPATH=$PACKAGE" /usr/bin/python3 -B - <<-END
		import asyncio, raftko, total
		async def main():
		    async with raftko.Node(total.Total(), "total", "total", pack=True) as node:
		        await asyncio.gather(node.propose(b"2"), node.propose(b"4"))
		asyncio.run(main())
	END
	replica 2 <<-END
		for path, command in ("$KEPT/session.1", b"8"), ("$TMP/resumed", b"16"):
		    result = raftko.BlockingSession(node, store=pathlib.Path(path).write_bytes).propose(command)
		    pathlib.Path(path + ".result").write_bytes(result)
	END
	# Version 2 is in use during the first command after a restart.
	replica 2 <<-END
		stored = []
		session = raftko.BlockingSession(node, store=stored.append, resume=pathlib.Path("$TMP/resumed").read_bytes())
		result = session.propose(b"32")
		for data in stored:
		    if data[0] == 2:
		        pathlib.Path("$KEPT/session.2").write_bytes(data)
		        pathlib.Path("$KEPT/session.2.result").write_bytes(result)
	END
	replica 1 <<<'print(int(node.propose(b"0")))' >"$EXPECTED/total"
	back_up total
}

# A mount point cannot be renamed, so the command stops after it has moved the configuration.
store_unfinished_leave() {
	ctl 4 join total 10.77.0.1 --token-file "$KEPT/total.token"
	ns 4 mount --bind /var/lib/raft/total.log{,}
	refused 3 'not finished leaving' ctl 4 leave total
	test -e "$TMP/node4/etc/total.leaving"
}

# writes I DIGIT: every kind of write. Keys and values are base64, as any word of four letters is.
writes() {
	request "$1" lease/grant '{"ID":'"$2"',"TTL":200000000'"$2"'}'
	request "$1" kv/put '{"key":"key'"$2"'","value":"kept","lease":'"$2"'}'
	request "$1" lease/grant '{"ID":99,"TTL":9000}'
	request "$1" kv/put '{"key":"lost","value":"lost","lease":99}'
	request "$1" lease/revoke '{"ID":99}'
	request "$1" kv/txn '{"compare":[{"key":"lost","target":"VERSION","version":0}],"success":[
		{"request_put":{"key":"same","value":"val'"$2"'"}},{"request_put":{"key":"gone"}}]}'
	request "$1" kv/deleterange '{"key":"gone"}'
} >/dev/null

snapshots_beyond() {
	local i
	request 1 kv/put "@$TMP/fill" >/dev/null
	request 1 kv/deleterange '{"key":"fill"}' >/dev/null
	for i in 1 2 3; do [ "$(raft_get store $i snapshot)" -gt "$1" ] || return; done
}

# The first writes are in the snapshot, and the later ones only in the log.
store_etcd() {
	local i
	form store
	for i in 1 2 3; do daemon_up $i; done
	# Give the daemons time to agree on their newest format.
	sleep 5
	writes 1 1
	printf '{"key":"fill","value":"%040000d"}' 0 >"$TMP/fill"
	for i in 1 2 3; do ctl $i set -g store SnapshotAt=5; done
	until_true snapshots_beyond "$(raft_get store 1 last)"
	for i in 1 2 3; do ctl $i set -g store SnapshotAt=100; done
	extend_chain store
	writes 2 2
	keys 3 >"$EXPECTED/keys"
	keys 3 5 >"$EXPECTED/keys-at-5"
	leases 3 >"$EXPECTED/leases"
	back_up store
	extend_chain store
	for i in 1 2 3; do daemon_down $i; done
}

serves() { ns "$1" ip address | grep -q 10.77.0.100; }

# The log of a service that has run, and its saved options.
store_service() {
	local i keeper options=(--address 10.77.0.100/24%eth0 --stop 1s)
	form web
	i=$(raft_wait_leader web 1 2 3)
	nsenter -t "${home[i]}" -n -m -r -w "$RAFT_TOOLS/raftctl" lead web "${options[@]}" &
	keeper=$!
	until_true serves "$i"
	kill $keeper
	wait $keeper || :
	for i in 1 2 3; do ctl $i lead web --enable "${options[@]}"; done
}

# The saved options of scheduled backups, and the day that they have stored and copied.
store_schedule() {
	mkdir "$KEPT/plain.days"
	mount_backups 1
	ctl 1 backup plain --enable --every hour --days 2 --copy "$SHARE" --copy-command "pwd >'$TMP/copied from'"
	ns 1 cp -a "$SHARE" "$KEPT/share"
}

t_freeze() {
	local group
	mkdir "$KEPT" "$EXPECTED"
	machines_up
	store_plain
	store_total
	store_unfinished_leave
	store_etcd
	store_service
	store_schedule
	ls "$KEPT"/{plain.chain/0003,store.chain/0002}_*.commands
	for group in plain total store web; do
		raft_level "$group" 1 2 3
		raft_down "$group" 1 2
	done
	# Machine 3 still runs, so its files are those that a power cut leaves.
	sleep 5
	tar -c -f "$LAB_OUT/files.tar" -C "$TMP" --sort=name node{1,2,3,4} kept expected
}
t "$VERSION stores its files" t_freeze 4
tests_done

# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154,SC2034 # $leader is set by cluster, $program is for counter_at
# library.sh - libraftko and its Python package on the module. tests/library has the rest.
# machine: um

# script I <PYTHON: runs the Python code on node I.
script() {
	ns "$1" /usr/bin/python3 -c "import errno, os, raftko
from total import Total
def fails(kind, code, call, *args, **options):
    try: call(*args, **options)
    except kind as error: assert error.errno == code, repr(error)
    else: assert False, 'no error'
$(cat)"
}

t_library_room() {
	use_python_package
	cluster big 1 -s 8M SnapshotAt=99
	script 1 <<-'END'
		with raftko.BlockingNode(Total(), "total") as node:
		    # For some count, the entries that a snapshot keeps leave no room for the next command.
		    for count in 4, 3, 2, 1:
		        for size in [1] * 24 + [1000000] * count:
		            node.propose(bytes(size))
		        node.snapshot()
		        node.run(0.1)
		        node.propose(bytes(1000000))
	END
	raft_down big 1
	cluster g 1 -s 1M
	script 1 <<-'END'
		import asyncio
		with raftko.BlockingNode(Total(), "total") as node:
		    fails(raftko.NotDone, errno.EMSGSIZE, node.propose, bytes(1 << 20))
		    fails(raftko.NotDone, errno.EMSGSIZE, node.propose, bytes(896 << 10), timeout=300)
		async def flood(pack):
		    async with raftko.Node(Total(), "total", pack=pack) as node:
		        commands = [node.propose(b"1", session=2**64 - 1, number=1)]
		        commands += [node.propose(c) for c in [b"1", bytes(3000)] * 600]
		        results = await asyncio.gather(*commands, return_exceptions=True)
		    assert results[0].errno == errno.EINVAL and all(type(r) is bytes for r in results[1:])
		    return [int(result) for result in results[1::2]]
		assert asyncio.run(flood(False)) + asyncio.run(flood(True)) == list(range(1, 1201))
	END
	klog_gets 'g: the log of node 1 is full'
}
t "library: commands wait for a snapshot, in order, unless they can never fit" t_library_room 1

t_library_client() {
	use_python_package
	cluster demo 3
	ctl 1 transfer -g demo 2
	script 1 <<-END
		import subprocess, threading
		with raftko.BlockingNode() as client:
		    assert client.propose(b"1", result=False) == b""
		    fails(raftko.NoResult, errno.ETIMEDOUT, client.propose, b"2", timeout=1)
		    subprocess.Popen("$RAFT_TOOLS/example-total")
		    session = raftko.BlockingSession(client)
		    assert session.propose(b"4") == b"7\n" and session.propose(b"8") == session.retry() == b"15\n"
		    client.barrier(lease=True)
		    assert [m.address for m in client.members()] == [f"10.77.0.{i}:7000" for i in (1, 2, 3)]
		leaders = []
		with raftko.BlockingNode(Total(), "total", on_leader=lambda s: leaders.append(s.leader)) as node:
		    fails(raftko.NotDone, errno.EKEYEXPIRED, node.propose, b"4", session=session.id, number=1)
		    # Only this node has a state machine, so only this node is fit to lead.
		    assert node.run(300, until=lambda: leaders[-1:] == [1]), leaders
		    os.system("ip link set eth0 down")
		    fails(raftko.Unknown, errno.ETIMEDOUT, node.propose, b"1", timeout=0.1)
		    assert node.run(300, until=lambda: not leaders[-1])
		    fails(raftko.NotDone, errno.ENOLINK, node.propose, b"1", timeout=0.1)
		    fails(raftko.NotDone, errno.ETIMEDOUT, node.barrier, timeout=0.1)
		# The barrier's thread outlives the node, and then ends by itself.
		while len(os.listdir("/proc/self/task")) > 1:
		    threading.Event().wait(0.1)
	END
}
t "library: a client, changes of the leader, and outcomes without a quorum" t_library_client

t_library_damage() {
	local i slot program=("$RAFT_TOOLS/example-total")
	cluster demo 3 -s 1M SnapshotAt=5
	for i in 1 2 3; do counter_at $i; done
	total 1 7654000 >/dev/null
	ones 10
	until_true has_snapshot 1 2 || fail "node 1 has no snapshot"
	i=$(total 1 0)
	kill "${counters[1]}"
	wait "${counters[1]}" || :
	for slot in $(grep -laP 'total\0+7654' "$RAFT_DIR"/demo.1.*); do spoil "$slot" "$(offset_in 7654 "$slot")"; done
	counter_at 1
	klog_gets 'snapshot.*damaged'
	ones 1
	is "$(ctl 1 propose --result --session "$(ctl 1 session)" --serial 1 0)" $((i + 1)) "the total after a damaged snapshot"
}
t "library: a replica waits until its damaged snapshot is replaced" t_library_damage

jobs_at() {
	nsenter "--net=/run/netns/n$1" "$TMP/jobs.py" "$TMP" "$1" &
	queues[$1]=$!
}
all_jobs() { grep -h '^job-' "$TMP/$1".* | sort; }
has_taken() { [ "$(grep -c '^job-' "$TMP/taken.$1")" -ge "$2" ]; }
takes_more() {
	local i
	for i; do until_true has_taken "$i" $(($(grep -c '^job-' "$TMP/taken.$i") + 2)) || fail "worker $i gets no jobs"; done
}

# crash_deaf I: drops node I's incoming packets, so that it never learns that its commands commit,
# and then crashes the node. Restarts it once the other nodes have compacted those commands away, so
# that their results exist only in a snapshot.
crash_deaf() {
	local i last
	ns "$1" nft 'add table ip deaf; add chain ip deaf in { type filter hook input priority 0; policy drop; }'
	until_true at_least "$1" pending 2 || fail "node $1 has no commands in flight"
	kill -KILL "${queues[$1]}"
	ctl "$1" down g --no-transfer
	last=$(raft_get g $(($1 % 3 + 1)) last)
	for i in $(others 3 "$1"); do until_true at_least "$i" first $((last + 5)) || fail "log $i is not compacted"; done
	ns "$1" nft delete table ip deaf
	raft_up g "$1"
	jobs_at "$1"
	takes_more "$1"
}

t_library_jobs() {
	local i queues=() other
	use_python_package
	cp "$TOP/tests/library/jobs.py" "$TMP"
	touch "$TMP"/taken.{1,2,3}
	cluster g 3 -s 1M SnapshotAt=20
	for i in 1 2 3; do jobs_at $i; done
	takes_more 1 2 3

	leader=$(raft_wait_leader g 1 2 3)
	crash_deaf "$leader"
	other=$(($(raft_wait_leader g 1 2 3) % 3 + 1))
	crash_deaf $other

	# Suspend the state machines, so that no snapshots are taken and the log fills up.
	kill -STOP "${queues[@]}"
	for i in 100000 4000; do
		while ctl $other propose -g g -q --timeout 2s "$(printf "%${i}s" x)" 2>/dev/null; do :; done
	done
	klog_gets 'log of node . is full'
	kill -CONT "${queues[@]}"
	takes_more 1 2 3

	touch "$TMP/stop"
	for i in 1 2 3; do until_true test -e "$TMP/done.$i" || fail "worker $i does not finish"; done
	diff <(all_jobs put | uniq) <(all_jobs taken) || fail "jobs were lost, or given out twice"
}
t "library: a job queue survives the loss of its leader, snapshots and a full log" t_library_jobs
t_library_resume() {
	use_python_package
	cluster demo 1
	script 1 <<-END
		machine = Total()
		with raftko.BlockingNode(machine, "total") as node:
		    node.propose(b"5")
		    position = node.position()
		    session = raftko.BlockingSession(node)
		    session.propose(b"0")
		with raftko.BlockingNode(machine, "total", resume=position) as node:
		    assert node.propose(b"1") == b"6\n"
		assert not os.system("""set -e; PATH=$RAFT_TOOLS:$PATH; raftctl backup demo $TMP/backup
		    raftctl down demo; rm $RAFT_DIR/demo.1.*
		    raftctl up $RAFT_DIR/demo.conf --node 1; seq 9 | raftctl propose -q -""")
		fails(OSError, errno.ESTALE, raftko.run, machine, "total", resume=position)
		assert not os.system("""set -e; PATH=$RAFT_TOOLS:$PATH; raftctl down demo
		    mkdir -p /etc/raft /var/lib/raft; unshare -m sh -ec 'mount -t tmpfs etc /etc/raft
		    mount -t tmpfs lib /var/lib/raft; raftctl restore demo $TMP/backup'""")
		fails(OSError, errno.ESTALE, raftko.run, machine, "total", resume=position)
		with raftko.BlockingNode(Total(), "total") as node:
		    assert node.propose(b"1") == b"7\n"
		    fails(raftko.NotDone, errno.ESTALE, node.propose, b"1", session=session.id, number=2,
		          history=session.history)
	END
}
t "library: a stored state resumes, but not in a group that was created anew or restored" t_library_resume 1

# Each run of replay.py checks that its state machine receives the same commands as in earlier runs,
# and then proposes more commands.
t_library_restore() {
	local replay="/usr/bin/python3 $TOP/tests/library/replay.py $TMP/seen"
	use_python_package
	on_machine 1 "raftctl create g --address 10.77.0.1 --log-size 1M"
	on_machine 1 "$replay && raftctl backup g $TMP/backup && raftctl down g"
	"$RAFT_TOOLS/raftdump" "$TMP/backup" | grep -a ' session [0-9]*.9: '
	on_machine 2 "raftctl restore g $TMP/backup --address 10.77.0.2" 2>"$TMP/err"
	is "$(output or_none grep session "$TMP/err")" "" "the warning"
	on_machine 2 "$replay && raftctl down g && raftctl recover g --create --yes-i-lost-the-majority"
	on_machine 2 "raftctl token g" >"$TMP/token"
	on_machine 3 "raftctl join g 10.77.0.2 --token-file $TMP/token && $replay"
}
t "library: after a restore and a recovery, apply sees each command as it did at first" t_library_restore

t_library_restore_retried() {
	use_python_package
	on_machine 1 "raftctl create g --address 10.77.0.1 --log-size 32M"
	script 1 <<-'END'
		with raftko.BlockingNode() as client:
		    def send(session, number): client.propose(b"1", session=session, number=number, result=False)
		    worker = client.session()
		    for _ in range(2):
		        send(worker, 1)
		        for _ in range(520): send(client.session(), 1)
		    send(worker, 2)
	END
	on_machine 1 "raftctl backup g $TMP/backup && raftctl down g"
	on_machine 2 "raftctl restore g $TMP/backup --address 10.77.0.2" 2>"$TMP/err"
	grep '(at most 1), because only retries kept' "$TMP/err" || fail "the warning: $(<"$TMP/err")"
	script 2 <<-'END'
		machine, numbers = Total(), []
		machine.apply = lambda _: numbers.append(node.command().number)
		with raftko.BlockingNode(machine, "total") as node: node.barrier()
		assert numbers == [1] * 1041 + [0], numbers
	END
}
t "library: a restore says why it strips a session that only a retry kept open" t_library_restore_retried

# The limit allows the main thread, one thread for barriers and one for sessions.
t_library_thread_limit() {
	use_python_package
	cluster g 3
	modprobe sch_netem 2>/dev/null || :
	tc -n labbr qdisc add dev "v$leader" root netem delay 20ms
	# RLIMIT_NPROC applies neither to root nor to a process with one of these capabilities.
	ns "$leader" setpriv --bounding-set -sys_admin,-sys_resource /usr/bin/python3 - <<-'END'
		import asyncio, os, raftko, resource
		from total import Total
		os.setresuid(4321, 0, 0)
		resource.setrlimit(resource.RLIMIT_NPROC, (3, 3))
		async def read(node, delay):
		    await asyncio.sleep(delay)
		    await node.barrier()
		async def main(readers):
		    async with raftko.Node(Total(), "total", "g") as node:
		        await node.propose(b"1")
		        await asyncio.gather(*(read(node, i * 0.004) for i in range(readers)))
		        await node.session()
		        await node.snapshot(timeout=30)
		        await node.barrier()
		for readers in 2, 20: asyncio.run(main(readers))
	END
}
t "library: at a thread limit, overlapping barriers leave a thread for sessions, and snapshots need none" t_library_thread_limit

# The temporary file takes the last descriptor, and a thread would need two more.
t_library_descriptor_limit() {
	use_python_package
	cluster g 1
	script 1 <<-'END'
		import contextlib, logging.handlers, resource
		warnings = logging.handlers.BufferingHandler(1000)
		logging.getLogger().addHandler(warnings)
		resource.setrlimit(resource.RLIMIT_NOFILE, (64, 64))
		with raftko.BlockingNode(Total(), "total") as node:
		    node.propose(b"1")
		    taken = []
		    with contextlib.suppress(OSError):
		        while True: taken.append(os.dup(1))
		    os.close(taken.pop())
		    for _ in range(2):
		        node.propose(b"1")
		        node.snapshot()
		        assert node.status().snapshot == node.status().applied
		    fails(raftko.NotDone, errno.ETIMEDOUT, node.barrier, timeout=1)
		    for fd in taken: os.close(fd)
		    node.barrier()
		said = [record.getMessage() for record in warnings.buffer]
		assert said == ["cannot start a thread: Too many open files; requests may time out"], said
	END
}
t "library: with one free descriptor, it warns once, and takes snapshots" t_library_descriptor_limit 1

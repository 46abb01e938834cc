# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154,SC2034 # $leader is set by cluster, $program is for counter_at
# library-server.sh - libraftko in a server with workers, slow disks and a state on disk.
# machine: um

# server I <PYTHON: runs the Python code on node I.
server() {
	use_python_package
	PYTHONPATH+=:$TOP/tests/library
	ns "$1" /usr/bin/python3 -c "import time
from harness import *
$(cat)"
}

t_library_workers() {
	cluster demo 1
	server 1 <<-'END'
		def slow_apply(self, command):
		    time.sleep(0.2)
		    return Total.apply(self, command)
		def worker():
		    assert client.propose(b"1") and int(session.propose(b"10")) == machine.total + 11
		    client.barrier()
		    with raises(raftko.NotDone, "another process"): stored.propose(b"1000")
		    with raises(raftko.NotDone, "another process"): replica.propose(b"1000")
		    client.__exit__()
		    assert "/dev/raft" not in [os.path.realpath(fd) for fd in os.scandir("/proc/self/fd")]
		async def preload():
		    async with raftko.Node() as node:
		        await node.barrier()
		        in_child(lambda: asyncio.run(node.barrier()))
		        await node.barrier()
		with raftko.BlockingNode() as client:
		    client.propose(b"0", result=False)
		    client.barrier()
		machine, disk = total_with(apply=slow_apply), []
		with raftko.BlockingNode(machine, "total", threaded=True) as replica:
		    asyncio.run(preload())
		    for threaded in False, True:
		        with raftko.BlockingNode(threaded=threaded) as client:
		            session = raftko.BlockingSession(client)
		            stored = raftko.BlockingSession(client, store=disk.append)
		            before = int(session.propose(b"0") and stored.propose(b"0"))
		            client.barrier()
		            in_child(worker)
		            in_child(worker)
		            client.propose(b"100", result=False)
		            assert client.status().applied < client.status().last
		            client.barrier(lease=threaded)
		            assert machine.total == before + 122 == int(session.propose(b"0"))
		    position = replica.position()
		with raftko.BlockingNode() as client:
		    client.propose(b"1", result=False)
		    with raises(raftko.NotDone, "timed out"): client.barrier(timeout=3)
		with raftko.BlockingNode(machine, "total", resume=position) as replica:
		    assert int(raftko.BlockingSession(replica, resume=disk[-1]).retry()) == before
	END
}
t "library: forked clients work, their barriers wait for the replica, and a resumed replica answers a retry" t_library_workers 1

t_library_longest() {
	cluster demo 1 -s 1M
	server 1 <<-'END'
		with raftko.BlockingNode() as client:
		    with raises(raftko.NotDone, f"1 to {896 << 10} bytes"): client.propose(bytes(897 << 10))
		    client.propose(bytes(860 << 10), result=False)
	END
}
t "library: the limit on a command's size allows for the log's reserve" t_library_longest 1

t_library_receipts() {
	cluster demo 1
	server 1 <<-'END'
		import receipts
		receipts.check(receipts.OnModule, range(4))
		def store(data):
		    disk.append(data)
		    if len(disk) == 1: client.propose(b"take", session=session.id, number=1)
		disk, ledger = [], receipts.Ledger()
		with warnings(), raftko.BlockingNode() as client:
		    with raftko.BlockingNode(ledger, "ledger", threaded=True):
		        client.propose(b"start")
		        session = raftko.BlockingSession(client, store=store)
		        session.propose(b"take")
		        assert ledger.lines[-3:] == ["start", "take", "take"], "a rival with equal bytes"
		        assert session.propose(b"\xbbrkpack\x01") == session.retry()
		        with raises(raftko.Unknown, "another command"):
		            raftko.BlockingSession(client, id=session.id, number=1).propose(b"other")
		    # A resumed session commits its command although the replica is down.
		    client.propose(b"unapplied", result=False)
		    session = raftko.BlockingSession(client, resume=disk[-1])
		    with raises(raftko.NoResult, "timed out"): session.propose(b"late", timeout=1)
	END
}
t "library: with lost and shared stores, a client and a replica get only their own results" t_library_receipts 1

t_library_stuck_save() {
	local program=("$RAFT_TOOLS/example-total")
	cluster demo 3 -s 1M
	server "$leader" <<-END &
		machine = total_with(save=lambda *_: time.sleep(9999))
		with warnings() as seen, raftko.BlockingNode(machine, "total", save_in_child=True) as node:
		    node.barrier()
		    open("$TMP/ready", "w")
		    assert node.run(120, until=lambda: not node.status().is_leader)
		    assert len(seen) == 1 and "a save has not ended, and the log is full" in seen[0], seen
	END
	local stuck=$! i
	until_true test -e "$TMP/ready" || fail "the leader's replica does not start"
	for i in $(others 3 "$leader"); do counter_at "$i"; done
	server "$i" <<-'END'
		with raftko.BlockingNode() as client:
		    for _ in range(50): client.propose(bytes(30000), timeout=60)
	END
	wait $stuck || fail "the stuck replica kept the leadership, or gave no warning"
	klog_gets 'log of node . is full'
}
t "library: a save that never ends costs the leadership, with a warning" t_library_stuck_save

t_library_slow_disk() {
	cluster demo 1 -s 1M
	mkdir "$TMP/small"
	mount -t tmpfs -o size=64k small "$TMP/small"
	server 1 <<-END
		def save(self, out): out.write(b"%300000d" % self.total)
		def load(self, source):
		    for _ in range(3):
		        writer.propose(b"0")
		        writer.snapshot()
		    Total.load(self, source)
		    loads.append(self.total)
		loads = []
		with warnings() as seen:
		    with raftko.BlockingNode(total_with(save=save), "total", snapshot_dir="$TMP/small") as node:
		        node.propose(b"5")
		        with raises(TimeoutError, ""): node.snapshot(timeout=0.5)
		    assert "No space left" in seen.pop()
		    with raftko.BlockingNode(total_with(save=save), "total") as writer:
		        writer.barrier()
		        writer.snapshot()
		        machine = total_with(load=lambda *args: (load if len(loads) < 4 else Total.load)(*args))
		        with raftko.BlockingNode(machine, "total") as node:
		            assert node.run(600, until=lambda: node.status().applied == node.status().last)
		            assert node.propose(b"1") == b"6\n" and loads == [5] * 4, loads
		    assert "was replaced while it was loaded" in seen[0], seen
	END
	umount "$TMP/small"
}
t "library: a full snapshot_dir is named, and a slow load outlasts newer snapshots" t_library_slow_disk 1

t_library_futile_saves() {
	cluster demo 1 -s 8M
	mkdir "$TMP/tight"
	mount -t tmpfs -o size=64k tight "$TMP/tight"
	server 1 <<-END
		import threading
		def save(self, out):
		    saves.append(self.total)
		    out.write(bytes(self.total))
		def saves_of_failed_snapshot(command):
		    node.propose(command)
		    saves.clear()
		    with raises(TimeoutError, ""): node.snapshot(timeout=10)
		    return len(saves)
		def gets_stored(seconds):
		    return node.run(seconds, until=lambda: node.status().snapshot == node.status().last)
		saves = []
		node = raftko.BlockingNode(total_with(save=save), "total", snapshot_dir="$TMP/tight")
		with warnings() as seen, node:
		    assert saves_of_failed_snapshot(b"300000") == 1 and "No space left" in seen[-1]
		    assert not os.system("mount -o remount,size=1M $TMP/tight") and gets_stored(5)
		    assert saves_of_failed_snapshot(b"2000000") == 1
		    assert node.propose(b"-1500000") and gets_stored(60), "a smaller state"
		    # A slow load keeps the snapshot open.
		    gate = threading.Barrier(2, timeout=60)
		    reader = total_with(load=lambda *_: gate.wait() + gate.wait())
		    with raftko.BlockingNode(reader, "total", threaded=True):
		        gate.wait()
		        node.propose(b"1")
		        node.snapshot()
		        seen.clear()
		        assert saves_of_failed_snapshot(b"1") == 1 and len(seen) == 1 and "waits" in seen[0], seen
		        gate.wait()
		    assert gets_stored(5) and len(saves) == 1
	END
	umount "$TMP/tight"
}
t "library: a save is not repeated while its disk lacks room, or the kernel is busy" t_library_futile_saves 1

t_library_half_full() {
	cluster demo 1 -s 8M
	mkdir "$TMP/disk"
	mount -t tmpfs -o size=3M disk "$TMP/disk"
	server 1 <<-END
		import notes, pathlib
		database = notes.Database(pathlib.Path("$TMP/disk/notes"))
		with warnings() as seen, database.node as node:
		    for n in range(16): node.propose(b"%d\0/add?text=" % n + b"x" * 90000)
		    begin_snapshot(node)
		    assert node.run(60, until=lambda: len(seen) > 1) and "no room for a copy" in seen[-1], seen
		    assert node.propose(b"last\0/add?text=x") == b"200 [[17]]"
		    # Now the example's copy fits, but the library's copy would fill the same disk.
		    os.environ["TMPDIR"] = "$TMP/disk"
		    used = notes.shutil.disk_usage("$TMP/disk").used
		    assert not os.system(f"mount -o remount,size={used * 9 // 4} $TMP/disk")
		    node.run(5)
		    assert all("no room for a copy" in text for text in seen), seen
		    assert not os.system("mount -o remount,size=9M $TMP/disk")
		    node.snapshot()
	END
	umount "$TMP/disk"
}
t "library: notes.py keeps running on a half-full disk, and saves once there is room" t_library_half_full 1

t_library_stopped() {
	cluster demo 1
	server 1 <<-END
		leads = []
		with warnings() as seen, raises(OSError, "was stopped"):
		    with raftko.BlockingNode(Total(), "total", threaded=True,
		                             on_leader=lambda s: leads.append(s.is_leader)) as node:
		        with raftko.BlockingNode(threaded=True) as client:
		            client.propose(b"1")
		            assert not os.system("$RAFT_TOOLS/raftctl down demo")
		            time.sleep(5)
		assert leads == [True, False], leads
		assert len(seen) == 2 and all("demo was stopped" in line for line in seen), seen
	END
}
t "library: when the group stops, threaded nodes log it, and tell on_leader" t_library_stopped 1

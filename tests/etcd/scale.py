#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""scale.py RAFT-ETCD-PLAIN [CASE...] - the cost of requests beside many watches, waiters, leases
and keys.  Callgrind counts the daemon's instructions.  Stalls are CPU time of its main process.
TAP on stdout.

ETCD=PROGRAM scale.py RAFT-ETCD-PLAIN beside_etcd - prints the table of reference/etcd.rst.
With many_watches instead, it prints that page's figures for 1,000 watches."""

import contextlib
import http.client
import json
import os
import re
import subprocess
import struct
import sys
import tempfile
import time
from pathlib import Path

from client import Client, b64
from group import Group
from grpc_client import GrpcClient
from harness import DATA, SETTINGS, WINDOW_UPDATE, Http2, Threads, eventually, finish, frame
from harness import free_port, grpc_message, ok, theirs, wait_for

KEYS = {"key": b64("k"), "range_end": b64("l")}
OBJECT_BYTES = 3000


class Daemon(GrpcClient):
    def __init__(self, address, pid, group=None, directory=None):
        super().__init__(*address)
        self.group, self.pid, self.directory = group, pid, directory
        self.helpers = self.children()

    def send(self, call, **fields):
        return self.method(call).future(self.messages[call.split("/")[-1] + "Request"](**fields))

    def fill(self, keys, size=64):
        one = {"request_put": {"value": os.urandom(size)}}
        request = self.messages["TxnRequest"](success=[one] * 100)
        puts = [op.request_put for op in request.success]
        for first in range(0, len(keys), 100):
            for put, key in zip(puts, keys[first:first + 100]):
                put.key = key
            self.method("KV/Txn")(request)

    def instructions(self, work):
        """Callgrind dumps and resets its counters before each Alarm request."""
        self.call("maintenance/alarm")
        work()
        self.call("maintenance/alarm")
        dump = max(Path(self.directory).glob(f"{self.pid}.*"),
                   key=lambda path: int(path.suffix[1:]))
        return int(re.search(r"totals: (\d+)", dump.read_text())[1])

    def put_cost(self):
        return self.instructions(lambda: [self.put(f"k{n * 20:07}x", "x" * 64)
                                          for n in range(500)]) // 500

    def cpu_ms(self):
        return int(Path(f"/proc/{self.pid}/schedstat").read_text().split()[0]) / 1e6

    def children(self):
        return set(Path(f"/proc/{self.pid}/task/{self.pid}/children").read_text().split())

    def settle(self):
        """Waits for the children that write a snapshot or a response."""
        wait_for(lambda: self.children() <= self.helpers)

    def total_cpu_ms(self, work):
        """The CPU time of all threads and child processes, in user space and in the kernel."""
        def used():
            self.settle()
            fields = Path(f"/proc/{self.pid}/stat").read_text().split()
            return sum(map(int, fields[13:17])) * 1000 // os.sysconf("SC_CLK_TCK")

        before = used()
        work()
        return used() - before

    def memory_mib(self):
        """Anonymous memory, with child processes.  Pages that they share count once."""
        kib = 0
        for pid in self.pid, *self.children():
            with contextlib.suppress(OSError, TypeError):
                rollup = Path(f"/proc/{pid}/smaps_rollup").read_text()
                kib += int(re.search(r"Pss_Anon: *(\d+)", rollup)[1])
        return kib / 1024

    def read_pages(self, count, limit, in_txn=False):
        """Lists names(0, count) at one revision, as Kubernetes does.  Decodes no response."""
        revision = self.send("KV/Range", key=b"a").result().header.revision
        name = "Txn" if in_txn else "Range"
        call = self.channel.unary_unary(f"/etcdserverpb.KV/{name}")
        for first in range(0, count, limit):
            fields = {"key": b"k%07d" % first, "range_end": b"l", "limit": limit,
                      "revision": revision}
            fields = {"success": [{"request_range": fields}]} if in_txn else fields
            response = call(self.messages[f"{name}Request"](**fields).SerializeToString())
            assert len(response) > min(limit, count - first) * OBJECT_BYTES

    def peak_of_lists(self, clients, keys=10000):
        """The most memory while that many slow clients each read the first keys."""
        request = self.messages["RangeRequest"](key=b"k", range_end=b"l", limit=keys)
        window = 1 << 30
        connections = [Http2(self.address) for _ in range(clients)]
        for c in connections:
            c.sendall(frame(SETTINGS, 0, 0, struct.pack(">HI", 4, window))
                      + frame(WINDOW_UPDATE, 0, 0, struct.pack(">I", window))
                      + c.call("KV/Range", request.SerializeToString()))
        peak = 0
        for _ in range(10):
            for c in connections:
                left = keys // 10 * OBJECT_BYTES
                while left:
                    data = c.recv(left)
                    assert data
                    left -= len(data)
            peak = max(peak, self.memory_mib())
        for c in connections:
            c.close()
        return peak

    def stall(self, work):
        """The most CPU time that the daemon uses between two responses to another client."""
        longest, before = 0, self.cpu_ms()
        with Threads() as pool:
            result = pool.submit(work)
            while not longest or not result.done():
                time.sleep(0.002)
                self.group[1].call("lease/keepalive", ID=1)
                now = self.cpu_ms()
                longest, before = max(longest, now - before), now
            result.result()
        return longest


@contextlib.contextmanager
def daemon(counted=False):
    with tempfile.TemporaryDirectory() as directory:
        tool = ("valgrind --tool=callgrind --dump-before=serve_alarm "
                f"--callgrind-out-file={directory}/%p ")
        with Group((tool if counted else "") + sys.argv[1], 1) as group:
            group.start(1, "--memory 1G")
            assert group.stores_format(4)
            client = Daemon(group[1].address, group.pids[1], group, directory)
            with contextlib.closing(client):
                yield client


def names(first, end):
    return [b"k%07d" % n for n in range(first, end)]


def idle_clients():
    def add_watches(first, end):
        for n in range(first, end):
            stream.say(create_request={"key": b64(f"k{n:07}"),
                                       "range_end": b64(f"k{n:07}a" * (n % 2))})
        assert all(stream.next()["result"]["created"] for _ in range(first, end))

    with daemon(counted=True) as d:
        d.put_cost()
        alone = d.put_cost()
        stream = d.watch(600, key=b64("first"))
        stream.next()
        few = d.instructions(lambda: add_watches(0, 1000))
        many = d.instructions(lambda: add_watches(1000, 10000))
        ok(many < 2 * 9 * few,
           f"creating a watch: {few // 1000} instructions up to 1,000, {many // 9000} to 10,000")
        d.put("a", "")
        cost = d.put_cost()
        ok(cost < 1.5 * alone,
           f"a put: {alone} instructions alone, {cost} beside 10,000 idle watches")
        stream.close()
        d.fill([b"L/%x" % n for n in range(20000)])
        d.delete("L/", range_end=b64("L0"))
        leases = (int(d.call("lease/grant", TTL=9000)["ID"]) for _ in range(1001))
        waiters = [d.send("Lock/Lock", name=b"L", lease=lease) for lease in leases]
        assert eventually(lambda: d.call("kv/range", key=b64("L/"), range_end=b64("L0"),
                                         limit=1)["count"] == "1001")
        cost = d.put_cost()
        ok(cost < 1.5 * alone,
           f"a put: {cost} beside 1,000 waiters and 20,000 deleted keys of their lock")
        cost = d.instructions(lambda: [d.send("Lock/Unlock", key=w.result().key).result()
                                       for w in waiters[:50]]) // 50
        ok(cost < 4 * alone, f"handing that lock over: {cost}")


def paging():
    def read_pages():
        key, left = b"k", count
        while left:
            page = d.send("KV/Range", key=key, range_end=b"l", limit=100,
                          revision=revision).result()
            assert page.count == left
            key, left = page.kvs[-1].key + b"\0", left - len(page.kvs)

    costs = []
    with daemon(counted=True) as d:
        for count in (2000, 20000):
            d.fill(names(0, count))
            revision = 0
            current = d.instructions(read_pages) // count
            revision = int(d.call("kv/deleterange", **KEYS)["header"]["revision"]) - 1
            costs.append((current, d.instructions(read_pages) // count))
    for name, few, many in zip(("current", "deleted"), *costs):
        ok(many < 1.2 * few,
           f"paging {name} keys: {few} instructions a key for 2,000, {many} for 20,000")


def transactions():
    def cost(count):
        def ops(key):
            return [{"request_delete_range": {"key": key + b"a", "range_end": key + b"b"}},
                    {"request_put": {"key": key}}]

        keys = names(0, count // 2)
        nested = [{"request_txn": {"success": sum(map(ops, keys[i::16]), [])}} for i in range(16)]
        return d.instructions(lambda: d.send("KV/Txn", success=nested).result()) // count

    with daemon(counted=True) as d:
        few, many = cost(128), cost(2048)
    ok(many < 1.5 * few,
       f"nested puts and deletes: {few} instructions each for 128, {many} for 2,048")


def leases():
    def all_expired():
        counts.add(len(d.send("Lease/LeaseLeases").result().leases))
        return 1 in counts

    def renew():
        connection = http.client.HTTPConnection(*d.address)
        connection.request("POST", "/v3/lease/keepalive", json.dumps({"ID": 2**62}) * 10000)
        return connection

    with daemon() as d:
        d.call("lease/grant", ID=2**62, TTL=9000)
        d.group.command("cut 1")
        connections = [renew() for _ in range(20)]
        time.sleep(1)
        d.group.command("heal 1")
        ok(all(c.getresponse().read().count(b'"TTL"') == 10000 for c in connections),
           "200,000 renewals that have piled up without a leader succeed")
        # The lease clock stops after each change of leader, so these expire together.
        for _ in range(50):
            d.group.command("cut 1")
            grants = [d.send("Lease/LeaseGrant", TTL=2) for _ in range(200)]
            d.group.command("heal 1")
            assert all(grant.result().ID for grant in grants)
        counts = set()
        assert eventually(all_expired)
        ok(max(counts) > 5000 and len(counts) < 25,
           f"{max(counts) - 1} leases expire within {len(counts)} polls")


def million_keys():
    def by_json(path, **fields):
        connection = http.client.HTTPConnection(*d.address)
        connection.request("POST", "/v3/" + path, json.dumps(fields))
        response = connection.getresponse()
        assert response.status == 200
        while response.read(1 << 20):
            pass

    def catch_up():
        watch = d.watch(key=b64("k0999999"), start_revision=1)
        assert "kv" in watch.events(1)[0]
        watch.close()

    with daemon() as d:
        d.fill(names(0, 1000000))
        raw_range = d.channel.unary_unary("/etcdserverpb.KV/Range")
        for name, limit_ms, work in (
                ("the first count", 500, lambda: d.call("kv/range", count_only=True, **KEYS)),
                ("a page of 500", 50, lambda: d.call("kv/range", limit=500, **KEYS)),
                ("the last key", 50,
                 lambda: d.call("kv/range", limit=1, sort_order="DESCEND", **KEYS)),
                ("sorting by revision", 200,
                 lambda: d.call("kv/range", limit=500, sort_target="MOD", **KEYS)),
                ("all keys by gRPC", 200,
                 lambda: raw_range(d.message("KV/Range", KEYS).SerializeToString())),
                ("all keys by JSON", 200, lambda: by_json("kv/range", **KEYS)),
                ("HashKV", 200, lambda: d.call("hashkv")),
                ("a watch from the first revision", 200, catch_up),
                ("deleting all", 1000, lambda: d.call("kv/deleterange", **KEYS)),
                ("compacting", 500,
                 lambda: d.call("kv/compaction", revision=d.put("a", "")["header"]["revision"]))):
            stall = d.stall(work)
            ok(stall < limit_ms, f"a million keys: {name} delays a renewal by {stall:.0f} ms")


def lists():
    with daemon() as d:
        d.fill(names(0, 30000), OBJECT_BYTES)
        d.settle()
        before = d.memory_mib()
        added = d.peak_of_lists(6) - before
        ok(before > 80 and added <= 16, f"six concurrent lists of 30 MB add {added:.0f} MiB")
        added = max(d.peak_of_lists(1, 30000) - before, 0)
        ok(added <= 16, f"a list of 30,000 keys at once adds {added:.0f} MiB")
        streamed, whole = (d.total_cpu_ms(lambda: [d.read_pages(30000, 10000, in_txn)
                                                   for _ in range(3)]) for in_txn in (False, True))
        ok(streamed <= whole / 2, f"270 MB in pages of 10,000 keys take {streamed} ms of CPU time, "
           f"and {whole} ms in transactions, which are not streamed")


@contextlib.contextmanager
def etcd():
    address = "127.0.0.1", free_port()
    with tempfile.TemporaryDirectory() as directory, subprocess.Popen(
            [*theirs(os.environ["ETCD"], address[1], directory), "--unsafe-no-fsync"],
            stderr=subprocess.DEVNULL) as server:
        try:
            with contextlib.closing(Daemon(address, server.pid)) as client:
                wait_for(lambda: client.request("/v3/kv/range", {"key": b64("a")})[0] == 200)
                yield client
        finally:
            server.kill()


def kubernetes_costs(d, count):
    def update():
        for key in names(0, 5000):
            d.send("KV/Put", key=key, value=bytes(OBJECT_BYTES)).result()

    return {
        "CPU ms: write all keys": d.total_cpu_ms(lambda: d.fill(names(0, count), OBJECT_BYTES)),
        "MiB: afterwards": (before := d.memory_mib()),
        "MiB: added by six lists of 30 MB": max(d.peak_of_lists(6) - before, 0),
        "CPU ms: list in pages of 10,000": d.total_cpu_ms(lambda: d.read_pages(count, 10000)),
        "CPU ms: list in pages of 500": d.total_cpu_ms(lambda: d.read_pages(count, 500)),
        "CPU ms: list at once": d.total_cpu_ms(lambda: d.read_pages(count, count)),
        "CPU ms: 5,000 single puts": d.total_cpu_ms(update),
    }


def beside_etcd():
    columns = {}
    for count in 15000, 150000:
        for name, server in ("raft-etcd", daemon), ("etcd", etcd):
            with server() as d:
                columns[f"{name} {count}"] = kubernetes_costs(d, count)
    print("#" + " " * 35, *(f"{name:>17}" for name in columns))
    for row in next(iter(columns.values())):
        print(f"# {row:34}", *(f"{column[row]:17,.0f}" for column in columns.values()))


def watched_bursts(d, size, watches=1000, bursts=30):
    """Returns the server's CPU time, and the mean time until a burst's puts are answered, in ms."""
    def work():
        for _ in range(bursts):
            began = time.monotonic()
            for put in [d.send("KV/Put", key=b"w", value=bytes(64)) for _ in range(size)]:
                put.result()
            waits.append(time.monotonic() - began)
            last, seen, tail = b"last%d" % len(waits), 0, b""
            d.send("KV/Put", key=b"w", value=last).result()
            while seen < watches:
                head = incoming.read(9)
                payload = incoming.read(int.from_bytes(head[:3], "big"))
                if head[3] == DATA:
                    data = tail + payload
                    seen, tail = seen + data.count(last), data[1 - len(last):]

    waits, window = [], 1 << 30
    request = d.messages["WatchRequest"](create_request={"key": b"w"}).SerializeToString()
    with Http2(d.address) as watcher, watcher.makefile("rb", 1 << 20) as incoming:
        watcher.sendall(frame(SETTINGS, 0, 0, struct.pack(">HI", 4, window))
                        + frame(WINDOW_UPDATE, 0, 0, struct.pack(">I", window))
                        + watcher.begin("Watch/Watch")
                        + frame(DATA, 0, 1, grpc_message(request)) * watches)
        wait_for(lambda: f"mvcc_watcher_total {watches}\n"
                 in Client(*d.address).request("/metrics", method="GET")[1])
        return d.total_cpu_ms(work), 1000 * sum(waits) / len(waits)


def many_watches():
    for size in 10, 100:
        for name, server in ("raft-etcd", daemon), ("etcd", etcd):
            with server() as d:
                cpu, wait = watched_bursts(d, size)
            print(f"# bursts of {size}, {name}: {cpu} ms of CPU time, {wait:.1f} ms for a burst")


if "beside_etcd" in sys.argv[2:]:
    beside_etcd()
if "many_watches" in sys.argv[2:]:
    many_watches()
for case in (idle_clients, paging, transactions, leases, million_keys, lists):
    if case.__name__ in sys.argv[2:] or not sys.argv[2:]:
        case()
finish()

#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""same.py - the same requests to Debian's etcd and to raft-etcd, by JSON, by gRPC and by etcdctl: the answers
are the same but for ids.  This is the specification of the API.  Whoever finds a difference adds a line.

    same.py OURS [ETCD]     commands; without ETCD its answers are taken from same.json
    same.py --record ETCD   writes same.json

TAP on stdout.  Both servers run on loopback, on ports that are free.
"""

import json
import sys
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import grpc

from client import Client, Json, b64, delete, get, put
from etcdctl import answers as etcdctl_answers
from grpc_client import GrpcClient, plain
from harness import ours, running, theirs

RECORD = Path(__file__).with_suffix(".json")
# What differs between any two clusters.
MASKED = {"cluster_id", "member_id", "raft_term", "leader", "raftIndex", "raftTerm", "raftAppliedIndex", "dbSize",
          "dbSizeInUse", "ID", "peerURLs", "clientURLs", "name", "version", "etcdserver", "etcdcluster", "hash"}
FIRST, LAST = b64("\0"), b64("\0")

A = b64("a")


def when(key: str, target: str, result: str = "EQUAL", **value: Any) -> Json:
    """A comparison."""
    return {"key": b64(key), "target": target, "result": result, **value}


Request = tuple[str, Any]

# In this order: each finds what those before it left.
REQUESTS: list[Request] = [
    ("kv/range", {"key": A}),
    ("kv/put", {"key": A, "value": b64("1")}),
    ("kv/put", {"key": A, "value": b64("2"), "prev_kv": True}),
    ("kv/put", {"key": b64("b"), "value": ""}),
    ("kv/put", {"key": b64("c"), "value": b64("\0\xff\n")}),
    ("kv/put", {"key": A, "ignore_value": True}),
    ("kv/put", {"key": A, "value": b64("x"), "ignore_value": True}),
    ("kv/put", {"key": b64("none"), "ignore_value": True}),
    ("kv/put", {"key": b64("none"), "ignore_value": True, "lease": 999}),
    ("kv/put", {"key": b64("none"), "ignore_lease": True}),
    ("kv/put", {"key": A, "lease": "5", "ignore_lease": True}),
    ("kv/put", {"key": A, "lease": "5"}),
    ("kv/put", {"value": A}),
    ("kv/put", {}),
    ("kv/range", {}),
    ("kv/range", {"key": A, "range_end": b64("z")}),
    ("kv/range", {"key": FIRST, "range_end": LAST}),
    ("kv/range", {"key": b64("b"), "range_end": LAST}),
    ("kv/range", {"key": b64("b"), "range_end": A}),
    ("kv/range", {"key": FIRST, "range_end": LAST, "limit": 2}),
    ("kv/range", {"key": FIRST, "range_end": LAST, "limit": "2", "serializable": True}),
    ("kv/range", {"key": FIRST, "range_end": LAST, "limit": 3}),
    ("kv/range", {"key": FIRST, "range_end": LAST, "count_only": True}),
    ("kv/range", {"key": FIRST, "range_end": LAST, "count_only": True, "limit": 1}),
    ("kv/range", {"key": FIRST, "range_end": LAST, "keys_only": True}),
    *[("kv/range", {"key": FIRST, "range_end": LAST, "sort_target": target, "sort_order": order, "limit": 2})
      for target in ("KEY", "VERSION", "CREATE", "MOD", "VALUE") for order in ("ASCEND", "DESCEND")],
    ("kv/range", {"key": FIRST, "range_end": LAST, "sort_target": "MOD"}),
    ("kv/range", {"key": FIRST, "range_end": LAST, "sort_order": 2}),
    ("kv/range", {"key": FIRST, "range_end": LAST, "min_mod_revision": 5}),
    ("kv/range", {"key": FIRST, "range_end": LAST, "max_mod_revision": 5, "limit": 1}),
    ("kv/range", {"key": FIRST, "range_end": LAST, "min_create_revision": 3, "max_create_revision": 4}),
    ("kv/range", {"key": A, "revision": 2}),
    ("kv/range", {"key": A, "revision": 3}),
    ("kv/range", {"key": A, "revision": 1}),
    ("kv/range", {"key": A, "revision": 99}),
    ("kv/deleterange", {"key": b64("b"), "prev_kv": True}),
    ("kv/deleterange", {"key": b64("b"), "prev_kv": True}),
    ("kv/deleterange", {}),
    ("kv/range", {"key": b64("b")}),
    ("kv/range", {"key": b64("b"), "revision": 4}),
    ("kv/put", {"key": b64("b"), "value": b64("again")}),
    ("kv/range", {"key": b64("b")}),
    # Transactions.
    ("kv/txn", {}),
    ("kv/txn", {"compare": [when("a", "VALUE", value=b64("2"))], "success": [put("a", "3"), get("a")],
                "failure": [get("b")]}),
    ("kv/txn", {"compare": [when("a", "VALUE", value=b64("2"))], "success": [put("a", "4")], "failure": [get("b")]}),
    ("kv/txn", {"compare": [when("a", "VALUE", value=b64("2"))], "success": [put("a", "4")]}),
    ("kv/txn", {"compare": [when("new", "CREATE", create_revision=0)], "success": [put("new", "1")]}),
    ("kv/txn", {"compare": [when("new", "CREATE", create_revision="0")], "success": [put("new", "1")]}),
    ("kv/txn", {"compare": [when("new", "VERSION", "GREATER", version=0)], "success": [delete("new", prev_kv=True)]}),
    ("kv/txn", {"compare": [when("new", "MOD", "LESS", mod_revision=5)], "success": [delete("new")]}),
    ("kv/txn", {"compare": [when("none", "VALUE", "NOT_EQUAL", value=b64("2"))], "success": [get("a")]}),
    ("kv/txn", {"compare": [when("a", "LEASE", lease=0)], "success": [get("a", keys_only=True)]}),
    ("kv/txn", {"compare": [when("a", "MOD", "GREATER", mod_revision=0, range_end=b64("c"))], "success": [get("a")]}),
    ("kv/txn", {"compare": [when("a", "VALUE", range_end=b64("c"), value=b64("3"))], "success": [get("a")]}),
    ("kv/txn", {"compare": [when("a", "VERSION")], "success": [get("a")], "failure": [delete("none")]}),
    ("kv/txn", {"success": [put("t1", "1"), delete("b"), get("b"), get("t", range_end=b64("u")), put("t2", "2")]}),
    ("kv/txn", {"success": [put("t1", "1"), put("t1", "2")]}),
    ("kv/txn", {"success": [put("t1", "1"), delete("t", range_end=b64("u"))]}),
    ("kv/txn", {"success": [delete("t1"), delete("t", range_end=b64("u"))]}),
    ("kv/txn", {"success": [{}]}),
    ("kv/txn", {"success": [put("", "1")]}),
    ("kv/txn", {"compare": [{"target": "MOD"}]}),
    ("kv/txn", {"success": [get("a", revision=99), put("a", "no")]}),
    ("kv/txn", {"success": [put("a", "no"), put("b", "no", lease=5)]}),
    ("kv/txn", {"success": [get("a")] * 129}),
    ("kv/txn", {"success": [{"request_txn": {"compare": [when("a", "VERSION", version=0)], "success": [put("n", "1")],
                                             "failure": [put("n", "2"), get("n")]}}, put("m", "1")]}),
    ("kv/txn", {"success": [{"request_txn": {"success": [put("n", "1")]}}, put("n", "2")]}),
    ("kv/txn", {"success": [{"request_txn": {"success": [put("a", "9")]}},
                            {"request_txn": {"compare": [when("a", "VALUE", value=b64("9"))],
                                             "success": [put("o", "after")], "failure": [put("o", "before")]}}]}),
    ("kv/range", {"key": FIRST, "range_end": LAST}),
    # Leases.
    ("lease/grant", {"TTL": 1000, "ID": "9007199254740993"}),
    ("lease/grant", {"TTL": 1000, "ID": "9007199254740993"}),
    ("lease/grant", {"TTL": 1, "ID": 17}),
    ("lease/grant", {"TTL": "9000000001"}),
    ("lease/grant", {"TTL": 100}),
    ("kv/put", {"key": b64("l2"), "value": b64("1"), "lease": "9007199254740993"}),
    ("kv/put", {"key": b64("l1"), "value": b64("1"), "lease": 9007199254740993}),
    ("kv/put", {"key": b64("l3"), "value": b64("1"), "lease": 9007199254740993}),
    ("kv/put", {"key": b64("l3"), "value": b64("2")}),
    ("kv/put", {"key": b64("l1"), "value": b64("2"), "ignore_lease": True}),
    ("kv/txn", {"compare": [when("l1", "LEASE", lease="9007199254740993")], "success": [get("l1")]}),
    ("lease/timetolive", {"ID": "1", "keys": True}),
    ("lease/keepalive", {"ID": "9007199254740993"}),
    ("lease/keepalive", {"ID": "1"}),
    ("lease/revoke", {"ID": "9007199254740993"}),
    ("lease/revoke", {"ID": 17}),
    ("lease/leases", {}),
    ("kv/lease/revoke", {"ID": "9007199254740993"}),
    ("kv/range", {"key": b64("l"), "range_end": b64("m")}),
    # Compaction.
    ("kv/compaction", {"revision": 99}),
    ("kv/compaction", {"revision": 9, "physical": True}),
    ("kv/compaction", {"revision": 9}),
    ("kv/range", {"key": A, "revision": 8}),
    ("kv/range", {"key": A, "revision": 9}),
    ("kv/txn", {"success": [get("a", revision=8), put("a", "no")]}),
    ("kv/deleterange", {"key": A, "range_end": b64("c")}),
    # Locks and elections that the server makes.
    ("lease/grant", {"TTL": 1000, "ID": 255}),
    ("lease/grant", {"TTL": 1000, "ID": 256}),
    ("lock/lock", {"name": b64("lock"), "lease": 255}),
    ("lock/lock", {"name": b64("lock"), "lease": 255}),
    ("lock/lock", {"name": b64("lock"), "lease": 77}),
    ("kv/range", {"key": b64("lock"), "range_end": b64("lockz")}),
    ("lock/unlock", {"key": b64("lock/ff")}),
    ("lock/unlock", {"key": b64("lock/ff")}),
    ("lock/unlock", {}),
    ("election/leader", {"name": b64("e")}),
    ("election/campaign", {"name": b64("e"), "lease": 255, "value": b64("1")}),
    ("election/campaign", {"name": b64("e"), "lease": 255, "value": b64("1")}),
    ("election/leader", {"name": b64("e")}),
    ("election/proclaim", {"leader": {"name": b64("e"), "key": b64("e/ff"), "rev": 25, "lease": 255}, "value": A}),
    ("election/proclaim", {"leader": {"name": b64("e"), "key": b64("e/ff"), "rev": 1, "lease": 255}, "value": A}),
    ("election/resign", {"leader": {"name": b64("e"), "key": b64("e/ff"), "rev": 1, "lease": 255}}),
    ("election/leader", {"name": b64("e")}),
    ("lease/revoke", {"ID": 255}),
    ("lease/revoke", {"ID": 256}),
    # The cluster.
    ("cluster/member/list", {}),
    ("maintenance/status", {}),
    ("maintenance/alarm", {}),
    ("auth/authenticate", {"name": "root", "password": "secret"}),
    # What nobody has.
    ("kv/none", {}),
    ("unknown", {}),
    ("kv/range", {"key": A, "unknown": {"deep": [1, None, "x"]}}),
]

# Watches of all that was written, by their first message and so many events.
WATCHES: list[tuple[Json, int]] = [
    ({"key": FIRST, "range_end": LAST, "start_revision": 9}, 12),
    ({"key": A, "start_revision": "9", "prev_kv": True}, 2),
    ({"key": FIRST, "range_end": LAST, "start_revision": 9, "filters": ["NOPUT"]}, 3),
    ({"key": FIRST, "range_end": LAST, "start_revision": 9, "filters": [1]}, 5),
    ({"key": A, "start_revision": 8}, 1),
    ({"key": b64("b"), "range_end": A}, 0),
]


def masked(value: Any) -> Any:
    """An answer without what differs between any two clusters; that it is there counts."""
    if isinstance(value, dict):
        return {name: "*" if name in MASKED else masked(inner) for name, inner in sorted(value.items())}
    return [masked(inner) for inner in value] if isinstance(value, (list, tuple)) else value


def answers(client: Client) -> Iterator[tuple[str, Any]]:
    """What a server says to everything above, each with the name of its test."""
    for path, body in REQUESTS:
        yield f"{path} {json.dumps(body)[:90]}", masked(client.request("/v3/" + path, body))
    for create, count in WATCHES:
        watch = client.watch(**create)
        yield f"watch {json.dumps(create)}", masked([watch.next(), watch.events(count)])
        watch.close()
    watch = client.watch(key=b64("w"))
    first = watch.next()
    client.put("w", "1")
    client.delete("w")
    yield "watch from now on", masked([first, watch.events(2)])
    watch.close()
    client.call("lease/grant", TTL=2, ID=3)
    watch = client.watch(key=b64("lease"))
    first = watch.next()
    client.put("lease", "1", lease=3)
    yield "a lease ends", masked([first, watch.events(2)])
    watch.close()
    for path in ("/version", "/health", "/none", "/v3/none", "/v3/kv/range"):
        yield f"GET {path}", masked(client.request(path, method="GET"))


def grpc_answers(port: int) -> Iterator[tuple[str, Any]]:
    """The same by gRPC, for what it has, too, and what only gRPC has."""
    client = GrpcClient("127.0.0.1", port)
    for name, answer in answers(client):
        if answer != [0, None]:
            yield f"gRPC {name}", answer
    for revision in (0, 99, 5):
        yield f"gRPC hash of revision {revision}", masked(client.request("hashkv", {"revision": revision}))
    yield "gRPC several watches in a stream", masked(list(watches(client)))
    yield "gRPC locks that wait", masked(list(locks(client)))
    yield "gRPC a call that nobody has", client.request("none")
    client.close()
    client = GrpcClient("127.0.0.1", port, compression=grpc.Compression.Gzip)
    yield "gRPC compressed", client.request("kv/range", {"key": b64("x" * 1000)})
    client.close()
    client = GrpcClient("127.0.0.1", port)
    for size in (1572800, 1572900):
        yield f"gRPC put of {size} bytes", masked(client.request("kv/put", {"key": A, "value": b64("x" * size)}))
    yield "gRPC hash of the store", masked(client.request("maintenance/hash"))
    client.close()


def locks(client: GrpcClient) -> Iterator[Json]:
    """Three want a lock, and one of them leaves; somebody hears who is elected."""
    def enter(lease: int) -> Any:
        """Its key is there when this returns."""
        client.call("lease/grant", TTL=1000, ID=lease)
        waiting = client.method("Lock/Lock").future(client.message("Lock/Lock", {"name": b64("lock"), "lease": lease}))
        while client.get(f"lock/{lease:x}") is None:
            time.sleep(0.01)
        return waiting

    first, second, third = enter(1), enter(2), enter(3)
    yield plain(first.result())
    second.cancel()
    while client.get("lock/2") is not None:
        time.sleep(0.01)
    yield {"third waits": not third.done()}
    client.call("lock/unlock", key=b64("lock/1"))
    yield plain(third.result())
    name = client.message("Election/Leader", {"name": b64("f")})
    leaders = client.method("Election/Observe/Leader", True)(iter([name]))
    won = client.call("election/campaign", name=b64("f"), lease=1, value=b64("1"))
    yield plain(next(leaders))
    client.call("election/proclaim", leader=won["leader"], value=b64("2"))
    yield plain(next(leaders))
    leaders.cancel()


def watches(client: GrpcClient) -> Iterator[Json]:
    """What a stream of several watches tells."""
    stream = client.watch(key=b64("s1"), watch_id=7)
    yield stream.next()
    for create in ({"key": b64("s1"), "watch_id": 7}, {"key": b64("s2"), "prev_kv": True}, {"key": b64("s3")}):
        stream.say(create_request=create)
        yield stream.next()
    client.put("s3", "1")
    yield stream.next()
    client.put("s2", "1")
    yield stream.next()
    stream.say(cancel_request={"watch_id": 7})
    yield stream.next()
    stream.say(cancel_request={"watch_id": 99})
    client.put("s1", "nobody hears it")
    client.put("s2", "2")
    yield stream.next()
    stream.say(create_request={"key": b64("s4")})
    yield stream.next()
    stream.say(progress_request={})
    yield stream.next()
    # Who has nothing more to ask still hears.
    stream.requests.put(None)
    client.put("s4", "1")
    yield stream.next()
    stream.close()


# Each on a server of its own.
WAYS: list[Callable[[int], Iterator[tuple[str, Any]]]] = [
    lambda port: answers(Client("127.0.0.1", port)), grpc_answers, etcdctl_answers]


def ask(program: str, command: Callable[[str, int, str], list[str]]) -> dict[str, Any]:
    """All answers of a server."""
    found: dict[str, Any] = {}
    for way in WAYS:
        with running(program, command) as port:
            found |= {f"{number} {name}": answer for number, (name, answer) in enumerate(way(port), 1)}
    return found


def main() -> int:
    """See above."""
    if sys.argv[1] == "--record":
        RECORD.write_text(json.dumps(ask(sys.argv[2], theirs), indent=0, sort_keys=True) + "\n", encoding="utf-8")
        return 0
    expected = ask(sys.argv[2], theirs) if len(sys.argv) > 2 else json.loads(RECORD.read_text(encoding="utf-8"))
    expected = json.loads(json.dumps(expected))
    found = json.loads(json.dumps(ask(sys.argv[1], ours)))
    bad = 0
    for name, answer in expected.items():
        same = found.get(name) == answer
        print("ok -" if same else "not ok -", name)
        if not same:
            bad = 1
            print(f"# etcd: {json.dumps(answer)}\n# ours: {json.dumps(found.get(name))}")
    return bad


if __name__ == "__main__":
    sys.exit(main())

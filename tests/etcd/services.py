#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""services.py RAFT-ETCD-SOLO [CASE...] - locks, watches, leases and the quota with three daemons,
partitions and restarts.  TAP on stdout."""

import http.client
import json
import select
import sys
import time

from client import b64, delete, get, put
from group import Group
from grpc_client import GrpcClient
from harness import eventually, finish, ok

SERVING, NOT_SERVING = b"\x08\x01", b"\x08\x02"


def revision(response):
    return int(response["header"]["revision"])


def version(client, key):
    return int(client.call("kv/range", key=b64(key)).get("kvs", [{}])[0].get("version", 0))


def begin(client, path, **fields):
    """Sends a request, and returns when the daemon has read it."""
    connection = http.client.HTTPConnection(*client.address, timeout=120)
    connection.request("POST", "/v3/" + path, json.dumps(fields))
    settle(client)
    return connection


def settle(client):
    for _ in range(2):
        client.request("/version", method="GET")


def owner(client, name):
    return int(client.call("election/leader", name=b64(name))["kv"]["lease"])


def locks(g):
    for lease in (1, 2, 3):
        g[1].call("lease/grant", ID=lease, TTL=9000)
    for path, name in (("lock/lock", "L"), ("election/campaign", "E")):
        g[1].call(path, name=b64(name), lease=1)
        first = begin(g[2], path, name=b64(name), lease=2)
        assert eventually(lambda: version(g[2], f"{name}/2"))
        other = begin(g[1], path, name=b64(name), lease=3)
        g.command("cut 2")
        first.close()
        settle(g[2])
        retry = begin(g[1], path, name=b64(name), lease=2)
        g[1].delete(f"{name}/1")
        assert retry.getresponse().status == 200
        g.command("heal 2")
        g[2].put("after the late delete", "")
        ok(owner(g[1], name) == 2,
           f"{path}: a waiter that has moved to another node keeps the lock")
        other.close()
        ok(eventually(lambda: not version(g[1], f"{name}/3")),
           f"{path}: the key of a waiter that leaves is deleted")

    g[1].call("lock/lock", name=b64("M"), lease=1)
    retry = begin(g[1], "lock/lock", name=b64("M"), lease=2)
    late = begin(g[2], "lock/lock", name=b64("M"), lease=2)
    assert eventually(lambda: version(g[2], "M/2") == 2)
    g.command("cut 2")
    late.close()
    settle(g[2])
    g[1].delete("M/1")
    assert retry.getresponse().status == 200
    g.command("heal 2")
    g[2].put("after the late delete", "")
    ok(version(g[1], "M/2"), "it also keeps the lock if its first attempt is applied last")

    g.command("full 2")
    for lease in (2, 3):
        begin(g[2], "lock/lock", name=b64("M"), lease=lease).close()
    settle(g[2])
    g.command("heal 2")
    for _ in range(2):
        g[2].put("after the late writes", "")
    ok(version(g[1], "M/2") and not version(g[1], "M/3"),
       "an abandoned attempt deletes its key, but not an owner's")
    waiter = begin(g[3], "lock/lock", name=b64("M"), lease=3)
    assert eventually(lambda: version(g[3], "M/3"))
    g[1].call("lease/revoke", ID=3)
    ok(b"session is expired" in waiter.getresponse().read(),
       "a waiter learns that its lease has ended")


def watches(g):
    quiet, keyless = g[2].watch(key=b64("quiet")), g[2].watch()
    busy = g[2].watch(key=b64("x"), prev_kv=True)
    assert all(watch.next()["result"]["created"] for watch in (quiet, busy, keyless))
    with g.paused(2):
        revisions = [revision(g[1].put("x", str(n))) for n in range(20)]
        g[1].call("kv/compaction", revision=revisions[-1])
    g[1].put("quiet", "1")
    ok("kv" in quiet.events(1)[0], "a compaction does not cancel an idle watch")
    events = busy.events(20)
    seen = [int(e.get("kv", {}).get("mod_revision", 0)) for e in events]
    ok(seen == revisions and "prev_kv" in events[-1],
       "nor a watch whose events are applied in the same turn")
    g[1].put("\0", "")
    ok(keyless.events(1)[0]["kv"]["key"] == b64("\0"),
       "a watch without a key sees only the smallest key")


def fragments(g):
    for n in range(3):
        g[1].put(f"f{n}", "x" * 600000)
    client = GrpcClient(*g[1].address)
    stream = client.watch(key=b64("f"), range_end=b64("g"), prev_kv=True, fragment=True, watch_id=1)
    stream.say(create_request={"key": b64("f0"), "watch_id": 2})
    stream.say(create_request={"key": b64("f2"), "watch_id": 3})
    assert all(stream.next()["result"]["created"] for _ in range(3))
    g[1].delete("f", range_end=b64("g"))
    stream.say(create_request={"key": b64("g"), "watch_id": 4})
    ok("11" in "".join(stream.next()["result"]["watch_id"] for _ in range(5)),
       "no other response comes between two fragments")
    stream.close()
    client.close()


def progress(g):
    g.restart(3, "--watch-progress-notify-interval 100ms")
    client = GrpcClient(*g[3].address)
    now = revision(g[3].put("p", ""))
    stream = client.watch(key=b64("p"), start_revision=now + 50, progress_notify=True, watch_id=1)
    stream.say(progress_request={})
    stream.say(create_request={"key": b64("p"), "progress_notify": True, "watch_id": 2})
    responses = [stream.next()["result"] for _ in range(4)]
    ok([int(r["watch_id"]) for r in responses] == [1, 2, 2, 2] and revision(responses[-1]) == now,
       "progress is sent periodically, but not to a watch that starts in the future")
    stream.say(cancel_request={"watch_id": 1})
    stream.say(progress_request={})
    ok(eventually(lambda: stream.next()["result"]["watch_id"] == "-1"),
       "without that watch, a request is answered")
    stream.close()
    client.close()


def time_to_live(g):
    def left(node):
        return int(g[node].call("lease/timetolive", ID=9)["TTL"])

    g[1].call("lease/grant", ID=9, TTL=9000)
    g.command("cut 2")
    time.sleep(2.1)
    g.command("heal 2")
    g.restart(3)
    ok(all(8000 < left(node) <= 8997 for node in (2, 3)),
       "TimeToLive counts the time of a partition or a restart")
    ok(eventually(lambda: g[1].call("lease/keepalive", ID=9) and left(3) >= 8999),
       "a renewal resets it")


def large_reads(g):
    def error(*ops):
        return client.request("kv/txn", {"success": list(ops)})[1]["message"]

    keys = {"key": b64("k"), "range_end": b64("l")}
    for batch in range(20):
        g[1].call("kv/txn", success=[put(f"k{n:03}{batch:02}", "") for n in range(128)])
    client = GrpcClient(*g[2].address)
    expected = sorted(g[2].call("kv/range", **keys)["kvs"], key=lambda kv: int(kv["mod_revision"]))
    by_mod = keys | {"sort_target": "MOD"}
    begin(g[2], "kv/range", **by_mod).close()
    pending = [begin(g[2], "kv/range", **by_mod) for _ in range(3)]
    responses = [client.call("kv/range", **by_mod), *(json.load(p.getresponse()) for p in pending)]
    ok(all(r["kvs"] == expected for r in responses),
       "child processes answer expensive reads, by JSON and gRPC")
    sorts = [{"request_range": by_mod}] * 100
    ok("future revision" in error(sorts[0], get("k", revision=10**9)), "or fail them")
    ok("read them separately" in error(*sorts, put("a", "")),
       "a write that would stall all replicas is refused")
    ok("split it" in error(*[{"request_txn": {"success": sorts}}] * 8),
       "so is a read that would exhaust the memory")
    g[1].put("k", "x" * 100000)
    for extra in ([], [put("a", "")]):
        responses = client.call("kv/txn", success=[get("k")] * 60 + extra)["responses"]
        ok(responses[59]["response_range"]["kvs"][0]["value"] == b64("x" * 100000),
           f"a large response to a {'write' if extra else 'read'} of few keys")
    g[1].call("kv/deleterange", **keys)
    g[1].call("kv/compaction", revision=revision(g[1].put("x", "")))
    ok(int(g[1].call("maintenance/status")["dbSize"]) < 50000,
       "a compaction returns when its memory is free")
    before = g[1].call("maintenance/hash")["hash"]
    g[1].call("lease/grant", TTL=9000)
    hashes = {c.call("maintenance/hash")["hash"] for c in (client, *g.values())}
    ok(len(hashes) == 1 and before not in hashes,
       "Hash covers the leases, and is the same on all members")
    client.close()


def no_quorum(g):
    client = GrpcClient(*g[2].address)
    health = client.channel.unary_stream("/grpc.health.v1.Health/Watch")(b"", timeout=120)
    assert eventually(lambda: next(health) == SERVING)
    g.command("cut 2")
    stale = get("a", serializable=True)
    waiting = [begin(g[2], "cluster/member/list", linearizable=True),
               begin(g[2], "kv/txn", success=[stale], failure=[get("a")]),
               begin(g[2], "kv/txn", compare=[{"key": b64("a")}])]
    ok(g[2].request("/v3/kv/txn", {"success": [stale]})[0] == 200 and
       g[2].request("/v3/cluster/member/list")[0] == 200,
       "a transaction of serializable reads and a plain member list need no quorum")
    ok(not select.select([connection.sock for connection in waiting], [], [], 0)[0],
       "other transactions and a linearizable member list wait for one")
    ok(next(health) == NOT_SERVING, "Health.Watch reports the partition")
    g.command("heal 2")
    ok(next(health) == SERVING and all(c.getresponse().status == 200 for c in waiting),
       "all of them notice its end")
    client.close()


def alarms(g):
    alarm = {"memberID": "2", "alarm": "CORRUPT"}
    g[1].call("maintenance/alarm", action="ACTIVATE", **alarm)
    ok(g[2].call("maintenance/alarm")["alarms"] == [alarm], "an alarm is replicated")
    ok({g[3].request(f"/v3/kv/{call}", {"key": b64("a")})[1].get("code")
        for call in ("put", "range")} == {15},
       "CORRUPT stops reads and writes")
    g[3].call("maintenance/alarm", action="DEACTIVATE", **alarm)
    ok(g[1].put("a", "") and not g[1].call("maintenance/alarm"), "until it is disarmed")


def restore(g):
    before = revision(g[1].put("kept", "yes"))
    g.command("jump 1")
    ok(revision(g[1].put("a", "")) == before + 1,
       "a jump of the term alone does not bump the revision")
    for node in g:
        g.stop(node)
    g.command("restore 1")
    g.command("full 1")
    g.start(1)
    early = begin(g[1], "kv/range", key=b64("kept"), serializable=True)
    g.command("heal 1")
    after = revision(json.load(early.getresponse()))
    ok(before + 10**9 < after < 10**14,
       "after a restore, even the first read has a higher revision")
    g.start(2)
    g.start(3)
    ok(revision(g[2].put("a", "")) == after + 1 and g[3].get("kept") == "yes",
       "all replicas bump it once")
    watch = g[3].watch(key=b64("a"), start_revision=before + 5)
    ok(watch.events(1)[0]["result"]["compact_revision"] == str(after),
       "a watch from a lost revision is canceled as compacted")


def is_compacted(client, at):
    return client.request("/v3/kv/range", {"key": b64("a"), "revision": at})[0] == 400


def retention(g):
    g.restart(1, "--auto-compaction-retention 1s")
    old, new = revision(g[1].put("a", "1")), revision(g[1].put("a", "2"))
    ok(eventually(lambda: is_compacted(g[2], old)) and not is_compacted(g[2], new),
       "periodic compaction")


def quota(g):
    def put_status():
        return g[1].request("/v3/kv/put", {"key": b64("a")})[0]

    g.restart(1, "--auto-compaction-mode revision --auto-compaction-retention 2")
    leader = g[1].call("election/campaign", name=b64("Q"))["leader"]
    g[1].put("a", "")
    last = revision(g[1].put("large", "x" * 1100000))
    g.restart(3, "--memory 1M")
    assert eventually(lambda: g[1].call("maintenance/alarm")) and put_status() == 429
    assert g[1].call("maintenance/status")["errors"] == ["memberID:3 alarm:NOSPACE "]
    ok(g[1].call("maintenance/alarm") == {"alarms": [{"memberID": "3", "alarm": "NOSPACE"}]},
       "a full store has an alarm that names the smallest member")
    ok(eventually(lambda: is_compacted(g[1], last - 3)) and not is_compacted(g[1], last - 2),
       "compaction by revision")
    g[1].call("election/resign", leader=leader)
    g[1].call("kv/txn", success=[{"request_txn": {"success": [delete("a")]}}])
    ok(g[1].get("a") is None and g[1].get("Q", range_end=b64("R")) is None,
       "Resign and nested deletes still work")
    ok(g[1].request("/v3/kv/txn",
                    {"success": [{"request_txn": {"success": [put("a", "")]}}]})[0] == 429,
       "nested puts do not")
    g.stop(3)
    g.command("members 2")
    ok(eventually(lambda: put_status() == 200) and not g[1].call("maintenance/alarm"),
       "the limit of a removed member no longer counts")


with Group(sys.argv[1], 3) as group:
    for number in group:
        group.start(number)
    ok(int(group[1].call("maintenance/status")["dbSize"]) > 0,
       "the size of an empty store is not 0")
    assert group.stores_format(4)
    for case in (locks, watches, fragments, progress, time_to_live, large_reads, no_quorum, alarms,
                 restore, retention, quota):
        if case.__name__ in sys.argv[2:] or not sys.argv[2:]:
            case(group)
finish()

#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""undo_oracle.py FOLDER SEED watch|load ROUND|compare|undo COUNT - for released/undo-guest.sh.

  watch    appends each event of node 1 to FOLDER/events, until the daemon ends
  load     random clients write through all three nodes
  compare  raft-etcd history must print exactly those events
  undo     random undos must change the store as a model of those events does"""

import base64
import calendar
import collections
import contextlib
import fnmatch
import http.client
import json
import os
import pathlib
import random
import subprocess
import sys
import threading
import time

from client import Client, b64, delete, put

FOLDER, SEED = pathlib.Path(sys.argv[1]), sys.argv[2]
NODES = [Client(f"10.77.0.{node}", 2379) for node in (1, 2, 3)]
ALL = {"key": b64("\0"), "range_end": b64("\0")}
# Keys and values are Latin-1, which stands for bytes.
ODD_KEYS = ["/odd/\x1b[2J\n2027 1 x", "/odd/\0z", "/odd/\xc2\x9b", "/odd/\xff"]
# Node 3 has the released daemon, and that of 0.13 does not date its writes.
UNDATED = {"-", "node3"} if os.environ["RELEASED"] == "0.13" else {"-"}
Event = collections.namedtuple("Event", "revision kind key value lease before time")


def decoded(text):
    return base64.b64decode(text or "").decode("latin-1")


def shown(text):
    """No key or value of this test has a printable character beyond ASCII."""
    return "".join(c if " " <= c <= "~" else f"\\x{ord(c):02x}" for c in text)


def watch():
    events = NODES[0].watch(seconds=None, prev_kv=True, **ALL)
    events.next()
    (FOLDER / "watching").touch()
    with (FOLDER / "events").open("a") as out, contextlib.suppress(http.client.IncompleteRead):
        while message := events.next():
            for event in message.get("result", {}).get("events", []):
                print(json.dumps({**event, "time": time.time()}), file=out, flush=True)


def events_read():
    # The watch must have caught up.
    time.sleep(1)
    for event in map(json.loads, (FOLDER / "events").read_text().splitlines()):
        kv = event["kv"]
        kind = "create" if kv.get("version") == "1" else "update"
        yield Event(int(kv["mod_revision"]), "delete" if event.get("type") == "DELETE" else kind,
                    decoded(kv["key"]), decoded(kv.get("value")), kv.get("lease"),
                    event.get("prev_kv"), event["time"])


def random_request(dice, leases):
    def key():
        usual = f"/{dice.choice('abcd')}/{dice.randrange(15)}"
        return dice.choice(ODD_KEYS) if dice.random() < 0.05 else usual

    def value():
        return "".join(dice.choices("xyz\n\0\xff", k=dice.choice([0, 3, 40])))

    prefix = f"/{dice.choice('abcd')}"
    ops = [put(k, value()) if dice.random() < 0.7 else delete(k)
           for k in sorted({key() for _ in range(4)})]
    condition = {"key": b64(key()), "target": "VERSION", "result": "GREATER", "version": 1}
    leases.append(dice.randrange(1, 1 << 40))
    requests = [
        (45, "kv/put", put(key(), value())["request_put"]),
        (0.5, "kv/put", {"key": b64("/large"), "value": "QUFB" * 250000}),
        (15, "kv/deleterange", {"key": b64(key())}),
        (3, "kv/deleterange", {"key": b64(prefix + "/"), "range_end": b64(prefix + "0")}),
        (15, "kv/txn", {"compare": [condition], "success": ops, "failure": ops[:1]}),
        (8, "lease/grant", {"ID": leases[-1], "TTL": dice.choice([3, 3, 100000])}),
        (10, "kv/put", put(key(), value(), lease=leases[-2])["request_put"]),
        (3, "lease/revoke", {"ID": leases[-2]}),
    ]
    _, path, body = dice.choices(requests, [request[0] for request in requests])[0]
    if path != "lease/grant":
        leases.pop()
    return "/v3/" + path, body


def client(dice):
    leases = [1]
    for _ in range(30):
        path, body = random_request(dice, leases)
        with contextlib.suppress(OSError, http.client.HTTPException):
            dice.choice(NODES).request(path, body)
        time.sleep(dice.choice([0, 0, 0, 1]))


def load(round_):
    clients = [threading.Thread(target=client, args=[random.Random(f"{SEED} {round_} {n}")])
               for n in range(4)]
    for thread in clients:
        thread.start()
    for thread in clients:
        thread.join()


def raft_etcd(command, *words):
    return subprocess.run(["raft-etcd", command, FOLDER / "backups", *words], capture_output=True,
                          text=True)


def compare():
    events = list(events_read())
    result = raft_etcd("history", "--values")
    assert not result.returncode and "no backup has" not in result.stderr, result.stderr
    lines, seen = iter(result.stdout.split("\n")[:-1]), collections.Counter()
    for event in events:
        line = next(lines)
        when, revision, node, kind, key = line.split(" ", 4)
        value = next(lines)[1:] if kind in ("create", "update") else ""
        found = int(revision), "delete" if kind in ("revoke", "expire") else kind, key, value
        assert found == (event.revision, event.kind, shown(event.key), shown(event.value)), line
        late = event.time - calendar.timegm(time.strptime(when.lstrip("<"), "%Y-%m-%dT%H:%M:%SZ"))
        # A command may wait for an election after its daemon has dated it.
        assert late < 1 if when[0] == "<" else 0 <= late < 10, (line, late)
        assert (when[0] == "<") == (node in UNDATED), line
        seen.update([kind, node])
    assert next(lines, None) is None, "history has more changes than the watch"
    assert {"create", "update", "delete", "node1", "node2", "node3"} <= seen.keys(), seen
    print(f"{len(events)} changes are equal: {dict(seen)}")


def store_read():
    kvs = NODES[0].call("kv/range", **ALL).get("kvs", [])
    return {decoded(kv["key"]): (decoded(kv.get("value")), kv.get("lease")) for kv in kvs}


def model(store, undone, later, seen):
    """Returns the store after the undo of the events undone."""
    store = dict(store)
    for key in {event.key for event in undone}:
        first, *_, last = 2 * [event for event in undone if event.key == key]
        if last.lease or (first.before or {}).get("lease"):
            seen["leased"] += 1
        elif any(event.key == key for event in later):
            seen["changed later" if key in store else "deleted later"] += 1
        elif first.before:
            store[key] = decoded(first.before.get("value")), None
            seen["put back"] += 1
        else:
            seen["deleted"] += bool(store.pop(key, None))
    return store


def undo(count):
    dice, seen = random.Random(f"{SEED} {count}"), collections.Counter()
    # A restore raises the revision by at least a billion.
    events = list(events_read())
    revisions = sorted({e.revision for e in events if events[-1].revision - e.revision < 10**9})
    for _ in range(int(count)):
        start = max(len(revisions) - 1 - int(dice.expovariate(1 / 70)), 0)
        first, last = revisions[start], revisions[start:][:dice.choice([1, 5, 100])][-1]
        pattern = dice.choice(["*", "*", "/[ab]/*", "/*/1*"])
        events, before = list(events_read()), store_read()
        undone = [e for e in events
                  if first <= e.revision <= last and fnmatch.fnmatchcase(e.key, pattern)]
        after = model(before, undone, [e for e in events if e.revision > last], seen)
        words = f"{first}..{last}", pattern, "--endpoints", f"10.77.0.{dice.randint(1, 3)}:2379"
        preview = raft_etcd("undo", *words)
        assert store_read() == before, f"the preview of {words} has written"
        done = raft_etcd("undo", *words, "--write")
        assert (done.returncode == 0) == bool(undone), (words, done.stderr)
        assert preview.stdout.split("\n")[:-2] == done.stdout.split("\n")[:-2], (preview, done)
        assert store_read() == after, (words, done)
    assert seen["put back"] and seen["changed later"], seen
    print(f"{count} undos match the model: {dict(seen)}")


{"watch": watch, "load": load, "compare": compare, "undo": undo}[sys.argv[3]](*sys.argv[4:])

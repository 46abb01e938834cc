#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""differential.py RAFT-ETCD-SOLO ETCD [SEEDS [FIRST]] - seeded random requests to raft-etcd and to
etcd, by JSON and by gRPC.  All responses and all watch events must be equal.  TAP on stdout."""

import json
import random
import sys

from client import Client, b64
from grpc_client import GrpcClient
from harness import ours, running, theirs

# etcd's sort is stable only for up to twelve keys.
KEYS = ["a", "a\0", "a/", "ab", "b", "b/1", "b/2", "c", "d", "\xff"]
ALL = {"key": b64("a"), "range_end": b64("\0")}
# These differ between clusters.  "error" repeats "message", and only some builds of etcd send it.
LOCAL = {"error", "cluster_id", "member_id", "raft_term", "memberID"}


class Requests(random.Random):
    revision = 1
    # etcd lets a nested put into a full store.
    nested_puts = True

    def some(self, probability, **fields):
        return {name: value for name, value in fields.items() if self.random() < probability}

    def key(self):
        return b64(self.choice(KEYS)) if self.random() < 0.99 else ""

    def keys(self):
        return {"key": self.key(),
                **self.some(0.5, range_end=b64(self.choice([*KEYS, "\0", "\0", "z"])))}

    def value(self):
        return b64(self.choice(["", "1", "2", "\0\xff", "x" * 130]))

    def recent(self):
        return max(0, self.revision + 1 - int(self.expovariate(0.15)))

    def lease(self):
        return self.randint(1, 3)

    def range(self):
        bounds = {f"{end}_{kind}_revision": self.recent() for end in ("min", "max")
                  for kind in ("mod", "create")}
        request = {**self.keys(),
                   **self.some(0.3, limit=self.randint(-1, 3), revision=self.recent()),
                   **self.some(0.1, keys_only=True, count_only=True, serializable=True, **bounds)}
        if self.random() < 0.4:
            # With a limit but no order, etcd sorts only the first keys.
            request |= {"sort_target": self.randint(0, 4),
                        "sort_order": self.randint("limit" in request, 2)}
        return request

    def put(self):
        return {"key": self.key(), "value": self.value(),
                **self.some(0.2, lease=self.lease(), prev_kv=True),
                **self.some(0.05, ignore_value=True, ignore_lease=True)}

    def delete_range(self):
        return {**self.keys(), **self.some(0.5, prev_kv=True)}

    def compare(self):
        target, field, value = self.choice([
            ("VERSION", "version", self.randint(0, 2)),
            ("CREATE", "create_revision", self.recent()),
            ("MOD", "mod_revision", self.recent()), ("VALUE", "value", self.value()),
            ("LEASE", "lease", self.lease())])
        return {**self.keys(), "target": target, "result": self.randint(0, 3), field: value}

    def op(self, depth):
        kind = self.choices(["range", "put", "delete_range", "txn"],
                            [3, 3 * (self.nested_puts or not depth), 1, depth < 2])[0]
        return {f"request_{kind}": self.txn(depth + 1) if kind == "txn" else getattr(self, kind)()}

    def txn(self, depth=0):
        return {"compare": [self.compare() for _ in range(self.randint(0, 2))],
                **{branch: [self.op(depth) for _ in range(self.randint(0, 3))]
                   for branch in ("success", "failure")}}

    def writes(self, depth):
        """A transaction of nested writes, of which some overlap."""
        def op():
            if depth and self.random() < 0.6:
                return {"request_txn": self.writes(depth - 1)}
            if self.random() < 0.3:
                return {"request_delete_range": self.keys()}
            return {"request_put": {"key": self.key()}}

        return {branch: [op() for _ in range(self.randint(0, 2))]
                for branch in ("success", "failure")}

    def watch(self):
        return {**self.keys(), **self.some(0.4, prev_kv=True, filters=[self.randint(0, 1)])}

    def request(self):
        kinds = {"kv/range": (20, self.range), "kv/put": (25, self.put),
                 "kv/deleterange": (4, self.delete_range),
                 "kv/txn": (35, self.txn),
                 "kv/compaction": (2, lambda: {"revision": self.recent(), "physical": True}),
                 "lease/grant": (4, lambda: {"ID": self.lease(), "TTL": 9000}),
                 "lease/revoke": (1, lambda: {"ID": self.lease()}), "lease/leases": (1, dict),
                 "lease/keepalive": (1, lambda: {"ID": self.lease()}),
                 "lease/timetolive": (2, lambda: {"ID": self.lease(), "keys": True}),
                 "maintenance/alarm": (1, dict)}
        path = self.choices(list(kinds), [weight for weight, _ in kinds.values()])[0]
        return path, kinds[path][1]()


def comparable(value, name=""):
    """Drops ids and remaining times, and sorts the lists that have no order."""
    if isinstance(value, dict):
        return {key: comparable(inner, key) for key, inner in value.items()
                if key not in LOCAL and (key != "TTL" or "grantedTTL" not in value)}
    if name in ("keys", "leases"):
        return sorted(value, key=str)
    return [comparable(inner) for inner in value] if isinstance(value, (list, tuple)) else value


def equal(request, responses):
    mine, etcd = map(comparable, responses)
    assert mine == etcd, f"{json.dumps(request)}\n# ours: {mine}\n# etcd: {etcd}"
    return mine


class Pair:
    def __init__(self, seed, ports):
        self.random = Requests(seed)
        self.protocols = [[kind("127.0.0.1", port) for port in ports]
                          for kind in (Client, GrpcClient)]

    def send(self, path, body):
        clients = self.random.choice(self.protocols)
        responses = [client.request("/v3/" + path, body) for client in clients]
        if responses[1][1].get("code") == 9:
            responses[1] = (412, responses[1][1])  # Debian 13's gateway answers 400
        if path == "maintenance/alarm":
            responses[1][1].pop("header", None)  # new in etcd 3.5
        status, response = equal([path, body], responses)
        self.random.revision = int(response.get("header", {}).get("revision", self.random.revision))
        return status

    def run(self, count, without=None):
        requests = (self.random.request() for _ in range(count))
        return {self.send(path, body) for path, body in requests if path != without}

    def watches(self):
        """Live watches, and watches from the past.  A compaction would race with both."""
        def start(create):
            watches = [client.watch(600, **create) for client in self.random.choice(self.protocols)]
            created = equal(create, [watch.next() for watch in watches])
            return create, watches, created["result"].get("canceled")

        def events(watch):
            found = watch.events(1)
            while int(found[-1]["kv"]["mod_revision"]) <= end:
                found += watch.events(1)
            return [event for event in found if int(event["kv"]["mod_revision"]) <= end]

        first = self.random.revision + 1
        started = [start(create) for create in [ALL | {"prev_kv": True},
                                                *(self.random.watch() for _ in range(5))]]
        self.run(150, without="kv/compaction")
        started += [start(self.random.watch() | {"start_revision": first}) for _ in range(5)]
        end = self.random.revision
        # Each watch gets an event that marks the end.
        self.send("kv/txn",
                  {"success": [{"request_put": {"key": b64(key)}} for key in ["\0", *KEYS]]})
        self.send("kv/deleterange", ALL | {"key": b64("\0")})
        for create, watches, canceled in started:
            if not canceled:
                equal(create, map(events, watches))
            for watch in watches:
                watch.close()

    def requests(self):
        assert {200, 400} <= self.run(300)

    def duplicate_keys(self):
        statuses = {self.send("kv/txn", self.random.writes(1 + n % 4)) for n in range(300)}
        assert statuses == {200, 400}

    def alarm(self):
        self.random.nested_puts = False
        self.send("maintenance/alarm", {"action": "ACTIVATE", "memberID": 7, "alarm": "NOSPACE"})
        assert {200, 429} <= self.run(50)
        for _ in range(2):
            self.send("maintenance/alarm",
                      {"action": "DEACTIVATE", "memberID": 7, "alarm": "NOSPACE"})
        assert 429 not in self.run(50)

    def full_store(self):
        """raft-etcd accepts the put that crosses the quota, and etcd refuses it."""
        mine, etcd = self.protocols[1]
        large = {"key": b64("FILL"), "value": b64("x" * 1500000)}
        etcd.put("FILL", "")
        assert (mine.request("kv/put", large)[0], etcd.request("kv/put", large)[0]) == (200, 429)
        assert {200, 429} <= self.run(100)


def with_quota(*args):
    return [*theirs(*args), "--quota-backend-bytes", "1500000"]


def main(solo, etcd, seeds=1, first=1):
    failed = False
    print(f"1..{5 * int(seeds)}")
    for seed in range(int(first), int(first) + int(seeds)):
        with (running(solo + " --memory 1M", ours) as our_port,
              running(etcd, with_quota) as their_port):
            pair = Pair(seed, [our_port, their_port])
            try:
                for phase in (pair.watches, pair.requests, pair.duplicate_keys, pair.alarm,
                              pair.full_store):
                    phase()
                    print(f"ok - seed {seed}: {phase.__name__} as in etcd", flush=True)
            except AssertionError as difference:
                print(f"not ok - seed {seed}: {phase.__name__} as in etcd\n# {difference}",
                      flush=True)
                failed = True
            for client in pair.protocols[1]:
                client.close()
    return failed


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))

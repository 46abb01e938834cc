# SPDX-License-Identifier: GPL-2.0
"""way_back.py - follows "Return to etcd" on the nodes of machines.py.  Beside Kubernetes' keys, the
store gets other programs' keys, a lock, and events whose lease ends during the mirror."""

import base64
import json

import machines
import migration
from client import Client, b64, put
from harness import expect, wait_for

ALL = {"key": b64("\0"), "range_end": b64("\0")}
EVENTS, LOCK, LASTING = 1001, 1002, 1003
DROPPED = ("/registry/events/", "/registry/masterleases/", "/registry/peerserverleases/",
           "compact_rev_key", "/locks/")
# A put of this key is within two bytes of etcd's default limit for a request.
LARGEST = "x" * ((3 << 19) - len("largest") - 8)


def call(path, **fields):
    response = machines.https(machines.MACHINES[0].host, 2379, "POST", "/v3/" + path, fields)
    assert response.status == 200, response.read()
    return json.load(response)


def fill():
    for lease, ttl in (EVENTS, 9000), (LOCK, 30), (LASTING, 9000):
        call("lease/grant", ID=lease, TTL=ttl)
    # The mirror copies one revision in one transaction, which may have 128 operations.
    for half in "ab":
        call("kv/txn", success=[put(f"/registry/events/default/{half}{n}", "", lease=EVENTS)
                                for n in range(100)])
    call("kv/put", **put("largest", LARGEST)["request_put"])
    call("kv/txn", success=[
        put("/calico/ipam/block", "a"), put("/service/demo/config", "b"), put("\0\xff", "\xff\0"),
        put("/leased/setting", "c", lease=LASTING), put("/locks/job", "d", lease=LOCK),
        put("/registry/masterleases/other", "e", lease=LASTING), put("compact_rev_key", "9999999"),
        put("/registry/peerserverleases/other", "f", lease=LASTING)])


def contents(answer):
    return {base64.b64decode(kv["key"]).decode("latin-1"): kv.get("value")
            for kv in answer.get("kvs", [])}


def stop_daemons():
    for machine in machines.MACHINES:
        machine.daemon.terminate()
        machine.daemon.wait()


def follow(port):
    """@port belongs to the new etcd.  Afterwards the daemons of raft-etcd are stopped."""
    fill()
    etcd = Client("127.0.0.1", port)
    wanted = {key: value for key, value in contents(call("kv/range", **ALL)).items()
              if not key.startswith(DROPPED)}
    operator = migration.Operator(
        {"it lists no lock": lambda output: "/locks/" not in output},
        {"systemctl disable --now raft-etcd@demo # on every node": stop_daemons})
    for command in migration.commands("Return to etcd"):
        operator.follow([migration.beside_nodes(command)])
        if "lease list" in command:
            expect("/leased/setting" in operator.output, True,
                   "back on etcd: the page's command lists the key that becomes permanent")
        if "make-mirror" in command:
            # Once the mirror has chosen its revision, the lease ends as it would at its expiry.
            wait_for(lambda: etcd.call("kv/range", **ALL, count_only=True).get("count"))
            call("lease/revoke", ID=EVENTS)
    found = contents(etcd.call("kv/range", **ALL))
    expect(sorted(key for key in {*found, *wanted} if found.get(key, 0) != wanted.get(key, 0)), [],
           "back on etcd: every key is there, except for locks and Kubernetes' leased keys")
    expect([machine.daemon.poll() is None for machine in machines.MACHINES], [False] * 3,
           "back on etcd: raft-etcd is stopped")

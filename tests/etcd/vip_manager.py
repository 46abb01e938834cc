# SPDX-License-Identifier: GPL-2.0
"""vip_manager.py PACKAGES RAFT_ETCD nodes - vip-manager's watch of Patroni's leader key is older
than the last compaction.  The primary's raft-etcd then stops until Patroni has failed over.
Afterwards only the new primary may have the address.  clients.sh runs this.  TAP on stdout."""

import os
import subprocess
import tempfile
import time

from client import Client, b64
from harness import eventually, expect, finish
from patroni import NODES, PASSWORD, RAFT_ETCD, Node, primaries, until

ADDRESS = "10.77.0.100"
KEY = "/service/demo/leader"
# Longer than the outage, so that the events of the failover are not compacted.
RETENTION_S = 90


def start(node, name, *command):
    log = open(node.dir / f"{name}.log", "a")
    return subprocess.Popen([*node.inside, *command], stdout=log, stderr=log,
                            env=os.environ | {"GODEBUG": "asyncpreemptoff=1"})


def daemon_start(node, address="127.0.0.1"):
    password = node.dir / "password"
    password.touch(0o600)
    password.write_text(f"root:{PASSWORD}")
    node.etcd = start(node, "etcd", RAFT_ETCD, "--password-file", password, "--listen",
                      f"{address}:2379", "--auto-compaction-retention", f"{RETENTION_S}s")


def manager_start(node):
    start(node, "vip", os.environ["TEST_VIP_MANAGER"], "--ip", ADDRESS, "--netmask", "24",
          "--interface", "eth0", "--trigger-key", KEY, "--trigger-value", node.name,
          "--etcd-user", "root", "--etcd-password", PASSWORD)


def holders():
    return [node.name for node in NODES
            if subprocess.check_output(["ip", "-n", node.name, "address", "show", "to", ADDRESS])]


def await_compaction(node):
    client = Client(node.address, 2379)
    login = client.call("auth/authenticate", name="root", password=PASSWORD)
    client.headers["Authorization"] = login["token"]
    old = {"key": b64(KEY), "revision": client.put("other", "")["header"]["revision"]}
    client.put("other", "")
    time.sleep(RETENTION_S)
    until(lambda: "compacted" in str(client.request("/v3/kv/range", old)[1]),
          "the revision of the watches is compacted")


def main(directory):
    os.chmod(directory, 0o755)
    first, second, third = (Node(number, directory, 2379) for number in (1, 2, 3))
    NODES.extend([first, second])
    daemon_start(third, third.address)
    for node in NODES:
        daemon_start(node)
    first.patroni_start()
    until(lambda: primaries() == [first], "Patroni has a primary")
    second.patroni_start()
    until(lambda: second.sql("select pg_is_in_recovery()") == "t", "and a replica")
    for node in NODES:
        manager_start(node)
    until(lambda: holders() == [first.name], "the primary has the address")
    await_compaction(third)
    # Patroni would otherwise fall back to the third node's daemon.
    third.etcd.terminate()
    first.etcd.terminate()
    time.sleep(45)
    daemon_start(first)
    until(lambda: primaries() == [second], "Patroni has failed over")
    eventually(lambda: holders() == [second.name], 180, 5)
    expect(holders(), [second.name], "only the new primary has the address")


# The servers and their files end with the guest.
main(tempfile.mkdtemp())
finish()

# SPDX-License-Identifier: GPL-2.0
"""patroni_stuck.py PACKAGES RAFT_ETCD nodes - Patroni keeps its primary when the disk of its
raft-etcd fills.  patroni.sh runs it, with the log of node I in /lab/diskI.  TAP on stdout."""

import os
import shutil
import signal
import subprocess
import tempfile
import time

from client import Client
from harness import expect, finish, wait_for
from machines import from_manual
from patroni import NODES, PASSWORD, RAFT_ETCD, Node, primaries, until

OPTIONS = from_manual("etcd.rst", r"add a private address:\s+``(.*?)``")


def daemon_start(node):
    password = node.dir / "password"
    password.touch(0o600)
    password.write_text(f"root:{PASSWORD}")
    node.etcd = subprocess.Popen([*node.inside, RAFT_ETCD, "--password-file", password,
                                  *OPTIONS.replace("10.77.0.1", node.address).split()],
                                 stderr=open(node.dir / "etcd.log", "w"))


def log(node, name):
    return (node.dir / f"{name}.log").read_text()


def fill_disk(node, healthy):
    disk = f"/lab/disk{node.name[1:]}"
    subprocess.run(["mount", "-o", f"remount,size={shutil.disk_usage(disk).used}", disk],
                   check=True)
    for _ in range(50):
        healthy.put("load", "x" * 40000)
    until(lambda: "ending all watches" in log(node, "etcd"), "its node gets stuck")


def main(directory):
    os.chmod(directory, 0o755)
    nodes = [Node(number, directory, 2379) for number in (1, 2, 3)]
    for node in nodes:
        daemon_start(node)
    wait_for(lambda: all("stores format 4" in log(node, "etcd") for node in nodes))
    leader = int(Client(nodes[0].address, 2379).call("maintenance/status")["leader"])
    healthy, node = Client(nodes[leader - 1].address, 2379), nodes[leader % 3]
    login = healthy.call("auth/authenticate", name="root", password=PASSWORD)
    healthy.headers["Authorization"] = login["token"]
    NODES.append(node)
    node.patroni_start()
    until(lambda: "the leader with the lock" in log(node, "patroni"), "Patroni has a primary")
    # A request that hangs before the node knows that it is stuck would also make Patroni move.
    node.patroni.send_signal(signal.SIGSTOP)
    fill_disk(node, healthy)
    node.patroni.send_signal(signal.SIGCONT)
    time.sleep(45)
    lines = log(node, "patroni").splitlines()
    expect([line for line in lines if "demot" in line.lower()], [], "Patroni does not demote")
    expect((healthy.get("/service/demo/leader"), primaries()), (node.name, [node]),
           "it holds the lock two TTLs later")
    expect(any("Selected new etcd server" in line and node.address not in line and
               "127.0.0.1" not in line for line in lines), True, "it has moved to another node")


# The servers and their files end with the guest.
main(tempfile.mkdtemp())
finish()

# SPDX-License-Identifier: GPL-2.0
"""The second group demo.eu and raft-etcd's password, which no step may disturb."""
import os

from machine import read
from plugin import invariant, require
from setups import IPV4, IPV6, endpoint

FILES = ("etc/demo.password", "etc/demo.eu.conf", "etc/demo.eu.key",
         "lib/demo.eu.log", "lib/demo.eu.snap.0")


def hosts(d):
    return d.machines[:2] if d.setup.has_neighbour else []


def neighbour_start(d):
    """It uses the other address family, which the steps never renumber."""
    network = IPV6 if d.setup.network is IPV4 else IPV4
    lines = ["[Group]", "Keys = /etc/raft/demo.eu.key", "LogSize = 1M", "ElectionTimeout = 10s"]
    for m in hosts(d):
        lines += ["[Peer]", f"Id = {m.number}", f"Address = {endpoint(network.address(m.number))}"]
    for m in hosts(d):
        d.script.write(f"{m.etc}/demo.eu.conf", lines)
        d.script.write(f"{m.etc}/demo.password", ["secret"])
        m.run("(umask 077; echo none >/etc/raft/demo.eu.key)")
        require(not m.run("raftctl up demo.eu").status, 6, f"demo.eu does not start on {m}")


@invariant
def neighbour_is_intact(d):
    for m in hosts(d):
        require(read(f"{m.sysfs}.eu/failed") == "none", 1, f"demo.eu has stopped on {m}")
        for name in FILES:
            require(os.path.exists(f"m{m.number}/{name}"), 1, f"{m} has lost {name}")


def neighbour_finish(d):
    for m in hosts(d)[:1]:
        require(not m.run("raftctl propose -g demo.eu -t 60s x").status, 6, "demo.eu is down")

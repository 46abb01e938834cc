# SPDX-License-Identifier: GPL-2.0
"""Events that leave a node with two logs: a mount is missing, or a log is moved."""
import re

from machine import read
from plugin import require, skip_unless, step
from setups import DEVICE


def unmount(d, m):
    """Hide the node's files in /var/lib/raft, and return where each one has gone."""
    hidden = {path: f"hidden.{d.unique()}" for path in m.files(m.lib)}
    for path, copy in hidden.items():
        d.script.copy(path, copy)
    d.script.remove(list(hidden))
    return hidden


def mount(d, m, hidden):
    d.script.remove(m.files(m.lib))
    for path, copy in hidden.items():
        d.script.copy(copy, path)
    d.script.remove(list(hidden.values()))


@step(weight=6)
def all_mounts_missing(d):
    """After a power cut, the data disks are late.  The operator may start the nodes anyway."""
    skip_unless(d.is_calm())
    nodes = list(d.in_step().values())
    skip_unless(all(m.log() != DEVICE for m in nodes))
    # With [Peer] lists, new logs begin a second group, as the manual warns.
    by_hand = not any(m.peers() for m in nodes) and d.chance(0.7)
    for m in nodes:
        d.stop(m, crash=True)
    hidden = {m: unmount(d, m) for m in nodes}
    for m in nodes:
        require(m.run("raftctl up demo --boot").status, 1, f"{m} boots without its log")
        if by_hand:
            require("mounted?" in m.run("raftctl up demo").text, 4, f"{m} does not miss its log")
    d.settle()
    for m in nodes:
        d.stop(m)
        mount(d, m, hidden[m])
    for m in nodes:
        text = m.run("raftctl up demo --boot").text
        require("away" not in text, 5, f"{m} is told to move its only log away")
        if remedy := by_hand and re.search(r"stayed empty.*(raftctl up .*)", text):
            m.run(remedy[1])
        require(m.runs(), 6, f"{m} does not start with its disk back")
    d.disturb()
    require(d.until(d.is_calm), 6, "the group is not whole with its disks back")


@step(weight=6)
def log_is_moved(d):
    """The operator copies a log and changes Log, perhaps with a copy from before the stop."""
    skip_unless(d.is_calm())
    m = d.pick(m for m in d.in_step().values() if m.log().endswith(".log"))
    old, new = m.log().removesuffix(".log"), f"/var/lib/raft/moved{d.unique()}"
    suffixes = [".log"] + [".snap.0", ".snap.1"] * (not m.setting("Snapshots"))

    def copy():
        for suffix in suffixes:
            d.script.copy(m.root + old + suffix, m.root + new + suffix)

    copy()
    copied = m.value("last")
    is_early = (d.chance(0.6) and d.write(d.leader()) and
                d.until(lambda: m.value("durable") > copied, 3))
    d.stop(m)
    text = re.sub(r"(?m)^Log = .*\n?", "", read(f"{m.etc}/demo.conf"))
    d.script.write(f"{m.etc}/demo.conf",
                   text.replace("[Group]", f"[Group]\nLog = {new}.log").splitlines())
    start = d.pick(("raftctl up demo", "raftctl up demo --boot"))
    if is_early:
        require(m.run(start).status, 1, f"{m} starts a copy that lacks entries")
    copy()
    d.command(m, start, m.runs, must=True)
    d.script.remove([m.root + old + suffix for suffix in suffixes])
    require(d.until(d.is_calm), 6, f"{m} does not return with its moved log")

# SPDX-License-Identifier: GPL-2.0
"""Everyday steps: down, up, transfer, status and key rotation."""
from machine import read
from plugin import INTERRUPTIONS, exemption, require, skip_unless, step

WRONG_KEY = exemption("a wrong key file may cost the leader")


@step(weight=2, slips=INTERRUPTIONS + ("wrong machine",))
def down(d):
    m = d.where(d.running())
    d.command(m, "raftctl down demo", lambda: not m.runs(), must=True, stops=True, calls=6)


@step(weight=8, slips=INTERRUPTIONS)
def up(d):
    m = d.pick(m for m in d.nodes() if not m.runs())
    d.command(m, "raftctl up demo" + d.pick(("", " --boot")), m.runs, calls=10)


@step(weight=2, slips=INTERRUPTIONS + ("wrong machine", "neighbouring id"))
def transfer(d):
    node, m, leader = d.typed(d.pick(d.members())), d.where(d.servers()), d.leader()
    term = leader.value("term")
    # The new leader may hand over again at once, for example because it is unfit.
    d.command(m, f"raftctl transfer demo {node} --timeout 5s",
              lambda: m.value("leader") == node or m.value("term") > term + 1, calls=4)


@step(weight=4)
def status(d):
    skip_unless(not d.is_calm())
    m = d.pick([m for m in d.running() if m not in d.in_step().values() or m is d.leader()])
    d.follow(m, m.run("raftctl status demo").out, probability=1)


def keys_install(d, files, machines, options="", **how):
    for m in machines:
        d.script.cat(files, f"{m.etc}/demo.key")
        if m.runs():
            d.command(m, f"raftctl sync demo{options}", calls=4, **how)


@step(weight=3, slips=INTERRUPTIONS + ("step left out",) * 4)
def rotate_key(d):
    skip_unless(d.is_calm())
    leader = d.leader()
    nodes = sorted(d.nodes(), key=lambda m: m is leader)
    members = [m for m in nodes if d.is_member(m)]
    old = leader.show("keys")
    d.script.cat([f"{leader.etc}/demo.key"], "old")
    leader.run("raftctl genkey >new")
    if d.slip("step left out"):
        d.count(WRONG_KEY)
        keys_install(d, d.pick((["new", "old"], ["new"])), [d.pick(members)], stops=True)
        keys_install(d, ["new", "old"], nodes, stops=True, must=True)
        require(d.until(d.is_calm), 6, "the right key files do not bring the group back")
    else:
        keys_install(d, ["old", "new"], nodes, must=True)
        keys_install(d, ["new", "old"], nodes, must=True)
    keys_install(d, ["new"], sorted(members, key=lambda m: m is not d.leader()), must=True)
    keys_install(d, ["new"], [m for m in nodes if m not in members], " --force", must=True)
    for m in members:
        require(old not in m.show("keys") and read(f"{m.etc}/demo.key") == read("new"), 4,
                f"{m} still has the old key")
    d.save_token(leader)

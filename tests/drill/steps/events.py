# SPDX-License-Identifier: GPL-2.0
"""Events: the faults of machines, disks and the network."""
from drill import DETECTION, is_quorum
from machine import read
from plugin import advice, exemption, require, skip_unless, step
from setups import DEVICE, endpoint
from steps.setup import join_through

RUNNING_COPY = exemption("a copy of a node runs, with an alarm")


def block(d, blocked):
    """Replace the network's faults: see Drill.blocked and Drill.narrow."""
    d.blocked = blocked
    rules = "".join(f"iifname v{a.number} oifname v{b.number} {packets} drop; "
                    for (a, b), packets in blocked.items())
    rules += "".join(f"oifname v{m.number} udp length gt 1200 drop; " for m in d.narrow)
    d.script.run("nsenter --net=/run/netns/labbr nft 'add table bridge drill; "
                 "delete table bridge drill; table bridge drill { chain faults { "
                 f"type filter hook forward priority 0; {rules}}}; }}'")
    d.disturb()


def victim(d):
    """Pick a node, and mostly spare the quorum, without which few steps are possible."""
    m = d.pick(d.nodes())
    skip_unless(is_quorum(d.members(), d.in_step().keys() - {m.node()}) or d.chance(0.25))
    return m


@step(weight=4)
def crash(d):
    m = victim(d)
    skip_unless(m.runs())
    d.stop(m, crash=True)


@step(weight=3)
def wipe(d):
    d.wipe(victim(d))


def drop_peers(d, m):
    """Replace the [Peer] list by Node and Listen."""
    lines = read(f"{m.etc}/demo.conf").partition("[Peer]")[0].splitlines()
    d.script.write(f"{m.etc}/demo.conf",
                   [*lines, f"Node = {m.node()}", f"Listen = {m.own_endpoint()}"])


@step(weight=2)
def lose_log(d):
    m = victim(d)
    # The manual keeps only a current list, and only while the others have a quorum.
    keeps_peers = d.is_calm() and len(m.peers()) > 2 and m.peers() == {
        i: endpoint(x.address) for i, x in d.members().items() if x.flags == ["voter"]}
    d.stop(m, crash=True)
    d.script.remove(m.files(m.lib))
    d.script.empty(m.state)
    m.erase_device()
    m.holds = 0
    if m.peers() and not keeps_peers:
        drop_peers(d, m)
    if keeps_peers:
        d.command(m, "raftctl up demo", m.runs, must=True)
        require(d.until(d.is_calm), 6, f"{m} is not readmitted")
    elif d.chance(0.5):
        d.command(m, "raftctl up demo --boot", m.runs)


@step(weight=2)
def partition(d):
    side = victim(d), d.pick(d.machines)
    block(d, {(a, b): "meta l4proto udp" for a in d.machines for b in d.machines
              if (a in side) != (b in side)})


@step(weight=3)
def firewall(d):
    """A machine's port is closed to one machine, to all but the leader, or to all."""
    m, leader = d.pick(d.machines + d.running()), d.leader()
    others = [x for x in d.machines if x is not m]
    senders = d.pick(([d.pick(others)], [x for x in others if x is not leader], others))
    followers = [x for x in d.in_step().values() if x.show("role") == "follower"]
    is_hidden = d.is_calm() and leader not in senders and m in followers
    block(d, {(x, m): "udp dport 7000" for x in senders} | d.blocked)
    if is_hidden and set(senders) & set(followers):
        d.settle_paths()
        text = leader.run("raftctl status demo").out
        require("NO PATH" in text, 4, f"the status hides that a follower cannot reach {m}")
        d.follow(leader, text, probability=0.5)
    elif m in followers:
        d.script.sleep(2 * DETECTION)
        d.follow(leader, leader.run("raftctl status demo").out, probability=0.5)


@advice(r"node (\d+): .*(open its UDP port|is UDP port 7000 open there)")
def open_port(d, m, match):
    closed = [pair for pair in d.blocked if pair[1].node() == int(match[1])]
    skip_unless(closed)
    block(d, {pair: packets for pair, packets in d.blocked.items() if pair not in closed})


@step(weight=2)
def fill_disk(d):
    m = d.pick(m for m in d.machines if not m.is_full and (m.is_blank() or d.chance(0.5)))
    m.set_full(True)
    if m.is_blank() and d.leader() and d.chance(0.9):
        join_through(d, m, d.leader())


def events_undo(d):
    if d.blocked or d.narrow:
        d.narrow.clear()
        block(d, {})
    for m in d.machines:
        if m.is_full:
            m.set_full(False)


@step(weight=6)
def heal(d):
    skip_unless(d.blocked or d.narrow or any(m.is_full for m in d.machines))
    events_undo(d)


@step(weight=3)
def clone(d):
    original = d.pick(m for m in d.in_step().values() if m.log() != DEVICE)
    m = d.pick(m for m in d.machines if m.is_blank() and not m.is_full)
    original.copy_to(m)
    if d.is_calm() and original.show("role") == "follower":
        m.edit_address()
        if d.chance(0.8) and not d.command(m, "raftctl up demo", m.runs).status:
            require(d.until(lambda: any(x.show("alarm") == "duplicate" for x in d.machines)), 1,
                    f"a copy of {original} runs without an alarm")
            d.count(RUNNING_COPY)
            d.stop(m)
    if d.leader() and d.chance(0.5):
        join_through(d, m, d.leader())

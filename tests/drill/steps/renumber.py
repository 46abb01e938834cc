# SPDX-License-Identifier: GPL-2.0
"""New addresses for one machine or for all, and raftctl renumber."""
import re

from plugin import INTERRUPTIONS, repair, require, skip_unless, step
from setups import DEVICE, endpoint
from steps.events import drop_peers

SLIPS = INTERRUPTIONS + ("SIGKILL", "wrong address", "neighbouring id", "step left out")
UNUSED = 222        # a host


def line_for(addresses):
    return "raftctl renumber demo " + " ".join(f"{i}={x}" for i, x in addresses.items())


def renumber_on(d, m, addresses):
    # renumber refuses a list in which a former member has one of the new addresses.
    if ({x for node, x in m.peers().items() if node not in addresses} &
            set(map(endpoint, addresses.values()))):
        text = d.command(m, line_for(addresses), stops=True).text
        if re.search("expected Node = |replace the list by Node", text):
            drop_peers(d, m)
    # If several machines have moved, a leader may last only as long as its neighbour cache.
    d.command(m, line_for(addresses), lambda: m.runs() and m.own_endpoint() == endpoint(m.address),
              must=True, stops=len(addresses) > 1)


def other_address(m):
    return m.network.address(m.network.host(m.address) ^ 128)


def whole_group(d):
    skip_unless(d.is_calm())
    return list(d.in_step().values())


def move(d, nodes, new):
    """Give some machines new addresses, and follow the manual on all nodes."""
    addresses = {m.node(): address for m, address in new.items()}
    for m, address in new.items():
        if d.chance(0.5):
            d.stop(m, crash=d.chance(0.5))
        elif d.served.pop(m, None):
            d.workload.stop(m)
        m.set_address(address)
    d.disturb()
    for m in new:
        # With a [Peer] list, the new address may be that of another node.
        if m.peers() and not m.runs():
            d.command(m, "raftctl up demo --boot", m.runs)
    d.random.shuffle(nodes)
    forgotten = nodes.pop() if d.slip("step left out") else None
    node, unused = d.pick(addresses), d.setup.network.address(UNUSED)
    typo = {d.typed(node): unused if d.slip("wrong address") else addresses[node]}
    if typo != {node: addresses[node]}:
        for m in nodes:
            d.command(m, line_for(addresses | typo), stops=len(new) > 1)
        # If nodes trade addresses, a [Peer] list gets all of them unchecked: see raftctl(8).
        require(any(m.peers() for m in nodes) or
                all(x.address != unused for m in nodes for x in m.members().values()), 4,
                "a wrong address was logged")
    for m in nodes:
        renumber_on(d, m, addresses)
        if d.chance(0.2):
            d.stop(m, crash=True)
            d.command(m, "raftctl up demo --boot", m.runs, must=True)
    if forgotten:
        d.settle()
        if forgotten in new and forgotten.runs():
            text = forgotten.run("raftctl status demo").text
            advised = re.search("raftctl renumber demo .*", text)
            require(advised, 5, f"{forgotten} does not say that it has moved")
            for m in forgotten, *nodes:
                d.as_advised(d.command, m, advised[0].replace("ADDRESS", forgotten.address))
        renumber_on(d, forgotten, addresses)
    require(d.until(lambda: all(map(d.is_member, new)) and d.is_calm(), 60), 6,
            "the group is not whole at its new addresses")


@step(weight=2, slips=SLIPS)
def renumber_one(d):
    nodes = whole_group(d)
    m = d.pick(nodes)
    move(d, nodes, {m: other_address(m)})


@step(weight=2, slips=SLIPS)
def renumber_all(d):
    nodes = whole_group(d)
    if len(nodes) > 1 and d.chance(0.7 if nodes[0].peers() else 0.3):
        move(d, nodes, {m: nodes[i - 1].address for i, m in enumerate(nodes)})
    else:
        move(d, nodes, {m: other_address(m) for m in nodes})


@step(weight=1)
def renumber_copy(d):
    """The operator takes a clone for a machine that has moved."""
    original = d.pick(m for m in whole_group(d) if m.log() != DEVICE)
    copy = d.pick(m for m in d.machines if m.is_blank())
    original.copy_to(copy)
    for m in copy, d.leader():
        require(d.command(m, line_for({original.node(): copy.address})).status, 1,
                f"{m} lets a copy take over from {original}")
    d.wipe(copy)


@repair
def addresses_repair(d):
    """Without a leader, only renumber can correct an address in the log."""
    nodes = {m.node(): m.address for m in d.running()}
    wrong = {m: {i: nodes[i] for i, x in m.members().items()
                 if i in nodes and nodes[i] != x.address}
             for m in d.running()}
    if any(wrong.values()) and not d.until(d.leader):
        for m in filter(wrong.get, wrong):
            d.command(m, line_for(wrong[m]))

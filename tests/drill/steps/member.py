# SPDX-License-Identifier: GPL-2.0
"""Steps for raftctl member."""
import shlex

from drill import STALL_DETECTION, is_changing, is_quorum, voters
from plugin import INTERRUPTIONS, skip_unless, step
from setups import endpoint
from steps.setup import hand_written, join_through

SLIPS = INTERRUPTIONS + ("wrong machine",)
ID_SLIPS = SLIPS + ("neighbouring id",) * 4


def faults_settle(d):
    """Give the leader time to detect the faults that make it refuse a change."""
    nodes = d.in_step().values()
    if any(a in nodes and b in nodes for a, b in d.blocked):
        d.settle_paths()
    elif d.narrow or any(x.is_log_full() for x in d.running()):
        d.disturb(STALL_DETECTION)


def change(d, verb, items, roles, valid=False):
    """Run a member command that gives nodes these roles.  The role None is a removal."""
    def done():
        members = d.members()
        # Rule 3 judges a group that has no leader.
        return not members or all(members[i].flags == [role] if i in members else not role
                                  for i, role in roles.items())

    m = d.where(d.servers() or d.machines)
    faults_settle(d)
    return d.command(m, f"raftctl member {verb} demo --timeout 5s {items}", done, calls=4,
                     must=valid and d.is_calm() and d.is_member(m))


def with_role(d, role):
    return [i for i, x in d.members().items() if x.flags == [role]]


def start_blank(d):
    """Start a node from a hand-written file.  Return its id, and its ID=ADDRESS:PORT."""
    leader, used = d.leader(), [x.address for x in d.members().values()]
    skip_unless(leader)
    m = d.pick(m for m in d.machines if m.is_blank() and not m.is_full and m.address not in used)
    # The gap keeps this id apart from those that join assigns in the meantime.
    node = d.highest_id = max(d.highest_id, *d.members()) + 10
    d.script.cat([f"{leader.etc}/demo.key"], f"{m.etc}/demo.key")
    d.script.run(f'read id <{leader.sysfs}/group_id; printf "%s\\n" "[Group]" "Id = $id" ' +
                 shlex.join([*hand_written(d), f"Node = {node}", f"Listen = {endpoint(m.address)}"])
                 + f" >{m.etc}/demo.conf")
    if not d.slip("step left out"):
        d.command(m, "raftctl up demo", m.runs, must=True)
    return node, f"{node}={endpoint(m.address)}"


@step(weight=3, slips=("step left out",))
def start_by_hand(d):
    node, _ = start_blank(d)
    m = next(m for m in d.nodes() if m.node() == node)
    if m.runs():
        d.follow(m, m.run("raftctl status demo").out, probability=1)
    else:
        # The leader is alive, so this join must fail.
        alive = d.leader().node()
        join_through(d, m, d.leader(), f" --replace {alive}", replaces=alive)


def add(d, verb, role):
    node, item = start_blank(d)
    starts = any(m.node() == node for m in d.running())
    change(d, verb, item, {node: role}, valid=starts and role != "witness")


@step(weight=2, slips=SLIPS + ("step left out",))
def member_add(d):
    add(d, "add", "voter")


@step(weight=1, slips=SLIPS + ("step left out",))
def member_add_learner(d):
    add(d, "add-learner", "learner")


@step(weight=1, slips=SLIPS + ("step left out",))
def member_add_witness(d):
    add(d, "add-witness", "witness")


@step(weight=4, slips=ID_SLIPS)
def member_promote(d):
    learners = with_role(d, "learner")
    node = d.typed(d.pick(learners))
    change(d, "promote", node, {node: "voter"}, valid=node in learners)


@step(weight=2, slips=ID_SLIPS)
def member_demote(d):
    node = d.typed(d.pick(with_role(d, "voter")))
    change(d, "demote", node, {node: "learner"})


@step(weight=4, slips=ID_SLIPS)
def member_remove(d):
    members = d.members()
    absent = sorted(members.keys() - d.in_step().keys())
    node = d.typed(d.pick(absent if absent and d.chance(0.7) else members))
    change(d, "remove", node, {node: None},
           valid=len(with_role(d, "voter")) > 1 and not with_role(d, "witness"))


@step(weight=2, slips=ID_SLIPS + ("step left out",))
def member_change(d):
    old = d.typed(d.pick(voters(d.members())))
    if learners := with_role(d, "learner"):
        new = d.pick(learners)
        change(d, "change", f"{new}=voter {old}=learner", {new: "voter", old: "learner"})
    else:
        new, item = start_blank(d)
        change(d, "change", f"+{item} -{old}", {new: "voter", old: None})


@step(weight=1.5, slips=SLIPS)
def member_abort(d):
    skip_unless(d.leader())
    if not is_changing(d.leader()):
        node = d.highest_id = max(d.highest_id, *d.members()) + 10
        change(d, "add", f"{node}={endpoint(d.setup.network.address(99))}", {node: "voter"})
    d.command(d.where(d.servers()), "raftctl member abort demo --timeout 5s",
              lambda: not d.leader() or not is_changing(d.leader()), calls=4)


def move(d, node, address, must=False):
    d.command(d.leader(), f"raftctl member address demo --timeout 5s {node}={endpoint(address)}",
              lambda: d.leader() and d.leader().show(f"peers/{node}/address") == endpoint(address),
              must, calls=4)


@step(weight=4, slips=INTERRUPTIONS + ("neighbouring id",) * 3)
def member_address(d):
    """One machine gets a new address, while the others have a quorum."""
    skip_unless(d.is_calm())
    members, nodes = d.members(), d.in_step()
    node = d.pick(i for i in nodes if is_quorum(members, nodes.keys() - {i}))
    m, typed = nodes[node], d.typed(node)
    d.command(m, "raftctl down demo", lambda: not m.runs(), must=True, stops=True)
    d.settle()
    if d.until(d.leader):
        m.set_address(m.network.address(m.network.host(m.address) ^ 32))
        m.edit_address()
        if typed != node:
            move(d, typed, m.address)
            if d.members() != members:
                move(d, typed, members[typed].address, must=True)
        move(d, node, m.address, must=True)
    d.command(m, "raftctl up demo", m.runs, must=True)

# SPDX-License-Identifier: GPL-2.0
"""Rule 6: once the faults end, the manual's steps give a healthy group."""
import re

import plugin
from drill import is_changing, is_quorum, voters
from plugin import exemption, require, skip_unless, step
from steps.disaster import recover_on, regroup, restore_on, stop_all, survivors
from steps.events import events_undo
from steps.logs import make_room
from steps.member import move
from steps.neighbour import neighbour_finish
from steps.setup import create_line, has_new_group, join_through

LOST_QUORUM = exemption("no quorum of intact disks has the log")


def intact(d):
    return [m for m in d.running() if m.value("last") and not m.value("reach")]


def can_elect(d):
    """Are a quorum's disks intact, and has a full node among them the newest entries?"""
    nodes = intact(d)
    if not nodes:
        return False
    members = max(nodes, key=lambda m: m.value("config_index")).members()
    return any(is_quorum(members, [x.node() for x in nodes if x.value("last") <= m.value("last")])
               for m in nodes if m.node() in voters(members) and m.show("role") != "witness")


def rebuild(d):
    """Make a new group from the best data that is left."""
    d.count(LOST_QUORUM)
    usable = [m for m in intact(d) if m.holds and m.value("member") and m.show("role") != "witness"]
    stop_all(d)
    if any(recover_on(d, m) for m in survivors(d)):
        return
    require(not usable, 6, "recover refuses every survivor")
    m = d.machines[0]
    if d.backups:
        restore_on(d, m, d.pick(d.backups))
    else:
        d.wipe(m)
        d.command(m, create_line(d, m), lambda: has_new_group(d, m), must=True)
        regroup(d, m, [])


def logs_repair(d):
    """A node that catches up from the log may fill up again."""
    for _ in range(5):
        d.settle()
        full = [m for m in d.running()
                if m.is_log_full() or d.workload.name == "log" and m.value("snapshot_wanted")]
        for m in full:
            make_room(d, m)
        if not full:
            break
        d.disturb()


def members_repair(d):
    logs_repair(d)
    if not d.until(lambda: d.leader() and not is_changing(d.leader()), 5):
        d.command(d.leader(), "raftctl member abort demo")
    d.until(lambda: all(m in d.in_step().values() for m in d.nodes() if d.is_member(m)), 5)
    nodes = {m.node(): m for m in sorted(d.nodes(), key=d.is_member)}
    # Witnesses go first, because at most half of the voters may be witnesses.
    for node, member in sorted(d.members().items(), key=lambda x: "witness" not in x[1].flags):
        if node in nodes:
            if member.address != nodes[node].address:
                move(d, node, nodes[node].address, must=True)
            continue
        spare = [m for m in d.machines if m.address == member.address and not d.is_member(m)]
        if spare:
            d.wipe(spare[0])
            join_through(d, spare[0], d.leader(), must=True)
        else:
            d.command(d.leader(), f"raftctl member remove demo {node}", must=True)
    for m in d.machines:
        if not d.is_member(m):
            d.wipe(m)
            if len(voters(d.members())) < 3:
                join_through(d, m, d.leader(), must=True)


def group_repair(d):
    events_undo(d)
    nodes = d.nodes()
    for m in d.machines:
        if m not in nodes:
            d.wipe(m)
        elif m.show("failed") != "none":
            d.stop(m)
            d.command(m, "raftctl up demo", m.runs, must=True)
    for function in plugin.REPAIRS:
        function(d)
    d.settle()
    if not d.until(d.leader):
        require(not can_elect(d), 6, "a quorum's disks are intact, but no leader is elected")
        rebuild(d)
    members_repair(d)
    # While voters were missing, resize may have refused to stop a full node.
    logs_repair(d)
    require(d.until(d.is_calm), 6, "a member does not catch up after the repair")


@step(weight=15)
def repair(d):
    skip_unless(not d.leader())
    group_repair(d)


def problems(m):
    """Return the words in capitals with which the status reports problems."""
    return re.findall(r"^  (?!NOTE|ID |NODE )([A-Z]{4,})", m.run("raftctl status demo").out, re.M)


def finish(d):
    d.script.add("\n# the final repair")
    group_repair(d)
    # Only a reboot shows whether the files are right, too.
    stop_all(d)
    for m in d.nodes():
        require(not m.run("raftctl up demo --boot").status, 6, f"{m} does not survive a reboot")
    require(d.until(d.is_calm), 6, "the group is not whole after a reboot")
    d.serve()
    require(d.until(lambda: d.leader() and d.write(d.leader())), 6, "the group takes no write")
    for m in d.servers():
        require(d.until(lambda: d.verify(m)), 6, f"{m} answers no read")
    d.workload.finish()
    neighbour_finish(d)
    if d.setup.has_state_machine:
        d.workload.snapshot(d.leader())
    require(d.until(lambda: d.leader() and not problems(d.leader())), 6,
            "the leader's status still reports a problem")

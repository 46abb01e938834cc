# SPDX-License-Identifier: GPL-2.0
"""Steps for raftctl leave."""
import os
import re
from pathlib import Path

from plugin import INTERRUPTIONS, require, skip_unless, step
from steps.events import victim
from steps.member import faults_settle, with_role
from steps.setup import join_through

LEAVE = "raftctl leave demo"
SLIPS = INTERRUPTIONS + ("SIGKILL", "wrong machine")


def inodes(m):
    """Return the files that must survive.  The notes of the last start are rewritten."""
    return {(folder, path.stat().st_ino) for folder in (m.etc, m.lib)
            for path in Path(folder).rglob("*") if ".place" not in path.name}


def is_gone(m):
    return not m.runs() and not m.group() and not os.path.exists(f"{m.etc}/demo.leaving")


def service_stop(d, m, line):
    """The drill's keepers have no unit, so leave must refuse until the operator stops them."""
    if d.workload.has_keeper(m):
        d.count("leave: beside a service")
        d.settle()
        require(d.attempt(m, line, None).status and m.runs() or not d.workload.has_keeper(m), 1,
                f"{m} has left beside its service")
    if d.workload.name == "floating" and d.served.pop(m, None):
        d.workload.stop(m)
        d.disturb()


def leave_on(d, m, line=LEAVE, must=False):
    """Return whether the machine has left."""
    forced, node = "--force" in line, m in d.nodes() and m.node()
    service_stop(d, m, line)
    if not forced:
        faults_settle(d)
    before = inodes(m)
    done_twice = d.slip("done twice")
    result = d.command(m, line, lambda: is_gone(m), must, stops=forced, calls=45)
    require(before <= inodes(m), 1, f"`{line}` on {m} has deleted a file")
    if result.status:
        return False
    require(forced or node not in d.members(), 4, f"{m} has left, but is still a member")
    if done_twice:
        d.command(m, line, must=True)
    if erase := re.search(r"blkdiscard .*", result.text):
        m.run(erase[0])
    if folders := sorted(set(re.findall(r"^Moved .* to (.*)\.$", result.text, re.M))):
        m.run(f"rm -r {' '.join(folders)}")
    d.script.empty(m.state)
    m.is_copy, m.holds = False, 0
    return True


def discard(d, m):
    """Start from scratch on one machine.  Only the note that it has left may remain."""
    if m.group() and d.chance(0.5):
        leave_on(d, m, f"{LEAVE} --force", must=True)
    d.wipe(m)


def may_leave(d, m):
    return (d.is_calm() and d.is_member(m) and len(with_role(d, "voter")) > 1 and
            not with_role(d, "witness"))


def rejoin(d, m):
    if d.until(d.leader):
        join_through(d, m, d.leader(), must=m.is_blank() and d.is_calm())


@step(weight=5, slips=SLIPS)
def leave(d):
    m = d.where(d.running())
    if leave_on(d, m, must=may_leave(d, m)) and d.chance(0.5):
        rejoin(d, m)


@step(weight=6, slips=INTERRUPTIONS + ("SIGKILL",))
def leave_group_of_two(d):
    """A node that stopped before its removal has committed would take the quorum with it."""
    m = d.pick(d.servers())
    skip_unless(len(with_role(d, "voter")) == 2 and m.node() in with_role(d, "voter"))
    if leave_on(d, m, must=may_leave(d, m)):
        rejoin(d, m)


@step(weight=2, slips=INTERRUPTIONS)
def leave_by_force(d):
    m = victim(d)
    members = d.is_calm() and d.members()
    leave_on(d, m, f"{LEAVE} --force", must=True)
    require(not members or d.members() in (members, {}), 4, "--force has changed the members")

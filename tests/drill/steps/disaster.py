# SPDX-License-Identifier: GPL-2.0
"""Steps for backup, restore, and both forms of recover."""
import re
from pathlib import Path

from plugin import INTERRUPTIONS, exemption, require, skip_unless, step
from setups import DEVICE
from steps.leave import discard
from steps.setup import begin_beside, has_new_group, join_through

RECOVER = "raftctl recover demo --create --yes-i-lost-the-majority"
CONFIRMED_LOSS = exemption("the operator confirmed a loss")


def backup_files():
    return {path.name: path.read_bytes() for path in Path().glob("*backup*")}


@step(weight=4, slips=INTERRUPTIONS + ("wrong machine",))
def backup(d):
    m, name = d.where(d.servers()), d.pick(("a.backup", "b.backup"))
    before = backup_files()
    is_foreign = name in d.backups and d.backups[name][0] != d.group
    result = d.command(m, f"raftctl backup demo {name} --timeout 3s", calls=10,
                       must=not is_foreign and d.is_calm() and m in d.servers())
    after = backup_files()
    require(not is_foreign or before[name] in after.values(), 1,
            f"{name}, the backup of another group, was destroyed")
    if not result.status or after.get(name) != before.get(name):
        require(not m.run(f"raftdump --check {name}").status, 4, f"{name} is not whole")
        d.backups[name] = d.group, list(d.acked)


def stop_all(d):
    for m in d.machines:
        d.stop(m)
    # The manual promises growing terms only if restores are a minute apart.
    d.script.sleep(60)


def regroup(d, first, acked):
    """Adopt the new group on first, which must have these Acks, and join the old nodes to it."""
    others = [m for m in d.nodes() if m is not first]
    if {ack.value for ack in d.acked} - {ack.value for ack in acked}:
        d.count(CONFIRMED_LOSS)
    d.adopt(first, acked)
    keeps_files = others and d.slip("step left out")
    for m in others[:2]:
        if not keeps_files:
            discard(d, m)
        join_through(d, m, first, must=not keeps_files and d.is_calm())


def restore_line(d, m, name):
    return f"raftctl restore demo {name}{d.setup.address_option(m)}"


# Only one workload can make this slip, so it needs more weight to occur in a hundred seeds.
TOO_SMALL = ("size too small",) * 6


def small_size(d):
    return " --log-size 1M" * (d.workload.name == "log" and d.slip("size too small"))


def restore_on(d, m, name):
    stop_all(d)
    discard(d, m)
    line = restore_line(d, m, name)
    if (size := small_size(d)) or m.is_full:
        d.command(m, line + size, lambda: has_new_group(d, m))
    if m.is_full:
        m.set_full(False)
    d.command(m, line, lambda: has_new_group(d, m), must=True, calls=35)
    regroup(d, m, d.backups[name][1])


@step(weight=3, slips=INTERRUPTIONS + ("step left out",) * 3 +
      ("old token", "wrong machine") + TOO_SMALL)
def restore(d):
    m, name = d.pick(d.machines), d.pick(d.backups)
    if not d.slip("wrong machine"):
        restore_on(d, m, name)
    elif begin_beside(d, m, restore_line(d, m, name)):
        d.wipe(m)


def survivors(d):
    """Return the stopped nodes that have entries, in the manual's order of preference."""
    ends = {m: (int(end[2]), int(end[1])) for m in d.nodes() if m.holds
            if (end := re.search(r"last is index (\d+) term (\d+)",
                                 m.run(f"raftdump --check {m.log()}").out))}
    return sorted(ends, key=ends.get, reverse=True)


def held_by(d, m):
    return [ack for ack in d.acked if ack.index <= m.holds]


def target(d, m):
    """Return the option with which recover moves the log from a device, or to a blank one."""
    if m.log() == DEVICE:
        return f" --to /var/lib/raft/demo-{d.unique()}.log"
    return f" --to {DEVICE}" * bool(m.device and not m.is_device_written() and d.chance(0.7))


def recover_on(d, m, line=None):
    """Return whether the stopped node on m has become a new group."""
    line = line or RECOVER + target(d, m) + small_size(d)
    d.command(m, line, lambda: has_new_group(d, m), calls=55)
    require(m.group(), 2, f"recover has left {m} without a configuration")
    if not has_new_group(d, m):
        return False
    regroup(d, m, held_by(d, m))
    return True


def recover_by_file_on(d, m):
    """The same by the form that only prints a configuration."""
    line = f"raftctl recover demo --node {m.node()} --yes-i-lost-the-majority{target(d, m)}"
    if d.command(m, line + " >demo.new", calls=8).status:
        return False
    d.script.cat(["demo.new"], f"{m.etc}/demo.conf")
    d.command(m, "raftctl up demo", m.runs, must=True)
    regroup(d, m, held_by(d, m))
    return True


def lose_quorum(d):
    """Stop all nodes, and return the survivors in the order in which the operator tries them."""
    skip_unless(d.nodes() and (not d.leader() or d.chance(0.25)))
    stop_all(d)
    order = survivors(d)
    if len(order) > 1 and d.slip("wrong machine"):
        order.reverse()
    return order


@step(weight=6, slips=INTERRUPTIONS + ("step left out", "old token", "wrong machine") + TOO_SMALL)
def recover(d):
    if d.is_calm() and len(d.servers()) > 2 and d.slip("step left out"):
        m = d.pick(x for x in d.servers() if x is not d.leader())
        d.stop(m)
        if d.until(d.leader):
            require(d.attempt(m, RECOVER + target(d, m), None).status, 1,
                    "recover ignores the running group")
        return
    any(recover_on(d, m) for m in lose_quorum(d))


@step(weight=2, slips=("step left out", "old token", "wrong machine"))
def recover_by_file(d):
    any(recover_by_file_on(d, m) for m in lose_quorum(d))


@step(weight=1.5, slips=INTERRUPTIONS)
def recover_from_copy(d):
    """The manual's "Copy a whole node", and a new group from that copy on a blank machine."""
    skip_unless(d.is_calm())
    original = d.pick(m for m in d.servers() if m.holds and m.log() != DEVICE)
    m, folder = d.pick(d.machines), f"copy.{d.unique()}"
    node, log = original.node(), Path(original.log()).name
    stop_all(d)
    d.script.mkdir(folder)
    for path in original.files():
        d.script.copy(path, folder)
    acked = held_by(d, original)
    d.wipe(m)
    d.command(m, f"raftctl recover {folder}/demo.conf --log {folder}/{log} --node {node} --create "
                 f"--yes-i-lost-the-majority --address {m.address}",
              lambda: has_new_group(d, m), must=True, calls=35)
    regroup(d, m, acked)

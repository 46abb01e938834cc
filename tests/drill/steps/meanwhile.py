# SPDX-License-Identifier: GPL-2.0
"""Steps in which the machine is not what it seems, or the world changes during a command."""
import os
import signal

from drill import voters
from plugin import require, skip_unless, step
from setups import DEVICE
from steps.disaster import RECOVER, recover_by_file_on, recover_on, stop_all, target
from steps.renumber import line_for
from steps.setup import has_new_group, join_through


def boot(d, machines):
    for m in machines:
        d.command(m, "raftctl up demo --boot", m.runs, must=True)


def power_cut(d):
    """Stop a whole group.  Return the first machine to come back, and the others."""
    skip_unless(d.is_calm() and len(voters(d.members())) > 2)
    m = d.pick(m for m in d.servers() if m.holds)
    others = [x for x in d.in_step().values() if x is not m]
    stop_all(d)
    return m, others


@step(weight=1.5)
def recover_at_prompt(d):
    """The other machines return while the operator reads the warning."""
    m, others = power_cut(d)
    finish = m.begin("{ sleep 40; echo demo; } | "
                     f"script -qec 'raftctl recover demo --create{target(d, m)}' /dev/null")
    d.script.sleep(10)
    boot(d, others)
    require(finish().status, 1, f"recover on {m} ignores the nodes that returned at its prompt")
    boot(d, [m])


@step(weight=2)
def recover_abandoned(d):
    """The operator interrupts a recovery, because the other machines are back."""
    m, others = power_cut(d)
    line = RECOVER + target(d, m)
    number = d.pick((signal.SIGINT, signal.SIGKILL))
    m.run(f"{d.interruption(number, 20)}{line}")
    if has_new_group(d, m) or m.runs():
        require(recover_on(d, m, line), 2, f"repeating `{line}` on {m} does not do its job")
        return
    boot(d, others)
    d.settle()
    if not m.group():
        require(m.run(line).status, 1, f"recover on {m} ignores the nodes that have returned")
    boot(d, [m])


def swap(d, m, away, back):
    """Move the node's files in /var/lib/raft to the folder away, and those in back there."""
    d.script.run(f"mv {' '.join(m.files(m.lib))} {away}; mv {back}/* {m.lib}")


@step(weight=3)
def missing_mount(d):
    """A node's files were once copied to a disk of their own, and now the originals show."""
    skip_unless(d.is_calm() and not d.setup.snapshots)
    m = d.pick(m for m in d.servers() if m.log() != DEVICE)
    old, new = f"old.{d.unique()}", f"new.{d.unique()}"
    d.stop(m)
    d.script.mkdir(old, new)
    for path in m.files(m.lib):
        d.script.copy(path, old)
    boot(d, [m])
    require(d.until(d.is_calm), 6, f"{m} does not return to its group")
    d.check()
    d.stop(m)
    swap(d, m, new, old)
    if d.chance(0.5):
        stop_all(d)
        if d.pick((recover_on, recover_by_file_on))(d, m):
            d.verify(m)
            return
    elif d.servers() and d.chance(0.3):
        join_through(d, m, d.pick(d.servers()))
    else:
        size = os.path.getsize(m.root + m.log())
        d.command(m, d.pick(("raftctl up demo --boot", "raftctl resize demo 9M",
                             line_for({m.node(): m.address}))))
        require(os.path.getsize(m.root + m.log()) == size, 4, f"{m} has resized its old log")
    require(not m.runs(), 1, f"{m} runs with its old log")
    swap(d, m, old, new)
    boot(d, [m])

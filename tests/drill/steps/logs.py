# SPDX-License-Identifier: GPL-2.0
"""Steps that fill and compact logs, and events after which a node replies but stores nothing."""
from drill import STALL_DETECTION, is_quorum, voters
from plugin import advice, require, skip_unless, step
from steps.events import block

MIB = 1 << 20


def room(m):
    return m.value("log_room")


def spare_follower(d):
    """Return the voters that have commands, and without each of which the group commits."""
    skip_unless(d.is_calm())
    members = d.members()
    return [m for i, m in d.in_step().items()
            if i in voters(members) and m.show("role") == "follower" and
            is_quorum(members, members.keys() - {i})]


@step(weight=10, workload="log")
def ballast(d):
    """Write over half a MiB.  With a retention limit, the log is compacted now and then."""
    skip_unless(d.is_calm() and all(m.setting("LogSize") != "1M" for m in d.nodes()))
    retains = all(m.setting("RetainEntries") for m in d.nodes())
    skip_unless(all(room(m) > (2 if retains else 3) * MIB for m in d.running()))
    d.workload.ballast(d.leader(), 280)


@step(weight=10, workload="log")
def snapshot(d):
    skip_unless(d.setup.has_state_machine and d.servers())
    for m in d.servers():
        d.workload.snapshot(m)


@step(weight=12, workload="log")
def fill_log(d):
    """One log fills up, because it is smaller, or because its state machine is down."""
    m = d.pick(x for x in spare_follower(d) if room(x) < MIB and not d.setup.retain)
    others = [x for x in d.servers() if x is not m]
    skip_unless(d.setup.has_state_machine or
                all(room(x) > 3 * MIB for x in d.in_step().values() if x is not m))
    for _ in range(4):
        for x in others * d.setup.has_state_machine:
            d.workload.snapshot(x)
        if not d.leader() or not d.workload.ballast(d.leader(), 160) or m.is_log_full():
            break
    d.disturb(STALL_DETECTION)


@step(weight=12, workload="log")
def fill_all_logs(d):
    """Commands fill the group.  It still changes its leader and reads, and the drill goes on."""
    skip_unless(d.is_calm() and not d.setup.retain and room(d.leader()) < MIB)
    # A machine has no larger device with which the repair could replace a full one.
    skip_unless(d.setup.has_state_machine or not d.setup.has_devices)
    # A follower reports a full log in its next heartbeat reply, and the reserve is small.
    while d.leader() and d.workload.ballast(
            d.leader(), 16 + min((room(m) for m in d.servers() if room(m)), default=0) // 3000):
        d.script.sleep(0.25)
    d.disturb(STALL_DETECTION)
    d.settle()
    require(d.commits(), 6, "full logs have left entries uncommitted")
    if any(m.show("role") == "follower" for m in d.in_step().values()):
        d.command(d.leader(), "raftctl transfer demo", must=True)
    require(d.until(lambda: d.leader() and d.verify(d.leader())), 6, "a full log answers no read")


@step(weight=3, workload="log")
def drop_large_packets(d):
    m = d.pick(spare_follower(d))
    d.narrow.add(m)
    block(d, d.blocked)
    d.workload.ballast(d.leader(), 1)
    d.disturb(STALL_DETECTION)


def make_room(d, m):
    if d.setup.has_state_machine:
        d.workload.snapshot(m)
        d.disturb()
    else:
        d.command(m, f"raftctl resize demo {m.value('log_size') // MIB + 4}M", stops=True)
    return d.until(lambda: not m.is_log_full(), 3)


@advice(r"FULL +the log of node (\d+)")
def free_log(d, m, match):
    m = d.pick(x for x in d.running() if x.node() == int(match[1]) and not x.is_full)
    is_alone = [x for x in d.nodes() if x not in d.in_step().values()] == [m]
    require(make_room(d, m) or not is_alone or d.setup.has_state_machine, 5,
            f"the log of {m} stays full")

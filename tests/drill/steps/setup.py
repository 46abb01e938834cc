# SPDX-License-Identifier: GPL-2.0
"""Steps that set machines up: create, join, and the playbook that runs both."""
from machine import read
from plugin import INTERRUPTIONS, exemption, require, skip_unless, step
from setups import DEVICE, endpoint
from steps.neighbour import neighbour_start

UNSEEN_GROUP = exemption("a second group begins on a machine that no leader calls")
JOIN_SLIPS = INTERRUPTIONS + ("wrong machine", "old token")


def create_line(d, m):
    return f"raftctl create demo --log-size {d.setup.mib}M{d.setup.address_option(m)}"


def hand_written(d, mib=None):
    """Return the lines of a hand-written [Group] that follow its Id."""
    return ["Keys = /etc/raft/demo.key", f"LogSize = {mib or d.setup.mib}M", *d.setup.settings()]


def has_new_group(d, m):
    return m.runs() and m.group() not in (0, d.group)


def join_through(d, m, host, options="", must=False, replaces=None):
    token = d.tokens[-1]
    if len(d.tokens) > 1 and d.slip("old token"):
        token, must = d.pick(d.tokens[:-1]), False
    if m.is_copy and "--address" not in options:
        if d.chance(0.5):
            m.edit_address()
        options += f" --address {m.address}"
    if m.device and m.is_blank():
        options += f" --log {DEVICE}"

    def joined():
        # Without a leader, the node's own list is the only evidence.
        members = d.members() or m.members()
        member = members.get(m.value("node_id"))
        return (m.value("group_id") == d.group and member and member.address == m.address and
                "promote" not in member.flags and (replaces == m.node() or replaces not in members))

    source = d.pick(("<", "--token-file "))
    line = f"raftctl join demo {host.address}{options} {source}{token}"
    result = d.command(m, line, joined, must)
    # With %n in Log, a copy becomes a new node beside its original's files.
    m.is_copy &= not joined()
    return result


def found_by_create(d, sizes):
    first, *others = sizes
    d.command(first, create_line(d, first), lambda: has_new_group(d, first), must=True)
    if settings := d.setup.settings(with_log=False):
        d.stop(first)
        path = f"{first.etc}/demo.conf"
        d.script.write(path, read(path).splitlines() + settings)
        d.command(first, "raftctl up demo --boot", first.runs, must=True)
    d.adopt(first, [])
    for m in others:
        join_through(d, m, first, f" --log-size {sizes[m]}M" * (sizes[m] != sizes[first]), True)


def found_by_file(d, sizes):
    peers = [line for m in sizes
             for line in ("[Peer]", f"Id = {m.number}", f"Address = {endpoint(m.address)}")]
    d.machines[0].run("raftctl genkey >key")
    for m, mib in sizes.items():
        d.script.cat(["key"], f"{m.etc}/demo.key")
        d.script.write(f"{m.etc}/demo.conf", ["[Group]", "Id = 7", *hand_written(d, mib), *peers])
        d.command(m, "raftctl up demo", m.runs, must=True)
    d.adopt(d.machines[0], [])
    require(d.until(d.is_calm), 6, "the nodes of a shared file form no group")


def found(d):
    if "/snapshots/" in (d.setup.snapshots or ""):
        d.script.mkdir(*(f"{m.lib}/snapshots" for m in d.machines))
    neighbour_start(d)
    sizes = dict.fromkeys(d.machines[:d.pick((2, 3, 3, 3, 4))], d.setup.mib)
    if d.setup.has_small_log:
        sizes[d.machines[len(sizes) - 1]] = int(d.workload.log_size[:-1])
    (found_by_file if d.setup.has_peers else found_by_create)(d, sizes)


def outsiders(d):
    return [m for m in d.machines if not m.runs() or not m.value("member")]


@step(weight=8, slips=JOIN_SLIPS + ("unreachable address",) * 3)
def join(d):
    host, m = d.pick(d.running()), d.where(outsiders(d))
    if m.is_blank() and d.slip("unreachable address"):
        address = m.network.unreachable.format(m.number)
        m.run(f"ip addr replace {address} dev lo{m.network.options}")
        join_through(d, m, host, f" --address {address}")
        d.wipe(m)
        m.run(f"ip addr flush dev lo to {address}")
    else:
        join_through(d, m, host, d.pick(("", "", " --timeout 10s")),
                     must=m.is_blank() and d.is_calm() and d.is_member(host))


@step(weight=2, slips=JOIN_SLIPS)
def join_learner(d):
    join_through(d, d.where(outsiders(d)), d.pick(d.servers()), " --learner")


@step(weight=2, slips=JOIN_SLIPS)
def join_witness(d):
    join_through(d, d.where(outsiders(d)), d.pick(d.servers()), " --witness")


@step(weight=8, slips=JOIN_SLIPS + ("neighbouring id",))
def join_replace(d):
    members = d.members()
    dead = d.pick(sorted(members.keys() - d.in_step().keys()))
    role = "".join(f" --{x}" for x in members[dead].flags if x in ("learner", "witness"))
    m, dead = d.where(m for m in d.machines if m.is_blank()), d.typed(dead)
    join_through(d, m, d.pick(d.servers()), f" --replace {dead}{role}", replaces=dead)


@step(weight=2, slips=("old token",))
def join_again(d):
    join_through(d, d.pick(d.nodes()), d.pick(d.servers()))


def begin_beside(d, m, line):
    """Run create or restore although the group exists.  Return whether a second group began."""
    d.settle()
    leader = d.leader()
    is_called = (leader and (leader, m) not in d.blocked and
                 any(x.address == m.address for x in leader.members().values()))
    if d.command(m, line, lambda: has_new_group(d, m)).status:
        return False
    require(not is_called, 1, f"`{line}` began a second group on {m}, which the leader calls")
    d.count(UNSEEN_GROUP)
    return True


@step(weight=1.5)
def create_again(d):
    m = d.pick(outsiders(d))
    if begin_beside(d, m, create_line(d, m)):
        d.wipe(m)


@step(weight=3)
def playbook(d):
    """The whole playbook runs again, often because a machine was reinstalled."""
    first = d.founder
    skip_unless(d.leader())
    if d.is_calm() and len(d.members()) > 2:
        d.wipe(d.pick((first, d.pick(d.machines))))
    others = [m for m in d.machines if m is not first][:3]
    if not begin_beside(d, first, create_line(d, first)):
        for m in others:
            join_through(d, m, first, " --timeout 5s")
        return
    first.run("raftctl token demo >token.stray")
    for m in d.nodes():
        d.command(m, f"raftctl join demo {first.address} --timeout 5s <token.stray", lambda: False)
    d.wipe(first)

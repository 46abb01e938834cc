# SPDX-License-Identifier: GPL-2.0
"""Steps that set machines up: create, join, and the playbook that runs both."""
from plugin import INTERRUPTIONS, exemption, require, skip_unless, step

UNSEEN_GROUP = exemption("a second group begins on a machine that no leader calls")
JOIN_SLIPS = INTERRUPTIONS + ("wrong machine", "old token")


def create_line(d):
    return f"raftctl create demo --log-size {d.workload.log_size}"


def has_new_group(d, m):
    return m.runs() and m.group() not in (0, d.group)


def join_through(d, m, host, options="", must=False, replaces=None):
    token = d.tokens[-1]
    if len(d.tokens) > 1 and d.slip("old token"):
        token, must = d.pick(d.tokens[:-1]), False
    if m.is_copy and "--address" not in options:
        if d.chance(0.5):
            m.edit_listen()
        options += f" --address {m.address}"

    def joined():
        # Without a leader, the node's own list is the only evidence.
        members = d.members() or m.members()
        member = members.get(m.value("node_id"))
        return (m.value("group_id") == d.group and member and member.address == m.address and
                "promote" not in member.flags and (replaces == m.node() or replaces not in members))

    source = d.pick(("<", "--token-file "))
    return d.command(m, f"raftctl join demo {host.address}{options} {source}{token}", joined, must)


def found(d):
    first = d.machines[0]
    d.command(first, create_line(d), lambda: has_new_group(d, first), must=True)
    d.adopt(first, [])
    for m in d.machines[1:d.pick((2, 3, 3, 3, 4))]:
        join_through(d, m, first, must=True)


def outsiders(d):
    return [m for m in d.machines if not m.runs() or not m.value("member")]


@step(weight=8, slips=JOIN_SLIPS + ("unreachable address",) * 3)
def join(d):
    host, m = d.pick(d.running()), d.where(outsiders(d))
    if m.is_blank() and d.slip("unreachable address"):
        m.run(f"ip addr replace 192.168.1.{m.number}/32 dev lo")
        join_through(d, m, host, f" --address 192.168.1.{m.number}")
        d.wipe(m)
        m.run(f"ip addr del 192.168.1.{m.number}/32 dev lo")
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
    if begin_beside(d, m, create_line(d)):
        d.wipe(m)


@step(weight=3)
def playbook(d):
    """The whole playbook runs again, often because a machine was reinstalled."""
    first = d.founder
    skip_unless(d.leader())
    if d.is_calm() and len(d.members()) > 2:
        d.wipe(d.pick((first, d.pick(d.machines))))
    others = [m for m in d.machines if m is not first][:3]
    if not begin_beside(d, first, create_line(d)):
        for m in others:
            join_through(d, m, first, " --timeout 5s")
        return
    first.run("raftctl token demo >token.stray")
    for m in d.nodes():
        d.command(m, f"raftctl join demo {first.address} --timeout 5s <token.stray", lambda: False)
    d.wipe(first)

# SPDX-License-Identifier: GPL-2.0
"""raftctl resize, on running and stopped nodes."""
import os
import re

from drill import STALL_DETECTION, is_quorum, voters
from plugin import INTERRUPTIONS, require, step
from setups import DEVICE


def is_needed(d, m):
    """Does a group of three or more voters commit only as long as m runs?"""
    # A follower may not have acknowledged the last write yet.
    d.disturb(0.25)
    if d.narrow or any(x.is_log_full() for x in d.running()):
        d.disturb(STALL_DETECTION)
    d.settle()
    members, nodes = d.members(), d.in_step()
    return (d.commits() and len(voters(members)) > 2 and m in nodes.values() and
            not d.blocked and not is_quorum(members, nodes.keys() - {m.node()}))


def resize_to(d, m, mib, unit="M", must=False):
    ran, log = m.runs(), m.root + m.log()
    force = " --force" * d.chance(0.2)
    keeps_running = not force and is_needed(d, m) and m.show("incarnation")

    def done():
        return m.setting("LogSize") == f"{mib}M" and os.stat(log).st_size == mib << 20

    result = d.command(m, f"raftctl resize demo {mib}{unit}{force}", done, must=must, calls=55,
                       stops=bool(force) or len(voters(m.members())) < 3)
    require(m.runs() == ran, 2, f"a resize has {'stopped' if ran else 'started'} {m}")
    require(keeps_running in (False, m.show("incarnation")), 3,
            f"a resize has stopped {m}, which the quorum needed")
    left = [x for x in m.files(m.lib) if x.endswith((".resizing", ".log.raft-tmp"))]
    require(not left, 2, f"a resize has left {left} on {m}")
    return result


@step(weight=4, slips=INTERRUPTIONS + ("wrong machine", "wrong unit"))
def resize(d):
    m = d.where(d.nodes())
    unit = d.pick(("", "G")) if d.slip("wrong unit") else "M"
    resize_to(d, m, d.setup.mib + d.pick((1, 2, 3)), unit,
              must=unit == "M" and d.is_calm() and m in d.in_step().values() and m.log() != DEVICE)


@step(weight=5, workload="log", slips=INTERRUPTIONS)
def shrink(d):
    """The operator types 1M for 1G, and then takes the size that the refusal names."""
    m = d.pick(m for m in d.servers() if m.log() != DEVICE and
               m.value("log_size") - m.value("log_room") > 500_000)
    if least := re.search(r"at least (\d+)M", resize_to(d, m, 1).text):
        d.as_advised(resize_to, d, m, int(least[1]), must=d.is_calm() and d.is_member(m))
    d.settle()
    d.verify(m)

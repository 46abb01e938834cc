# SPDX-License-Identifier: GPL-2.0
"""raftctl resize, on running and stopped nodes."""
import os

from drill import voters
from plugin import INTERRUPTIONS, require, step


@step(weight=3, slips=INTERRUPTIONS + ("wrong machine", "wrong unit"))
def resize(d):
    m = d.where(d.nodes())
    mib = int(d.workload.log_size[:-1]) + d.pick((1, 2, 3))
    unit = d.pick(("", "G")) if d.slip("wrong unit") else "M"
    must = unit == "M" and d.is_calm() and m in d.in_step().values()
    ran, log = m.runs(), m.root + m.log()
    force = " --force" * d.chance(0.2)

    def done():
        return m.setting("LogSize") == f"{mib}M" and os.stat(log).st_size == mib << 20

    d.command(m, f"raftctl resize demo {mib}{unit}{force}", done, must=must, calls=55,
              stops=bool(force) or len(voters(m.members())) < 3)
    require(m.runs() == ran, 2, f"a resize has {'stopped' if ran else 'started'} {m}")
    left = [x for x in os.listdir(m.lib) if x.endswith((".resizing", ".log.raft-tmp"))]
    require(not left, 2, f"a resize has left {left} on {m}")

# SPDX-License-Identifier: GPL-2.0
"""Rule 4 for raftctl health: it succeeds exactly where a client can read and write."""
from plugin import invariant, require

PATIENCE = 10       # seconds: an election may come between the verdict and the client's request


def agrees(d, m):
    result = m.run("raftctl health demo --timeout 2s", seconds=3)
    require(result.status in (0, 1), 4, f"health on {m} exits with {result.status}")
    is_healthy = not result.status
    require(is_healthy or result.text, 4, f"health on {m} fails without a cause")
    d.count(f"health: {'passes' if is_healthy else 'fails'}")
    if not m.runs():
        return not is_healthy
    if m.show("role") == "witness":
        if is_healthy:
            return m.value("member") and m.value("leader") and d.hears_leader(m)
        return not (d.is_calm() and d.is_member(m))
    if m.run("raftctl read demo --timeout 2s").status:
        return not is_healthy
    # A daemon can fail on a healthy node, and its log takes no other client's commands.
    if is_healthy and d.workload.writes_through_daemon:
        return True
    return is_healthy == d.write(m)


@invariant
def health_is_true(d):
    running, in_step = d.running(), d.in_step().values()
    stopped = [m for m in d.machines if not m.runs()]
    doubtful = [m for m in running if m not in in_step or m.is_log_full()]
    if machines := running + stopped[:1] + 4 * doubtful:
        m = d.pick(machines)
        require(d.until(lambda: agrees(d, m), PATIENCE), 4, f"health and a client disagree on {m}")

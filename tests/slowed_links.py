#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""slowed_links.py SIMULATOR - counts elections when the leader's link has become slow during a
pause, and a burst then fills a deep queue.  TAP.

One outcome depends on the phase of the heartbeats, so each sweep is judged as a whole."""

import itertools
import sys

sys.dont_write_bytecode = True
from network import check_scenario  # noqa: E402

BURSTS = ("size=32KiB count=32", "size=1000KiB")
# The elections in version 0.6, and the values for each parameter of scenario().
SWEEPS = {
    "phases": (4, [(5,), (1000,), ("500us", "1ms"), ("10mbit",), (7000, 7033, 7066, 30033),
                   BURSTS]),
    "groups": (22, [(3, 5, 16), (100, 300, 1000), ("500us",), ("10mbit", "100mbit"), (2000, 7000),
                    BURSTS]),
}


def scenario(nodes, timeout_ms, delay, rate, pause_ms, burst):
    history = [f"propose 1 w {burst} as W{i}\nawait W{i} committed within 5s\nrun 50ms"
               for i in range(3)]
    return "\n".join([f"nodes {nodes}", f"option election_timeout {timeout_ms}ms",
                      f"option heartbeat {timeout_ms // 10}ms", f"net datagrams delay={delay}",
                      "start all", "elect 1", "run 1s", *history,
                      f"net line=1 rate={rate} queue=20000K", f"run {pause_ms}ms",
                      f"propose 1 b {burst} as B", "await B committed within 30s", "run 2s",
                      "expect term 2 1", ""])


def main():
    passed = True
    for name, (limit, values) in SWEEPS.items():
        cases = list(itertools.product(*values))
        lost = [case for case in cases if check_scenario(sys.argv[1], scenario(*case))]
        passed &= len(lost) <= limit
        print(f"{'ok' if len(lost) <= limit else 'not ok'} - {name}: {len(lost)} of {len(cases)} "
              f"cases have an election, at most {limit}", *lost, sep="\n# ")
    print(f"1..{len(SWEEPS)}")
    sys.exit(not passed)


if __name__ == "__main__":
    main()

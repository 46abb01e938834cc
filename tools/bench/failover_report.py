#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0
"""failover_report.py FILE... - what failover.sh measured, as a table for the documents."""

import statistics
import sys
from collections import defaultdict

SYSTEMS = {"lead": "raftctl lead", "keepalived": "keepalived", "etcdctl": "etcdctl lock"}
FAILURES = {
    "killed": "the process of the service is killed",
    "cut": "the network is cut for 20 s",
    "still": "the machine stands still for 20 s",
}


def main() -> int:
    """Print medians: seconds without the service, and with two."""
    seen: defaultdict[tuple[str, str], list[tuple[float, float]]] = defaultdict(list)
    for name in sys.argv[1:]:
        with open(name, encoding="utf-8") as file:
            for line in file:
                system, failure, without, two = line.split()
                seen[system, failure].append((float(without), float(two)))
    rule = "  ".join(["=" * 36] + ["=" * 12] * len(SYSTEMS))
    print(rule, "  ".join(f"{word:{width}}" for word, width in
                           zip(["", *SYSTEMS.values()], [36, 12, 12, 12])).rstrip(), rule, sep="\n")
    for failure, words in FAILURES.items():
        cells = []
        for system in SYSTEMS:
            rounds = seen[system, failure]
            cells.append(" / ".join(f"{statistics.median(column):.1f}" for column in zip(*rounds)) or "-")
        print("  ".join([f"{words:36}"] + [f"{cell:12}" for cell in cells]).rstrip())
    print(rule)
    return 0


if __name__ == "__main__":
    sys.exit(main())

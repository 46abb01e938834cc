# SPDX-License-Identifier: GPL-2.0
"""The tables of performance.rst and the README, made from the record of latency.sh."""

import re
import sys
from pathlib import Path

from latency_plan import LOADS, NETWORKS, SYSTEMS, reason_for_loss
from latency_results import Counts, Figures, Results, Row, Table, ms, peer_wins, rate, sick_table
from rst import table

NETWORK = "cloud"
HEADLINE = ("writers-1", "writers-32")
OTHER_LOADS = ("follower-writer", "random", "read", "follower-read", "watch", "large-256K",
               "large-1000K", "zeroed")
RENEWALS = ("renewals-10", "renewals-1000")
YEAR_SECONDS = 365 * 86400


def recorded(record: Results, system: str, load: str) -> Figures:
    return record.get(Row(NETWORK, system, load)) or sys.exit(
        f"the record lacks {NETWORK} {system} {load}: record with PEERS=1")


def headline(versions: dict[str, str], record: Results, counts: Counts) -> Table:
    rows = [[NETWORKS[NETWORK].title()]]
    for load in HEADLINE:
        rows[0] += [f"{LOADS[load].title}, ms", "commits/s"]
    for system, name in SYSTEMS.items():
        rows.append([f"{name} {versions.get(name, '')}".rstrip()])
        for load in HEADLINE:
            figures = recorded(record, system, load)
            rows[-1] += [ms(figures.mean_ms), rate(Row(NETWORK, system, load), figures, counts)]
    return rows


def other_loads(record: Results) -> str:
    return table(["Mean latency, ms", *SYSTEMS.values()], [
        [LOADS[load].title, *(ms(recorded(record, system, load).mean_ms)
                              if system in LOADS[load].systems else "" for system in SYSTEMS)]
        for load in OTHER_LOADS])


def losses(record: Results) -> str:
    rows = []
    for row, cells in peer_wins(record):
        reason = reason_for_loss(*row) or sys.exit(
            f"a peer wins {' '.join(row)}: give the reason in latency_plan.py")
        rows.append([*cells, f"`{reason}`_"])
    rows.sort(key=lambda cells: cells[-1])
    return table(["Load", "Ours, ms", "Peer, ms", "Reason"], rows)


def renewals(record: Results) -> str:
    rows = []
    for load in RENEWALS:
        figures = recorded(record, "api", load)
        rows.append([LOADS[load].title, f"{figures.flushes_per_s}",
                     f"{(figures.disk_bytes_per_s or 0) * YEAR_SECONDS / 1e12:.1f}"])
    return table(["On each node of raft-etcd", "Disk flushes per second", "TB per year"], rows)


def with_tables(page: Path, versions: dict[str, str], record: Results, counts: Counts) -> str:
    """The text of the page, with its tables replaced.  Each is found by its first cell."""
    head, *rows = headline(versions, record, counts)
    if page.suffix == ".md":
        first, *rest = (f"|{'|'.join(cells)}|\n" for cells in (head, *rows))
        text = "".join([first, "|---" + "|--:" * (len(head) - 1) + "|\n", *rest])
        tables = {rf"^\|{head[0]}\|.*\n(.+\n)+": text}
    else:
        texts = (table(head, rows), other_loads(record), losses(record), renewals(record),
                 sick_table(record))
        tables = {rf"^=[= ]+\n{text.splitlines()[1].split('  ')[0]}  .*\n(.+\n)+": text
                  for text in texts}
    contents = page.read_text(encoding="utf-8")
    for pattern, text in tables.items():
        contents, found = re.subn(pattern, text, contents, flags=re.M)
        if found != 1:
            sys.exit(f"{page} has no place for this table:\n{text}")
    return contents

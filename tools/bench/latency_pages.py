# SPDX-License-Identifier: GPL-2.0
"""The tables of performance.rst and the README, made from the record of latency.sh."""

import json
import re
import sys
from pathlib import Path

import latency_draw
from latency_plan import LOADS, PEER_OF, SYSTEMS, reason_for_loss
from latency_results import Figures, Results, Row, Table, compared, ms, peer_wins, sick_table
from rst import table

NETWORK = "cloud"
OTHER_LOADS = ("writers-1", "follower-writer", "random", "read", "follower-read", "watch",
               "large-256K", "large-300K", "large-1000K", "bursts-7000-1-256K", "bursts-1000-64-4K",
               "kubernetes", "writers-32", "zeroed")
# These stand for all rows about leases, which differ only by their round trips.
LEASE_ROWS = (Row(NETWORK, "api", "keep-alive"), Row(NETWORK, "api", "time-to-live"))
RENEWALS = ("renewals-1", "renewals-10", "renewals-1000")
YEAR_SECONDS = 365 * 86400


def recorded(record: Results, system: str, load: str) -> Figures:
    return record.get(Row(NETWORK, system, load)) or sys.exit(
        f"the record lacks {NETWORK} {system} {load}: record with PEERS=1")


def headline(versions: dict[str, str], record: Results) -> Table:
    rows = [["Latency, ms", "1 writer, mean", "p99", "32 writers, mean", "p99"]]
    for system, name in SYSTEMS.items():
        rows.append([name if system in PEER_OF else f"{name} {versions[name]}"])
        for load in "jitter-1", "jitter-32":
            figures = recorded(record, system, load)
            rows[-1] += [ms(figures.mean_ms), ms(figures.p99_ms)]
    return rows


def other_loads(record: Results) -> str:
    rows = []
    for load in OTHER_LOADS:
        field = compared(Row(NETWORK, "", load))
        rows.append(["p99 of " * (field == "p99_ms") + LOADS[load].title,
                     *(ms(getattr(recorded(record, system, load), field))
                       if system in LOADS[load].systems else "" for system in SYSTEMS)])
    return table(["Mean latency, ms", *SYSTEMS.values()], rows)


def losses(record: Results) -> str:
    rows = []
    for row, cells in peer_wins(record):
        reason = reason_for_loss(*row) or sys.exit(
            f"a peer wins {' '.join(row)}: give the reason in latency_plan.py")
        if reason != "Leases" or row in LEASE_ROWS:
            rows.append([*cells, f"`{reason}`_"])
    rows.sort(key=lambda cells: cells[-1])
    return table(["Load", "Ours, ms", "Peer, ms", "Reason"], rows)


def renewals(record: Results) -> str:
    rows = []
    for load in RENEWALS:
        figures = recorded(record, "api", load)
        rows.append([LOADS[load].title, f"{figures.flushes_per_s}",
                     f"{(figures.disk_bytes_per_s or 0) * YEAR_SECONDS / 1e12:.2f}"])
    return table(["On each node of raft-etcd", "Disk flushes per second", "TB per year"], rows)


def with_tables(page: Path, versions: dict[str, str], record: Results) -> str:
    """The text of the page, with its tables replaced.  Each is found by its first cell."""
    head, *rows = headline(versions, record)
    if page.suffix == ".md":
        first, *rest = (f"|{'|'.join(cells)}|\n" for cells in (head, *rows))
        text = "".join([first, "|---" + "|--:" * (len(head) - 1) + "|\n", *rest])
        tables = {rf"^\|{head[0]}\|.*\n(.+\n)+": text}
    else:
        draw = json.loads(latency_draw.RECORD.read_text(encoding="utf-8"))
        texts = (table(head, rows), other_loads(record), losses(record), renewals(record),
                 sick_table(record), latency_draw.limits_summary(draw),
                 latency_draw.peers_summary(draw))
        tables = {rf"^=[= ]+\n{text.splitlines()[1].split('  ')[0]}  .*\n(.+\n)+": text
                  for text in texts}
    contents = page.read_text(encoding="utf-8")
    for pattern, text in tables.items():
        contents, found = re.subn(pattern, text, contents, flags=re.M)
        if found != 1:
            sys.exit(f"{page} has no place for this table:\n{text}")
    return contents

#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""Compares the latencies that latency.sh has measured with their limits, goals and peers."""

import argparse
import dataclasses
import json
import re
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple

sys.dont_write_bytecode = True
from latency_plan import (LOADS, NETWORKS, PEER_OF, SYSTEMS, goal_of,  # noqa: E402
                          reason_for_miss)
from rst import table, title  # noqa: E402

# How far a known miss may exceed its record.
TOLERANCE_PERCENT = 5
# A smaller lead of a peer is a tie.
TIE_PERCENT = 1
# One core, at an instruction per cycle, for all three nodes and the client.
INSTRUCTIONS_PER_S = 3_000_000_000
# The loads of count_guest.sh that give a commit's instructions, with one writer and with more. Of
# several loads, the most expensive one on record applies.
COUNTED_AS = {
    "ko": (["single, disk, key"], ["batch, disk, key", "eight, disk, key"]),
    "libraft": (["single, disk, peer"], ["batch, disk, peer"]),
    "api": (["put, key"], ["put, key"]),
    "etcd": (["put, peer"], ["put, peer"]),
}
# The documents show these loads on this network, and so many of the peers' wins.
SHOWN_NETWORK, SHOWN_LOADS, SHOWN_WINS = "cloud", ("writers-1", "writers-32"), 3


class Row(NamedTuple):
    network: str
    system: str
    load: str


@dataclasses.dataclass
class Figures:
    mean_ms: float
    ratio: float
    p99_ms: float | None = None
    per_second: int | None = None
    mb_per_s: float | None = None
    share: float | None = None
    slowdown: float | None = None
    elections: int | None = None


# A load that has failed has no figures.
Results = dict[Row, Figures | None]
Counts = dict[str, int]
Table = list[list[str]]


def figures_of(result: dict[str, Any]) -> Figures | None:
    if not result.get("done") or not result.get("mean_ns") or result["failed"] or result["unknown"]:
        return None
    round_trips, writes = LOADS[result["load"]].limit
    limit_us = round_trips * result["round_trip_us"] + writes * result["durable_us"]
    has_rate = result.get("mode") == "propose" and result["elapsed_ns"] >= 1e9
    is_bulk = LOADS[result["load"]].judged == "mb_per_s"
    return Figures(round(result["mean_ns"] / 1e6, 3), round(result["mean_ns"] / 1e3 / limit_us, 2),
                   round(result["p99_ns"] / 1e6, 3) if "p99_ns" in result else None,
                   result["per_second"] if has_rate else None,
                   round(result["done"] * result["size"] * 1e3 / result["elapsed_ns"])
                   if is_bulk else None, elections=result.get("elections"))


def with_baseline(row: Row, results: Results) -> Figures | None:
    figures, baseline = results[row], LOADS[row.load].baseline
    if not figures or not baseline:
        return figures
    other = results[row._replace(load=baseline)]
    if other and LOADS[row.load].judged == "slowdown":
        return dataclasses.replace(figures, slowdown=round(figures.mean_ms / other.mean_ms, 2))
    if not other or not other.per_second or figures.per_second is None:
        return None
    return dataclasses.replace(figures, share=round(figures.per_second / other.per_second, 2))


def read_run(directory: Path) -> Results:
    """Has every row of the plan.  The best of its results counts, unless one has failed."""
    found: dict[Row, list[Figures | None]] = {}
    for line in (directory / "plan").read_text(encoding="utf-8").splitlines():
        network, system, *loads = line.split()
        found |= {Row(network, system, load): [] for load in loads}
    for line in (directory / "runs.jsonl").read_text(encoding="utf-8").splitlines():
        result = json.loads(line)
        found[Row(result["network"], result["system"], result["load"])].append(figures_of(result))
    best = {row: min(filter(None, tries), key=lambda f: f.mean_ms) if tries and all(tries) else None
            for row, tries in found.items()}
    return {row: with_baseline(row, best) for row in best}


def read_record(path: Path) -> tuple[dict[str, str], Results]:
    record = json.loads(path.read_text(encoding="utf-8"))
    return record["versions"], {Row(*key.split()): Figures(**figures)
                                for key, figures in record["rows"].items()}


def known(figures: Figures) -> dict[str, float]:
    return {name: value for name, value in dataclasses.asdict(figures).items() if value is not None}


def write_record(path: Path, versions: dict[str, str], record: Results) -> None:
    rows = ",\n".join(f'    "{" ".join(row)}": {json.dumps(known(figures))}'
                      for row, figures in in_order(record) if figures)
    path.write_text(f'{{\n  "versions": {json.dumps(versions)},\n  "rows": {{\n{rows}\n  }}\n}}\n',
                    encoding="utf-8")


def in_order(results: Results) -> Iterator[tuple[Row, Figures | None]]:
    for load in LOADS:
        for network in NETWORKS:
            for row in (Row(network, system, load) for system in SYSTEMS):
                if row in results:
                    yield row, results[row]


def ms(value: float | None) -> str:
    return "" if value is None else f"{value:,.{2 if value < 100 else 0}f}"


def rate(row: Row, figures: Figures, counts: Counts) -> str:
    """Withholds a rate that the instruction counts rule out, or cannot vouch for."""
    if figures.per_second is None:
        return ""
    loads = COUNTED_AS[row.system][row.load != "writers-1"]
    instructions = max(counts.get(load, 0) for load in loads)
    if not instructions:
        return "not counted"
    if figures.per_second * instructions > INSTRUCTIONS_PER_S:
        return "CPU-bound"
    return f"{figures.per_second:,}"


def judged(row: Row, figures: Figures) -> float:
    value: float = getattr(figures, LOADS[row.load].judged)
    return value


def with_unit(row: Row, value: float) -> str:
    unit = LOADS[row.load].judged
    if unit == "elections":
        return f"{value:.0f}"
    if unit == "mb_per_s":
        return f"{value:.0f} MB/s"
    return f"{ms(value)} ms" if unit.endswith("_ms") else f"{value:.2f}"


def more_is_better(row: Row) -> bool:
    return LOADS[row.load].judged in ("mb_per_s", "share")


def meets(row: Row, figures: Figures, bound: float) -> bool:
    return judged(row, figures) >= bound if more_is_better(row) else judged(row, figures) <= bound


def label(row: Row) -> str:
    load = LOADS[row.load]
    text = f"{'p99 of ' * (load.judged == 'p99_ms')}{load.title}, {NETWORKS[row.network]}"
    return text if row.system == load.systems[0] else f"{SYSTEMS[row.system]}: {text}"


def goals(results: Results) -> Iterator[tuple[Row, Figures | None, float]]:
    for row, figures in in_order(results):
        goal = goal_of(*row)
        if goal is not None:
            yield row, figures, goal


def peer_wins(results: Results) -> Table:
    """The clearest win comes first."""
    wins = []
    for row, own in in_order(results):
        rival = row._replace(system=PEER_OF.get(row.system, ""))
        peer = results.get(rival)
        if not own or not peer:
            continue
        field = "p99_ms" if LOADS[row.load].judged == "p99_ms" else "mean_ms"
        ours, theirs = getattr(own, field), getattr(peer, field)
        if ours > theirs * (1 + TIE_PERCENT / 100):
            wins.append((theirs / ours, [label(row), f"{SYSTEMS[rival.system]} {ms(theirs)}",
                                         f"{SYSTEMS[row.system]} {ms(ours)}"]))
    return [cells for _, cells in sorted(wins)]


def sick_table(results: Results) -> str:
    """The rate beside a sick node, over the rate with that node dead."""
    shares = {(row.load, row.system): f"{f.share:.2f}"
              for row, f in in_order(results) if f and f.share is not None}
    systems = [s for s in SYSTEMS if any(s == system for _, system in shares)]
    rows = [[LOADS[load].title, *(shares.get((load, s), "") for s in systems)]
            for load in dict.fromkeys(load for load, _ in shares)]
    return table(["Sick over dead", *(SYSTEMS[s] for s in systems)], rows) if rows else ""


def print_tables(results: Results, counts: Counts) -> None:
    for network, name in NETWORKS.items():
        rows = [[row.load, SYSTEMS[row.system],
                 *([ms(f.mean_ms), f"{f.ratio:.2f}", ms(f.p99_ms), rate(row, f, counts)] if f else
                   ["failed", "", "", ""])]
                for row, f in in_order(results) if row.network == network]
        if rows:
            print(table([name, "system", "mean, ms", "/ limit", "p99, ms", "commits/s"], rows))
    if shares := sick_table(results):
        print(shares)
    if wins := peer_wins(results):
        print(table(["A peer wins, in ms", "peer", "ours"], wins))
    rows = [[label(row), with_unit(row, judged(row, f)) if f else "", with_unit(row, goal),
             "failed" if not f else "met" if meets(row, f, goal) else "missed"]
            for row, f, goal in goals(results)]
    if rows:
        print(title("Goals: a latency over its limit or baseline, or another figure").lstrip()
              + table(["load", "measured", "goal", "result"], rows))


def guard(results: Results, record: Results) -> bool:
    """Prints TAP.  A known miss may stay as it is on record; all other goals must be met."""
    print(f"1..{len(list(goals(results)))}")
    passed = True
    for row, figures, bound in goals(results):
        claim = f"at {'least' if more_is_better(row) else 'most'} {with_unit(row, bound)}"
        reason, recorded = reason_for_miss(row.network, row.load), record.get(row)
        if reason and recorded:
            claim += (f", or within {TOLERANCE_PERCENT} % of the recorded "
                      f"{with_unit(row, judged(row, recorded))}: {reason}")
            was, slack = judged(row, recorded), 1 + TOLERANCE_PERCENT / 100
            bound = min(bound, was / slack) if more_is_better(row) else max(bound, was * slack)
        ok = figures is not None and meets(row, figures, bound)
        measured = with_unit(row, judged(row, figures)) if figures else "failed"
        print(f"{'ok' if ok else 'not ok'} - {label(row)} ({measured}): {claim}")
        passed &= ok
    return passed


def summary(versions: dict[str, str], record: Results, counts: Counts) -> tuple[list[str], Table]:
    head, rows = [NETWORKS[SHOWN_NETWORK].title()], []
    for load in SHOWN_LOADS:
        head += [f"{LOADS[load].title}, ms", "commits/s"]
    for system, name in SYSTEMS.items():
        cells = [f"{name} {versions.get(name, '')}".rstrip()]
        for row in (Row(SHOWN_NETWORK, system, load) for load in SHOWN_LOADS):
            figures = record.get(row)
            if not figures:
                sys.exit(f"the record lacks {' '.join(row)}: record with PEERS=1")
            cells += [ms(figures.mean_ms), rate(row, figures, counts)]
        rows.append(cells)
    return head, rows


def with_tables(page: Path, head: list[str], rows: Table, record: Results) -> str:
    """The text of the page, with its tables replaced.  Each is found by its first cell."""
    if page.suffix == ".md":
        first, *rest = (f"|{'|'.join(cells)}|\n" for cells in (head, *rows))
        text = "".join([first, "|---" + "|--:" * (len(head) - 1) + "|\n", *rest])
        tables = {rf"^\|{head[0]}\|.*\n(.+\n)+": text}
    else:
        wins = peer_wins(record)
        lost = table(["A peer wins, ms", "peer", "ours"], wins[:SHOWN_WINS] or [["never", "", ""]])
        tables = {rf"^=[= ]+\n{start} .*\n(.+\n)+": text
                  for start, text in ((head[0], table(head, rows)), ("A peer wins,", lost),
                                      ("Sick", sick_table(record)))}
    contents = page.read_text(encoding="utf-8")
    for pattern, text in tables.items():
        contents, found = re.subn(pattern, text, contents, flags=re.M)
        if found != 1:
            sys.exit(f"{page} has no place for this table:\n{text}")
    return contents


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("record", type=Path)
    parser.add_argument("counts", type=Path, help="the record of count.sh")
    parser.add_argument("--run", type=Path, help="the directory with plan and runs.jsonl")
    parser.add_argument("--versions", nargs="+", default=[], metavar="SYSTEM=VERSION")
    parser.add_argument("--tap", action="store_true", help="print TAP")
    parser.add_argument("--record", action="store_true", dest="write", help="update the record")
    parser.add_argument("--pages", type=Path, nargs="+", default=[],
                        help="check their tables, or with --record replace them")
    args = parser.parse_args()

    counts = json.loads(args.counts.read_text(encoding="utf-8"))["today"]
    versions, record = read_record(args.record) if args.record.exists() else ({}, {})
    results = read_run(args.run) if args.run else record
    passed = True
    if args.tap:
        passed = guard(results, record)
    else:
        print_tables(results, counts)
    if failed := [" ".join(row) for row, figures in results.items() if not figures]:
        sys.exit(f"these loads have failed: {', '.join(failed)}")
    if args.write:
        versions |= dict(word.split("=") for word in args.versions)
        record = record | results
        write_record(args.record, versions, record)
    for page in args.pages:
        text = with_tables(page, *summary(versions, record, counts), record)
        if args.write:
            page.write_text(text, encoding="utf-8")
        elif text != page.read_text(encoding="utf-8"):
            sys.exit(f"{page} differs from the record: run this again with --record")
    sys.exit(not passed)


if __name__ == "__main__":
    main()

#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""Compares the latencies that latency.sh has measured with their limits, goals and peers."""

import argparse
import json
import sys
from collections.abc import Iterator
from pathlib import Path

sys.dont_write_bytecode = True
from latency_pages import with_tables  # noqa: E402
from latency_plan import LOADS, NETWORKS, SYSTEMS, goal_of, reason_for_miss  # noqa: E402
from latency_plot import Plot  # noqa: E402
from latency_results import (Counts, Figures, Results, Row, in_order, load_title, ms,  # noqa: E402
                             peer_wins, rate, read_record, read_run, sick_table, write_record)
from rst import table, title  # noqa: E402

# How far a known miss may exceed its record.
TOLERANCE_PERCENT = 5
# How far the log space of a command may exceed its record.
LOG_GROWTH_PERCENT = 50


def judged(row: Row, figures: Figures) -> float:
    value: float = getattr(figures, LOADS[row.load].judged)
    return value


def with_unit(row: Row, value: float) -> str:
    unit = LOADS[row.load].judged
    if unit == "elections":
        return f"{value:.0f}"
    if unit == "log_bytes":
        return f"{value:,.0f} B of log"
    if unit == "mb_per_s":
        return f"{value:.0f} MB/s"
    return f"{ms(value)} ms" if unit.endswith("_ms") else f"{value:.2f}"


def more_is_better(row: Row) -> bool:
    return LOADS[row.load].judged in ("mb_per_s", "share")


def meets(row: Row, figures: Figures, bound: float) -> bool:
    return judged(row, figures) >= bound if more_is_better(row) else judged(row, figures) <= bound


def label(row: Row) -> str:
    is_first = row.system == LOADS[row.load].systems[0]
    return load_title(row) if is_first else f"{SYSTEMS[row.system]}: {load_title(row)}"


def goals(results: Results) -> Iterator[tuple[Row, Figures | None, float]]:
    for row, figures in in_order(results):
        goal = goal_of(*row)
        if goal is not None:
            yield row, figures, goal


def log_space(results: Results, record: Results) -> Iterator[tuple[bool, str]]:
    """For each load whose log space per command is on record: whether it is fine, and the claim."""
    for row, figures in in_order(results):
        recorded = record.get(row)
        if recorded and recorded.log_bytes:
            now = figures.log_bytes if figures else None
            yield (now is not None and now < recorded.log_bytes * (1 + LOG_GROWTH_PERCENT / 100),
                   f"{LOADS[row.load].title}, {NETWORKS[row.network]} ({now} B of log per command):"
                   f" less than {LOG_GROWTH_PERCENT} % above the recorded {recorded.log_bytes} B")


def print_tables(results: Results, counts: Counts) -> None:
    for network, name in NETWORKS.items():
        rows = [[row.load, SYSTEMS[row.system],
                 *([ms(f.mean_ms), f"{f.ratio:.2f}", ms(f.p99_ms), rate(row, f, counts),
                    f"{f.log_bytes or ''}"] if f else ["failed", "", "", "", ""])]
                for row, f in in_order(results) if row.network == network]
        if rows:
            print(table([name, "system", "mean, ms", "/ limit", "p99, ms", "commits/s", "log, B"],
                        rows))
    if shares := sick_table(results):
        print(shares)
    if wins := [cells for _, cells in peer_wins(results)]:
        print(table(["Loads that a peer wins", "ours, ms", "peer, ms"], wins))
    rows = [[label(row), with_unit(row, judged(row, f)) if f else "", with_unit(row, goal),
             "failed" if not f else "met" if meets(row, f, goal) else "missed"]
            for row, f, goal in goals(results)]
    if rows:
        print(title("Goals: a latency over its limit or baseline, or another figure").lstrip()
              + table(["load", "measured", "goal", "result"], rows))


def guard(results: Results, record: Results) -> bool:
    """Prints TAP.  A known miss may stay as it is on record; all other goals must be met."""
    spaces = list(log_space(results, record))
    print(f"1..{len(list(goals(results))) + len(spaces)}")
    for ok, claim in spaces:
        print(f"{'ok' if ok else 'not ok'} - {claim}")
    passed = all(ok for ok, _ in spaces)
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
    parser.add_argument("--plot", type=Path, help="check this SVG file, or with --record draw it")
    args = parser.parse_args()

    counts = json.loads(args.counts.read_text(encoding="utf-8"))["today"]
    versions, record = read_record(args.record) if args.record.exists() else ({}, {})
    results = read_run(args.run) if args.run else record
    passed = True
    if args.tap:
        passed = guard(results, record)
    else:
        print_tables(results, counts)
        for claim in (claim for ok, claim in log_space(results, record) if not ok):
            print(f"missed: {claim}", file=sys.stderr)
            passed = args.write
    if failed := [" ".join(row) for row, figures in results.items() if not figures]:
        sys.exit(f"these loads have failed: {', '.join(failed)}")
    if args.write:
        versions |= dict(word.split("=") for word in args.versions)
        record = record | results
        write_record(args.record, versions, record)
    for page in args.pages:
        text = with_tables(page, versions, record)
        if args.write:
            page.write_text(text, encoding="utf-8")
        elif text != page.read_text(encoding="utf-8"):
            sys.exit(f"{page} differs from the record: run this again with --record")
    if args.plot and args.write:
        Plot(versions, record, counts).draw(args.plot)
    elif args.plot and not Plot(versions, record, counts).is_in(args.plot):
        sys.exit(f"{args.plot} differs from the record: run this again with --record")
    sys.exit(not passed)


if __name__ == "__main__":
    main()

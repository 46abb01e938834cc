#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""Compares the instructions that count.sh has counted with the record, or writes the record."""

import argparse
import dataclasses
import json
import re
import sys
from pathlib import Path

TOLERANCE_PERCENT = 3
TODAY = "today"
# By clients and key.
LOADS = {(1, False): "one client", (1, True): "one client, key",
         (64, False): "batch of 64", (64, True): "batch of 64, key"}
JUDGED = (LOADS[64, False], LOADS[64, True])

Counts = dict[str, int]


@dataclasses.dataclass
class Run:
    """Instructions for each load: of today's module, and of the released version `reference`."""

    toolchain: str
    today: Counts
    reference: str = ""
    released: Counts = dataclasses.field(default_factory=dict)


def read_run(path: Path, toolchain: str) -> Run:
    """Exits unless each module has completed every load."""
    modules: dict[str, Counts] = {TODAY: {}}
    for line in path.read_text(encoding="utf-8").splitlines():
        result = json.loads(line)
        module, load = result["module"], LOADS[result["threads"], result["key"]]
        if result["failed"] or result["unknown"] or not result["done"]:
            sys.exit(f"{module}, {load}: proposals failed: {line}")
        modules.setdefault(module, {})[load] = round(result["elapsed_ns"] / result["done"])
    for module, counts in modules.items():
        for load in LOADS.values():
            if load not in counts:
                sys.exit(f"{module}, {load}: not counted")
    run = Run(toolchain, modules.pop(TODAY))
    if modules:
        run.reference, run.released = modules.popitem()
    return run


def expectation(run: Run, record: Run) -> tuple[Counts, str]:
    """What the recorded module would need with the run's toolchain, if known, and the reason."""
    if run.toolchain == record.toolchain:
        return record.today, "The record is from the same toolchain."
    origin = f"The record is from {record.toolchain}"
    if run.reference != record.reference:
        return {}, f"{origin}, and cannot be compared without the module of {record.reference}."
    scaled = {load: round(count * run.released[load] / record.released[load])
              for load, count in record.today.items()}
    return scaled, f"{origin}. It is scaled by the change in the counts of {record.reference}."


def percent_above(count: int, base: int) -> float:
    return 100 * (count - base) / base


def table(today: Counts, others: dict[str, Counts]) -> list[str]:
    """Today's counts beside others, in reStructuredText."""
    loads = LOADS.values()
    columns = [["instructions for a commit", *loads], [TODAY, *(f"{today[x]:,}" for x in loads)]]
    for name, counts in others.items():
        if counts:
            columns.append([name, *(f"{counts[x]:,}" for x in loads)])
            columns.append(["change",
                            *(f"{percent_above(today[x], counts[x]):+.1f} %" for x in loads)])
    widths = [max(map(len, column)) for column in columns]
    head, *rows = ("  ".join([load.ljust(widths[0]), *map(str.rjust, figures, widths[1:])])
                   for load, *figures in zip(*columns))
    rule = "  ".join("=" * width for width in widths)
    return [rule, head, rule, *rows, rule]


def write_page(run: Run, page: Path) -> None:
    lines = [*table(run.today, {run.reference: run.released}), "", f"Counted with {run.toolchain}."]
    text, found = re.subn(r"(?s)(?<=count\.sh --record:\n\n).*?(?=\n\n\.\. End of the counts)",
                          "\n".join(lines), page.read_text(encoding="utf-8"))
    if found != 1:
        sys.exit(f"{page}: the place for the counts is gone")
    page.write_text(text, encoding="utf-8")


def judge(run: Run, record: Run, tap: bool) -> bool:
    """Prints the table and the verdict.  False if a batch needs too many instructions."""
    expected, reason = expectation(run, record)
    for line in (*table(run.today, {"record": expected, run.reference: run.released}),
                 f"Counted with {run.toolchain}.", reason):
        print(f"# {line}" if tap else line)
    slow = [load for load in JUDGED
            if expected and percent_above(run.today[load], expected[load]) > TOLERANCE_PERCENT]
    for load in JUDGED:
        if tap:
            print(f"{'not ok' if load in slow else 'ok'} - {load}: at most {TOLERANCE_PERCENT} %"
                  f" more instructions than the record{'' if expected else ' # SKIP ' + reason}")
        elif load in slow:
            print(f"FAILED: {load} is more than {TOLERANCE_PERCENT} % above the record.")
    return not slow


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--tap", action="store_true", help="print TAP")
    parser.add_argument("--record", action="store_true", dest="write", help="write the record")
    parser.add_argument("--page", type=Path, help="replace the table in this document")
    parser.add_argument("runs", type=Path, help="the results of count_guest.sh")
    parser.add_argument("record", type=Path)
    parser.add_argument("toolchain", help="the versions of kernel, compiler, libc and QEMU")
    args = parser.parse_args()

    run = read_run(args.runs, args.toolchain)
    if args.write:
        if not run.released:
            sys.exit("a record needs the counts of a released module, too")
        args.record.write_text(json.dumps(dataclasses.asdict(run), indent=2) + "\n", "utf-8")
    if args.page:
        write_page(run, args.page)
    record = Run(**json.loads(args.record.read_text(encoding="utf-8")))
    sys.exit(not judge(run, record, args.tap))


if __name__ == "__main__":
    main()

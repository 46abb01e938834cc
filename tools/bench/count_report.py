#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""Compares the instructions that count.sh has counted with the record."""

import argparse
import dataclasses
import json
import re
import sys
from pathlib import Path

sys.dont_write_bytecode = True
from rst import table  # noqa: E402

TOLERANCE_PERCENT = 3
TODAY = "today"
# The names of loads are those of count_guest.sh.
BATCH = "batch, memory"
JUDGED = (BATCH, f"{BATCH}, key", "single, memory", "single, memory, key", "leader of large",
          "start")
RAFT_ETCD = {
    "put": "raft-etcd put, 64 clients",
    "txn": "transaction, 64 clients",
    "get": "range of one key, 64 clients",
    "list": "range of 500 keys",
    "watchers": "put for 1,000 watchers",
}
BULK = {
    "fill": "transaction of 2,048 nested puts",
    "first count": "first count after those puts",
    "hash": "HashKV",
    "lease keys": "TimeToLive with all keys",
}
COMPARED = {
    "batch, disk": "batch of 64",
    "single, disk": "one client",
    "eight, disk": "eight clients",
    **RAFT_ETCD,
}
WITHOUT_COMMANDS = {
    "start": "a node's start, empty log",
    "idle": "an idle group, each second",
    "idle daemons": "the same with raft-etcd",
}
TOOLS = {
    "tail": "raftctl tail, each command",
    "tail, json": "the same with ``--json``",
    "raftdump": "raftdump of a backup, each command",
    "scheduled backup": "a scheduled backup, beside 8 days of files",
    "lead, processes": "raftctl lead beside 3,000 processes, each second",
    "lead, mounts": "the same beside 1,024 mounts",
}
IN_MEMORY = {
    BATCH: "batch of 64",
    "no offload": "batch, no segmentation offload",
    "single, memory": "one client",
    "eight, memory": "eight clients",
    "large": "one client, commands of 1 MiB",
    "io_uring": "io_uring, 64 in flight",
    "library": "libraftko, 64 in flight",
    "packed, 64": "libraftko, packed, 64 in flight",
    "packed": "libraftko, packed, 256 in flight",
    "python": "Python, 64 in flight",
}
# The loads for the ceiling of the throughput, each with its title and the size of a command.
SIZES = {
    "16 B": ("16 B, batch of 64", 16),
    "deep": ("16 B, 1,024 in flight", 16),
    BATCH: ("256 B, batch of 64", 256),
    "4 KiB": ("4 KiB, batch of 64", 4096),
    "large": ("1 MiB, one client", 1 << 20),
}
# One core of 3 GHz, at an instruction per cycle.
INSTRUCTIONS_PER_S = 3_000_000_000
# The cipher's loop does more in a cycle.  This is AES-256-GCM of Linux 6.1, on an AMD EPYC.
CIPHER_INSTRUCTIONS_PER_BYTE, CIPHER_CYCLES_PER_BYTE = 2.7, 1.3
FOLLOWERS = 2
# A column's title, and the suffix of its loads.
OWN = {"raft.ko": ", key", "unencrypted": ""}
PEER = {"peer": ", peer, key", "peer, unencrypted": ", peer"}
# For some loads, another load, and the multiple of its count that the first may need.
BOUNDS = {
    **{load + own: (load + peer, 0.5) for load in (*RAFT_ETCD, "idle daemons")
       for own, peer in zip(OWN.values(), PEER.values())},
    **{load: (f"{load}, peer", 1) for load in BULK},
    "python": ("library", 7.2),
}

Counts = dict[str, int]


@dataclasses.dataclass
class Run:
    """Instructions for each load: of today's module, and of the released version `reference`."""

    toolchain: str
    today: Counts
    reference: str = ""
    released: Counts = dataclasses.field(default_factory=dict)


def read_run(path: Path, toolchain: str) -> Run:
    """Exits if a load has failed."""
    modules: dict[str, Counts] = {TODAY: {}}
    for line in path.read_text(encoding="utf-8").splitlines():
        result = json.loads(line)
        load = result["load"]
        if not result.get("done") or result["failed"] or result["unknown"]:
            sys.exit(f"proposals failed: {line}")
        counts = modules.setdefault(result["module"], {})
        if load != "warm-up":
            counts[load] = round(result["busy_ns"] / result["done"])
        if load.removesuffix(", key") in SIZES:
            counts[f"leader of {load}"] = round(result["leader_ns"] / result["done"])
    run = Run(toolchain, modules.pop(TODAY))
    if modules:
        run.reference, run.released = modules.popitem()
    return run


def updated(record: Run, run: Run) -> Run:
    """The record keeps the loads that did not run, if they are comparable."""
    if run.toolchain == record.toolchain:
        source = run if run.released else record
        return Run(run.toolchain, record.today | run.today, source.reference, source.released)
    if not run.released:
        sys.exit("a record needs the counts of a released module, too")
    return run


def expectation(run: Run, record: Run) -> tuple[Counts, str]:
    """What the recorded module would need with the run's toolchain, if known, and the reason."""
    if run.toolchain == record.toolchain:
        return record.today, "The record is from the same toolchain."
    origin = f"The record is from {record.toolchain}"
    if run.reference != record.reference:
        return {}, f"{origin}, and cannot be compared without the module of {record.reference}."
    scaled = {load: round(record.today[load] * run.released[load] / record.released[load])
              for load in JUDGED}
    return scaled, f"{origin}. It is scaled by the change in the counts of {record.reference}."


def counts_table(counts: Counts, title: str, loads: dict[str, str], columns: dict[str, str]) -> str:
    """Empty if none of the loads was counted."""
    rows = []
    for load, name in loads.items():
        cells = [counts.get(load + suffix) for suffix in columns.values()]
        if any(cells):
            rows.append([name, *(f"{n:,}" if n else "" for n in cells)])
    return table([title, *columns], rows) + "\n" if rows else ""


def rounded(value: float) -> str:
    return f"{float(f'{value:.2g}'):,.0f}"


def ceiling_table(counts: Counts) -> str:
    """The rate at which the leader's busiest thread would take a whole core, with encryption."""
    rows = []
    for load, (name, size) in SIZES.items():
        plain, keyed = counts.get(f"leader of {load}"), counts.get(f"leader of {load}, key")
        if plain and keyed:
            saved = FOLLOWERS * size * (CIPHER_INSTRUCTIONS_PER_BYTE - CIPHER_CYCLES_PER_BYTE)
            rate = INSTRUCTIONS_PER_S / (keyed - saved)
            rows.append([name, f"{keyed:,}", f"{plain:,}", rounded(rate),
                         rounded(rate * size / 1e6)])
    return table(["The leader's busiest thread", *OWN, "commits/s, estimated", "MB/s, estimated"],
                 rows) + "\n" if rows else ""


def counts_tables(run: Run) -> str:
    return (counts_table(run.today, "On disks, read on every node", COMPARED, OWN | PEER)
            + counts_table(run.today, "In memory, without readers", IN_MEMORY, OWN)
            + ceiling_table(run.today)
            + counts_table(run.today, "One node with 24,576 keys", BULK,
                           {"raft-etcd": "", "etcd": ", peer"})
            + counts_table(run.today, "Without commands", WITHOUT_COMMANDS, OWN | PEER)
            + counts_table(run.today, "Tools", TOOLS, {"instructions": ""})
            + f"Counted with {run.toolchain}.\n")


def with_tables(page: str, record: Run) -> str:
    page, found = re.subn(r"(?s)(?<=The counts, by count\.sh --record:\n\n).*?(?=\n\.\. End)",
                          counts_tables(record), page)
    if found != 1:
        sys.exit("the page has no place for the counts")
    return page


def guard(run: Run, record: Run) -> bool:
    """Prints TAP.  False if a commit needs too many instructions."""
    expected, reason = expectation(run, record)
    print(f"# {reason}\n1..{len(JUDGED)}")
    passed = True
    for load in JUDGED:
        claim = f"{load}: at most {TOLERANCE_PERCENT} % more instructions than the record"
        if load not in run.today:
            sys.exit(f"{load}: not counted")
        if not expected:
            print(f"ok - {claim} # SKIP {reason}")
            continue
        percent = 100 * (run.today[load] / expected[load] - 1)
        print(f"{'ok' if percent <= TOLERANCE_PERCENT else 'not ok'} - {claim} ({percent:+.1f} %)")
        passed &= percent <= TOLERANCE_PERCENT
    return passed


def within_bounds(run: Run, record: Run) -> bool:
    """False if a load of the run needs too much, compared with another one."""
    counts, passed = record.today | run.today, True
    for load, (other, factor) in BOUNDS.items():
        if load in run.today and (ratio := counts[load] / counts[other]) > factor:
            print(f'"{load}" needs {ratio:.2f} times as much as "{other}", and may need {factor}')
            passed = False
    return passed


def report(run: Run, record: Run, tap: bool) -> bool:
    if tap:
        print(re.sub(r"(?m)^", "# ", counts_tables(run).rstrip()))
        return guard(run, record)
    print(f"\n{counts_tables(run)}")
    return (BATCH not in run.today or guard(run, record)) & within_bounds(run, record)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("record", type=Path)
    parser.add_argument("--runs", type=Path, help="the results of count_guest.sh")
    parser.add_argument("--toolchain", help="their versions of kernel, compiler, libc and QEMU")
    parser.add_argument("--tap", action="store_true", help="print TAP")
    parser.add_argument("--record", action="store_true", dest="write", help="update the record")
    parser.add_argument("--page", type=Path, help="check its tables, or with --record replace them")
    args = parser.parse_args()

    record = Run("", {})
    if args.record.exists() or not args.write:
        record = Run(**json.loads(args.record.read_text(encoding="utf-8")))
    run = read_run(args.runs, args.toolchain) if args.runs else record
    if args.write:
        record = updated(record, run)
        args.record.write_text(json.dumps(dataclasses.asdict(record), indent=2) + "\n", "utf-8")
    if args.page:
        page = args.page.read_text(encoding="utf-8")
        if args.write:
            args.page.write_text(with_tables(page, record), encoding="utf-8")
        elif page != with_tables(page, record):
            sys.exit(f"{args.page} differs from the record: run this again with --record")
    sys.exit(not report(run, record, args.tap))


if __name__ == "__main__":
    main()

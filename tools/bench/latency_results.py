# SPDX-License-Identifier: GPL-2.0
"""The results of latency.sh: reads a run, keeps the record, and formats and compares figures."""

import dataclasses
import json
from collections.abc import Iterator
from operator import attrgetter
from pathlib import Path
from typing import Any, NamedTuple

from count_report import INSTRUCTIONS_PER_S
from latency_plan import LOADS, NETWORKS, PEER_OF, SYSTEMS, counts_log
from rst import table

# A smaller lead of a peer is a tie.
TIE_PERCENT = 1
# Now and then, libraft stalls for longer than this in a large burst.  That is no merit of ours.
LIBRAFT_STALL_NS = 30_000_000
# The loads of count_guest.sh that give a commit's instructions, with one writer and with more. Of
# several loads, the most expensive one on record applies.
COUNTED_AS = {
    "ko": (["single, disk, key"], ["batch, disk, key", "eight, disk, key"]),
    "libraft": (["single, disk, peer"], ["batch, disk, peer"]),
    "api": (["put, key"], ["put, key"]),
    "etcd": (["put, peer"], ["put, peer"]),
}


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
    flushes_per_s: int | None = None
    disk_bytes_per_s: int | None = None
    log_bytes: int | None = None


# A load that has failed has no figures.
Results = dict[Row, Figures | None]
Counts = dict[str, int]
Table = list[list[str]]


def per_second(result: dict[str, Any], count: str) -> int | None:
    return round(result[count] * 1e9 / result["elapsed_ns"]) if count in result else None


def merged(result: dict[str, Any]) -> dict[str, Any]:
    """Combines the results of several clients or bursts.  Each has a quantile per call."""
    if "parts" not in result:
        return result
    parts = result["parts"]
    sums = {key: sum(part[key] for part in parts) for key in ("done", "failed", "unknown")}
    if result["system"] == "libraft":
        fastest = min(part["max_ns"] for part in parts)
        parts = [part for part in parts if part["max_ns"] < fastest + LIBRAFT_STALL_NS]
    calls = sorted(us * 1000 for part in parts for us in part["quantiles_us"])
    return result | sums | {"mean_ns": sum(calls) / len(calls),
                            "p99_ns": calls[len(calls) * 99 // 100]}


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
                   if is_bulk else None, elections=result.get("elections"),
                   flushes_per_s=per_second(result, "disk_flushes"),
                   disk_bytes_per_s=per_second(result, "disk_bytes"),
                   log_bytes=result.get("log_bytes")
                   if counts_log(result["system"], result["load"]) else None)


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


def compared(row: Row) -> str:
    """The field by which two results of this load are compared."""
    return "p99_ms" if LOADS[row.load].judged == "p99_ms" else "mean_ms"


def read_run(directory: Path) -> Results:
    """Has every row of the plan.  The best of its results counts, unless one has failed."""
    found: dict[Row, list[Figures | None]] = {}
    for line in (directory / "plan").read_text(encoding="utf-8").splitlines():
        network, system, *loads = line.split()
        found |= {Row(network, system, load): [] for load in loads}
    for line in (directory / "runs.jsonl").read_text(encoding="utf-8").splitlines():
        result = merged(json.loads(line))
        found[Row(result["network"], result["system"], result["load"])].append(figures_of(result))
    best = {row: min(filter(None, tries), key=attrgetter(compared(row)))
            if tries and all(tries) else None for row, tries in found.items()}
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


def instructions(row: Row, counts: Counts) -> int:
    """Per commit, or 0 if they were not counted."""
    return max(counts.get(load, 0) for load in COUNTED_AS[row.system][not row.load.endswith("-1")])


def rate(row: Row, figures: Figures, counts: Counts) -> str:
    """Withholds a rate that the instruction counts rule out, or cannot vouch for."""
    if figures.per_second is None:
        return ""
    if not instructions(row, counts):
        return "not counted"
    if figures.per_second * instructions(row, counts) > INSTRUCTIONS_PER_S:
        return "CPU-bound"
    return f"{figures.per_second:,}"


def load_title(row: Row) -> str:
    load = LOADS[row.load]
    return f"{'p99 of ' * (load.judged == 'p99_ms')}{load.title}, {NETWORKS[row.network]}"


def peer_wins(results: Results) -> Iterator[tuple[Row, list[str]]]:
    """Each lost row, with its cells: the load, our latency, and the peer's."""
    for row, own in in_order(results):
        rival = row._replace(system=PEER_OF.get(row.system, ""))
        peer = results.get(rival)
        if not own or not peer:
            continue
        ours, theirs = getattr(own, compared(row)), getattr(peer, compared(row))
        if ours > theirs * (1 + TIE_PERCENT / 100):
            yield row, [load_title(row), f"{SYSTEMS[row.system]} {ms(ours)}",
                        f"{SYSTEMS[rival.system]} {ms(theirs)}"]


def sick_table(results: Results) -> str:
    """The rate beside a sick node, over the rate with that node dead."""
    shares = {(row.load, row.system): f"{f.share:.2f}"
              for row, f in in_order(results) if f and f.share is not None}
    systems = [s for s in SYSTEMS if any(s == system for _, system in shares)]
    rows = [[LOADS[load].title, *(shares.get((load, s), "") for s in systems)]
            for load in dict.fromkeys(load for load, _ in shares)]
    return table(["Fault", *(SYSTEMS[s] for s in systems)], rows) if rows else ""

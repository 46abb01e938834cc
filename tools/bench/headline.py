#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""headline.py [--check] - writes the figures in Documentation/performance.rst
anew from those on record, results.json and hold.json. With --check it only tells whether
they are the same, by its exit code."""

import json
import re
import sys
from pathlib import Path
from typing import Any, Callable

sys.dont_write_bytecode = True
from report import table  # noqa: E402

TOP = Path(__file__).parents[2]
RECORD = TOP / "Documentation/performance"
SYSTEMS = ["raft.ko", "raft.ko, key", "libraft", "etcd"]
SERVERS = ["raft-etcd", "etcd"]
TABLE = r"(?s)(Made by tools/bench/headline.py:\n).*?(\.\. The end)"
API_TABLE = TABLE.replace("Made", "Made for raft-etcd")


def number(x: float) -> str:
    """With three digits that mean something."""
    if x >= 1000:
        digits = len(str(int(x))) - 3
        return f"{round(x, -digits):,.0f}"
    return f"{x:.0f}" if x >= 100 else f"{x:.3g}"


def figure(runs: list[dict[str, Any]], metric: str, scale: float, **key: Any) -> str:
    """The median of the one load that fits."""
    found = [r for r in runs if metric in r and all(r.get(k) == v for k, v in key.items())]
    return number(found[0][metric]["median"] * scale) if found else "-"


def heartbeat(hold: dict[str, Any], stress: str, system: str) -> str:
    """The shortest one, and how long the longest was if none held."""
    for cell in hold["smallest_ms"]:
        if (cell["storage"], cell["stress"], cell["system"]) == ("nvme", stress, system):
            if cell["ms"]:
                return str(cell["ms"])
            tried = [r["heartbeat"] for r in hold["runs"] if r["what"] == "hold" and
                     (r["storage"], r["stress"], r["system"]) == ("nvme", stress, system)]
            return f"above {max(tried)}"
    return "-"


def load(runs: list[dict[str, Any]], metric: str, scale: float, what: str, threads: int) -> Callable[[str], str]:
    """The figure of a system under a load on NVMe."""
    size = {"size": 256} if what == "commit" else {}
    return lambda system: figure(runs, metric, scale, system=system, what=what,
                                 storage="nvme", threads=threads, **size)


def rows(runs: list[dict[str, Any]], hold: dict[str, Any]) -> list[list[str]]:
    """What is compared, and the figure of each system."""
    lines: list[tuple[str, Callable[[str], str]]] = [
        ("commits per second, 64 clients", load(runs, "per_second", 1, "commit", 64)),
        ("commits per second, 1 client", load(runs, "per_second", 1, "commit", 1)),
        ("median latency, 1 client, ms", load(runs, "p50_ns", 1e-6, "commit", 1)),
        ("median latency, 64 clients, ms", load(runs, "p50_ns", 1e-6, "commit", 64)),
        ("99th percentile, 64 clients, ms", load(runs, "p99_ns", 1e-6, "commit", 64)),
        ("CPU time per commit, 64 clients, ms", load(runs, "cpu_ns", 1e-6, "commit", 64)),
        ("linearizable reads per second, 64 clients", load(runs, "per_second", 1, "read", 64)),
        ("slowest read, 64 clients, ms", load(runs, "max_ns", 1e-6, "read", 64)),
        ("idle CPU, 100 ms heartbeats, %",
         lambda system: figure(runs, "busy", 100, system=system, what="idle", storage="100")),
        ("shortest heartbeat that keeps the leader, ms", lambda system: heartbeat(hold, "none", system)),
        ("the same, with a real-time hog on the leader's CPU",
         lambda system: heartbeat(hold, "leader50", system)),
    ]
    return [[text, *(of(system) for system in SYSTEMS)] for text, of in lines]


def api_rows(runs: list[dict[str, Any]]) -> list[list[str]]:
    """The same for the two servers of etcd's API."""
    lines = [
        ("puts per second, 64 clients", load(runs, "per_second", 1, "commit", 64)),
        ("99th percentile of these puts, ms", load(runs, "p99_ns", 1e-6, "commit", 64)),
        ("CPU time per put, ms", load(runs, "cpu_ns", 1e-6, "commit", 64)),
        ("median latency of a put, 1 client, ms", load(runs, "p50_ns", 1e-6, "commit", 1)),
        ("linearizable reads per second, 64 clients", load(runs, "per_second", 1, "read", 64)),
    ]
    return [[text, *(of(system) for system in SERVERS)] for text, of in lines]


def main() -> None:
    """See above."""
    results = json.loads((RECORD / "results.json").read_text(encoding="utf-8"))["qemu"]
    hold = json.loads((RECORD / "hold.json").read_text(encoding="utf-8"))
    figures = table(["NVMe, 256-byte commands", *SYSTEMS], rows(results["runs"], hold))
    api = table(["NVMe, 256-byte values", *SERVERS], api_rows(results["runs"]))
    good = True
    for name, pattern, new in (
            ("Documentation/performance.rst", TABLE, lambda m: f"{m[1]}\n{figures}\n{m[2]}"),
            ("Documentation/performance.rst", API_TABLE, lambda m: f"{m[1]}\n{api}\n{m[2]}")):
        path = TOP / name
        old = path.read_text(encoding="utf-8")
        text, found = re.subn(pattern, new, old)
        if found != 1:
            sys.exit(f"{name}: the place for the figures is gone")
        if old == text:
            continue
        if "--check" in sys.argv:
            print(f"{name} has other figures than the record: run tools/bench/headline.py")
            good = False
        else:
            path.write_text(text, encoding="utf-8")
    sys.exit(not good)


if __name__ == "__main__":
    main()

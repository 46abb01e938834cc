#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""Draws clusters and loads that nobody has tuned for, and compares the systems on them."""

import argparse
import json
import math
import random
import shlex
import statistics
import sys
from pathlib import Path

sys.dont_write_bytecode = True
from latency_results import merged  # noqa: E402
from rst import table  # noqa: E402

RECORD = Path(__file__).resolve().parents[2] / "Documentation/performance/draw.json"
CLUSTERS = 10
# Round trips from the leader to a near and to a far follower, in microseconds.
ZONES = [(200, 200), (500, 500), (1000, 1000), (300, 1000), (300, 2000), (1000, 2000),
         (3000, 3000), (10000, 25000)]
# A durable write in microseconds, IOPS, and MB/s.
DISKS = [(100, 0, 2000), (400, 0, 500), (1000, 3000, 125), (700, 16000, 1000), (3000, 5000, 200)]
KINDS = ["one", "closed", "random", "large", "burst"]
ROLES = ["leader", "follower"]
PAIRS = {"raft.ko, libraft": ("ko", "libraft"), "raft-etcd, etcd": ("api", "etcd"),
         "raft.ko, libraft on zeroed files": ("ko", "zeroed")}
TIE = 1.1
Z_99 = statistics.NormalDist().inv_cdf(0.99)

# The mean and the p99 in milliseconds, by load and system.
Rows = dict[str, dict[str, list[float]]]


def draw_cluster(r: random.Random) -> dict[str, object]:
    """Variables of latency_guest.sh.  A disk's p99 is three to five times its median."""
    near, far = r.choice(ZONES)
    durable, iops, mb_per_s = r.choice(DISKS)
    fua = r.randrange(2)
    # A write and a flush vary separately, so each needs more spread for the same p99.
    sigma = 1000 * math.log(r.uniform(3, 5)) / Z_99 * (1 if fua else 1.3)
    return {"nodes": r.choice([3, 3, 3, 5]), "round_trip": near, "far_trip": far,
            "jitter": r.randint(10, 30), "link": r.choice(["1gbit", "10gbit", "10gbit"]),
            "durable": durable, "iops": iops, "mb_per_s": mb_per_s, "sigma": int(sigma), "fua": fua,
            "sector": r.choice([512, 4096]), "seed": r.randrange(1 << 16)}


def write_cluster(directory: Path, network: str, settings: dict[str, object]) -> None:
    (directory / f"{network}.sh").write_text("".join(
        f"{name}={shlex.quote(str(value))}\n" for name, value in settings.items()))


def log_uniform(r: random.Random, low: int, high: int) -> int:
    return int(math.exp(r.uniform(math.log(low), math.log(high))))


def draw_load(r: random.Random, kind: str) -> str:
    """The name has the parameters: see drawn() in latency_uneven.sh."""
    size = log_uniform(r, 32 << 10, 1000 << 10) if kind == "large" else log_uniform(r, 100, 16384)
    clients = 1 if kind in ("one", "large") else log_uniform(r, 5, 64)
    if kind == "random":
        load = f"poisson-{log_uniform(r, 100, 2000)}"
    elif kind in ("large", "burst"):
        load = f"bursts-{r.choice([300, 1000, 3000, 7000])}-{clients}"
    else:
        load = f"thinkers-{clients}"
    # libraft needs a multiple of 8 bytes.
    return f"{r.choice(ROLES)}-{load}-{size // 8 * 8}"


def plan(seed: int, directory: Path) -> None:
    r = random.Random(seed)
    for n in range(CLUSTERS):
        network = f"draw-{seed}-{n}"
        write_cluster(directory, network, draw_cluster(r))
        loads = [f"drawn-{draw_load(r, kind)}" for kind in r.sample(KINDS, 3)]
        mix = ["drawn-all-kubernetes"] * (n % 5 == 0)
        print(network, "ko", *loads)
        print(network, "libraft", *loads, *(f"zeroed-{load}" for load in loads))
        print(network, "api", *loads, *mix)
        print(network, "etcd", *loads, *mix)


def read_run(directory: Path) -> Rows:
    """Only libraft runs a load in several ways.  Its best mean and its best p99 count."""
    rows: Rows = {}
    for line in (directory / "runs.jsonl").read_text(encoding="utf-8").splitlines():
        result = merged(json.loads(line))
        variant, load = result["load"].split("drawn-")
        name, system = f"{result['network']} {load}", variant.rstrip("-") or result["system"]
        if not result["done"] or result["failed"] or result["unknown"]:
            sys.exit(f"this load has failed: {name} {system}")
        figures = [round(result[key] / 1e6, 3) for key in ("mean_ns", "p99_ns")]
        row = rows.setdefault(name, {})
        row[system] = [min(pair) for pair in zip(figures, row.get(system, figures))]
    return rows


def score(ratios: list[float]) -> list[str]:
    wins, losses = sum(x < 1 / TIE for x in ratios), sum(x > TIE for x in ratios)
    return [f"{wins}/{len(ratios) - wins - losses}/{losses}",
            f"{statistics.geometric_mean(ratios):.2f}"]


def summary(rows: Rows) -> str:
    lines = []
    for title, (ours, peer) in PAIRS.items():
        mean, p99 = ([row[ours][i] / row[peer][i] for row in rows.values() if ours in row]
                     for i in (0, 1))
        lines.append([title, *score(mean), *score(p99)])
    return table(["Pair", "Mean: won/tied/lost", "Ratio", "p99: won/tied/lost", "Ratio"], lines)


def report(directory: Path, record: bool) -> None:
    rows = read_run(directory)
    systems = ("ko", "libraft", "zeroed", "api", "etcd")
    print(table(["mean/p99, ms", *systems], [
        [name, *("/".join(f"{x:.2f}" for x in row.get(system, [])) for system in systems)]
        for name, row in rows.items()]))
    print(summary(rows))
    if record:
        lines = ",\n".join(f'  "{name}": {json.dumps(row)}' for name, row in rows.items())
        RECORD.write_text(f"{{\n{lines}\n}}\n", encoding="utf-8")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("directory", type=Path, help="for the clusters' settings and runs.jsonl")
    parser.add_argument("--plan", type=int, metavar="SEED", help="print a line for each boot")
    parser.add_argument("--record", action="store_true", help="also update draw.json")
    args = parser.parse_args()
    if args.plan is None:
        report(args.directory, args.record)
    else:
        plan(args.plan, args.directory)


if __name__ == "__main__":
    main()

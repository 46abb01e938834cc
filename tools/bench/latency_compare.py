#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""Compares today's module with a release's on random loads, and lists those that got worse."""

import argparse
import json
import random
import statistics
import sys
from collections import defaultdict
from pathlib import Path
from typing import NamedTuple

sys.dont_write_bytecode = True
from latency_draw import (CLUSTERS, NARROW_CLUSTERS, ROLES, draw_cluster, draw_load,  # noqa: E402
                          draw_narrow, log_uniform, name_of, write_cluster)
from rst import table  # noqa: E402

MODULES = ("released", "today")
JITTER_SEEDS = 5
TOLERANCE_PERCENT = 10
WRITE_TIMES_US = [100, 400, 1000, 3000, 6000, 10000]
LONGEST_PAUSE_US = 2000
# The fields of a result that are compared, each with its title and its unit.
FIGURES = {"mean_ns": ("mean, ms", 1e6), "p99_ns": ("p99, ms", 1e6), "log_bytes": ("log, B", 1)}


class Cluster(NamedTuple):
    settings: dict[str, object]
    loads: list[str]


# These join every draw.  A comparison of 0.8 with 0.7 must list the first.
FIXED_CLUSTERS = {
    "slow-followers": Cluster(
        {"round_trip": 200, "jitter": 10, "link": "10gbit", "write_times": "100,8000,8000",
         "iops": 0, "mb_per_s": 2000, "fua": 1}, ["leader-pausers-16-200-1000-256"]),
}


class Change(NamedTuple):
    """One figure of one load: each module's median, and the range of the release's runs."""

    released: float
    today: float
    noise: float

    def is_worse(self) -> bool:
        return self.today - self.released > max(self.released * TOLERANCE_PERCENT / 100, self.noise)

    def cell(self) -> str:
        return f"{number(self.released)} -> {number(self.today)}"


def number(value: float) -> str:
    return f"{value:,.{2 if value < 100 else 0}f}"


def draw_write_times(r: random.Random) -> str:
    """For up to five nodes, the leader first.  All are equal, or the followers' are, or none."""
    times = r.sample(WRITE_TIMES_US, 5)
    return ",".join(map(str, r.choice([times[:1] * 5, times[:1] + times[1:2] * 4, times])))


def draw_pausers(r: random.Random) -> str:
    longest = r.randint(100, LONGEST_PAUSE_US)
    return (f"{r.choice(ROLES)}-pausers-{log_uniform(r, 2, 100)}-{r.randint(0, longest // 2)}"
            f"-{longest}-{log_uniform(r, 16, 4096)}")


def draw(r: random.Random, n: int) -> Cluster:
    cluster, loads = draw_narrow(r, n) if n >= CLUSTERS else (draw_cluster(r), [])
    settings = cluster._asdict() | {"write_times": draw_write_times(r)}
    del settings["durable"]
    if loads:
        return Cluster(settings, [name_of(load) for load in loads])
    kinds = [r.choice(["one", "closed"]), "random", r.choice(["large", "burst"])]
    return Cluster(settings, [*(name_of(draw_load(r, kind)) for kind in kinds),
                              *(draw_pausers(r) for _ in range(3))])


def plan(seed: int, names: list[str], directory: Path) -> None:
    r = random.Random(seed)
    clusters = {str(n): draw(r, n) for n in range(CLUSTERS + NARROW_CLUSTERS)} | FIXED_CLUSTERS
    if unknown := set(names) - clusters.keys():
        sys.exit(f"latency.sh: no cluster is called {min(unknown)}; try {', '.join(clusters)}")
    for name, (settings, loads) in clusters.items():
        if name in names or not names:
            network = f"compare-{seed}-{name}"
            write_cluster(directory, network, settings | {"jitter_seeds": JITTER_SEEDS})
            for module in MODULES:
                print(network, module, *loads)


def read_run(directory: Path) -> dict[str, dict[str, Change]]:
    """By load and figure.  Exits unless every run of the plan has succeeded."""
    runs = defaultdict(list)
    for line in (directory / "runs.jsonl").read_text(encoding="utf-8").splitlines():
        run = json.loads(line)
        if run["done"] and not run["failed"] and not run["unknown"]:
            runs[run["network"], run["load"], run["module"]].append(run)

    def values(network: str, load: str, module: str, field: str) -> list[float]:
        if len(runs[network, load, module]) != JITTER_SEEDS:
            sys.exit(f"this load has failed: {network} {load} {module}")
        return [run[field] / FIGURES[field][1] for run in runs[network, load, module]]

    def change(network: str, load: str, field: str) -> Change:
        released, today = (values(network, load, module, field) for module in MODULES)
        return Change(statistics.median(released), statistics.median(today),
                      max(released) - min(released))

    boots = map(str.split, (directory / "plan").read_text(encoding="utf-8").splitlines())
    return {f"{network} {load}": {title: change(network, load, field)
                                  for field, (title, _) in FIGURES.items()}
            for network, _, *loads in boots for load in loads}


def report(directory: Path) -> bool:
    """False if a load has become worse."""
    rows = read_run(directory)
    titles = [title for title, _ in FIGURES.values()]
    ratios = [statistics.geometric_mean(row[title].today / row[title].released
                                        for row in rows.values()) for title in titles]
    print(table(["Release -> today", *titles], [
        *([load, *(change.cell() for change in row.values())] for load, row in rows.items()),
        ["today / release, geometric mean", *map(number, ratios)]]))
    worse = [[load, title, change.cell(), number(change.noise)]
             for load, row in rows.items() for title, change in row.items() if change.is_worse()]
    if worse:
        print(table(["Worse", "Figure", "Release -> today", "Noise"], worse))
    print(f"{len({load for load, *_ in worse})} of {len(rows)} loads are worse by both "
          f"{TOLERANCE_PERCENT} % and their noise. The clusters' settings are in {directory}.")
    return not worse


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("directory", type=Path, help="for the settings, plan and runs.jsonl")
    parser.add_argument("clusters", nargs="*", help="plan only these")
    parser.add_argument("--plan", type=int, metavar="SEED", help="print a line for each boot")
    args = parser.parse_args()
    if args.plan is None:
        sys.exit(not report(args.directory))
    plan(args.plan, args.clusters, args.directory)


if __name__ == "__main__":
    main()

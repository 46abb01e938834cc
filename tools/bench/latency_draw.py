#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""Draws clusters and loads that nobody has tuned for, and compares us with limits and peers."""

import argparse
import itertools
import json
import math
import random
import shlex
import statistics
import sys
from collections.abc import Iterator
from pathlib import Path

sys.dont_write_bytecode = True
from latency_limits import Cluster, Load, limits  # noqa: E402
from latency_plan import PEER_OF, SYSTEMS  # noqa: E402
from latency_results import merged  # noqa: E402
from rst import table  # noqa: E402

RECORD = Path(__file__).resolve().parents[2] / "Documentation/performance/draw.json"
CLUSTERS = 10
# These follow the others, and have a narrow link: the followers' ports, or the leader's uplink.
NARROW_CLUSTERS = 4
PORTS = ["200mbit", "500mbit", "1gbit"]
# The small writer's commands per second, and the large writer's period.  The period is no multiple
# of the heartbeat interval.
BESIDE_RATE, BESIDE_PERIOD_MS = 200, 190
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
# A load is listed if it takes longer than this multiple of the ideal.
SLOW = 1.5
Z_99 = statistics.NormalDist().inv_cdf(0.99)

# The mean and the p99 in milliseconds, by load and system.  "SYSTEM limits" has the ideal and the
# floor instead.
Rows = dict[str, dict[str, list[float]]]


def draw_cluster(r: random.Random) -> Cluster:
    """A disk's p99 is three to five times its median."""
    near, far = r.choice(ZONES)
    durable, iops, mb_per_s = r.choice(DISKS)
    fua = r.randrange(2)
    # A write and a flush vary separately, so each needs more spread for the same p99.
    sigma = 1000 * math.log(r.uniform(3, 5)) / Z_99 * (1 if fua else 1.3)
    return Cluster(nodes=r.choice([3, 3, 3, 5]), round_trip=near, far_trip=far,
                   jitter=r.randint(10, 30), link=r.choice(["1gbit", "10gbit", "10gbit"]),
                   durable=durable, iops=iops, mb_per_s=mb_per_s, sigma=int(sigma), fua=fua,
                   sector=r.choice([512, 4096]), seed=r.randrange(1 << 16))


def write_cluster(directory: Path, network: str, settings: dict[str, object]) -> None:
    (directory / f"{network}.sh").write_text("".join(
        f"{name}={shlex.quote(str(value))}\n" for name, value in settings.items()))


def log_uniform(r: random.Random, low: int, high: int) -> int:
    return int(math.exp(r.uniform(math.log(low), math.log(high))))


def draw_load(r: random.Random, kind: str) -> Load:
    size = log_uniform(r, 32 << 10, 1000 << 10) if kind == "large" else log_uniform(r, 100, 16384)
    n = 1 if kind in ("one", "large") else log_uniform(r, 5, 64)
    pattern, period_ms = "thinkers", 0
    if kind == "random":
        pattern, n = "poisson", log_uniform(r, 100, 2000)
    elif kind in ("large", "burst"):
        pattern, period_ms = "bursts", r.choice([300, 1000, 3000, 7000])
    # libraft needs a multiple of 8 bytes.
    return Load(r.choice(ROLES), pattern, n, size // 8 * 8, period_ms)


def draw_beside(r: random.Random) -> Load:
    small_node, large_node = r.sample(range(3), 2)
    return Load("two", "beside", BESIDE_RATE, log_uniform(r, 100, 1000), BESIDE_PERIOD_MS,
                small_node, log_uniform(r, 128 << 10, 1000 << 10), large_node)


def draw_narrow(r: random.Random, n: int) -> tuple[Cluster, list[Load]]:
    """No load here can saturate a port."""
    cluster = draw_cluster(r)
    cluster = (cluster._replace(link="1gbit") if n % 2 else
               cluster._replace(link="10gbit", port=r.choice(PORTS)))
    return cluster, [draw_load(r, r.choice(["large", "large", "burst"])),
                     draw_beside(r), draw_beside(r)]


def name_of(load: Load) -> str:
    """The name has the parameters: see drawn() in latency_uneven.sh."""
    period = f"-{load.period_ms}" if load.period_ms else ""
    beside = f"-{load.small_node}-{load.large_size}-{load.large_node}" if load.large_size else ""
    return f"{load.role}-{load.pattern}{period}-{load.n}-{load.size}{beside}"


def draw(seed: int) -> Iterator[tuple[str, Cluster, list[Load]]]:
    r = random.Random(seed)
    for n in range(CLUSTERS):
        cluster = draw_cluster(r)
        yield f"draw-{seed}-{n}", cluster, [draw_load(r, kind) for kind in r.sample(KINDS, 3)]
    for n in range(CLUSTERS, CLUSTERS + NARROW_CLUSTERS):
        yield f"draw-{seed}-{n}", *draw_narrow(r, n)


def is_narrow(name: str) -> bool:
    """Is the row `name` from one of the narrow clusters?"""
    return int(name.split()[0].rpartition("-")[2]) >= CLUSTERS


def parts(rows: Rows) -> Iterator[tuple[str, Rows]]:
    """The narrow clusters are summed up apart.  Each part comes with a suffix for its titles."""
    for narrow, suffix in (False, ""), (True, ", narrow"):
        if part := {name: row for name, row in rows.items() if is_narrow(name) == narrow}:
            yield suffix, part


def plan(seed: int, numbers: list[str], peers: bool, directory: Path) -> None:
    count = CLUSTERS + NARROW_CLUSTERS
    if unknown := set(numbers) - set(map(str, range(count))):
        sys.exit(f"latency.sh: no cluster is called {min(unknown)}; try 0 to {count - 1}")
    for n, (network, cluster, drawn) in enumerate(draw(seed)):
        if numbers and str(n) not in numbers:
            continue
        write_cluster(directory, network, cluster._asdict())
        loads = [f"drawn-{name_of(load)}" for load in drawn]
        # This load has no model, so only a peer can judge it.
        mix = ["drawn-all-kubernetes"] * (peers and n < CLUSTERS and n % 5 == 0)
        print(network, "ko", *loads)
        print(network, "api", *loads, *mix)
        if peers:
            # libraft serves clients only on its leader.
            local = [load for load in loads if "-beside-" not in load]
            print(network, "libraft", *local, *(f"zeroed-{load}" for load in local))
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


def add_limits(seed: int, rows: Rows) -> None:
    """raft.ko's clients run on the leader, unless the load names their nodes."""
    for network, cluster, loads in draw(seed):
        for load in loads:
            if row := rows.get(f"{network} {name_of(load)}"):
                local = limits(cluster, load, remote=False)
                own = limits(cluster, load, remote=True) if load.role == "follower" else local
                row["ko limits"] = [round(us / 1000, 3) for us in local]
                row["api limits"] = [round(us / 1000, 3) for us in own]


def over_limits(rows: Rows, system: str) -> dict[str, list[float]]:
    """The mean latency of each load that has a model, over the ideal and over the floor."""
    return {name: [row[system][0] / limit for limit in row[f"{system} limits"]]
            for name, row in rows.items() if f"{system} limits" in row}


def limits_summary(rows: Rows) -> str:
    lines = []
    for (suffix, part), system in itertools.product(parts(rows), PEER_OF):
        ideal, floor = zip(*over_limits(part, system).values())
        lines.append([SYSTEMS[system] + suffix, f"{statistics.geometric_mean(ideal):.2f}",
                      f"{max(ideal):.2f}", f"{statistics.geometric_mean(floor):.2f}"])
    return table(["System", "Over the ideal", "Worst load", "Over the floor"], lines)


def score(ratios: list[float]) -> list[str]:
    wins, losses = sum(x < 1 / TIE for x in ratios), sum(x > TIE for x in ratios)
    return [f"{wins}/{len(ratios) - wins - losses}/{losses}",
            f"{statistics.geometric_mean(ratios):.2f}"]


def peers_summary(rows: Rows) -> str:
    lines = []
    for (suffix, part), (title, (ours, peer)) in itertools.product(parts(rows), PAIRS.items()):
        mean, p99 = ([row[ours][i] / row[peer][i] for row in part.values() if peer in row]
                     for i in (0, 1))
        lines.append([title + suffix, *score(mean), *score(p99)])
    return table(["Pair", "Mean: won/tied/lost", "Ratio", "p99: won/tied/lost", "Ratio"], lines)


def print_limits(rows: Rows) -> None:
    ratios = {system: over_limits(rows, system) for system in PEER_OF}
    print(table(["mean, ms", *(title for system in ratios
                               for title in (system, "/ ideal", "/ floor"))], [
        [name, *(f"{x:.2f}" for system in ratios
                 for x in (rows[name][system][0], *ratios[system][name]))]
        for name in ratios["ko"]]))
    print(limits_summary(rows))
    slow = [[name, SYSTEMS[system], f"{ideal:.2f}"] for system in ratios
            for name, (ideal, _) in ratios[system].items() if ideal > SLOW]
    print(table([f"Above {SLOW} of the ideal", "system", "/ ideal"], slow) if slow
          else f"No load is above {SLOW} of the ideal.")


def print_peers(rows: Rows) -> None:
    systems = ("ko", "libraft", "zeroed", "api", "etcd")
    print(table(["mean/p99, ms", *systems], [
        [name, *("/".join(f"{x:.2f}" for x in row.get(system, [])) for system in systems)]
        for name, row in rows.items()]))
    print(peers_summary(rows))


def report(seed: int, directory: Path, peers: bool, record: bool) -> None:
    rows = read_run(directory)
    add_limits(seed, rows)
    if peers:
        print_peers(rows)
    print_limits(rows)
    if record:
        lines = ",\n".join(f'  "{name}": {json.dumps(row)}' for name, row in rows.items())
        RECORD.write_text(f"{{\n{lines}\n}}\n", encoding="utf-8")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("seed", type=int)
    parser.add_argument("directory", type=Path, help="for the clusters' settings and runs.jsonl")
    parser.add_argument("clusters", nargs="*", help="plan only these")
    parser.add_argument("--plan", action="store_true", help="print a line for each boot")
    parser.add_argument("--peers", action="store_true", help="add libraft and etcd")
    parser.add_argument("--record", action="store_true", help="also update draw.json")
    args = parser.parse_args()
    if args.plan:
        plan(args.seed, args.clusters, args.peers, args.directory)
    else:
        report(args.seed, args.directory, args.peers, args.record)


if __name__ == "__main__":
    main()

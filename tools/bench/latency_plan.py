#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""The loads of latency.sh and their goals.  Prints a line for each boot: NETWORK SYSTEM LOAD..."""

import argparse
import dataclasses
import sys
from fnmatch import fnmatchcase

NETWORKS = {"lan": "LAN", "cloud": "cloud", "wan": "WAN"}
SYSTEMS = {"ko": "raft.ko", "libraft": "libraft", "api": "raft-etcd", "etcd": "etcd"}
PEER_OF = {"ko": "libraft", "api": "etcd"}
ALL = tuple(SYSTEMS)
NO_LIBRAFT = ("ko", "api", "etcd")  # It serves clients only on the leader.


@dataclasses.dataclass(frozen=True)
class Load:
    """The goal is for the first system.  It bounds `judged`: ratio, mean_ms, p99_ms, slowdown or
    elections from above, or mb_per_s or share from below."""

    title: str
    goal: float | None = None
    judged: str = "ratio"
    goal_on: tuple[str, ...] = ("lan", "cloud")
    networks: tuple[str, ...] = tuple(NETWORKS)
    systems: tuple[str, ...] = ("ko",)
    # The physical limit, in round trips and durable writes.
    limit: tuple[float, float] = (1, 1)
    # The share is the rate over that of this other load.  The slowdown compares the latencies.
    baseline: str = ""
    # Further or stricter goals, by "NETWORK SYSTEM".
    goals: dict[str, float] = dataclasses.field(default_factory=dict)


def writers(n: int, goal: float | None, systems: tuple[str, ...] = ("ko",)) -> dict[str, Load]:
    return {f"writers-{n}": Load(f"{n} writer{'s' * (n > 1)}", goal, systems=systems)}


def only_on(network: str, title: str, goal: float | None, systems: tuple[str, ...],
            judged: str = "mean_ms") -> Load:
    return Load(title, goal, judged, (network,), (network,), systems)


def sick(role: str, systems: tuple[str, ...],
         **faults: tuple[str, float | None]) -> dict[str, Load]:
    """A load for each fault, with its title and goal, and one with that node dead."""
    dead = f"sick-{role}-dead"
    loads = {dead: only_on("cloud", f"a dead node, for sick-{role}-*", None, systems)}
    for fault, (title, goal) in faults.items():
        loads[f"sick-{role}-{fault}"] = dataclasses.replace(
            loads[dead], title=title, goal=goal, judged="share", baseline=dead)
    return loads


def crowd(n: int, goal: float, on_lan: float | None = None) -> dict[str, Load]:
    """More writers than two messages hold, in a new group and after other loads."""
    used = only_on("cloud", f"{n} writers in a used group", goal, ("ko",), "ratio")
    new = Load(f"{n} writers", on_lan, networks=tuple(NETWORKS) if on_lan else ("cloud",),
               goals={"cloud ko": goal})
    return {f"writers-{n}": new, f"used-writers-{n}": used}


def neighbour(call: str, n: int) -> dict[str, Load]:
    """Another program's calls beside busy groups, and beside programs that write as much."""
    plain, plural = f"shared-{call}-programs-{n}", "s" * (n > 1)
    load = dataclasses.replace(only_on("lan", f"{call}s beside {n} program{plural}", None, ("ko",)),
                               limit=(0, 0.5 if call == "read" else 1))
    return {plain: load, f"shared-{call}-groups-{n}": dataclasses.replace(
        load, title=f"{call}s beside {n} busy group{plural}", goal=1.2, judged="slowdown",
        baseline=plain)}


READ = (1, 0)
# latency_guest.sh runs them.  The first two check the model itself.
LOADS = {
    "round-trip": Load("UDP round trip", 1.01, goal_on=tuple(NETWORKS), limit=READ),
    "durable-write": Load("durable write", 1.01, goal_on=tuple(NETWORKS), limit=(0, 1)),
    **writers(1, 1.00, ALL),
    **writers(2, 1.05, ALL),
    **writers(3, 1.25),
    **writers(4, 1.25),
    **writers(8, 1.25, ("ko", "libraft")),
    **writers(32, 1.25, ALL),
    **writers(64, None),
    **writers(65, 1.25),
    **writers(100, 1.25),
    **writers(128, 1.25),
    **crowd(200, 1.15, on_lan=1.25),
    "random": Load("random arrivals", 1.25, systems=ALL),
    "pausing": only_on("cloud", "32 writers that pause for 1 ms", None, ALL),
    "follower-writer": Load("1 writer on a follower", systems=NO_LIBRAFT),
    "read": Load("a read on the leader", judged="mean_ms", systems=ALL, limit=READ,
                 goals={"wan api": 40.1}),
    "follower-read": Load("a read on a follower", 1.05, systems=NO_LIBRAFT, limit=READ),
    "read-after-write": Load("a follower's read right after a write", 1.05, limit=READ),
    "random-reads": Load("random reads on the leader", 1.45, systems=ALL, limit=READ,
                         goals={"cloud api": 1.10}),
    "follower-random-reads": Load("random reads on a follower", 1.45, systems=NO_LIBRAFT,
                                  limit=READ, goals={"cloud api": 1.10}),
    "visible": Load("a follower's reader sees a lone command", 0.5, "mean_ms", ("lan",),
                    limit=(1.5, 1)),
    **crowd(150, 1.25),
    **crowd(300, 1.25),
    **crowd(500, 1.25),
    "large": only_on("wan", "256 KiB once a second", 44.7, ("ko", "libraft")),
    "snapshots": only_on("cloud", "16 KiB puts during snapshots", 6, ("api", "etcd"), "p99_ms"),
    "slow-disks": only_on("cloud", "8,000 puts/s on 10 ms disks", 20, ("api", "etcd")),
    "catch-up": only_on("wan", "catch-up of 25 MB after a partition", 1100, ("ko",)),
    "disk-catch-up": only_on("cloud", "catch-up of 100 MB from disk", 85, ("ko",), "mb_per_s"),
    "restart": only_on("cloud", "restart with an empty log of 256 MiB", None, ("ko",)),
    "zeroed": only_on("cloud", "32 writers on zeroed files", None, ("ko", "libraft")),
    "bulk-32K": only_on("cloud", "16 writers of 32 KiB", 150, ("ko", "libraft"), "mb_per_s"),
    "bulk-64K": only_on("cloud", "16 writers of 64 KiB", 250, ("ko", "libraft"), "mb_per_s"),
    "loss-propose": only_on("cloud", "a follower's write at 1 % loss", 15, NO_LIBRAFT, "p99_ms"),
    "loss-read": only_on("cloud", "a follower's read at 1 % loss", 15, NO_LIBRAFT, "p99_ms"),
    **sick("follower", ("ko", "libraft", "etcd"),
           lossy=("a follower loses 10 %", 0.95), narrow=("a follower has 2 Mbit/s", 0.95),
           far=("a follower is 100 ms away", 0.95), disk=("a follower has a 50 ms disk", 0.95)),
    **sick("rerouted", ("ko", "libraft", "etcd"), lossy=("a lossy follower, a longer route", 0.95)),
    **sick("leader", ("ko", "etcd"),
           lossy=("the leader loses 10 %", 0.35), narrow=("the leader has 2 Mbit/s", None)),
    "shared-alone": only_on("lan", "1 writer under mq-deadline", 1.00, ("ko",), "ratio"),
    **neighbour("read", 1),
    **neighbour("read", 2),
    **neighbour("fsync", 1),
    **neighbour("fsync", 2),
    "shared-bulk": only_on("lan", "elections beside a bulk writer", 0, ("ko",), "elections"),
    "shared-bulk-realtime": only_on("lan", "the same with realtime_io", 0, ("ko",), "elections"),
    "shared-bulk-log": only_on("lan", "elections beside a new log", 0, ("ko",), "elections"),
    "shared-bulk-backup": only_on("lan", "elections beside a backup", 0, ("ko",), "elections"),
}

# etcd is expensive to simulate, so outside the cloud, it and raft-etcd get only these loads.
LIGHT = ("writers-1", "writers-2", "follower-writer", "read", "follower-read")

# The reason for each goal that is missed or barely met, by "NETWORK LOAD" or a shell pattern of it.
# The guard holds these loads to their recorded figures.
KNOWN_MISSES = {
    "lan shared-bulk": "mq-deadline serves a sequential writer first, for up to five seconds",
}


def runs_on(network: str, system: str, name: str) -> bool:
    if system in ("api", "etcd") and network != "cloud" and name not in LIGHT:
        return False
    return network in LOADS[name].networks and system in LOADS[name].systems


def goal_of(network: str, system: str, name: str) -> float | None:
    load = LOADS[name]
    usual = load.goal if network in load.goal_on and system == load.systems[0] else None
    return load.goals.get(f"{network} {system}", usual)


def reason_for_miss(network: str, name: str) -> str:
    """Empty if the goal must be met."""
    return next((reason for pattern, reason in KNOWN_MISSES.items()
                 if fnmatchcase(f"{network} {name}", pattern)), "")


def plan(words: list[str], peers: bool, goals: bool) -> list[list[str]]:
    """Exits if a word is unknown, or if the words together select nothing."""
    networks = [n for n in NETWORKS if n in words] or list(NETWORKS)
    systems = [s for s in SYSTEMS if s in words] or list(SYSTEMS if peers else PEER_OF)
    patterns = [word for word in words if word not in NETWORKS | SYSTEMS]
    for pattern in patterns:
        if not any(fnmatchcase(name, pattern) for name in LOADS):
            sys.exit(f"latency.sh: no network, system or load is called {pattern}; see --help")
    names = [name for name in LOADS if any(fnmatchcase(name, p) for p in patterns or ["*"])]
    boots = []
    for network in networks:
        for system in systems:
            loads = [name for name in names if runs_on(network, system, name)
                     and (not goals or goal_of(network, system, name) is not None)]
            needed = {*loads, *(LOADS[name].baseline for name in loads)}
            if loads:
                boots.append([network, system, *(name for name in LOADS if name in needed)])
    if not boots:
        sys.exit("latency.sh: these loads do not run on these networks and systems; see --help")
    return boots


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("words", nargs="*", help="networks, systems, and patterns of loads")
    parser.add_argument("--peers", action="store_true", help="add libraft and etcd")
    parser.add_argument("--goals", action="store_true", help="only the loads that have a goal")
    parser.add_argument("--list", action="store_true", help="describe the loads")
    args = parser.parse_args()
    if args.list:
        for name, load in LOADS.items():
            print(f"  {name:25}{load.title:41}{' '.join(load.networks):15}{' '.join(load.systems)}")
    else:
        for boot in plan(args.words, args.peers, args.goals):
            print(*boot)


if __name__ == "__main__":
    main()

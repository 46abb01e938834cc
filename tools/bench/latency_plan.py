#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""The loads of latency.sh and their goals.  Prints a line for each boot: NETWORK SYSTEM LOAD..."""

import argparse
import dataclasses
import re
import sys
from fnmatch import fnmatchcase

NETWORKS = {"lan": "LAN", "cloud": "cloud", "wan": "WAN"}
SYSTEMS = {"ko": "raft.ko", "libraft": "libraft", "api": "raft-etcd", "etcd": "etcd"}
PEER_OF = {"ko": "libraft", "api": "etcd"}
ALL = tuple(SYSTEMS)
OURS = tuple(PEER_OF)
ETCD_API = ("api", "etcd")
LIBRARIES = ("ko", "libraft")
NO_LIBRAFT = ("ko", "api", "etcd")  # It serves clients only on the leader.


@dataclasses.dataclass(frozen=True)
class Load:
    """The goal is for the first system.  It bounds `judged`: ratio, mean_ms, p99_ms, slowdown,
    elections or log_bytes from above, or mb_per_s or share from below."""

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
               systems=LIBRARIES, goals={"cloud ko": goal})
    return {f"writers-{n}": new, f"used-writers-{n}": used}


def neighbour(call: str, n: int) -> dict[str, Load]:
    """Another program's calls beside busy groups, and beside programs that write as much."""
    plain, plural = f"shared-{call}-programs-{n}", "s" * (n > 1)
    load = dataclasses.replace(only_on("lan", f"{call}s beside {n} program{plural}", None, ("ko",)),
                               limit=(0, 0.5 if call == "read" else 1))
    return {plain: load, f"shared-{call}-groups-{n}": dataclasses.replace(
        load, title=f"{call}s beside {n} busy group{plural}", goal=1.2, judged="slowdown",
        baseline=plain)}


def large(size: str, title: str, goals: dict[str, float]) -> dict[str, Load]:
    return {f"large-{size}": Load(f"{title} twice a second", judged="mean_ms", systems=ALL,
                                  goals=goals)}


def jitter(n: int, goals: dict[str, float]) -> dict[str, Load]:
    load = only_on("cloud", f"{n} thinking writer{'s' * (n > 1)} with jitter", None, ALL)
    return {f"jitter-{n}": dataclasses.replace(load, goals=goals)}


def slow_followers(shortest_us: int, longest_us: int, goal: float) -> dict[str, Load]:
    title = f"16 writers pause up to {longest_us / 1000:g} ms, 8 ms followers"
    return {f"slow-followers-{shortest_us}-{longest_us}": only_on("lan", title, goal, ("ko",))}


def etcd_call(title: str, limit: tuple[float, float]) -> Load:
    """The limit is that of raft-etcd's design, which logs renewals and forwards writes."""
    return Load(title, 1.05, goal_on=tuple(NETWORKS), systems=ETCD_API, limit=limit)


def elections(title: str) -> Load:
    return only_on("lan", f"elections beside {title}", 0, ("ko",), "elections")


READ = (1, 0)
# Each of these loads needs the previous ones, and together they fill a guest's memory.
LIFECYCLE = {
    # 5.4 s to write the log, 2.2 s to listen for an old group, and 1 to 2 s for the election.
    "create": only_on("cloud", "create, with a log of 640 MiB", 9700, ("ko",)),
    "join": only_on("cloud", "join, when that log is half full", 9000, ("ko",)),
    "restart-half-full": only_on("cloud", "restart with that log", None, ("ko",)),
    "resize": only_on("cloud", "resize of that log to double", 44000, ("ko",)),
}
# The clients of these loads do not move in lock step.  The p99 of a burst is its duration.
UNEVEN = {
    **jitter(1, {}),
    **jitter(2, {}),
    **jitter(8, {}),
    **jitter(32, {"cloud ko": 2.15, "cloud api": 2.15}),
    **jitter(128, {}),
    "bursts-300-32-4K": dataclasses.replace(only_on("cloud", "32 x 4 KiB together", 2.5, OURS),
                                            goals={"cloud api": 2.5}),
    "bursts-1000-64-4K": only_on("cloud", "64 x 4 KiB each second", 6, ALL, "p99_ms"),
    # The goals are 20 % above libraft's figure, and just below etcd's.
    "bursts-2000-32-32K-fast": dataclasses.replace(
        only_on("cloud", "32 x 32 KiB every 2 s, fast disk", 7.2, ALL, "p99_ms"),
        goals={"cloud api": 8.5}),
    "bursts-2000-32-32K-lagging": only_on("cloud", "32 x 32 KiB every 2 s, 10 ms followers", 35,
                                          ALL, "p99_ms"),
    "bursts-7000-1-256K": only_on("cloud", "256 KiB every 7 s", 3.5, ALL),
    "bursts-7000-1-1000K-fast": only_on("cloud", "1,000 KiB every 7 s, fast disk", 6, ALL),
    "kubernetes": only_on("cloud", "Kubernetes-like writes", 9, ETCD_API, "p99_ms"),
    "distant": only_on("cloud", "random writes at 10 ms, 0.1 ms disk", 11, LIBRARIES, "p99_ms"),
    # The leader's disk is fast.  Each goal is 10 % above the figure of version 0.7.
    **slow_followers(20, 200, 9.1),
    **slow_followers(200, 1000, 9.4),
    **slow_followers(500, 1500, 9.4),
}
# These need disks with 4 KiB blocks, on which a batch that is too small wastes the most log space.
LARGE_BLOCKS = {
    f"blocks-{us}": only_on("cloud", f"32 writers of 100 B at {us / 1000:g} ms, 4 KiB blocks", 400,
                            ("ko",), "log_bytes") for us in (1500, 3000, 10000)
}
# latency_guest.sh runs them.  The first two check the model itself.
LOADS = {
    "round-trip": Load("UDP round trip", 1.01, goal_on=tuple(NETWORKS), limit=READ),
    "durable-write": Load("durable write", 1.01, goal_on=tuple(NETWORKS), limit=(0, 1)),
    **writers(1, 1.00, ALL),
    **writers(2, 1.05, ALL),
    **writers(3, 1.25),
    **writers(4, 1.25),
    **writers(8, 1.25, ALL),
    **writers(32, 1.25, ALL),
    **writers(64, None),
    **writers(65, 1.25),
    **writers(100, 1.25),
    **writers(128, 1.25, ALL),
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
    "watch": etcd_call("a put until its watch event", (1, 1)),
    "follower-watch": etcd_call("a put until its watch event, on a follower", (2, 1)),
    "keep-alive": etcd_call("a keep-alive on the leader", (1, 1)),
    "follower-keep-alive": etcd_call("a keep-alive on a follower", (2, 1)),
    "time-to-live": etcd_call("a lease's time to live", READ),
    "renewals-1": only_on("cloud", "one keep-alive a second", None, ("api",)),
    "renewals-10": only_on("cloud", "10 keep-alives a second", 2.1, ETCD_API),
    "renewals-1000": only_on("cloud", "1,000 keep-alives a second", 3.5, ETCD_API),
    **crowd(150, 1.25),
    **crowd(300, 1.25),
    **crowd(500, 1.25),
    "large": only_on("wan", "256 KiB once a second", 44.7, LIBRARIES),
    **large("256K", "256 KiB", {"lan ko": 0.72, "lan api": 1.17, "cloud ko": 2.5, "cloud api": 3.8,
                                "wan ko": 44.7, "wan api": 45.54}),
    "large-300K": dataclasses.replace(only_on("cloud", "300 KiB twice a second", None, ALL),
                                      goals={"cloud api": 2.6}),
    **large("1000K", "1,000 KiB", {"lan ko": 1.77, "lan api": 2.15, "cloud ko": 6.8,
                                   "cloud api": 5.8, "wan ko": 55, "wan api": 60}),
    "snapshots": only_on("cloud", "16 KiB puts during snapshots", 6, ETCD_API, "p99_ms"),
    "slow-disks": only_on("cloud", "8,000 puts/s on 10 ms disks", 20, ETCD_API),
    "catch-up": only_on("wan", "catch-up of 25 MB after a partition", 1100, ("ko",)),
    # This goal, and that of the burst with 10 ms followers, is half of version 0.9's figure.
    "lagging-catch-up": only_on("cloud", "catch-up of 13 MB to a 10 ms disk", 290, ("ko",)),
    "disk-catch-up": only_on("cloud", "catch-up of 100 MB from disk", 85, ("ko",), "mb_per_s"),
    "restart": only_on("cloud", "restart with an empty log of 256 MiB", None, ("ko",)),
    "zeroed": only_on("cloud", "32 writers on zeroed files", None, ALL),
    "zeroed-writers-200": only_on("cloud", "200 writers on zeroed files", None, LIBRARIES),
    "zeroed-pausing": only_on("cloud", "pausing writers on zeroed files", None, LIBRARIES),
    "zeroed-large": only_on("wan", "256 KiB once a second on zeroed files", None, LIBRARIES),
    "bulk-32K": only_on("cloud", "16 writers of 32 KiB", 150, LIBRARIES, "mb_per_s"),
    "bulk-64K": only_on("cloud", "16 writers of 64 KiB", 250, LIBRARIES, "mb_per_s"),
    "loss-propose": only_on("cloud", "a follower's write at 1 % loss", 15, NO_LIBRAFT, "p99_ms"),
    "loss-read": only_on("cloud", "a follower's read at 1 % loss", 15, NO_LIBRAFT, "p99_ms"),
    **sick("follower", ALL,
           lossy=("a follower loses 10 %", 0.95), narrow=("a follower has 2 Mbit/s", 0.95),
           far=("a follower is 100 ms away", 0.95), disk=("a follower has a 50 ms disk", 0.95)),
    **sick("rerouted", ALL, lossy=("a lossy follower, a longer route", 0.95)),
    **sick("leader", NO_LIBRAFT,
           lossy=("the leader loses 10 %", 0.35), narrow=("the leader has 2 Mbit/s", None)),
    "shared-alone": only_on("lan", "1 writer under mq-deadline", 1.00, ("ko",), "ratio"),
    **neighbour("read", 1),
    **neighbour("read", 2),
    **neighbour("fsync", 1),
    **neighbour("fsync", 2),
    "shared-bulk": elections("a bulk writer"),
    "shared-bulk-unthrottled": elections("a bulk writer, unthrottled"),
    "shared-bulk-realtime": elections("a bulk writer, with realtime_io"),
    "shared-bulk-log": elections("a new log"),
    "shared-bulk-backup": elections("a backup"),
    "shared-bulk-scrubs": elections("the scrubs of 50 groups"),
    "shared-bulk-snapshot": elections("libraftko's snapshot"),
    "shared-bulk-snapshot-unthrottled": elections("libraftko's snapshot, unthrottled"),
    "shared-bulk-python-unthrottled": elections("a snapshot in Python, unthrottled"),
    **UNEVEN,
    **LARGE_BLOCKS,
    **LIFECYCLE,
}

# etcd is expensive to simulate, so outside the cloud, it and raft-etcd get only these loads.
LIGHT = ("writers-1", "writers-2", "follower-writer", "read", "follower-read", "watch",
         "follower-watch", "keep-alive", "follower-keep-alive", "time-to-live", "large-256K",
         "large-1000K")

# The loads with concurrent writers.  None of them compacts its log.
CONCURRENT = (r"((used-)?writers|jitter)-(?!1$)\d+|random|pausing|distant|zeroed"
              r"|(blocks|bulk|slow-followers)-.*|bursts-\d+-(?!1-).*")

# The reason for each goal that is missed or barely met, by "NETWORK LOAD" or a shell pattern of it.
# The guard holds these loads to their recorded figures.
KNOWN_MISSES = {
    "lan shared-bulk-unthrottled": "mq-deadline serves a sequential writer first",
}
# For each row that a peer wins, the section of performance.rst that says why.
KNOWN_LOSSES = {
    "* api *keep-alive": "Leases",
    "* api time-to-live": "Leases",
    "* api renewals-*": "Leases",
    "wan ko random-reads": "Batching",
    "* ko zeroed-writers-200": "Batching",
    "* ko zeroed-pausing": "Batching",
    "* ko distant": "Batching",
    "* api large-1000K": "Large commands",
    "wan ko zeroed-large": "Large commands",
    "* bursts-*": "Bursts",
    "* sick-leader-narrow": "A slow link",
}


def runs_on(network: str, system: str, name: str) -> bool:
    if system in ETCD_API and network != "cloud" and name not in LIGHT:
        return False
    return network in LOADS[name].networks and system in LOADS[name].systems


def goal_of(network: str, system: str, name: str) -> float | None:
    load = LOADS[name]
    usual = load.goal if network in load.goal_on and system == load.systems[0] else None
    return load.goals.get(f"{network} {system}", usual)


def counts_log(system: str, name: str) -> bool:
    """Is the log space per command of this load guarded?  Its writers share disk writes."""
    return system == "ko" and bool(re.fullmatch(CONCURRENT, name))


def reason_for_miss(network: str, name: str) -> str:
    """Empty if the goal must be met."""
    return next((reason for pattern, reason in KNOWN_MISSES.items()
                 if fnmatchcase(f"{network} {name}", pattern)), "")


def reason_for_loss(network: str, system: str, name: str) -> str:
    return next((reason for pattern, reason in KNOWN_LOSSES.items()
                 if fnmatchcase(f"{network} {system} {name}", pattern)), "")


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
                     and (not goals or goal_of(network, system, name) is not None
                          or counts_log(system, name))]
            needed = {*loads, *(LOADS[name].baseline for name in loads)}
            apart = UNEVEN.keys(), LARGE_BLOCKS.keys()
            for kind in set(LOADS).difference(LIFECYCLE, *apart), *apart:
                if some := [name for name in LOADS if name in needed & kind]:
                    boots.append([network, system, *some])
            if needed & LIFECYCLE.keys():
                boots.append([network, system, *LIFECYCLE])
    if not boots:
        sys.exit("latency.sh: these loads do not run on these networks and systems; see --help")
    return boots


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("words", nargs="*", help="networks, systems, and patterns of loads")
    parser.add_argument("--peers", action="store_true", help="add libraft and etcd")
    parser.add_argument("--goals", action="store_true", help="only the loads that are guarded")
    parser.add_argument("--list", action="store_true", help="describe the loads")
    args = parser.parse_args()
    if args.list:
        for name, load in LOADS.items():
            print(f"  {name:33}{load.title:52}{' '.join(load.networks):15}{' '.join(load.systems)}")
    else:
        for boot in plan(args.words, args.peers, args.goals):
            print(*boot)


if __name__ == "__main__":
    main()

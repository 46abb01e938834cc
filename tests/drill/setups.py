# SPDX-License-Identifier: GPL-2.0
"""The set-up of a seed.  Faults lie where two features meet, so each seed turns on a random few."""
import os
import random
import re
from collections import namedtuple

DEVICE = "/run/raft/disk"       # on each machine, a link to its own block device


class Network(namedtuple("Network", "pattern base prefix options unreachable")):
    """The addresses of one family.  A host is the last number of an address."""

    def address(self, host):
        return self.pattern.format(host)

    def host(self, address):
        return int(re.split("[.:]", address)[-1], self.base)


IPV4 = Network("10.77.0.{}", 10, 24, "", "192.168.1.{}")
IPV6 = Network("fd77::{:x}", 16, 64, " nodad", "fd88::{:x}")

# For each aspect, the choices with their weights and the fields of Setup that they set.
# The first choice is the plain one.
CHOICES = {
    "configuration": {
        "generated": (4, {}),
        "peers": (1, {"has_peers": True}),
        "peers-%n": (1, {"has_peers": True, "log": "/var/lib/raft/%g.%n.log"}),
    },
    "log": {
        "file": (2, {}),
        "device": (1, {"log": DEVICE, "snapshots": "/var/lib/raft/%g.snap", "has_devices": True}),
        "snapshots-apart": (1, {"snapshots": "/var/lib/raft/snapshots/%g"}),
        "one-small": (1, {"mib": 4, "has_small_log": True}),
    },
    "compaction": {
        "none": (1, {}),
        # Retention needs the same room on all nodes.
        "retention": (1, {"mib": 4, "has_small_log": False, "retain": 200}),
        "state-machine": (1, {"has_state_machine": True}),
    },
    "neighbour": {"none": (3, {}), "demo.eu": (1, {"has_neighbour": True})},
    "network": {"IPv4": (3, {}), "IPv6": (1, {"network": IPV6})},
}


def endpoint(address):
    return f"[{address}]:7000" if ":" in address else f"{address}:7000"


def names():
    return {f"set-up: {aspect}={choice}" for aspect in CHOICES for choice in CHOICES[aspect]}


def wanted():
    """Return the choices that $SETUP makes.  Its word "plain" stands for all others."""
    words = os.environ.get("SETUP", "").split()
    chosen = {aspect: next(iter(CHOICES[aspect])) for aspect in CHOICES if "plain" in words}
    chosen |= dict(word.split("=", 1) for word in words if word != "plain")
    if not all(choice in CHOICES[aspect] for aspect, choice in chosen.items()):
        raise KeyError
    return chosen


class Setup:
    has_peers = False           # the first nodes share a hand-written file with [Peer] sections
    has_devices = False         # each machine has a block device, which a new node uses for its log
    has_small_log = False       # the last of the first nodes has a log of 1 MiB
    has_state_machine = False   # a script takes snapshots
    has_neighbour = False       # a second group shares the machines and the port
    log = snapshots = retain = None     # Log, Snapshots and RetainEntries of a hand-written file
    mib = 1
    network = IPV4

    def __init__(self, seed, workload):
        self.names = []
        # The other workloads bring their own compaction.
        chosen = wanted() | ({} if workload.name == "log" else {"compaction": "none"})
        for aspect, choices in CHOICES.items():
            weights = [weight for weight, _ in choices.values()]
            drawn, = random.Random(f"{seed} {aspect}").choices(list(choices), weights)
            self.names.append(f"{aspect}={chosen.get(aspect, drawn)}")
            vars(self).update(choices[chosen.get(aspect, drawn)][1])
        self.mib = max(self.mib, int(workload.log_size[:-1]))

    def settings(self, with_log=True):
        """Return the lines that the operator adds to [Group]."""
        found = {"Log": with_log and self.log, "RetainEntries": self.retain,
                 "Snapshots": (with_log or not self.has_devices) and self.snapshots}
        return [f"{key} = {value}" for key, value in found.items() if value]

    def address_option(self, m):
        """Return the option with which create and restore use the seed's network."""
        return f" --address {m.address}" * (self.network is not IPV4)

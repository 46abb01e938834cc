# SPDX-License-Identifier: GPL-2.0
"""Two limits for the mean latency of a drawn load.  Times are in microseconds, sizes in bytes.

The floor is a lower bound for any Raft whose leader announces the commit.  Each command has the
links and the disks to itself, except for the bytes ahead of it in its own burst.

The ideal is the best of several simulated leaders on the devices of the benchmark.  These leaders
know the load, have no congestion window, relay and write parts of a command, and overlap their
disk writes.  The ideal is a fair goal, but no proof: a better policy may exist.
"""

import heapq
import itertools
import math
import random
import statistics
from collections import deque
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from typing import NamedTuple

# The clients: see thinkers() in latency_uneven.sh, and pace.c.
THINK_US = (20, 200)
BURST_SPREAD_US = 200
# The links.  With segmentation offload, netem delays a whole buffer as one packet.
BYTES_PER_US = {"200mbit": 25, "500mbit": 62.5, "1gbit": 125, "10gbit": 1250}
WIRE_OVERHEAD = 1.05
MESSAGE_HEADER = 100
PACKET = 64000
# The disks: see model/model.c.
REQUEST = 256 << 10
QUEUE_DEPTH = 32
BUCKET_US = 5000

SAMPLES = 1500
BURSTS = 100
BURST_PERIOD_US = 1_000_000


class Cluster(NamedTuple):
    """The fields are variables of latency_guest.sh."""

    nodes: int
    round_trip: int
    far_trip: int
    jitter: int
    link: str
    durable: int
    iops: int
    mb_per_s: int
    sigma: int
    fua: int
    sector: int
    seed: int
    port: str = ""

    def bandwidth(self, node: int) -> float:
        """A follower's port, if it has one, limits both directions.  Node 0 leads."""
        return BYTES_PER_US[self.port if node and self.port else self.link]

    def delays(self) -> list[float]:
        """The delay of each node's uplink: the leader's, then the followers', nearest first."""
        near = self.round_trip / 2
        return [near, *sorted(near if i % 2 else self.far_trip - near
                              for i in range(1, self.nodes))]

    def jittered(self, delay: float, r: random.Random) -> float:
        return delay * max(0, r.gauss(1, self.jitter / 100))

    def request_time(self, r: random.Random) -> float:
        """Without FUA, a durable write takes two requests."""
        return self.durable / (2 - self.fua) * r.lognormvariate(0, self.sigma / 1000)


class Load(NamedTuple):
    """`pattern` is thinkers, poisson, bursts or beside.  `n` counts clients, or arrivals a second.

    With beside, the arrivals are on `small_node`, and `large_node` proposes `large_size` bytes in
    each period.  Node 0 leads, node 1 is a near follower, and node 2 a far one."""

    role: str
    pattern: str
    n: int
    size: int
    period_ms: int = 0
    small_node: int = 0
    large_size: int = 0
    large_node: int = 0


def floor(cluster: Cluster, load: Load, origin: int) -> float:
    """The clients are on the node `origin`, which indexes Cluster.delays()."""
    r = random.Random(1)
    uplink, port = (cluster.bandwidth(node) / WIRE_OVERHEAD for node in (0, 1))
    out, *back = delays = cluster.delays()
    needed = cluster.nodes // 2

    def sample() -> float:
        position = r.randint(1, load.n) if load.pattern == "bursts" else 1
        head_start = BURST_SPREAD_US * position / load.n

        def passage(rate: float) -> float:
            return max(load.size / rate, position * load.size / rate - head_start)

        def stored(copies: int) -> float:
            queued = max(passage(min(uplink / copies, port)) if copies else 0,
                         passage(cluster.mb_per_s) - BUCKET_US, 0)
            return queued + sum(cluster.request_time(r) for _ in range(2 - cluster.fua))

        acks = [stored(copies) + cluster.jittered(out, r) + cluster.jittered(delay, r)
                for copies, delay in enumerate(back, 1)]
        relay = cluster.jittered(delays[origin], r) + cluster.jittered(out, r) if origin else 0
        return sorted([stored(min(origin, 1)), *acks])[needed] + relay

    mean = statistics.fmean(sample() for _ in range(2 * SAMPLES))
    if load.pattern != "thinkers":
        return mean
    # By Little's law, the narrowest link or disk also bounds the latency of a closed loop.
    cycle = load.n * load.size / min(uplink / needed, port, cluster.mb_per_s)
    return max(mean, cycle - statistics.fmean(THINK_US))


class Clock:
    def __init__(self) -> None:
        self.now = 0.0
        self.random = random.Random(1)
        self.events: list[tuple[float, int, Callable[[], None]]] = []
        self.order = itertools.count()

    def at(self, time: float, call: Callable[[], None]) -> None:
        heapq.heappush(self.events, (time, next(self.order), call))

    def step(self) -> None:
        self.now, _, call = heapq.heappop(self.events)
        call()


@dataclass
class Write:
    end: int
    is_durable: bool = False


class Disk:
    """Stores a log with up to `depth` writes in flight, and reports its durable length."""

    def __init__(self, clock: Clock, cluster: Cluster, depth: int,
                 report: Callable[[int], None]) -> None:
        self.clock, self.cluster, self.depth, self.report = clock, cluster, depth, report
        self.received = self.issued = 0
        self.writes: list[Write] = []
        self.unflushed: list[Write] = []
        self.is_flushing = False
        self.iops_used = self.bandwidth_used = -math.inf

    def request(self, size: int) -> float:
        """Charges both token buckets, and returns when the request ends."""
        now, cluster = self.clock.now, self.cluster
        if cluster.iops:
            self.iops_used = max(self.iops_used, now - BUCKET_US) + 1e6 / cluster.iops
        self.bandwidth_used = max(self.bandwidth_used, now - BUCKET_US) + size / cluster.mb_per_s
        return (max(now, self.iops_used, self.bandwidth_used)
                + cluster.request_time(self.clock.random))

    def store(self, end: int) -> None:
        self.received = max(self.received, end)
        if self.received == self.issued or len(self.writes) >= self.depth:
            return
        size = math.ceil((self.received - self.issued) / self.cluster.sector) * self.cluster.sector
        write, self.issued = Write(self.received), self.received
        self.writes.append(write)
        written = max(self.request(min(REQUEST, size - at)) for at in range(0, size, REQUEST))
        self.clock.at(written, partial(self.complete if self.cluster.fua else self.flush, [write]))

    def flush(self, writes: list[Write]) -> None:
        """The block layer has one flush in flight."""
        self.unflushed += writes
        if self.unflushed and not self.is_flushing:
            self.clock.at(self.request(0), partial(self.complete, self.unflushed))
            self.unflushed, self.is_flushing = [], True

    def complete(self, writes: list[Write]) -> None:
        self.is_flushing, end = False, 0
        for write in writes:
            write.is_durable = True
        while self.writes and self.writes[0].is_durable:
            end = self.writes.pop(0).end
        if end:
            self.report(end)
        self.flush([])
        self.store(0)


class Policy(NamedTuple):
    """hold: how long the first command of a batch waits for others
    depth: the most writes that a disk has in flight
    whole: a node writes a batch only once all its packets have arrived
    others_wait: None if all followers take turns on the uplink.  Otherwise, the followers beyond
        the quorum are served after it, and this much later
    """

    hold: float
    depth: int
    whole: bool
    others_wait: float | None


class Packet(NamedTuple):
    size: int
    end: int
    is_last: bool


def packets_of(start: int, end: int) -> list[Packet]:
    return [Packet(min(PACKET, end - at), min(at + PACKET, end), at + PACKET >= end)
            for at in range(start, end, PACKET)]


class Simulation:
    """A position in the log is a byte offset.  Node 0 leads, and `origin` has the clients."""

    def __init__(self, cluster: Cluster, load: Load, origin: int, policy: Policy) -> None:
        self.cluster, self.load, self.origin, self.policy = cluster, load, origin, policy
        self.clock = Clock()
        self.delays = cluster.delays()
        self.link_free_at = [0.0] * cluster.nodes
        self.port_free_at = [0.0] * cluster.nodes
        self.match = [0] * cluster.nodes
        self.disks = [Disk(self.clock, cluster, policy.depth, partial(self.stored, node))
                      for node in range(cluster.nodes)]
        self.proposed = self.released = self.commit = 0
        self.waiting: list[tuple[int, float]] = []
        self.latencies: list[float] = []

    def wire_time(self, node: int, size: int) -> float:
        return (size * WIRE_OVERHEAD + MESSAGE_HEADER) / self.cluster.bandwidth(node)

    def send(self, sender: int, receiver: int, size: int, on_arrival: Callable[[], None]) -> None:
        """As with netem, packets keep their order."""
        clock = self.clock
        due = clock.now + self.cluster.jittered(self.delays[sender], clock.random)
        due = max(due, self.link_free_at[sender]) + self.wire_time(sender, size)
        self.link_free_at[sender] = due
        if receiver and self.cluster.port:
            due = max(due, self.port_free_at[receiver]) + self.wire_time(receiver, size)
            self.port_free_at[receiver] = due
        clock.at(due, on_arrival)

    def propose(self) -> None:
        if self.proposed == self.released:
            self.clock.at(self.clock.now + self.policy.hold, self.release)
        self.proposed += self.load.size
        self.waiting.append((self.proposed, self.clock.now))

    def release(self) -> None:
        batch = packets_of(self.released, self.proposed)
        self.released = self.proposed
        if not self.origin:
            self.append(batch, batch)
            return
        for packet in batch:
            self.send(self.origin, 0, packet.size,
                      partial(self.append, [packet], batch * packet.is_last))

    def append(self, packets: list[Packet], postponed: list[Packet]) -> None:
        """The quorum gets `packets`.  Followers that wait for it get `postponed`."""
        nodes, wait = self.cluster.nodes, self.policy.others_wait
        self.receive(0, packets[-1])
        self.replicate(range(1, nodes if wait is None else nodes // 2 + 1), packets)
        if wait is not None:
            self.clock.at(self.clock.now + wait,
                          partial(self.replicate, range(nodes // 2 + 1, nodes), postponed))

    def replicate(self, followers: range, packets: list[Packet]) -> None:
        for packet, node in itertools.product(packets, followers):
            self.send(0, node, packet.size, partial(self.receive, node, packet))

    def receive(self, node: int, packet: Packet) -> None:
        if packet.is_last or not self.policy.whole:
            self.disks[node].store(packet.end)

    def stored(self, node: int, end: int) -> None:
        if node:
            self.send(node, 0, 0, partial(self.acknowledged, node, end))
        else:
            self.acknowledged(node, end)

    def acknowledged(self, node: int, end: int) -> None:
        self.match[node] = end
        commit = sorted(self.match)[self.cluster.nodes // 2]
        if not self.waiting or commit <= self.commit or commit < self.waiting[0][0]:
            return
        self.commit = commit
        if self.origin:
            self.send(0, self.origin, 0, partial(self.answer, commit))
        else:
            self.answer(commit)

    def answer(self, commit: int) -> None:
        while self.waiting and self.waiting[0][0] <= commit:
            self.latencies.append(self.clock.now - self.waiting.pop(0)[1])
            if self.load.pattern == "thinkers":
                self.clock.at(self.clock.now + self.clock.random.uniform(*THINK_US), self.propose)

    def mean(self) -> float:
        r, n = self.clock.random, self.load.n
        if self.load.pattern == "thinkers":
            count = max(SAMPLES, 120 * n)
            starts = [r.uniform(*THINK_US) for _ in range(n)]
        elif self.load.pattern == "poisson":
            count = SAMPLES
            starts = list(itertools.accumulate(r.expovariate(n / 1e6) for _ in range(count)))
        else:
            count = max(BURSTS * n, SAMPLES // 4)
            starts = [i // n * BURST_PERIOD_US + (i % n + r.random()) / n * BURST_SPREAD_US
                      for i in range(count)]
        for start in starts:
            self.clock.at(start, self.propose)
        while len(self.latencies) < count:
            self.clock.step()
        return statistics.fmean(self.latencies)


class Bystander(Simulation):
    """Times small commands beside the large ones of another node.

    A command enters the log once the leader has all of it.  The small writer's node answers only
    when it has all earlier commands.  The uplink takes one packet at a time, so a small command for
    one follower can pass a large one for another.  Followers early in `order` are served first."""

    def __init__(self, cluster: Cluster, load: Load, order: tuple[int, ...]) -> None:
        super().__init__(cluster, load, index_of(cluster, load.small_node),
                         Policy(0, QUEUE_DEPTH, False, None))
        self.unsent = {node: deque[Packet]() for node in order}
        self.is_sending = False
        self.announced = 0

    def submit(self, origin: int, size: int) -> None:
        enter = partial(self.enter, origin, size, self.clock.now)
        if not origin:
            enter()
            return
        *earlier, last = packets_of(0, size)
        for packet in earlier:
            self.send(origin, 0, packet.size, lambda: None)
        self.send(origin, 0, last.size, enter)

    def enter(self, origin: int, size: int, began: float) -> None:
        packets = packets_of(self.proposed, self.proposed + size)
        self.proposed += size
        if origin == self.origin:
            self.waiting.append((self.proposed, began))
        self.receive(0, packets[-1])
        for unsent in self.unsent.values():
            unsent += packets
        if not self.is_sending:
            self.send_next()

    def send_next(self) -> None:
        node = next((node for node, unsent in self.unsent.items() if unsent), 0)
        self.is_sending = bool(node)
        if node:
            packet = self.unsent[node].popleft()
            self.replicate(range(node, node + 1), [packet])
            self.clock.at(self.clock.now + self.wire_time(0, packet.size), self.send_next)

    def receive(self, node: int, packet: Packet) -> None:
        super().receive(node, packet)
        self.answer(self.announced)

    def answer(self, commit: int) -> None:
        self.announced = commit
        super().answer(min(commit, self.disks[self.origin].received))

    def mean(self) -> float:
        load, time = self.load, 0.0
        for _ in range(2 * SAMPLES):
            time += self.clock.random.expovariate(load.n / 1e6)
            self.clock.at(time, partial(self.submit, self.origin, load.size))
        large = partial(self.submit, index_of(self.cluster, load.large_node), load.large_size)
        for start in range(0, int(time), 1000 * load.period_ms):
            self.clock.at(start, large)
        while len(self.latencies) < 2 * SAMPLES:
            self.clock.step()
        return statistics.fmean(self.latencies)


def index_of(cluster: Cluster, node: int) -> int:
    """Converts a node of a Load to an index of Cluster.delays(), which has the far nodes last."""
    return node if node < 2 else cluster.nodes - 1


def policies(load: Load, remote: bool, lowest: float) -> list[Policy]:
    """Only those that can make a difference to this load."""
    is_burst, is_alone = load.pattern == "bursts", load.n == 1
    holds: dict[str, list[float]] = {
        "thinkers": [0, 90, 180], "poisson": [0, lowest / 16, lowest / 6],
        "bursts": [0, BURST_SPREAD_US]}
    has_packets = load.size * (load.n if is_burst else 1) > PACKET
    # The news of a commit must not queue behind the other followers' copies.
    waits = [None, 0, BURST_PERIOD_US / 2][:2 + remote] if is_burst else [None]
    return [Policy(*choice) for choice in itertools.product(
        [0.0] if is_alone else holds[load.pattern],
        [1] if is_alone and not has_packets else [1, QUEUE_DEPTH],
        [False, True] if has_packets else [False], waits)]


def limits(cluster: Cluster, load: Load, remote: bool) -> tuple[float, float]:
    """The ideal and the floor.  With `remote`, the clients are on the nearest follower, unless the
    load names their nodes."""
    leaders: list[Simulation]
    if load.pattern == "beside":
        origin, nearest = index_of(cluster, load.small_node), range(1, cluster.nodes)
        lowest = floor(cluster, load, origin)
        orders = {tuple(nearest), tuple(sorted(nearest, key=lambda node: node != origin))}
        leaders = [Bystander(cluster, load, order) for order in orders]
    else:
        lowest = floor(cluster, load, int(remote))
        leaders = [Simulation(cluster, load, int(remote), policy)
                   for policy in policies(load, remote, lowest)]
    return max(min(leader.mean() for leader in leaders), lowest), lowest

# SPDX-License-Identifier: GPL-2.0
"""A seeded property test of stored sessions: every result belongs to its command.

Workers crash, lose stored bytes, share stores and retry, while replicas restart and lag.  Many
commands have equal bytes, so a result names its command by a number in the ledger."""

import collections
import contextlib
import json
import random
import types

import raftko
from harness import warnings

EVENTS = {"answered", "retried", "crash", "lost store", "refused retry", "taken number", "unknown"}


class Crash(BaseException):
    pass


class Ledger:
    def __init__(self):
        self.lines = []

    def apply(self, command):
        self.lines.append(command.decode("latin-1"))
        return b"%d %s" % (len(self.lines) - 1, command)

    def save(self, out):
        out.write(json.dumps(self.lines).encode())

    def load(self, source):
        self.lines = json.load(source)


class InMemory:
    """The workers use the replica of node 1, which may be deaf, or that of node 2."""

    def __init__(self):
        self.group, self.deaf = raftko.TestGroup(3), False

    def open(self, stack, ledger):
        self.nodes = [stack.enter_context(raftko.BlockingNode(state, "ledger", self.group.node(n)))
                      for n, state in ((1, Ledger()), (2, ledger))]

    def disturb(self):
        self.deaf = not self.deaf
        (self.group.deafen if self.deaf else self.group.heal)(1)

    def timeout(self, node):
        return 0.005 if self.deaf and node is self.nodes[0] else 30


class OnModule:
    """The workers use a client or the replica."""

    def open(self, stack, ledger):
        nodes = raftko.BlockingNode(), raftko.BlockingNode(ledger, "ledger", threaded=True)
        self.nodes = [stack.enter_context(node) for node in nodes]

    def disturb(self):
        """Pushes the workers' commands out of the entries that a snapshot keeps."""
        for _ in range(20):
            self.nodes[1].propose(b"audit")
        self.nodes[1].snapshot()

    def timeout(self, node):
        return 30


class Run:
    def __init__(self, world, seed, events):
        self.world, self.seed, self.events = world, seed, events
        self.random = random.Random(seed)
        # Each version of a store has its bytes, and the order that they belong to.
        self.stores = [[(None, None)], [(None, None)]]
        self.workers, self.order, self.orders = {}, None, 0

    def start(self, name):
        """Workers 0 and 2 share a store."""
        def store(data):
            versions.append((data, self.order))
            if self.random.random() < 0.1:
                raise Crash

        versions = self.stores[name % 2]
        session = raftko.BlockingSession(self.random.choice(self.world.nodes), store=store,
                                         resume=versions[-1][0])
        self.workers[name] = types.SimpleNamespace(session=session, order=versions[-1][1])

    def lines(self):
        self.world.nodes[1].barrier()
        return self.ledger.lines

    def call(self, name, retry):
        worker = self.workers[name]
        session, before = worker.session, len(self.lines())
        timeout = self.world.timeout(session.nodes[0])
        if not retry:
            self.orders += 1
            command = self.random.choice([b"take", b"pay %d.%d" % (self.seed, self.orders)])
            worker.order = types.SimpleNamespace(command=command, lines=[])
        order = self.order = worker.order
        try:
            result = (session.retry(timeout=timeout) if retry else
                      session.propose(order.command, timeout=timeout))
            event = "retried" if retry else "answered"
        except Crash:
            event = "crash"
            del self.workers[name]
        except (raftko.NotDone, raftko.Unknown, raftko.NoResult, RuntimeError) as error:
            assert retry or timeout < 30, f"a new command failed on a healthy node: {error}"
            event = "refused retry" if "own store" in str(error) else type(error).__name__.lower()
        self.events[event] += 1
        order.lines += range(before, len(self.lines()))
        assert len(order.lines) <= (event != "notdone"), f"applied too often: {order}"
        assert order.lines or event != "noresult", f"not applied: {order}"
        if event in ("retried", "answered"):
            assert [result] == [b"%d %s" % (n, order.command) for n in order.lines], (result, order)

    def work(self, name):
        if name not in self.workers:
            self.start(name)
        if self.workers[name].session.command and self.random.random() < 0.5:
            self.call(name, retry=True)
        if name in self.workers:
            self.call(name, retry=False)

    def step(self):
        name, dice = self.random.randrange(3), self.random.random()
        if dice < 0.55:
            self.work(name)
        elif dice < 0.7:
            self.workers.pop(name, None)
        elif dice < 0.85:
            self.events["lost store"] += 1
            self.workers = {n: w for n, w in self.workers.items() if n % 2 != name % 2}
            versions = self.stores[name % 2]
            del versions[max(1, len(versions) - self.random.randint(1, 3)):]
        elif dice < 0.93:
            self.world.nodes[1].propose(b"audit")
            self.world.nodes[1].snapshot()
        else:
            self.world.disturb()

    def boot(self):
        self.ledger, self.workers = Ledger(), {}
        with contextlib.ExitStack() as stack:
            self.world.open(stack, self.ledger)
            for _ in range(20):
                self.step()


def check(world, seeds):
    events = collections.Counter()
    with warnings() as seen:
        for seed in seeds:
            run = Run(world(), seed, events)
            try:
                for _ in range(4):
                    run.boot()
            except AssertionError as error:
                raise AssertionError(f"seed {seed}: {error}") from error
    events["taken number"] = sum("another command has" in text for text in seen)
    print("#", dict(events))
    assert EVENTS <= set(+events), "the seeds miss a kind of event"

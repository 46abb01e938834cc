#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""locks_test.py - examples/locks.py on a clock that the test sets.  The tour adds real faults."""

import contextlib
import types

import locks
import raftko
from harness import main, raises, weakened


class World:
    """Two replicas and their clients."""

    def __init__(self, example, stack):
        self.example, self.now, self.group = example, 0, raftko.TestGroup(2)
        example.time = types.SimpleNamespace(
            monotonic=lambda: self.now, clock_gettime=lambda _: self.now, CLOCK_BOOTTIME=7)
        self.replicas, self.first_seen = [example.Locks(), example.Locks()], [{}, {}]
        for node, replica in enumerate(self.replicas, 1):
            replica.node = raftko.BlockingNode(replica, "locks", self.group.node(node))
            stack.enter_context(replica.node)

    def lock(self, name="a", seconds=10):
        return self.example.Lock(self.replicas[0].node, name, seconds)

    def acquired(self, lock):
        lock.acquire()
        return lock.is_held()

    def expire_at(self, now, i=0):
        self.now = now
        self.replicas[i].node.barrier()
        self.first_seen[i] = self.example.expire(self.replicas[i], self.first_seen[i])


@contextlib.contextmanager
def world_of(example):
    with contextlib.ExitStack() as stack:
        yield World(example, stack)


def test_a_lock_is_renewed_expires_and_is_released():
    with world_of(locks) as world:
        first, second = world.lock(), world.lock()
        assert world.acquired(first) and world.acquired(world.lock("b"))
        tokens = [first.token]
        world.expire_at(0)
        world.now = 5
        assert world.acquired(first)
        tokens.append(first.token)
        for now, is_held in (5, True), (13.9, True), (14, False), (14.9, False):
            world.expire_at(now)
            assert first.is_held() == is_held and not world.acquired(second)
        world.expire_at(15)
        assert world.acquired(second) and not world.acquired(first)
        tokens.append(second.token)
        second.release()
        assert not second.is_held() and world.acquired(first)
        assert tokens[0] < tokens[1] < tokens[2] < first.token


def late_free(example):
    """A replica has decided to free a token, but its command arrives after a renewal."""
    def renew_first(command):
        assert world.acquired(first)
        return propose(command)

    with world_of(example) as world:
        first, node = world.lock(), world.replicas[1].node
        first.acquire()
        world.expire_at(0, 1)
        propose, node.propose = node.propose, renew_first
        world.expire_at(10, 1)
        assert first.is_held()
        assert not world.acquired(world.lock()), "two holders"


def late_reply(example):
    """The grant reaches its holder only after it has expired."""
    def delayed(command):
        answer = propose(command)
        world.expire_at(0)
        world.expire_at(10)
        assert world.acquired(world.lock())
        return answer

    with world_of(example) as world:
        first = world.lock()
        propose, first.session.propose = first.session.propose, delayed
        assert not world.acquired(first), "two holders"


def test_a_late_free_is_harmless_because_of_its_token():
    late_free(locks)
    with raises(AssertionError, "two holders"):
        late_free(weakened(locks, 'b"free" and number == token', 'b"free" and token'))


def test_a_late_reply_is_harmless_because_the_holder_counts_from_its_request():
    late_reply(locks)
    with raises(AssertionError, "two holders"):
        late_reply(weakened(locks, "asked + 0.9", "time.clock_gettime(7) + 0.9"))


def test_snapshots_and_invalid_commands():
    state, twin = locks.Locks(), locks.Locks()
    state.node = twin.node = raftko.BlockingNode(state, "locks", twin=twin)
    with state.node as node:
        for n in range(20):
            token = node.propose(b"take %d 30\n" % n).strip()
            assert node.propose(b"take %d 1" % n) == node.propose(b"free %d 1" % n) == b"no\n"
            assert int(node.propose(b"renew %d %s" % (n, token))) == int(token) + 1
        for command in b"\xff", b"take a 0", b"take a 31", b"take  5", b"take a " + b"9" * 5000:
            assert node.propose(command) == b"invalid\n"
        for name, seconds in ("two words", 5), ("a", 31):
            with raises(ValueError, "1 to 30 seconds"):
                locks.Lock(node, name, seconds).acquire()


main(globals())

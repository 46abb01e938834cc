#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""digest_test.py - the options digest and version, with a twin and in a TestGroup."""

import json
import time

import kv
import raftko
from harness import blocking, main, raises, total_with
from raftko._digest import _hash
from total import Total


def with_twin(make, commands=9, **options):
    with raftko.BlockingNode(make(), "test", twin=make(), **options) as node:
        for n in range(commands):
            node.propose(b"%d" % (commands - n))


def test_the_twin_finds_a_clock_in_the_state():
    class Seen(kv.Store):
        def apply(self, command):
            self.values[command.decode()] = str(time.perf_counter_ns())

    with_twin(Seen)
    with raises(OSError, "another digest"):
        with_twin(Seen, digest=Seen.digest)


def test_the_twin_finds_a_digest_that_load_changes():
    class Sorting(kv.Store):
        def save(self, out):
            out.write(json.dumps(self.values, sort_keys=True).encode())

    with_twin(Sorting, digest=kv.Store.digest)
    with raises(OSError, "another digest"):
        with_twin(Sorting, digest=lambda store: json.dumps(store.values).encode())


def test_a_digest_of_a_state_on_disk_follows_the_commit():
    class Stored(Total):
        committed = 0

        def commit(self, position):
            self.committed = self.total

    def digest(stored):
        assert stored.committed == stored.total
        taken.append(stored.total)
        return lambda: b"%d" % stored.committed

    taken = []
    with_twin(Stored, digest=digest, batch=True)
    assert taken.count(45) == 2


def test_a_group_compares_digests_of_equal_versions():
    group = raftko.TestGroup(3)
    with blocking(group, 1, digest=lambda total: b"one") as node:
        node.propose(b"1")
    with blocking(group, 2, digest=lambda total: b"two", version=2) as node:
        node.barrier()
    with raises(OSError, "another digest"), blocking(group, 3, digest=lambda total: b"two") as node:
        node.barrier()


def test_a_failing_digest_fails_a_test():
    for why, digest in (("must be bytes, not int", lambda total: total.total),
                        ("ZeroDivisionError", lambda total: lambda: 1 / 0)):
        with raises(OSError, why):
            with_twin(Total, digest=digest)


def test_wrong_options_are_refused():
    async def later(total):
        pass

    store, group = kv.Store(), raftko.TestGroup(1)
    with raises(TypeError, "pass Store.digest"):
        blocking(group, 1, store, digest=store.digest)
    with raises(TypeError, "plain function"):
        blocking(group, 1, digest=later)
    with raises(ValueError, "version must be"):
        blocking(group, 1, version="2.1")
    with raises(ValueError, "needs a state machine"):
        raftko.BlockingNode(group=group.node(1), digest=kv.Store.digest)


def test_attributes_of_the_program_are_left_alone():
    with_twin(lambda: total_with(digest=lambda self: 1 / 0, version="2.1"))


def test_the_hash_of_a_digest_never_changes():
    assert _hash(b"abc") == 0xba7816bf8f01cfea


main(globals())

#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""client_test.py - clients of a TestGroup."""

import asyncio

import clients
import raftko
from harness import blocking, main, raises, total_with
from total import Total


def client_of(group, node=1):
    return raftko.BlockingNode(group=group.node(node))


def test_a_client_behaves_as_on_the_module():
    clients.check(raftko.TestGroup(1).node(1))


async def test_a_client_and_its_replica_share_an_event_loop():
    place = raftko.TestGroup(3).node(2)
    async with raftko.Node(Total(), "total", place), raftko.Node(group=place) as client:
        results = await asyncio.gather(*(client.propose(b"1") for _ in range(50)))
    assert list(map(int, results)) == list(range(1, 51))


def test_a_client_meets_each_fault():
    group = raftko.TestGroup(3)
    with blocking(group, 1, threaded=True), client_of(group) as client:
        for fault, reason in (group.cut, "no leader"), (group.fill, "log is full"):
            fault(1)
            with raises(raftko.NotDone, reason):
                client.propose(b"100", timeout=0.05)
            group.heal(1)
        session = raftko.BlockingSession(client)
        assert session.propose(b"1") == b"1\n"
        group.deafen(1)
        with raises(raftko.Unknown, "timed out"):
            session.propose(b"2", timeout=0.05)
        with raises(raftko.NotDone, "timed out"):
            client.barrier(timeout=0.05)
        group.heal(1)
        assert session.retry() == client.propose(b"0") == b"3\n"


def test_a_client_depends_on_the_replica_of_its_own_node():
    group = raftko.TestGroup(2)
    with blocking(group, 1, threaded=True), client_of(group) as one, client_of(group, 2) as two:
        retry = dict(session=two.session(), number=1)
        with raises(raftko.NoResult, "timed out"):
            two.propose(b"5", timeout=0.05, **retry)
        assert one.propose(b"5", **retry) == b"5\n"


def test_a_twin_needs_a_state_machine():
    with raises(OSError, "needs a state machine"), raftko.BlockingNode(twin=total_with()):
        pass


main(globals())

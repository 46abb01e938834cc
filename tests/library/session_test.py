#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""session_test.py - sessions with several callers, and across crashes, expiry and restores."""

import asyncio
import os
import pickle
from concurrent.futures import Future

import raftko
import receipts
from harness import blocking, in_child, main, raises, total_with, warnings
from total import Total


async def test_a_retry_belongs_to_its_command():
    async def buy(command, timeout, turn):
        try:
            await session.propose(command, timeout=timeout)
        except raftko.Unknown as error:
            errors[command] = error
        await turn.wait()
        return await session.retry()

    group, errors, healed = raftko.TestGroup(3), {}, asyncio.Event()
    async with raftko.Node(Total(), "total", group.node(1)) as node:
        session = raftko.Session(node)
        await session.propose(b"1")
        group.deafen(1)
        tasks = []
        for command in b"2", b"4":
            tasks.append(asyncio.create_task(buy(command, 0.01, healed)))
            while command not in errors:
                await asyncio.sleep(0.01)
        group.heal(1)
        healed.set()
        for retry in tasks[0], errors[b"2"].retry(), session.retry():
            with raises(RuntimeError, "moved on"):
                await retry
        assert await tasks[1] == await errors[b"4"].retry() == b"7\n"
        assert pickle.loads(pickle.dumps(errors[b"2"])).args == errors[b"2"].args


async def test_waiting_for_a_turn_can_time_out_or_be_cancelled():
    async def hold():
        return await session.propose(b"1", timeout=600)

    group = raftko.TestGroup(3)
    async with raftko.Node(Total(), "total", group.node(1)) as node:
        session = raftko.Session(node)
        group.deafen(1)
        holder = asyncio.create_task(hold())
        await asyncio.sleep(0.01)
        with raises(raftko.NotDone, "behind the other commands"):
            await session.propose(b"2", timeout=0.01)
        with raises(asyncio.TimeoutError, ""):
            await asyncio.wait_for(session.propose(b"4"), 0.01)
        group.heal(1)
        assert await holder == b"1\n" and await session.retry() == b"5\n"


def restart(node, disk):
    return raftko.BlockingSession(node, store=disk.append, resume=disk[-1])


def test_a_stored_session_survives_each_outcome():
    group, disk = raftko.TestGroup(3), [None]
    with blocking(group, 1) as node:
        assert restart(node, disk).propose(b"1") == restart(node, disk).retry() == b"1\n"
        group.deafen(1)
        with raises(raftko.Unknown, ""):
            restart(node, disk).propose(b"2", timeout=0.2)
        after_unknown = disk[:]
        group.cut(1)
        with raises(raftko.NotDone, ""):
            restart(node, disk).propose(b"4", timeout=0.01)
        group.heal(1)
        assert restart(node, after_unknown).retry() == b"3\n"
        assert restart(node, disk).command is None
        assert restart(node, disk).propose(b"8") == b"11\n"
        for _ in range(1024):
            node.propose(b"0", session=node.session(), number=1)
        with raises(raftko.Unknown, "session is closed"):
            restart(node, disk).retry()
        assert restart(node, disk).propose(b"16") == restart(node, disk).retry() == b"27\n"
        with raises(ValueError, "damaged"):
            restart(node, [disk[-1][:-1]])
        with raises(ZeroDivisionError, ""):
            raftko.BlockingSession(node, store=lambda _: 1 / 0).propose(b"32")
        assert node.propose(b"0") == b"27\n"


def test_two_callers_with_one_store_get_their_own_results():
    def second():
        with blocking(group, 2) as node, warnings() as seen:
            session = restart(node, disk[:2])
            assert [session.propose(b"1"), session.propose(b"1")] == [b"3\n", b"4\n"]
        assert len(seen) == 1 and "its own store" in seen[0]

    for opened_by_first in True, False:
        group, disk = raftko.TestGroup(3), [None]
        with blocking(group, 1) as node:
            (first := restart(node, disk)).propose(b"1")
            if not opened_by_first:
                session_id, first = first.id, None
                first = restart(node, disk)
            assert first.propose(b"1") == b"2\n" and (opened_by_first or first.id == session_id)
            in_child(second)
            assert first.propose(b"1") == b"5\n"


def test_a_retry_is_refused_while_another_caller_has_the_session():
    def refused():
        with blocking(group, 2) as other, raises(RuntimeError, "its own store"):
            restart(other, disk).retry()

    def accepted():
        with blocking(group, 2) as other:
            assert restart(other, disk).retry() == b"1\n"

    group, disk = raftko.TestGroup(2), [None]
    with blocking(group, 1) as node:
        (session := restart(node, disk)).propose(b"1")
        refused()
        in_child(refused)
        session.cycle = session
        session = restart(node, disk)
        assert session.retry() == b"1\n"
        in_child(refused)
    in_child(accepted)
    accepted()


def test_stored_sessions_share_one_descriptor():
    with blocking(raftko.TestGroup(1), 1) as node:
        before = len(os.listdir("/proc/self/fd"))
        for session in (sessions := [restart(node, [None]) for _ in range(50)]):
            session.propose(b"1")
        assert len(os.listdir("/proc/self/fd")) <= before + 1 < len(sessions)


def test_stale_stored_bytes_skip_no_command():
    with warnings() as seen, blocking(raftko.TestGroup(1), 1) as node:
        restart(node, disk := [None]).propose(b"1")
        for command, result in (b"2", b"3\n"), (b"2", b"5\n"), (b"4", b"9\n"):
            assert restart(node, disk[:]).propose(command) == result
    assert len(seen) == 2 and "store must be durable" in seen[0]


def test_a_retry_after_a_lost_store_gets_no_result_from_a_snapshot():
    group, disk = raftko.TestGroup(3), [None]
    with warnings(), blocking(group, 1) as one, blocking(group, 2) as two:
        restart(one, disk).propose(b"1")
        group.deafen(1)
        restart(two, disk[:]).propose(b"2")
        with raises(raftko.Unknown, "timed out"):
            restart(one, disk).propose(b"4", timeout=0.2)
        two.snapshot()
        group.heal(1)
        with raises(raftko.Unknown, "another command"):
            restart(one, disk).retry()


def test_a_number_that_is_taken_at_the_last_moment_is_noticed():
    def store(data):
        if not raced:
            raced.append(node.propose(b"1", session=session.id, number=session.number))

    with warnings(), blocking(raftko.TestGroup(1), 1) as node:
        session, raced = raftko.BlockingSession(node, store=store), []
        assert session.propose(b"1") == b"2\n" and raced == [b"1\n"]


def test_frequent_restarts_keep_the_session_and_the_stored_format():
    disk, ids = [None], set()
    with warnings() as seen, blocking(raftko.TestGroup(1), 1) as node:
        for n in range(1, 20):
            session = restart(node, disk)
            assert int(session.propose(b"1")) == int(session.retry()) == session.number == n
            assert disk[-1][0] == 1
            ids.add(session.id)
    assert len(ids) == 1 and not seen


def test_every_result_belongs_to_its_command():
    receipts.check(receipts.InMemory, range(int(os.getenv("SEEDS", 12))))


def test_store_must_finish_before_the_command_is_sent():
    def generator(_):
        yield

    with blocking(raftko.TestGroup(1), 1) as node:
        for store in lambda _: Future(), generator, asyncio.sleep:
            with raises(TypeError, "must finish"):
                raftko.BlockingSession(node, store=store).propose(b"1")
        assert node.propose(b"0") == b"0\n"


def test_a_session_of_another_history_is_refused():
    disk = [None]
    with blocking(raftko.TestGroup(1), 1) as node:
        restart(node, disk).propose(b"1")
    with blocking(raftko.TestGroup(1), 1) as node:
        old, new = restart(node, disk), raftko.BlockingSession(node)
        assert new.propose(b"2") == b"2\n" and new.id == old.id
        with raises(raftko.NotDone, "another history"):
            node.propose(b"1", session=old.id, number=2, history=old.history)
        with raises(raftko.Unknown, "another history"):
            old.retry()
        assert old.propose(b"4") == b"6\n" and new.propose(b"8") == b"14\n"


def test_a_stale_number_does_not_get_another_commands_result():
    with blocking(raftko.TestGroup(1), 1) as node:
        node.propose(b"1", session=(session := node.session()), number=1)
        with raises(raftko.Unknown, "another command"):
            raftko.BlockingSession(node, id=session).propose(b"2")


def test_a_resumed_replica_recognizes_a_retry():
    group, disk, seen = raftko.TestGroup(1), [None], []
    machine = total_with(apply=lambda *_: seen.append(node.command()))
    with blocking(group, 1, machine) as node:
        restart(node, disk).propose(b"pay")
        position = node.position()
    with blocking(group, 1, machine, resume=position) as node:
        session = restart(node, disk)
        for _ in range(2):
            with raises(raftko.NoResult, "not known"):
                session.retry()
    assert [(command.session, command.number) for command in seen] == [(session.id, 1)]


main(globals())

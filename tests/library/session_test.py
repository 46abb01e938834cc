#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""session_test.py - sessions with several callers, and across crashes, expiry and restores."""

import asyncio
import pickle
from concurrent.futures import Future

import raftko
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
            restart(node, disk).propose(b"2", timeout=0.01)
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


def test_stale_stored_bytes_skip_no_command():
    with blocking(raftko.TestGroup(1), 1) as node:
        restart(node, disk := [None]).propose(b"1")
        assert restart(node, disk[:]).propose(b"2") == b"3\n"
        assert restart(node, disk[:]).propose(b"2") == b"3\n", "the same bytes are a retry"
        assert restart(node, disk[:]).propose(b"4") == b"7\n"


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

#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""concurrency_test.py - nodes among threads and forks."""

import asyncio
import os
import queue
import sys
import time
import threading

import raftko
from harness import Pool, blocking, in_child, main, raises, total_with, warnings
from total import Total


def test_a_child_cannot_use_a_running_replica():
    def child():
        for call in (lambda: node.propose(b"8"), node.barrier, node.snapshot, node.run,
                     lambda: raftko.BlockingSession(node).propose(b"8")):
            with raises(raftko.NotDone, "another process"):
                call()
        node.__exit__()
        with blocking(group, 2) as own:
            own.propose(b"2")

    for threaded in False, True:
        group = raftko.TestGroup(2)
        with blocking(group, 1, threaded=threaded) as node:
            node.propose(b"1")
            in_child(child)
            assert node.propose(b"4") == b"7\n"


async def test_a_child_leaves_the_event_loop_of_its_parent_alone():
    async def child():
        with raises(raftko.NotDone, "another process"):
            await node.propose(b"2")
        await node.__aexit__()

    async with raftko.Node(Total(), "total", raftko.TestGroup(1).node(1)) as node:
        in_child(lambda: asyncio.run(child()))
        assert await asyncio.wait_for(node.propose(b"1"), 30) == b"1\n"


async def test_a_child_never_keeps_the_lock_of_a_node_with_a_loop():
    def holds_no_lock():
        assert not [fd for fd in os.scandir("/proc/self/fd")
                    if os.path.realpath(fd) == os.path.realpath("lock")]

    group = raftko.TestGroup(1)
    async with raftko.Node(Total(), "total", group.node(1), lock_file="lock"):
        in_child(holds_no_lock)
    with blocking(group, 1, lock_file="lock", threaded=True):
        in_child(holds_no_lock)


def test_a_new_replica_moves_to_a_child():
    with blocking(raftko.TestGroup(1), 1) as node:
        in_child(lambda: node.propose(b"1"))
        with raises(raftko.NotDone, "another process"):
            node.propose(b"1")


def test_an_overlapping_call_has_no_effect():
    def overlap():
        for call in lambda: node.propose(b"2"), node.run, node.snapshot, node.__exit__:
            with raises(raftko.NotDone, "another thread"):
                call()
        return True

    with blocking(raftko.TestGroup(1), 1) as node, Pool() as pool:
        assert node.run(until=lambda: pool.submit(overlap).result())
        assert pool.submit(node.propose, b"1").result() == b"1\n"


async def test_another_event_loop_is_refused():
    async with raftko.Node(Total(), "total", raftko.TestGroup(1).node(1)) as node:
        with raises(raftko.NotDone, "another thread"):
            await asyncio.to_thread(asyncio.run, node.propose(b"2"))
        assert await node.propose(b"1") == b"1\n"


def test_a_threaded_node_takes_calls_from_any_thread():
    applied, commands = [], [b"%d" % n for n in range(400)]
    machine = total_with(apply=lambda _, command: applied.append(command) or command)
    with blocking(raftko.TestGroup(1), 1, machine, threaded=True) as node:
        with Pool(8) as pool:
            for propose in node.propose, raftko.BlockingSession(node).propose:
                assert list(pool.map(propose, commands)) == commands
        node.snapshot()
        with node.paused(), raises(RuntimeError, "has paused"):
            node.barrier()
    assert sorted(applied) == sorted(commands * 2) and threading.active_count() == 1
    with raises(raftko.NotDone, "not open"):
        node.barrier()


def test_a_threaded_node_applies_by_itself_and_keeps_timeouts():
    def apply(self, command):
        entered.set()
        released.wait()
        return Total.apply(self, command)

    group, entered, released = raftko.TestGroup(2), threading.Event(), threading.Event()
    with blocking(group, 1, total_with(apply=apply), threaded=True) as one:
        with blocking(group, 2) as two:
            two.propose(b"1")
        assert entered.wait(30)
        with raises(raftko.NotDone, "state machine is busy"):
            one.propose(b"2", timeout=0)
        released.set()
        assert one.propose(b"4") == b"5\n"


def test_a_threaded_node_fails_all_its_callers():
    machine = total_with(apply=lambda *_: node.barrier())
    with raises(OSError, "must not wait"), Pool(4) as pool:
        with blocking(raftko.TestGroup(1), 1, machine, threaded=True) as node:
            errors = [f.exception() for f in [pool.submit(node.propose, b"1") for _ in range(20)]]
            node.run()
    assert all("must not wait" in str(error) for error in errors)


async def test_a_failure_in_the_background_is_logged_and_ends_the_leadership():
    async def fail():
        with blocking(group, 2) as other:
            other.propose(b"1")
        deadline = time.monotonic() + 10
        while leads[-1:] != [False] and time.monotonic() < deadline:
            await asyncio.sleep(0.01)

    for threaded in False, True:
        group, leads = raftko.TestGroup(2), []
        arguments = total_with(apply=lambda *_: 1 / 0), "total", group.node(1)
        options = {"on_leader": lambda status: leads.append(status.is_leader)}
        with warnings() as seen, raises(OSError, "ZeroDivision"):
            if threaded:
                with raftko.BlockingNode(*arguments, threaded=True, **options) as node:
                    node.barrier()
                    await fail()
            else:
                async with raftko.Node(*arguments, **options) as node:
                    await node.barrier()
                    await fail()
        assert leads == [True, False] and len(seen) == 1 and "ZeroDivision" in seen[0]


def test_a_threaded_node_is_bound_before_it_applies():
    def apply(self, command):
        seen.put(node.command().log_index)
        return Total.apply(self, command)

    def preempt(frame, event, _):
        if event == "return" and frame.f_code is raftko.BlockingNode.__enter__.__code__:
            time.sleep(0.1)

    group, seen = raftko.TestGroup(1), queue.SimpleQueue()
    with blocking(group, 1) as first:
        first.propose(b"1")
    sys.setprofile(preempt)
    with blocking(group, 1, total_with(apply=apply), threaded=True) as node:
        sys.setprofile(None)
        assert seen.get(timeout=10) == 2


async def test_an_async_on_leader_finishes_after_a_failure():
    async def on_leader(status):
        async with lock:
            await asyncio.sleep(600 if status.is_leader else 0.01)
            finished.append(status.leader)

    lock, finished = asyncio.Lock(), []
    machine, place = total_with(apply=lambda *_: 1 / 0), raftko.TestGroup(1).node(1)
    with warnings(), raises(OSError, "ZeroDivision"):
        async with raftko.Node(machine, "total", place, on_leader=on_leader) as node:
            await node.propose(b"1")
    assert finished == [0]


async def test_a_new_leader_has_the_whole_state_after_a_barrier():
    async def on_leader(_):
        before = machine.total
        await node.barrier()
        await totals.put((before, machine.total))

    group, totals = raftko.TestGroup(1), asyncio.Queue()
    with blocking(group, 1) as first:
        for command in [bytes(1 << 20), b"1"] * 4:
            first.propose(command)
    async with raftko.Node(machine := Total(), "total", group.node(1), on_leader=on_leader) as node:
        before, after = await totals.get()
    assert before < after == 4


main(globals())

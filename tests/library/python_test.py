#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""python_test.py - the package raftko and the Python examples, without the module.  TAP on stdout.

run.sh installs both first."""

import asyncio
import errno
import os
import pickle
import signal

import kv
import raftko
from harness import blocking, main, raises, total_with
from total import Total


async def test_kv_example():
    store = kv.Store()
    async with raftko.Node(store, "kv", twin=kv.Store()) as node:
        session = await kv.answer(node, store, b"session")
        for n in range(1, 20):
            for _ in range(2):
                previous = await kv.answer(node, store, b"put %s %d k \xff %d" % (session, n, n))
                assert previous == (b"\xff %d" % (n - 1) if n > 1 else b"")
        assert await kv.answer(node, store, b"get k") == b"\xff 19"
        put = b"put %s/%s 20 k v" % (session, await kv.answer(node, store, b"history"))
        assert await kv.answer(node, store, put) == b"\xff 19"
        with raises(raftko.NotDone, "another history"):
            await kv.answer(node, store, b"put %s/7 21 k v" % session)


async def test_kv_answers_each_request_with_one_line():
    group = raftko.TestGroup(3)
    async with raftko.Node(kv.Store(), "kv", group.node(2)) as other:
        await other.propose(b"k 1\n")
    server = asyncio.create_task(kv.main("socket", group.node(1)))
    while not (server.done() or os.path.exists("socket")):
        await asyncio.sleep(0.01)
    reader, writer = await asyncio.open_unix_connection("socket")
    writer.write(b"get k\nget other\n")
    writer.write_eof()
    assert await reader.read() == b"ok 1\\n\nok \n"
    writer.close()


async def test_the_twin_finds_mistakes():
    for methods, why in (({"load": lambda *_: None}, "another result"),
                         ({"apply": lambda *_: os.urandom(8)}, "another result"),
                         ({"apply": lambda *_: "text"}, "must be bytes, not str"),
                         ({"apply": lambda *_: {}["key"]}, "failed at index 2: KeyError"),
                         ({"save": lambda *_: 1 / 0}, "ZeroDivisionError")):
        kind = type("Mistaken", (Total,), methods)
        with raises(OSError, why):
            async with raftko.Node(kind(), "total", twin=kind()) as node:
                await node.propose(b"1")
                await node.propose(b"1")


def test_the_twin_finds_an_unpinned_save():
    def count(save):
        with raftko.BlockingNode(total_with(save=save), "total", twin=Total()) as node:
            for n in range(1, 30):
                assert node.propose(b"1") == b"%d\n" % n

    def pinned(self, out):
        view = self.total
        return lambda: out.write(b"%d" % view)

    count(pinned)
    with raises(OSError, "has not pinned"):
        count(lambda self, out: lambda: Total.save(self, out))


async def test_the_twin_packs_commands():
    def machine():
        return total_with(apply=lambda *_: pickle.dumps(node.command()))

    for pack in False, True:
        async with raftko.Node(machine(), "total", twin=machine(), pack=pack) as node:
            results = await asyncio.gather(*(node.propose(b"1") for _ in range(50)))
        places = {(command.log_index, command.part) for command in map(pickle.loads, results)}
        assert len(places) == 50 and (len(dict(places)) < 50) == pack


async def test_packing_and_cancellation():
    async with raftko.Node(Total(), "total", raftko.TestGroup(1).node(1), pack=True) as node:
        tasks = [asyncio.create_task(node.propose(b"1")) for _ in range(100)]
        await asyncio.sleep(0)
        tasks.pop().cancel()
        assert [int(result) for result in await asyncio.gather(*tasks)] == list(range(1, 100))
        assert node.status().last == 2


async def test_a_session_retries_on_another_node():
    group, leaders = raftko.TestGroup(3), []
    async with (raftko.Node(Total(), "total", group.node(1)) as one,
                raftko.Node(Total(), "total", group.node(2), on_leader=leaders.append) as two):
        session = raftko.Session(one, two, retry_after=0.02)
        session.id = await one.session()
        group.deafen(1)
        results = await asyncio.gather(session.propose(b"1"), session.propose(b"2"))
        assert results == [b"1\n", b"3\n"]
        group.cut(1)
        await two.barrier()
        await two.snapshot()
        assert [status.is_leader for status in leaders] == [False, True]
        assert two.members()[2] == raftko.Member(3, "127.0.0.3:7000", False, False)


def test_a_session_never_denies_an_earlier_attempt():
    group = raftko.TestGroup(3)
    with blocking(group, 1) as node:
        session = raftko.BlockingSession(node)
        session.propose(b"1")
        group.deafen(1)
        with raises(raftko.Unknown, "timed out"):
            session.propose(b"2", timeout=0.01)
        group.cut(1)
        with raises(raftko.Unknown, "no leader"):
            session.retry(timeout=0.01)
        with raises(raftko.NotDone, "no leader"):
            node.propose(b"4", timeout=0.01)
        group.heal(1)
        assert session.retry() == b"3\n"
        node.snapshot()
    with blocking(group, 1) as node:
        assert raftko.BlockingSession(node, id=session.id, number=1).propose(b"2") == b"3\n"


def test_a_closed_session_is_replaced_only_if_that_is_safe():
    with blocking(raftko.TestGroup(1), 1) as node:
        session = raftko.BlockingSession(node)
        session.propose(b"1")
        for _ in range(1024):
            node.session()
        with raises(raftko.Unknown, "session is closed"):
            raftko.BlockingSession(node, id=session.id, number=1).propose(b"1")
        assert session.propose(b"1") == b"2\n"


class Large(Total):
    def save(self, out):
        pickle.dump((self.total, os.getpid(), bytes(3_000_000)), out)

    def load(self, source):
        self.total, self.saver, _ = pickle.load(source)


def test_snapshots_in_a_child_and_resume():
    for in_child in False, True:
        group, machine = raftko.TestGroup(1), Large()
        with blocking(group, 1, Large(), save_in_child=in_child) as node:
            node.propose(b"5")
            node.snapshot()
        with blocking(group, 1, machine) as node:
            assert node.propose(b"1") == b"6\n" and (machine.saver != os.getpid()) == in_child
            position = node.position()
    machine.saver = None
    with blocking(group, 1, machine, resume=position) as node:
        assert node.propose(b"1") == b"7\n" and machine.saver is None
    with raises(OSError, "another history"), blocking(raftko.TestGroup(1), 1, resume=position):
        pass


async def test_an_interrupt_never_skips_a_command():
    group = raftko.TestGroup(1)
    async with raftko.Node(Total(), "total", group.node(1)) as node:
        await asyncio.gather(*(node.propose(b"1") for _ in range(2000)))
    signal.signal(signal.SIGALRM, signal.default_int_handler)
    for n in range(100):
        with raises(KeyboardInterrupt, ""), blocking(group, 1) as node:
            signal.setitimer(signal.ITIMER_REAL, 0.0005 + n * 1e-5)
            node.run(60)


def test_misuse_is_refused():
    with raises(TypeError, "an object with apply"):
        raftko.Node(Total, "total")
    with blocking(raftko.TestGroup(1), 1) as node:
        with raises(TypeError, "must be bytes"):
            node.propose("1")
        with raises(raftko.NotDone, "1 to 1048576 bytes") as caught:
            raftko.BlockingSession(node).propose(b"")
        assert caught.exception.errno == errno.EMSGSIZE
    with raises(raftko.NotDone, "not open"):
        node.propose(b"1")
    with raises(RuntimeError, "runs once"), node:
        pass


def test_the_proposer_learns_why_apply_failed():
    machine = total_with(apply=lambda *_: 1 / 0)
    with raises(OSError, "ZeroDivision"), blocking(raftko.TestGroup(1), 1, machine) as node:
        try:
            node.propose(b"1")
        except raftko.Unknown as error:
            seen = str(error), node.position().applied
    assert "failed at index 2: ZeroDivisionError" in seen[0] and seen[1] == 1


def test_a_failure_names_its_function():
    def catch_up(**methods):
        group = raftko.TestGroup(3)
        group.cut(2)
        with blocking(group, 1, Total()) as one, blocking(group, 2, total_with(**methods)) as two:
            one.propose(b"1")
            one.snapshot()
            group.heal(2)
            two.propose(b"1")
            two.snapshot()

    for name, text in (("apply", "failed at index 3"),
                       ("load", "failed with the state at index 2"),
                       ("save", "failed with the state at index 3")):
        with raises(OSError, name + r"\(\) " + text + ": ZeroDivisionError"):
            catch_up(**{name: lambda *_: 1 / 0})


def test_a_release_has_32_bits():
    for release in (-1, 2**32, "2"):
        with raises(ValueError, "release must be"):
            raftko.BlockingNode(Total(), "total", release=release)


async def test_async_callbacks_run_or_are_refused():
    async def on_leader(status):
        raise KeyError(await node.propose(b"%d" % status.leader))

    group = raftko.TestGroup(1)
    with raises(OSError, r"KeyError\(b'1"):
        async with raftko.Node(Total(), "total", group.node(1), on_leader=on_leader) as node:
            await node.wait_closed()
    with raises(TypeError, "needs a Node"), blocking(group, 1, on_leader=on_leader):
        pass
    with raises(TypeError, "plain function"):
        blocking(group, 1, total_with(save=on_leader))


main(globals())

#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""fork_test.py - forks that bypass Python's hooks, as those of uWSGI do."""

import asyncio
import contextlib
import ctypes
import os
import signal
import threading
import time

import raftko
from harness import Pool, blocking, in_child, main, raises, total_with, warnings
from total import Total

c_fork = ctypes.PyDLL(None).fork


@contextlib.contextmanager
def served():
    """Yields a node whose replica runs in another process, so that this one has a single thread."""
    place = raftko.TestGroup(1).node(1)
    if not (replica := os.fork()):
        try:
            raftko.run(Total(), "total", place)
        finally:
            os._exit(1)
    try:
        yield place
    finally:
        os.kill(replica, signal.SIGKILL)
        os.waitpid(replica, 0)


@contextlib.contextmanager
def paused_by_another_thread(node):
    """Such a fork can hang Python if a thread is waiting for the GIL, so let all threads block."""
    def pause():
        with node.paused():
            entered.set()
            released.wait()

    entered, released = threading.Event(), threading.Event()
    with Pool() as pool:
        pool.submit(pause)
        entered.wait()
        node._thread._wake()
        time.sleep(0.1)
        try:
            yield
        finally:
            released.set()


def test_each_worker_gets_its_own_session():
    with served() as place, raftko.BlockingNode(group=place) as client:
        session = raftko.BlockingSession(client)
        session.propose(b"1")
        for fork in c_fork, c_fork, os.fork:
            in_child(lambda: session.propose(b"1"), fork)
        in_child(lambda: in_child(lambda: session.propose(b"1"), c_fork), c_fork)
        assert session.propose(b"1") == b"6\n"


def test_a_worker_cannot_retry_the_command_of_its_parent():
    def look():
        assert session.command is None

    def retry():
        with raises(RuntimeError, "no command"):
            session.retry()

    with served() as place, raftko.BlockingNode(group=place) as client:
        session = raftko.BlockingSession(client)
        session.propose(b"1")
        in_child(look, c_fork)
        in_child(retry, c_fork)


async def test_each_asyncio_worker_gets_its_own_session():
    def work():
        # Before Python 3.12, asyncio compares the process id.  Since then, it relies on the hooks.
        asyncio._set_running_loop(None)
        asyncio.run(session.propose(b"1"))

    with served() as place:
        async with raftko.Node(group=place) as client:
            session = raftko.Session(client)
            await session.propose(b"1")
            in_child(work, c_fork)
            in_child(work, c_fork)
            assert await session.propose(b"1") == b"4\n"


def test_a_threaded_client_works_and_closes_in_a_worker():
    def propose():
        client.propose(b"1", timeout=10)
        client.__exit__()

    def pause():
        with client.paused():
            client.status()

    with served() as place, raftko.BlockingNode(group=place, threaded=True) as client:
        client.propose(b"1")
        with paused_by_another_thread(client):
            for work in propose, pause, client.__exit__:
                in_child(work, c_fork)
        assert client.propose(b"1") == b"3\n"


def test_a_running_replica_refuses_a_worker():
    def work():
        with raises(raftko.NotDone, "another process"):
            node.propose(b"8", timeout=1)
        node.__exit__()

    with blocking(raftko.TestGroup(1), 1, threaded=True) as node:
        node.propose(b"1")
        with paused_by_another_thread(node):
            in_child(work, c_fork)
        assert node.propose(b"1") == b"2\n"


def test_a_replica_is_constructed_before_the_fork_and_opened_after_it():
    def work():
        with node:
            node.propose(b"1")

    group = raftko.TestGroup(1)
    node = blocking(group, 1, threaded=True)
    in_child(work, c_fork)
    in_child(work, c_fork)
    with node:
        assert node.propose(b"1") == b"3\n"


def test_a_stored_session_goes_on_in_each_worker():
    def work():
        with warnings() as seen:
            session.propose(b"1")
        assert session.id != parents and "its own store" in seen[0]

    with served() as place, raftko.BlockingNode(group=place) as client:
        session = raftko.BlockingSession(client, store=lambda _: None)
        session.propose(b"1")
        parents = session.id
        in_child(work, c_fork)
        in_child(work, c_fork)
        assert session.propose(b"1") == b"4\n"


def test_a_session_with_a_given_id_stays_with_its_first_user():
    def refused():
        with raises(raftko.NotDone, "another process"):
            session.propose(b"1")

    with served() as place, raftko.BlockingNode(group=place) as client:
        session = raftko.BlockingSession(client, id=client.session())
        in_child(lambda: session.propose(b"1"), c_fork)
        in_child(refused, c_fork)
        session = raftko.BlockingSession(client, id=client.session())
        session.propose(b"1")
        in_child(refused, os.fork)
        assert session.propose(b"1") == b"3\n"


def test_a_single_worker_continues_a_session_with_a_given_id():
    def work():
        assert session.retry() == b"1\n"
        assert [session.propose(b"1") for _ in range(2)] == [b"2\n", b"3\n"]
        assert (session.id, session.number) == (given, 3)

    with served() as place, raftko.BlockingNode(group=place) as client:
        given = client.session()
        session = raftko.BlockingSession(client, id=given)
        session.propose(b"1")
        in_child(work, c_fork)


def test_other_copies_of_a_session_with_a_given_id_open_their_own():
    def work():
        with warnings() as seen:
            session.propose(b"1")
            own = session.id
            session.propose(b"1")
        assert given != own == session.id and len(seen) == 1 and "fork" in seen[0]

    def retry():
        with raises(RuntimeError, "may be applied.*another process"):
            session.retry()

    with served() as place, raftko.BlockingNode(group=place) as client:
        given = client.session()
        session = raftko.BlockingSession(client, id=given)
        session.propose(b"1")
        in_child(lambda: session.propose(b"1"), c_fork)
        in_child(work, c_fork)
        in_child(retry, c_fork)
        work()
        assert session.propose(b"1") == b"7\n"


def test_a_thread_waits_while_another_resets_the_session():
    class Preempted(raftko.BlockingSession):
        def _forked(self, by_hook):
            resets.append(threading.Thread(target=self.propose, args=[b"1"]))
            resets[0].start()
            resets[0].join(0.2)
            super()._forked(by_hook)

    def work():
        session.propose(b"1")
        resets.pop().join()
        assert not resets

    with served() as place, raftko.BlockingNode(group=place) as client:
        session, resets = Preempted(client), []
        session.propose(b"1")
        in_child(work, c_fork)
        assert session.propose(b"1") == b"4\n"


def test_a_worker_cannot_write_to_the_snapshot():
    def save(_, out):
        def flush():
            with raises(OSError, "No child"):
                out.flush()

        out.write(b"12")
        in_child(flush, c_fork)

    group = raftko.TestGroup(1)
    with blocking(group, 1, total_with(save=save)) as node:
        node.propose(b"12")
        node.snapshot()
    with blocking(group, 1) as node:
        assert node.propose(b"0") == b"12\n"


main(globals())

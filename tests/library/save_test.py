#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""save_test.py - only a finished save becomes a snapshot."""

import asyncio
import errno
import gzip
import io
import os
import sqlite3
import sys
import threading
import time
from concurrent.futures import Future
from pathlib import Path
from unittest import mock

import raftko
from harness import (Pool, begin_snapshot, blocking, in_child, main, raises, total_with,
                     warnings, ways_to_save)
from total import Total


def total_after_restart(group, **methods):
    with blocking(group, 1, total_with(**methods)) as node:
        return int(node.propose(b"0"))


def save_five(**options):
    with blocking(group := raftko.TestGroup(1), 1, **options) as node:
        node.propose(b"5")
        node.snapshot()
    return group


async def coroutine():
    pass


def generator():
    yield


async def test_unfinished_work_is_refused():
    def thread():
        (worker := threading.Thread(target=ended.wait)).start()
        return worker

    def executor():
        return loop.run_in_executor(None, ended.wait)

    def forgotten(_, out):
        loop.call_soon(id, out)

    def started(_, out):
        threading.Thread(target=lambda: ended.wait() and out.closed).start()

    loop, ended = asyncio.get_running_loop(), threading.Event()
    slips = [lambda *_, f=f: f() for f in (coroutine, generator, Future, executor, thread)]
    slips += [lambda *_, f=f: f for f in (coroutine, generator, Future, lambda: generator)]
    slips += [started, forgotten]
    try:
        for save, forked in [(slip, False) for slip in slips] + [(slips[0], True)]:
            group = raftko.TestGroup(1)
            with raises(OSError, "must finish its work"):
                with blocking(group, 1, total_with(save=save), save_in_child=forked) as node:
                    node.propose(b"5")
                    node.snapshot()
            assert total_after_restart(group) == 5
    finally:
        ended.set()


def test_load_and_commit_must_finish_too():
    with raises(OSError, r"load\(\) must finish"):
        total_after_restart(save_five(), load=lambda *_: coroutine())
    with raises(OSError, r"commit\(\) must finish"):
        save_five(machine=total_with(commit=lambda *_: Future()), batch=True, resume=None)


def test_a_finished_future_is_accepted():
    def save(self, out):
        with Pool() as pool:
            return pool.submit(Total.save, self, out)

    assert total_after_restart(save_five(machine=total_with(save=save))) == 5


def test_an_empty_state_is_accepted():
    def save(self, out):
        def walk(nodes):
            return [walk(node) or out.write(b"!") for node in nodes]

        self.out = out
        walk([])

    with blocking(save_five(machine=total_with(save=save)), 1,
                  total_with(load=lambda _, source: loaded.append(source.read()))) as node:
        loaded = []
        node.barrier()
    assert loaded == [b""]


def test_wrappers_are_flushed():
    def in_closure(self, out):
        text = io.TextIOWrapper(gzip.GzipFile(fileobj=out, mode="w"))
        return lambda: text.write("5")

    def kept(self, out):
        self.text = io.TextIOWrapper(gzip.GzipFile(fileobj=out, mode="w"))
        self.text.write("5")

    def load(self, source):
        self.total = int(gzip.decompress(source.read()))

    for options in [{"machine": total_with(save=in_closure)}, *ways_to_save(kept)]:
        assert total_after_restart(save_five(**options), load=load) == 5


def test_a_fork_cannot_write_to_the_snapshot_or_end_the_save():
    def save(_, out):
        with out:
            out.write(b"1x3")
            out.seek(1)
            if not (child := os.fork()):
                sys.exit()
            os.waitpid(child, 0)
            out.write(b"2")

    # In the loop's thread, sys.exit() would unwind this test, too.
    for options in list(ways_to_save(save))[1:]:
        assert total_after_restart(save_five(**options)) == 123


def test_a_save_that_lacks_space_is_retried():
    def fill_database():
        sqlite3.connect(":memory:").executescript(
            "PRAGMA max_page_count = 2; CREATE TABLE t AS SELECT zeroblob(99999)")

    def fill_file():
        raise OSError(errno.ENOSPC, "my scratch file")

    def save(self, out):
        return Total.save(self, out) if Path("room").exists() else fill()

    cases = zip((fill_file, fill_database, fill_file), ("scratch", "disk is full", "scratch"))
    for options, (fill, reason) in zip(ways_to_save(save), cases):
        with warnings() as seen, blocking(group := raftko.TestGroup(1), 1, **options) as node:
            node.propose(b"5")
            begin_snapshot(node)
            assert node.run(30, until=lambda: seen) and reason in seen[0], seen
            assert node.propose(b"1") == b"6\n" and not node.status().snapshot
            if fill is fill_database:
                Path("room").touch()
                assert node.run(30, until=lambda: node.status().snapshot)
                Path("room").unlink()
        assert total_after_restart(group) == 6


@mock.patch("raftko._watchdog.PATIENCE", 0.2)
def test_a_child_that_hangs_is_killed_and_retried():
    def save(self, out):
        with lock:
            Total.save(self, out)

    group, lock = raftko.TestGroup(1), threading.Lock()
    with warnings() as seen, blocking(group, 1, total_with(save=save), save_in_child=True) as node:
        node.propose(b"5")
        with lock:
            begin_snapshot(node)
        assert node.run(30, until=lambda: node.status().snapshot)
    assert len(seen) == 1 and "must take no lock" in seen[0] and total_after_restart(group) == 5


@mock.patch("raftko._watchdog.PATIENCE", 0.2)
def test_a_slow_child_is_left_alone():
    def compute():
        deadline = time.monotonic() + 0.4
        while time.monotonic() < deadline:
            pass

    def save(self, out):
        compute()
        in_child(compute)
        for _ in range(40):
            time.sleep(0.01)
            out.write(b"0")
        Total.save(self, out)

    with warnings() as seen:
        group = save_five(machine=total_with(save=save), save_in_child=True)
    assert not seen and total_after_restart(group) == 5


main(globals())

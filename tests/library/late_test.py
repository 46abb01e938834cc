#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""late_test.py - saves that leave their stream to a thread or task, and saves that only keep it."""

import asyncio
import codecs
import contextlib
import csv
import gc
import gzip
import io
import multiprocessing.pool
import pickle
import queue
import threading
import time
import types
import unittest
from unittest import mock

import raftko
from harness import Pool, begin_snapshot, blocking, main, raises, total_with, warnings
from total import Total

short_grace = mock.patch("raftko._late.GRACE", 0.01)


def with_header(rest):
    def save(self, out):
        out.write(b"0")
        rest(self, out)
    return total_with(save=save)


def is_discarded(node, seen):
    node.propose(b"5")
    begin_snapshot(node)
    assert node.run(30, until=lambda: "discarded" in str(seen) or node.status().snapshot)
    return not node.status().snapshot and all("return a plain function" in text for text in seen)


def total_after_snapshots(machine, **options):
    with blocking(group := raftko.TestGroup(1), 1, machine, **options) as node:
        for command in b"2", b"3":
            node.propose(command)
            node.snapshot(timeout=10)
    with blocking(group, 1) as node:
        return int(node.propose(b"0"))


def test_a_stream_that_a_thread_has_is_discarded():
    def write(out):
        go.wait()
        with contextlib.suppress(ValueError):
            out.write(b"5")

    def taken_from_a_list(_, out):
        threading.Thread(target=lambda box: write(box.pop()), args=[[out]]).start()
        time.sleep(0.05)

    def closed_too_early(_, out):
        with io.TextIOWrapper(out) as text:
            pool.submit(write, text)

    slips = (lambda _, out: pool.submit(write, out),
             lambda _, out: pool.submit(write, out=out),
             lambda _, out: pool.submit(lambda: write(out)),
             lambda _, out: pool.submit(out.writelines, [b"5"]),
             lambda _, out: pool.submit(csv.writer(io.TextIOWrapper(out)).writerow, [5]),
             lambda _, out: pool.submit(write, gzip.GzipFile(fileobj=out, mode="w")),
             lambda _, out: threading.Thread(target=write, args=[out]).start(),
             taken_from_a_list, closed_too_early)
    for n, slip in enumerate(slips):
        with Pool(1) as pool, contextlib.ExitStack() as stack, warnings() as seen:
            stack.callback((go := threading.Event()).set)
            pool.submit(go.wait)
            with blocking(raftko.TestGroup(1), 1, with_header(slip)) as node:
                assert is_discarded(node, seen), n
                go.set()
                pool.shutdown()
                assert node.run(30, until=lambda: "incomplete" in str(seen)), n


def test_the_function_and_the_child_of_a_save_are_checked_too():
    def slip(_, out):
        out.write(b"0")
        pool.submit(lambda: go.wait() and out.closed)

    for options in ({"machine": total_with(save=lambda *args: lambda: slip(*args))},
                    {"machine": total_with(save=slip), "save_in_child": True}):
        with Pool(1) as pool, contextlib.ExitStack() as stack, warnings() as seen:
            stack.callback((go := threading.Event()).set)
            pool.submit(go.wait)
            with blocking(raftko.TestGroup(1), 1, **options) as node:
                assert is_discarded(node, seen), options


async def test_a_stream_that_a_task_has_is_discarded_and_the_save_retried():
    async def write(out):
        await asyncio.sleep(600)

    def rest(self, out):
        return Total.save(self, out) if tasks else tasks.append(asyncio.create_task(write(out)))

    group, tasks = raftko.TestGroup(1), []
    with warnings() as seen:
        async with raftko.Node(with_header(rest), "total", group.node(1)) as node:
            await node.propose(b"5")
            await node.snapshot()
    with blocking(group, 1) as node:
        assert node.propose(b"0") == b"5\n" and len(seen) == 1 and "discarded" in seen[0]


def test_a_late_write_through_the_state_machine_discards_the_snapshot_or_fails_the_twin():
    def write(self):
        while "write" not in vars(self.out):
            time.sleep(0.01)
        with contextlib.suppress(ValueError):
            self.out.write(b"5")

    def slip(self, out):
        self.out = out
        threading.Thread(target=write, args=[self]).start()

    with warnings() as seen, blocking(raftko.TestGroup(1), 1, with_header(slip)) as node:
        assert is_discarded(node, seen)
    with warnings(), raises(OSError, "return a plain function"):
        with raftko.BlockingNode(with_header(slip), "total", twin=Total()) as node:
            for _ in range(5):
                node.propose(b"1")


@short_grace
def test_an_empty_stream_in_a_list_of_jobs_is_refused():
    group = raftko.TestGroup(1)
    machine = total_with(save=lambda self, out: self.jobs.append((out, self.total)), jobs=[])
    with Pool(1) as housekeeping, raises(OSError, "left its stream to other code"):
        housekeeping.submit(int).result()
        with blocking(group, 1, machine) as node:
            node.propose(b"5")
            node.snapshot(timeout=10)
    with blocking(group, 1) as node:
        assert node.propose(b"0") == b"5\n"


@short_grace
def test_an_empty_state_is_accepted_beside_a_thread():
    machine = total_with(save=lambda self, out: setattr(self, "out", out))
    with blocking(raftko.TestGroup(1), 1, machine, threaded=True) as node:
        node.propose(b"0")
        node.snapshot(timeout=10)
        assert node.status().snapshot


def test_a_recursive_save_costs_one_search_of_the_heap():
    def save(self, out):
        def walk(depth):
            return walk(depth - 1) if depth else Total.save(self, out)
        walk(3)

    def counted(*objects, search=gc.get_referrers):
        searches.append(len(objects))
        return search(*objects)

    searches = []
    gc.collect()
    with mock.patch("gc.get_referrers", counted):
        assert total_after_snapshots(total_with(save=save)) == 5
    assert len(searches) <= 2, searches


def keep_csv(self, out):
    self.writer = csv.writer(io.TextIOWrapper(out))
    self.writer.writerow([self.total])


@short_grace
def test_a_write_after_the_snapshot_is_an_error():
    with blocking(raftko.TestGroup(1), 1, machine := with_header(keep_csv)) as node:
        node.propose(b"5")
        node.snapshot()
        with unittest.TestCase().assertLogs("raftko", "ERROR"), raises(ValueError, "incomplete"):
            machine.writer.writerow([6])


@short_grace
def test_a_save_that_keeps_a_writer_takes_snapshots():
    def keep(make):
        def rest(self, out):
            self.kept = make(out)
            Total.save(self, out)
        return rest

    makers = (csv.writer, pickle.Pickler, codecs.getwriter("ascii"), [].append,
              lambda out: lambda: out, lambda out: types.SimpleNamespace(files=(out,)))
    for n, rest in enumerate([keep_csv, *map(keep, makers)]):
        for options in {}, {"threaded": True}, {"save_in_child": True}:
            with warnings() as seen:
                assert total_after_snapshots(with_header(rest), **options) == 5
            assert not seen, (n, options, seen)


@short_grace
def test_a_save_that_awaits_a_pool_takes_snapshots():
    with Pool() as pool, multiprocessing.pool.ThreadPool(2) as other:
        for rest in (lambda *args: pool.submit(Total.save, *args).result(),
                     lambda *args: pool.submit(keep_csv, *args).result(),
                     lambda *args: other.apply(Total.save, args)):
            assert total_after_snapshots(with_header(rest)) == 5


@short_grace
def test_an_idle_worker_with_its_last_job_costs_one_retry():
    def work():
        while job := jobs.get():
            Total.save(*job)
            jobs.task_done()

    def rest(*job):
        jobs.put(job)
        jobs.join()

    jobs = queue.Queue()
    threading.Thread(target=work, daemon=True).start()
    with warnings() as seen:
        assert total_after_snapshots(with_header(rest)) == 5
        with raftko.BlockingNode(with_header(rest), "total", twin=Total()) as node:
            assert [int(node.propose(b"1")) for _ in range(9)][-1] == 9
    jobs.put(None)
    assert len(seen) == 1, seen


@short_grace
def test_a_compressor_in_a_shared_object_costs_one_retry():
    def save(self, out):
        self.app.text = io.TextIOWrapper(gzip.GzipFile(fileobj=out, mode="w"))
        self.app.text.write("5")

    def load(self, source):
        self.total = int(gzip.decompress(source.read()))

    group, app = raftko.TestGroup(1), types.SimpleNamespace()
    machine = total_with(save=save, app=app)
    with warnings() as seen, blocking(group, 1, machine, threaded=True) as node:
        node.propose(b"5")
        node.snapshot(timeout=10)
    with blocking(group, 1, total_with(load=load)) as node:
        assert node.propose(b"0") == b"5\n" and len(seen) == 1, seen


@short_grace
@mock.patch("raftko._late.WRONG_GUESSES", 1)
def test_an_awaited_thread_that_lingers_takes_snapshots():
    def work(machine, out, written):
        Total.save(machine, out)
        written.set()
        time.sleep(0.2)

    def rest(*job):
        threading.Thread(target=work, args=(*job, written := threading.Event())).start()
        written.wait()

    with warnings():
        assert total_after_snapshots(with_header(rest)) == 5


def with_thread(afterwards):
    def work(machine, out, written):
        Total.save(machine, out)
        written.set()
        with contextlib.suppress(ValueError):
            afterwards(out)
        time.sleep(600)

    def rest(*job):
        threading.Thread(target=work, args=(*job, written := threading.Event())).start()
        written.wait()
    return with_header(rest)


quick_verdict = mock.patch.multiple("raftko._late", GRACE=0.01, THREAD_GRACE=0.3, WRONG_GUESSES=1)


@quick_verdict
def test_a_child_with_an_idle_thread_takes_snapshots():
    with warnings() as seen:
        assert total_after_snapshots(with_thread(id), save_in_child=True) == 5
    assert len(seen) == 1, seen


@quick_verdict
def test_a_child_with_unfinished_work_is_not_trusted():
    def compute(_):
        while True:
            pass

    def write_late(out):
        while "write" not in vars(out):
            time.sleep(0.01)
        out.write(b"5")

    def queue_a_call(_, out):
        Pool(1).submit(lambda _: time.sleep(600), out)

    for machine in with_thread(compute), with_thread(write_late), with_header(queue_a_call):
        with warnings() as seen:
            with blocking(raftko.TestGroup(1), 1, machine, save_in_child=True) as node:
                assert is_discarded(node, seen) and not node._experience.only_keeps


main(globals())

#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""disk_test.py - a state on disk, the ways to save it, and examples/notes.py."""

import http.client
import io
import json
import os
import resource
import signal
import socket
import sqlite3
import tarfile
import threading
import time
import zipfile
from pathlib import Path

import notes
import raftko
from harness import (begin_snapshot, blocking, in_child, main, raises, total_with, warnings,
                     ways_to_save)
from total import Total


def test_archives_can_seek():
    def zip_save(_, out):
        with zipfile.ZipFile(out, "w") as archive:
            archive.writestr("total", "5")

    def tar_save(_, out):
        with raises(OSError, "before the start"):
            out.seek(-1, io.SEEK_END)
        with tarfile.open(fileobj=out, mode="w") as archive:
            archive.addfile(tarfile.TarInfo("5"))

    for save, read in ((zip_save, lambda source: zipfile.ZipFile(source).read("total")),
                       (tar_save, lambda source: tarfile.open(fileobj=source).getnames()[0])):
        for options in ways_to_save(save):
            with blocking(group := raftko.TestGroup(1), 1, **options) as node:
                node.propose(b"5")
                node.snapshot()
            machine = total_with(load=lambda self, f: setattr(self, "total", int(read(f))))
            with blocking(group, 1, machine) as node:
                assert node.propose(b"1") == b"6\n"


def test_an_exception_in_save_ends_the_node():
    for options in ways_to_save(lambda *_: 1 / 0):
        with raises(OSError, "ZeroDivision"), blocking(raftko.TestGroup(1), 1, **options) as node:
            node.propose(b"1")
            node.snapshot()


def test_a_write_error_is_named_and_retried():
    def child():
        resource.setrlimit(resource.RLIMIT_FSIZE, (100_000, 100_000))
        for options in ways_to_save(lambda _, out: out.write(bytes(200_000))):
            with warnings() as seen, blocking(raftko.TestGroup(1), 1, **options) as node:
                node.propose(b"1")
                begin_snapshot(node)
                assert node.run(30, until=lambda: seen) and "too large; retrying" in seen[0]
    in_child(child)


def test_a_child_saves_although_sigchld_is_ignored():
    def child():
        signal.signal(signal.SIGCHLD, signal.SIG_IGN)
        with blocking(raftko.TestGroup(1), 1, save_in_child=True) as node:
            node.propose(b"1")
            node.snapshot()
    in_child(child)


def test_a_child_writes_through_no_inherited_descriptor():
    def save(self, out):
        for _ in range(50):
            os.open("database", os.O_RDWR)
        print("saving", file=log, flush=True)
        Total.save(self, out)

    Path("database").write_text("rows")
    with open("log", "w") as log:
        with blocking(raftko.TestGroup(1), 1, total_with(save=save), save_in_child=True) as node:
            node.propose(b"1")
            node.snapshot()
    assert Path("database").read_text() == "rows"


def test_a_state_on_disk_pauses_for_its_child():
    def apply(self, command):
        db.execute("UPDATE t SET n = n + 1")
        return Total.apply(self, command)

    def save(_, out):
        while not os.path.exists("go"):
            time.sleep(0.01)
        out.write(b"%d" % sqlite3.connect("db").execute("SELECT n FROM t").fetchone())

    group, db = raftko.TestGroup(1), sqlite3.connect("db", isolation_level=None)
    db.executescript("PRAGMA journal_mode = WAL; CREATE TABLE t AS SELECT 0 AS n")
    machine = total_with(apply=apply, save=save)
    with blocking(group, 1, machine, save_in_child=True, resume=None) as node:
        node.propose(b"1")
        begin_snapshot(node)
        with raises(raftko.Unknown, "timed out"):
            node.propose(b"1", timeout=0.05)
        Path("go").touch()
        assert node.propose(b"1") == b"3\n" and node.status().snapshot == 2
        # Closing does not wait for a child that hangs.
        os.unlink("go")
        begin_snapshot(node)
    with blocking(group, 1) as node:
        assert node.propose(b"0") == b"3\n"


def test_a_position_is_stored_as_bytes():
    position = raftko.Position(2**64 - 1, 2**63, 3, 4)
    stored, = sqlite3.connect(":memory:").execute("SELECT ?", [bytes(position)]).fetchone()
    assert raftko.Position.from_bytes(stored) == position
    with raises(ValueError, "32 bytes"), blocking(raftko.TestGroup(1), 1, resume=b""):
        pass


def test_run_hands_out_its_node():
    group, nodes = raftko.TestGroup(1), []
    with blocking(group, 1) as node:
        node.propose(b"1")
    machine = total_with(apply=lambda *_: {}[nodes[0].position().applied])
    with raises(OSError, r"KeyError\(2"):
        raftko.run(machine, "total", group.node(1), on_open=nodes.append)


def test_the_position_is_read_under_the_lock():
    group = raftko.TestGroup(1)
    with blocking(group, 1, lock_file="lock"), raises(OSError, "another replica holds lock"):
        blocking(group, 1, lock_file="lock", resume=lambda: 1 / 0).__enter__()
    with raises(ValueError, "must be a function"):
        blocking(group, 1, lock_file="lock", resume=None)


class Rows:
    """Leaves its transaction open for commit(), and saves through another connection."""

    def __init__(self, path):
        self.path, self.db = path, sqlite3.connect(path)
        self.db.execute("CREATE TABLE t(n)")

    def apply(self, _):
        self.db.execute("INSERT INTO t VALUES(1)")

    def commit(self, position):
        assert isinstance(position, raftko.Position)
        self.db.commit()

    def save(self, out):
        out.write(b"%d" % sqlite3.connect(self.path).execute("SELECT count(*) FROM t").fetchone())

    def load(self, source):
        self.db.executemany("INSERT INTO t VALUES(1)", [()] * int(source.read()))


def test_a_commit_without_batch_loses_no_rows():
    group = raftko.TestGroup(1)
    locked = {"lock_file": "lock", "resume": lambda: None}
    for path, commands, options in ("applied", 3, locked), ("loaded", 0, {"resume": None}):
        with warnings() as seen, blocking(group, 1, Rows(path), **options) as node:
            node.session()
            for _ in range(commands):
                node.propose(b"row")
            node.barrier()
            node.snapshot()
        assert len(seen) == 1 and "pass batch=True" in seen[0]
        with blocking(group, 1, saved := Total()) as node:
            node.barrier()
        assert saved.total == 3


def test_batch_without_resume_is_refused():
    def machine():
        return total_with(commit=lambda *_: None)

    with raises(ValueError, "without resume"):
        raftko.BlockingNode(machine(), "total", batch=True)
    for options in {"resume": None}, {"twin": machine()}:
        raftko.BlockingNode(machine(), "total", batch=True, **options)


def test_a_commit_without_batch_stores_each_position():
    group, stored = raftko.TestGroup(1), []
    machine = total_with(commit=lambda _, position: stored.append(position))
    with warnings(), blocking(group, 1, machine, resume=None) as node:
        for count in 1, 2:
            node.propose(b"1")
            assert len(stored) == count and stored[-1] == node.position()


def test_a_commit_that_is_not_the_hook_is_left_alone():
    def apply(self, command):
        node.position()
        return Total.apply(self, command)

    for methods, options in (({"apply": apply}, {"resume": None}), ({}, {}),
                             ({}, {"lock_file": "lock"})):
        machine = total_with(commit=lambda *_: 1 / 0, **methods)
        with warnings() as seen, blocking(raftko.TestGroup(1), 1, machine, **options) as node:
            node.propose(b"1")
            node.snapshot()
        assert not seen


def test_the_notes_example_over_http():
    def post(key, url, form=""):
        client.request("POST", url, form, {"Idempotency-Key": key})
        return json.load(client.getresponse())

    def child():
        threading.Thread(target=notes.serve, args=(database, port), daemon=True).start()
        while not client.sock:
            try:
                client.connect()
            except ConnectionRefusedError:
                time.sleep(0.01)
        assert post("a", "/add?text=query") == [[1]] and post("b", "/add", "text=form") == [[2]]
        assert post("c", "/delete", "id=1") == [["query"]] and post("d", "/delete?id=1") == []
        assert post("e", "/delete?id=2") == [["form"]]

    # The bound socket reserves the port, and SO_REUSEADDR lets the server listen on it.
    with socket.socket() as holder:
        holder.bind(("127.0.0.1", 0))
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        port = holder.getsockname()[1]
        client = http.client.HTTPConnection("127.0.0.1", port)
        database = notes.Database(Path("notes"), raftko.TestGroup(1).node(1))
        in_child(child)


def test_the_notes_example():
    class Slow(notes.Database):
        def save(self, out):
            write = super().save(out)
            pinned.set()
            return lambda: released.wait() and write()

    group, pinned, released = raftko.TestGroup(3), threading.Event(), threading.Event()
    group.cut(2)
    with Slow(Path("one"), group.node(1)).node as node:
        assert node.propose(b"a\0/add?text=x") == b"200 [[1]]"
        for command in b"\xff", b"b\0/add", b"c\0/list?after=0", b"a\0/add?text=y":
            assert node.propose(command).startswith(b"4")
        begin_snapshot(node)
        assert pinned.wait(30) and node.propose(b"d\0/add?text=%00%C3%A9") == b"200 [[2]]"
        released.set()
        node.run(until=lambda: node.status().snapshot)
    group.heal(2)
    for expected in [b"d", b"a"], []:
        two, keys = notes.Database(Path("two"), group.node(2)), []
        two.apply = lambda c: keys.append(c[:1]) or notes.Database.apply(two, c)
        two.load = lambda f: notes.Database.load(two, f) or keys.extend(
            two.db.execute("SELECT * FROM notes WHERE id > 1"))
        with two.node as node:
            assert not expected or node.propose(b"a\0/add?text=x") == b"200 [[1]]"
            assert json.loads(two.read("/list?after=0")[4:]) == [[1, "x"], [2, "\0\xe9"]]
        assert keys == expected


main(globals())

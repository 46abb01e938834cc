#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""notes_test.py - examples/notes.py has equal replicas, which no client stops.

disk_test.py tests its snapshots and HTTP, and tests/released/notes_test.py its earlier versions."""

import contextlib
import json
import sqlite3
from pathlib import Path
from unittest import mock

import notes
import raftko
from harness import main, raises


def sql(folder, statement):
    with contextlib.closing(sqlite3.connect(f"{folder}/notes.db")) as db, db:
        return db.execute(statement).fetchall()


def catch_up(group, node=2):
    database = notes.Database(Path(str(node)), group.node(node))
    with database.node:
        return json.loads(database.read("/list?after=0")[4:])


@contextlib.contextmanager
def service():
    """Yields node 1.  In the end, a late replica must have given the same results and digests."""
    group = raftko.TestGroup(3)
    database = notes.Database(Path("1"), group.node(1))
    database.group = group
    with database.node:
        yield database
    catch_up(group)


def test_a_key_gets_its_first_answer():
    with service() as one:
        for _ in 1, 2:
            assert one.write("k", "/add", b"text=x") == b"200 [[1]]"
            assert one.write("l", "/delete", b"id=1") == b'200 [["x"]]'
        assert one.write("k", "/add", b"text=y").startswith(b"422")
        assert one.write("m", "/add", b"text=z") == b"200 [[2]]"


def test_old_keys_are_dropped():
    with mock.patch.object(notes, "KEYS_KEPT", 2), service() as one:
        for key in "abca":
            one.write(key, "/add", b"text=x")
    assert sql(2, "SELECT key FROM answers ORDER BY n") == [("c",), ("a",)]


def test_no_value_stops_a_replica():
    with service() as one:
        assert one.write("a", "/add", b"other=1").startswith(b"400")
        assert one.write("b", "/delete", b"").startswith(b"400")
        assert one.read("/list")[:3] == one.read("/add?text=x")[:3] == b"400"
        values = b"", b"x", b"%00", b"\xff%ff%ed%a0%80", b"1e999", b"9" * 30, b"'; --"
        for n, value in enumerate(values):
            assert one.write(f"add{n}", "/add", b"text=" + value).startswith(b"200")
            assert one.write(f"delete{n}", "/delete", b"id=" + value) == b"200 []"
        for command in b"\xff", b"\0", b"k\0?\0known=", b"l\0/list?after=0":
            assert one.node.propose(command).startswith(b"4")


def test_a_refused_write_leaves_nothing():
    def twice(db, form):
        notes.add(db, {"text": "first"})
        return notes.add(db, form)

    with mock.patch.dict(notes.WRITES, {"/twice": twice}), service() as one:
        assert one.write("k", "/twice", b"").startswith(b"400")
        assert one.write("l", "/twice", b"text=second") == b"200 [[2]]"


def test_a_read_is_one_transaction():
    def around_a_write(db, form):
        before = notes.list_after(db, form)
        one.write("k", "/add", b"text=x")
        return [before, notes.list_after(db, form)]

    with mock.patch.dict(notes.READS, {"/around": around_a_write}), service() as one:
        assert one.read("/around?after=0") == b"200 [[], []]"
        assert one.read("/list?after=0") == b'200 [[1, "x"]]'


def test_a_full_disk_stops_the_replica_instead_of_refusing_the_write():
    group = raftko.TestGroup(1)
    with mock.patch.object(notes, "SCHEMA", notes.SCHEMA + "PRAGMA max_page_count = 12;"), \
            raises(OSError, "disk is full"):
        database = notes.Database(Path("1"), group.node(1))
        with database.node:
            database.write("k", "/add", b"text=" + b"x" * 90000)
    assert catch_up(group, 1) == [[1, "x" * 90000]]


def test_the_digest_finds_an_edit_and_ignores_maintenance():
    with service() as one:
        one.write("k", "/add", b"text=pay+100")
    sql(2, "ANALYZE")
    sql(2, "VACUUM")
    assert catch_up(one.group) == [[1, "pay 100"]]
    for n, edit in enumerate(("UPDATE notes SET text = 'pay 900'", "DELETE FROM answers",
                              "UPDATE sqlite_sequence SET seq = 5")):
        with notes.Database(Path(f"edited{n}"), one.group.node(3)).node as node:
            node.barrier()
        sql(f"edited{n}", edit)
        with raises(OSError, "another digest"), \
                notes.Database(Path(f"edited{n}"), one.group.node(3)).node as node:
            node.barrier()


def test_the_digest_is_of_the_moment_of_its_call():
    with service() as one:
        before, pinned = one.digest()(), one.digest()
        one.write("k", "/add", b"text=x")
        assert pinned() == before != one.digest()()


def test_other_tables_are_refused():
    with service() as one:
        one.write("k", "/add", b"text=x")
        sql(1, "CREATE TABLE orders(n)")
        one.node.snapshot()
    with raises(sqlite3.Error, "the data has orders"):
        catch_up(one.group, 1)
    Path("1").rename("kept")
    with raises(OSError, "the data has orders"):
        catch_up(one.group, 1)
    assert sql("kept", "SELECT * FROM orders") == []
    assert sql("kept", "SELECT text FROM notes") == [("x",)]


def test_an_older_replica_stops_at_a_newer_write():
    with mock.patch.dict(notes.WRITES, {"/put": notes.add}), service() as one:
        last = one.node.status().last
        assert one.write("k", "/typo", b"").startswith(b"400") and one.node.status().last == last
        # Version 0.10 of the example proposed any path.
        assert one.node.propose(b"old\0/typo?").startswith(b"400")
        assert one.write("l", "/put", b"text=x").startswith(b"200")
        with mock.patch.dict(notes.WRITES), raises(OSError, "another version .* /put"):
            del notes.WRITES["/put"]
            catch_up(one.group)
    assert sql(2, "SELECT text FROM notes") == [("x",)]


main(globals())

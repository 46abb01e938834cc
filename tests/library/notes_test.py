#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""notes_test.py - examples/notes.py with a real schema: equal replicas, which no client stops."""

import contextlib
import hashlib
import io
import itertools
import json
import sqlite3
import time
from pathlib import Path
from unittest import mock

import notes
import raftko
from harness import main, raises

KEYS = map(str, itertools.count())


@contextlib.contextmanager
def program(schema="", **writes):
    with mock.patch.object(notes, "SCHEMA", notes.SCHEMA + schema), \
            mock.patch.dict(notes.WRITES, {f"/{name}": sql for name, sql in writes.items()}):
        yield


def rows(folder, sql="SELECT * FROM t"):
    with contextlib.closing(sqlite3.connect(f"{folder}/notes.db")) as db:
        return db.execute(sql).fetchall()


def catch_up(group, node=2):
    with notes.Database(Path(str(node)), group.node(node)).node as replica:
        replica.barrier()
    return rows(node)


@contextlib.contextmanager
def service(schema="", **writes):
    """Yields a function that writes on node 1.  In the end, a late replica must be equal."""
    def post(url, key=None):
        status, body = database.write(key or next(KEYS), url, b"").split(b" ", 1)
        return int(status), json.loads(body)

    with program(schema, **writes):
        group = raftko.TestGroup(3)
        database = notes.Database(Path("1"), group.node(1))
        post.group, post.node = group, database.node
        with database.node:
            yield post
        with mock.patch.object(time, "time", lambda: 0):
            assert catch_up(group) == rows(1)


def test_a_rollback_undoes_only_its_own_write():
    with service("CREATE TABLE IF NOT EXISTS t(v UNIQUE ON CONFLICT ROLLBACK);",
                 put="INSERT INTO t VALUES(:v)") as post:
        assert [post(f"/put?v={v}")[0] for v in "abac"] == [200, 200, 400, 200]
    assert rows(2) == [("a",), ("b",), ("c",)]


def test_a_deferred_key_refuses_only_its_own_write():
    with service("""PRAGMA foreign_keys = ON;
                    CREATE TABLE IF NOT EXISTS t(v REFERENCES notes
                                                 DEFERRABLE INITIALLY DEFERRED);""",
                 put="INSERT INTO t VALUES(:v)",
                 both="INSERT INTO t VALUES(1); INSERT INTO notes(text) VALUES('; ')") as post:
        assert post("/put?v=1")[0] == 400 and post("/both")[0] == 200
    assert rows(2) == [(1,)]


def test_a_refused_write_leaves_nothing():
    with service("CREATE TABLE IF NOT EXISTS t(v CHECK (v != 'bad'));",
                 pay="INSERT INTO t VALUES('first');\nINSERT INTO t VALUES(:v);") as post:
        assert post("/pay?v=bad", "k") == post("/pay?v=bad", "k") and post("/pay")[0] == 400
        assert rows(1) == [] and post("/pay?v=good")[0] == 200 and post("/pay?v=x", "k")[0] == 422


def test_no_value_stops_a_replica():
    with service("""CREATE TABLE IF NOT EXISTS t(v); CREATE INDEX IF NOT EXISTS day ON t(date(v));
                    CREATE VIRTUAL TABLE IF NOT EXISTS words USING fts5(w);""",
                 put="INSERT INTO t VALUES(:v)", doc="INSERT INTO t VALUES(json(:v))",
                 abs="SELECT abs(0 + :v)",
                 blob="SELECT length(zeroblob(:v)), length(randomblob(:v))",
                 find="SELECT * FROM words(:v)", bytes="SELECT x'ff', CAST(x'ff' AS TEXT)",
                 at="INSERT INTO notes VALUES(:v, '')") as post:
        for url in ("/doc?v=[1,", f"/abs?v={-2**63}", "/blob?v=2000000000", "/blob?v=x",
                    "/put?v=NOW", "/put?v=now%00", "/find?v=other:x", '/find?v="',
                    f"/at?v={2**63 - 1}", "/at?v=x"):
            assert post(url)[0] == 400, url
        assert post("/bytes") == (200, [["ff", "\ufffd"]]) and post(f"/at?v={2**62}")[0] == 200
        for url in "/doc?v=[1]", "/put?v=2027-01-05", "/blob?v=5", "/find?v=x", "/add?text=now":
            assert post(url)[0] == 200, url


def test_a_full_disk_stops_the_replica_instead_of_refusing_the_write():
    group = raftko.TestGroup(1)
    with program("PRAGMA max_page_count = 12;"), raises(OSError, "disk is full"):
        database = notes.Database(Path("1"), group.node(1))
        with database.node:
            database.write("k", "/add", b"text=" + b"x" * 90000)
    with notes.Database(Path("1"), group.node(1)).node as node:
        node.barrier()
    assert rows(1, "SELECT length(text) FROM notes") == [(90000,)]


def test_the_time_and_random_numbers_are_equal():
    with service("CREATE TABLE IF NOT EXISTS t(at DEFAULT CURRENT_TIMESTAMP, n DEFAULT (random()), "
                 "id DEFAULT (hex(randomblob(16))), due DEFAULT (date(CURRENT_DATE, '+1 day')));",
                 put="INSERT INTO t DEFAULT VALUES", bare="SELECT date()",
                 zone="SELECT datetime(0, :v)", count="SELECT total_changes()") as post:
        with mock.patch.object(time, "time", lambda: 86400 * 365 + 61):
            assert post("/put", "k") == post("/put") == (200, [])
        assert post("/put", "k") == (200, []) and post.node.propose(b"old\0/put?") == b"200 []"
        for url in "/bare", "/zone?v=localtime", "/count":
            assert "would differ between the replicas" in post(url)[1], url
    one, two, _ = rows(2)
    assert one[::3] == ("1971-01-01 00:01:01", "1971-01-02")
    assert one[1] != two[1] and one[2] != two[2]


def test_the_last_rowid_does_not_depend_on_earlier_writes():
    with service("CREATE TABLE IF NOT EXISTS t(v);",
                 put="INSERT INTO t VALUES(last_insert_rowid())") as post:
        assert post("/add?text=x") == (200, [[1]]) and post("/put")[0] == 200
    assert rows(2) == [(0,)]


def test_an_unsafe_program_does_not_start():
    for why, schema, write in (
            ("move this to WRITES", "/* x */ insert INTO notes VALUES(1, '');", ""),
            ("CURRENT_TIMESTAMP", "CREATE TABLE t(v DEFAULT (date('now')));", ""),
            ("cannot have COMMIT", "", "DELETE FROM notes; COMMIT")):
        with program(schema, put=write), raises(sqlite3.Error, why):
            notes.Database(Path("1"), raftko.TestGroup(1).node(1))
    with service("""CREATE TABLE IF NOT EXISTS t(v DEFAULT 'now'); -- INSERT; a comment
                    CREATE TRIGGER IF NOT EXISTS copy AFTER INSERT ON notes
                    BEGIN INSERT INTO t VALUES(new.text); END;""") as post:
        assert post("/add?text=x")[0] == 200
    assert rows(2) == [("x",)]


def test_a_write_can_change_the_schema():
    with service("CREATE TABLE IF NOT EXISTS t(v);", put="INSERT INTO t(w) VALUES(:w)",
                 migrate="ALTER TABLE t ADD w; UPDATE t SET w = 0") as post:
        assert [post(url)[0] for url in ("/put?w=1", "/migrate", "/migrate", "/put?w=2")] == [
            400, 200, 400, 200]
    assert rows(2) == [(None, "2")]


def test_a_restart_does_not_undo_a_drop():
    schema = """CREATE TABLE IF NOT EXISTS t(v); CREATE UNIQUE INDEX IF NOT EXISTS "One" ON t(v);
                CREATE TEMP VIEW IF NOT EXISTS given AS SELECT 1;"""
    with service(schema, put="INSERT INTO t SELECT * FROM given", drop="DROP INDEX one") as post:
        assert [post(url)[0] for url in ("/put", "/put", "/drop")] == [200, 400, 200]
        assert catch_up(post.group) == [(1,)] and post("/put")[0] == 200
        assert catch_up(post.group) == [(1,), (1,)]
        saved, database = io.BytesIO(), notes.Database(Path("2"), post.group.node(2))
        with database.node:
            database.save(saved)()
            saved.seek(0)
            database.load(saved)
    # A new version can still add a table.
    with program(schema + "CREATE TABLE IF NOT EXISTS more(v);"):
        assert catch_up(post.group) == [(1,), (1,)] and rows(2, "SELECT * FROM more") == []


def test_a_write_for_the_old_schema_stops_no_replica():
    with service("CREATE TABLE IF NOT EXISTS t(v); CREATE UNIQUE INDEX IF NOT EXISTS one ON t(v);",
                 put="INSERT INTO t VALUES(:v)", find="SELECT text FROM t, notes",
                 once="INSERT INTO t(v) VALUES(:v) ON CONFLICT(v) DO NOTHING",
                 migrate="ALTER TABLE t ADD text; DROP INDEX one") as post:
        urls = "/put?v=1", "/find", "/once?v=1"
        assert [post(url)[0] for url in (*urls, "/migrate", *urls)] == [200] * 4 + [400] * 3


def test_an_older_replica_stops_at_a_newer_write():
    table = "CREATE TABLE IF NOT EXISTS t(v);"
    with service(table, put="INSERT INTO t VALUES(:v)") as post:
        last = post.node.status().last
        assert post("/typo")[0] == 400 and post.node.status().last == last
        # Version 0.10 of the example proposed any path.
        assert post.node.propose(b"old\0/typo?").startswith(b"400")
        assert post("/put?v=1")[0] == 200
        with mock.patch.dict(notes.WRITES), raises(OSError, "newer version .* /put"):
            del notes.WRITES["/put"]
            catch_up(post.group)
    assert rows(2) == [("1",)]


def test_a_database_of_0_10_opens():
    group, command = raftko.TestGroup(1), b"k\0/add?text=x"
    with notes.Database(Path("new"), group.node(1)).node as node:
        node.propose(command)
        position = bytes(node.position())
    Path("1").mkdir()
    with contextlib.closing(sqlite3.connect("1/notes.db")) as db, db:
        db.executescript("""PRAGMA journal_mode = WAL;
            CREATE TABLE notes(id INTEGER PRIMARY KEY AUTOINCREMENT, text TEXT NOT NULL);
            CREATE TABLE answers(n INTEGER PRIMARY KEY, key TEXT UNIQUE, digest, answer);
            CREATE TABLE raft AS SELECT NULL AS position; INSERT INTO notes VALUES(1, 'x');""")
        db.execute("INSERT INTO answers VALUES(1, 'k', ?, ?)",
                   [hashlib.sha256(command).digest(), b"200 [[1]]"])
        db.execute("UPDATE raft SET position = ?", [position])
    database = notes.Database(Path("1"), group.node(1))
    with database.node:
        assert database.write("k", "/add", b"text=x") == b"200 [[1]]"
        assert database.write("l", "/add", b"text=y") == b"200 [[2]]"
    assert len(rows(1, "SELECT * FROM raft")) == 1


main(globals())

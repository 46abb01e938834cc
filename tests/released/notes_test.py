#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""notes_test.py - today's examples/notes.py beside its released versions, and on their data.

The test group also compares the result of each command between the versions."""

import json
import subprocess
import types
from pathlib import Path

import raftko
from harness import main

TOP = Path(__file__).resolve().parents[2]


def example(source):
    module = types.ModuleType("notes")
    exec(source, vars(module))
    return module


def released(commit):
    show = ["git", "-C", TOP, "show", f"{commit}:examples/notes.py"]
    return example(subprocess.check_output(show))


TODAY = example((TOP / "examples/notes.py").read_text())
OF_0_10, OF_0_11 = released("c954911e"), released("aa3aa06e")
WRITES = [("/add", b"text=one"), ("/add?text=%00%C3%A9", b""), ("/add", b"text=\xff"),
          ("/add", b"other=1"), ("/delete", b""), ("/delete", b"id=x"), ("/add", b"text=last"),
          ("/delete?id=4", b"")]


def write(database, key, url, form):
    if hasattr(database, "write"):
        return database.write(key, url, form)
    return database.node.propose(f"{key}\0{url}{'&' if '?' in url else '?'}".encode() + form)


def write_all(database, prefix):
    return [write(database, f"{prefix}{n}", *request) for n, request in enumerate(WRITES)]


def listing(database):
    return json.loads(database.read("/list?after=0")[4:])


def data_opens(old):
    """Node 1 keeps its database, node 2 gets a snapshot, and node 3 replays the log."""
    group = raftko.TestGroup(3)
    database = old.Database(Path("1"), group.node(1))
    group.cut(2)
    with database.node as node:
        answers = write_all(database, "key")
        assert node.propose(b"typo\0/typo?").startswith(b"400")
        node.snapshot()
        notes = listing(database)
    group.heal(2)
    assert notes == [[1, "one"], [2, "\0\xe9"], [3, "\ufffd"]]
    for n in 1, 2, 3:
        database = TODAY.Database(Path(str(n)), group.node(n))
        with database.node:
            assert listing(database) == notes and write_all(database, "key") == answers
            assert bool(database.node.status().snapshot) == (n != 3)
    database = TODAY.Database(Path("2"), group.node(2))
    with database.node:
        assert database.write("new", "/add", b"text=x") == b"200 [[5]]"


def test_the_data_of_0_10_opens():
    data_opens(OF_0_10)


def test_the_data_of_0_11_opens():
    data_opens(OF_0_11)


main(globals())

#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""worker_test.py - examples/worker.py beside examples/desk.py.  The tour adds real faults."""

import contextlib
import io
import sqlite3
from pathlib import Path

import desk
import raftko
import worker
from harness import main, raises, weakened


class Crash(BaseException):
    pass


class Database(sqlite3.Connection):
    """Crashes the worker before the statement with the number crash_at."""

    crash_at = 0

    def execute(self, *args):
        self.crash_at -= 1
        if not self.crash_at:
            raise Crash
        return super().execute(*args)


def set_timeout(seconds):
    raftko.BlockingSession.propose.__kwdefaults__["timeout"] = seconds


def nothing():
    pass


class World:
    def __init__(self, example=worker):
        self.example, self.group, self.said = example, raftko.TestGroup(3), io.StringIO()
        self.db = sqlite3.connect(":memory:", isolation_level=None, factory=Database)
        self.db.executescript(worker.SCHEMA)
        for file in "state", "session":
            Path(file).unlink(missing_ok=True)
        self.start_desk()

    def start_desk(self):
        self.desk = machine = desk.Desk(Path("state"))
        machine.node = raftko.BlockingNode(machine, "desk", self.group.node(1), batch=True,
                                           resume=machine.resume, threaded=True)
        machine.node.__enter__()

    def stop_desk(self):
        self.desk.node.__exit__()

    def work(self, *events):
        """Each event takes the place of one pause.  The worker crashes after the last one."""
        def pause(_):
            if not (event := next(pending, None)):
                raise Crash
            event()

        pending = iter(events)
        with raftko.BlockingNode(group=self.group.node(1)) as client:
            client.run = pause
            with contextlib.redirect_stderr(self.said), raises(Crash, ""):
                self.example.work(client, self.db, "w", Path("session"))

    def through(self, fault, repair):
        """One command of the worker meets the fault, and times out."""
        self.work(nothing, lambda: (fault(), set_timeout(0.05)),
                  lambda: (repair(), set_timeout(30)), nothing)

    def check(self):
        self.db.crash_at = 0
        self.work(nothing)
        handled = [int(t.split("/")[0]) for t, in self.db.execute("SELECT ticket FROM handled")]
        self.stop_desk()
        assert sorted(handled) == list(range(1, self.desk.count + 1)), "a ticket is lost"


def crashes(example):
    for statement in range(1, 14):
        world = World(example)
        world.db.crash_at = statement
        world.work(*[nothing] * 9)
        assert not world.db.crash_at
        world.stop_desk()
        world.start_desk()
        world.check()


def unknown(example):
    world = World(example)
    world.through(lambda: world.group.deafen(1), lambda: world.group.heal(1))
    assert "take: Unknown" in world.said.getvalue()
    world.check()


def no_result(example):
    world = World(example)
    world.through(world.stop_desk, world.start_desk)
    assert "take: NoResult" in world.said.getvalue()
    world.check()


def test_a_crash_at_any_statement_loses_no_ticket():
    crashes(worker)
    with raises(AssertionError, "is lost"):
        crashes(weakened(worker, 'verb = "last"  #', 'verb = "take"  #'))


def test_a_failed_command_loses_no_ticket():
    for scenario in unknown, no_result:
        scenario(worker)
        with raises(AssertionError, "is lost"):
            scenario(weakened(worker, 'verb = "last"\n', 'verb = "take"\n'))


def test_a_ticket_is_found_after_its_session_was_closed():
    def close_sessions():
        world.group.heal(1)
        for _ in range(1024):
            world.desk.node.session()

    world = World()
    world.through(lambda: world.group.deafen(1), close_sessions)
    world.check()


def test_another_history_is_reported_once():
    world = World()
    world.work(nothing)
    world.stop_desk()
    assert not world.said.getvalue()
    Path("state").unlink()
    world.group = raftko.TestGroup(3)
    world.group.lead(1)
    world.start_desk()
    world.work(nothing, nothing)
    world.stop_desk()
    assert world.said.getvalue().count("numbers may repeat from 1/2 on") == 1
    assert len(world.db.execute("SELECT * FROM handled").fetchall()) == 3


main(globals())

#!/usr/bin/python3 -B
# SPDX-License-Identifier: GPL-2.0
"""notes_server.py [FUNCTION N] - examples/notes.py, which SIGKILL ends at the Nth line or return
of a function of the example or the library.  SIGUSR1 makes it take a snapshot.

Most writes use a session, and their rows store its id and number as a unique stamp."""
import contextlib
import ctypes
import importlib
import os
import signal
import sys
import threading
import zlib
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
PORT = 8080

ctypes.CDLL(f"{os.environ['RAFT_TOOLS']}/libraftko.so.0")
sys.path += [f"{TOP}/tools/libraftko/python", f"{TOP}/examples"]
notes = importlib.import_module("notes")
notes.SCHEMA = notes.SCHEMA.replace("text TEXT NOT NULL", "text TEXT NOT NULL, stamp TEXT UNIQUE")


def add(db, form):
    db.execute("INSERT INTO notes(text, stamp) VALUES(?, stamp())", [form["text"]])
    return db.execute("SELECT id, stamp FROM notes WHERE id = last_insert_rowid()").fetchall()


notes.WRITES["/add"] = add
notes.READS["/list"] = lambda db, form: db.execute(
    "SELECT id, text, stamp FROM notes WHERE id > ? ORDER BY id LIMIT 1000",
    [form["after"]]).fetchall()


def uses_session(key):
    """The other writes can be packed."""
    return zlib.crc32(key) % 3 > 0


class Database(notes.Database):
    def __init__(self, *args):
        super().__init__(*args)
        self.idle_sessions = []
        self.propose_plainly, self.node.propose = self.node.propose, self.propose

    def open(self):
        position = super().open()
        self.db.create_function("stamp", 0, self.stamp)
        return position

    def stamp(self):
        command = self.node.command()
        return f"{command.session}.{command.number}" if command.session else None

    def propose(self, command, **options):
        if "session" in options or not uses_session(command.partition(b"\0")[0]):
            return self.propose_plainly(command, **options)
        try:
            session = self.idle_sessions.pop()
        except IndexError:
            session = notes.raftko.BlockingSession(self.node)
        try:
            return session.propose(command, **options)
        finally:
            self.idle_sessions.append(session)


def main(function=None, lines=0):
    def count(*_):
        nonlocal lines
        lines = int(lines) - 1
        if not lines:
            os.kill(os.getpid(), signal.SIGKILL)
        return count

    def snapshot(*_):
        with contextlib.suppress(OSError):
            database.node.snapshot(timeout=0)

    if function:
        threading.settrace(lambda frame, *_: count if frame.f_code.co_name == function else None)
    os.environ["TMPDIR"] = "/var/lib/state"
    database = Database(Path("/var/lib/state"), "demo")
    signal.signal(signal.SIGUSR1, snapshot)
    notes.serve(database, PORT)


if __name__ == "__main__":
    main(*sys.argv[1:])

#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0 OR MIT
"""worker.py FOLDER NAME GROUP - draws tickets from desk.py, and handles each once, despite crashes.

Each worker needs its own FOLDER and NAME.  Its work is to add the ticket to a database in FOLDER,
which also has the file with its session."""

import sqlite3
import sys
from pathlib import Path
from typing import NoReturn

import raftko

SCHEMA = """PRAGMA synchronous = EXTRA;
CREATE TABLE IF NOT EXISTS session AS SELECT NULL AS data;
CREATE TABLE IF NOT EXISTS handled(ticket TEXT UNIQUE, history INTEGER);"""


def handle(db: sqlite3.Connection, ticket: str, history: int) -> None:
    """Does the work, and records the ticket, in one transaction."""
    if db.execute("SELECT 1 FROM handled WHERE ticket = ?", [ticket]).fetchone():
        return
    previous = db.execute("SELECT history FROM handled ORDER BY rowid DESC LIMIT 1").fetchone()
    if previous and previous[0] != history:
        print(f"worker.py: the group was restored: numbers may repeat from {ticket} on",
              file=sys.stderr)
    db.execute("INSERT INTO handled VALUES(?, ?)", [ticket, history])


def work(node: raftko.BlockingNode, db: sqlite3.Connection, name: str, file: Path) -> NoReturn:
    old, = db.execute("SELECT data FROM session").fetchone()  # where version 0.10 has left it
    session = raftko.BlockingSession(node, store=file, resume=old)
    verb = "last"  # The previous run may have drawn a ticket that it did not handle.
    while True:
        try:
            ticket = session.propose(f"{verb} {name}".encode()).decode().strip()
        except (raftko.NotDone, raftko.Unknown, raftko.NoResult) as error:
            print(f"worker.py: {verb}: {error!r}", file=sys.stderr)
            # Once the session's next command is applied, this one can no longer be.
            verb = "last"
        else:
            if ticket != "none":
                handle(db, ticket, session.history)
            verb = "take"
        node.run(1)  # a pause, which raises OSError if the group has stopped


def main(folder: Path, name: str, group: str) -> NoReturn:
    folder.mkdir(exist_ok=True)
    db = sqlite3.connect(folder / "worker.db", isolation_level=None)  # commits each statement
    db.executescript(SCHEMA)
    with raftko.BlockingNode(group=group) as node:
        work(node, db, name, folder / "session")


if __name__ == "__main__":
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    try:
        main(Path(sys.argv[1]), sys.argv[2], sys.argv[3])
    except (OSError, ValueError, sqlite3.Error) as error:
        sys.exit(f"worker.py: {sys.argv[1]}: {error}")

#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0 OR MIT
"""desk.py FOLDER GROUP - a replica that hands out tickets to worker.py, with its state on disk.

    take WORKER    draws the next ticket
    last WORKER    answers with the last ticket that this worker has drawn, or with "none"

A ticket is NUMBER/TERM.  A restore sets the numbers back, but raises the term, so no ticket equals
an earlier one."""

import json
import os
import sys
from pathlib import Path
from typing import BinaryIO, NoReturn, Optional

import raftko


class Desk:
    node: raftko.BlockingNode

    def __init__(self, file: Path) -> None:
        self.file, self.count = file, 0
        self.last: dict[str, str] = {}

    def apply(self, command: bytes) -> bytes:
        verb, _, worker = command.decode("latin-1").partition(" ")
        if verb == "take":
            self.count += 1
            self.last[worker] = f"{self.count}/{self.node.command().term}"
        elif verb != "last":
            return b"invalid\n"
        return self.last.get(worker, "none").encode() + b"\n"

    def save(self, out: BinaryIO) -> None:
        out.write(json.dumps([self.count, self.last]).encode())

    def load(self, source: BinaryIO) -> None:
        self.count, self.last = json.load(source)

    def commit(self, position: raftko.Position) -> None:
        """Replaces the position and the state together."""
        with open(new := self.file.with_suffix(".new"), "wb") as out:
            out.write(bytes(position))
            self.save(out)
            out.flush()
            os.fsync(out.fileno())
        new.replace(self.file)

    def resume(self) -> Optional[bytes]:
        if not self.file.exists():
            return None
        with self.file.open("rb") as source:
            position = source.read(32)
            self.load(source)
        return position


def serve(folder: Path, group: str) -> NoReturn:
    folder.mkdir(exist_ok=True)
    desk = Desk(folder / "state")
    with raftko.BlockingNode(desk, "desk", group, batch=True, resume=desk.resume,
                             lock_file=folder / "lock") as desk.node:
        while True:
            desk.node.run()


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    try:
        serve(Path(sys.argv[1]), sys.argv[2])
    except (OSError, ValueError) as error:
        sys.exit(f"desk.py: {sys.argv[1]}: {error}")

#!/usr/bin/python3 -B
# SPDX-License-Identifier: GPL-2.0
"""notes_server.py [FUNCTION N] - examples/notes.py, which SIGKILL ends at the Nth line or return
of a function of the example or the library.  SIGUSR1 makes it take a snapshot."""
import contextlib
import ctypes
import importlib
import os
import signal
import sys
import threading
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
PORT = 8080

ctypes.CDLL(f"{os.environ['RAFT_TOOLS']}/libraftko.so.0")
sys.path += [f"{TOP}/tools/libraftko/python", f"{TOP}/examples"]
notes = importlib.import_module("notes")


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
    database = notes.Database(Path("/var/lib/state"), "demo")
    signal.signal(signal.SIGUSR1, snapshot)
    notes.serve(database, PORT)


if __name__ == "__main__":
    main(*sys.argv[1:])

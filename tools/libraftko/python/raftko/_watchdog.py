# SPDX-License-Identifier: GPL-2.0 OR MIT
"""Ending a forked save that hangs, as on a lock that another thread held during the fork."""

from __future__ import annotations

import contextlib
import os
import signal
import threading
import time
from pathlib import Path

PATIENCE = 60.0  # seconds
SAMPLES = 6


def _statuses(folder: str) -> dict[int, dict[bytes, bytes]]:
    """The status files of the processes or threads in a folder of /proc."""
    found, names = {}, []
    with contextlib.suppress(OSError):
        names = os.listdir(folder)
    for name in filter(str.isdecimal, names):
        with contextlib.suppress(OSError):
            lines = Path(folder, name, "status").read_bytes().split(b"\n")
            found[int(name)] = dict(line.partition(b":\t")[::2] for line in lines)
    return found


def _family(child: int) -> list[int]:
    """The child and its descendants, because it may wait for a program that dumps a database."""
    parents = {pid: int(status.get(b"PPid", 0)) for pid, status in _statuses("/proc").items()}
    family = [child] if parents.get(child) == os.getpid() else []
    for member in family:
        family += [pid for pid, parent in parents.items() if parent == member]
    return family


def _sleeps(family: list[int]) -> dict[int, bytes | None]:
    """How often each thread has gone to sleep.  Empty if one runs, or waits for a disk."""
    threads = [thread for pid in family for thread in _statuses(f"/proc/{pid}/task").items()]
    if any(status.get(b"State", b"R")[:1] in b"RD" for _, status in threads):
        return {}
    return {tid: status.get(b"voluntary_ctxt_switches") for tid, status in threads}


class Watchdog:
    """One for all saves of a node."""

    def __init__(self) -> None:
        self._patience = PATIENCE

    def wait(self, child: int) -> str:
        """Reaps the child.  Returns the reason if it had to be killed."""
        began, ended, self._reason = time.monotonic(), threading.Event(), ""
        thread = threading.Thread(target=self._watch, args=(child, ended), daemon=True)
        thread.start()
        with contextlib.suppress(ChildProcessError):
            os.waitpid(child, 0)
        ended.set()
        thread.join()
        if not self._reason and time.monotonic() - began < PATIENCE:
            self._patience = PATIENCE
        return self._reason

    def _watch(self, child: int, ended: threading.Event) -> None:
        previous, idle = None, 0
        while idle < SAMPLES:
            if ended.wait(self._patience / SAMPLES):
                return
            sleeps = _sleeps(family := _family(child))
            previous, idle = sleeps, idle + 1 if sleeps and sleeps == previous else 0
        self._reason = (f"the child of save() was killed after {self._patience:g} s without "
                        "activity: with save_in_child, save() must take no lock of other threads")
        # A child that merely waits for a slow server succeeds in the end.
        self._patience *= 2
        for pid in family:
            with contextlib.suppress(OSError):
                os.kill(pid, signal.SIGKILL)

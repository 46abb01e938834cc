# SPDX-License-Identifier: GPL-2.0 OR MIT
"""Marks stored sessions as in use, until their object, nodes or process end.

The library does not know the caller's file.  So each session locks one byte of the network
namespace's file, which excludes only the callers in that namespace.  One descriptor serves any
number of sessions, and a forked child inherits no lock."""

from __future__ import annotations

import contextlib
import fcntl
import gc
import os
import struct
import threading
import weakref
from typing import Protocol

from ._fork import watch_forks

FLOCK = struct.Struct("hhqqi0q")


class Holder(Protocol):
    def _is_running(self) -> bool:
        """Can the session still send commands?"""


class Reservations:
    def __init__(self) -> None:
        self._clear()
        watch_forks(self)

    def reserve(self, holder: Holder, history: int, id: int) -> bool:
        """Returns False if another holder has the session."""
        byte = _byte(history, id)
        if self._holder(byte) not in (None, holder):
            # A holder that the program has dropped may live on in the cycle of an exception.
            gc.collect()
            self.release_idle()
        with self._mutex:
            if not self._holder(byte) and self._lock(byte):
                self._holders[byte] = weakref.ref(holder, lambda _: self._release(byte, None))
            return self._holder(byte) is holder

    def release(self, holder: Holder, history: int, id: int) -> None:
        self._release(_byte(history, id), holder)

    def release_idle(self) -> None:
        for byte in self._holders.copy():
            if (holder := self._holder(byte)) and not holder._is_running():
                self._release(byte, holder)

    def _forked(self, by_hook: bool) -> None:
        self._clear()

    def _clear(self) -> None:
        self._mutex = threading.RLock()
        self._holders: dict[int, weakref.ref[Holder]] = {}
        self._fd = -1

    def _holder(self, byte: int) -> Holder | None:
        reference = self._holders.get(byte)
        return reference() if reference else None

    def _release(self, byte: int, holder: Holder | None) -> None:
        with self._mutex, contextlib.suppress(OSError):
            if self._holder(byte) is holder and byte in self._holders:
                del self._holders[byte]
                self._fcntl(fcntl.F_SETLK, fcntl.F_UNLCK, byte)

    def _lock(self, byte: int) -> bool:
        """The file is read-only, so take a shared lock, and then look for other processes."""
        # A sandbox may hide /proc, which must not keep a session from working.
        with contextlib.suppress(OSError):
            self._fcntl(fcntl.F_SETLK, fcntl.F_RDLCK, byte)
            if self._fcntl(fcntl.F_GETLK, fcntl.F_WRLCK, byte) != fcntl.F_UNLCK:
                self._fcntl(fcntl.F_SETLK, fcntl.F_UNLCK, byte)
                return False
        return True

    def _fcntl(self, command: int, kind: int, byte: int) -> int:
        if self._fd < 0:
            self._fd = os.open("/proc/self/ns/net", os.O_RDONLY)
        lock = fcntl.fcntl(self._fd, command, FLOCK.pack(kind, os.SEEK_SET, byte, 1, 0))
        return int(FLOCK.unpack(lock)[0])


def _byte(history: int, id: int) -> int:
    return (history * 0x9e3779b97f4a7c15 + id) % 2**62


reservations = Reservations()

# SPDX-License-Identifier: GPL-2.0 OR MIT
"""Telling nodes and sessions that they are now copies in a forked child.

os.fork() runs a hook in the child.  A server that forks in C, such as uWSGI, need not run Python's
hooks, so each entry point of the package also compares the process id."""

import ctypes
import mmap
import os
import threading
import weakref
from typing import Protocol

from ._native import libc


class Watcher(Protocol):
    def _forked(self, by_hook: bool) -> None:
        """Runs in the child, before any of its threads uses a watcher."""


class Claim:
    """Of all forks of a process, only the first that calls take() succeeds."""

    def __init__(self) -> None:
        self._semaphore = (ctypes.c_char * 128).from_buffer(mmap.mmap(-1, 128))
        libc.sem_init(self._semaphore, 1, 1)

    def take(self) -> bool:
        return not libc.sem_trywait(self._semaphore)


class UseCount(Claim):
    """Counts the uses of an object by all forks of a process, to tell which copy is current."""

    def __init__(self) -> None:
        super().__init__()
        self._shared = ctypes.c_uint64.from_buffer(mmap.mmap(-1, 8))
        self._seen = 0

    def advance(self) -> bool:
        """Fails if another copy has counted a use that this copy has missed, or is counting one."""
        if self._shared.value != self._seen or not self.take():
            return False
        if is_current := self._shared.value == self._seen:
            self._shared.value = self._seen = self._seen + 1
        libc.sem_post(self._semaphore)
        return is_current


def watch_forks(watcher: Watcher) -> None:
    notice_fork()
    _watchers[id(watcher)] = watcher


def notice_fork() -> None:
    """Call this before using any attribute that _forked() resets."""
    if os.getpid() != _pid:
        # The child may have several threads by now.  An inherited lock may be held for ever, so
        # each process has its own.
        with _reset_locks.setdefault(os.getpid(), threading.RLock()):
            if os.getpid() != _pid:
                _reset(by_hook=False)


def _reset(by_hook: bool) -> None:
    global _pid
    for watcher in list(_watchers.values()):
        watcher._forked(by_hook)
    # Last, because other threads skip the lock as soon as they see this id.
    _pid = os.getpid()


_watchers: "weakref.WeakValueDictionary[int, Watcher]" = weakref.WeakValueDictionary()
_reset_locks: "dict[int, threading.RLock]" = {}
_pid = os.getpid()
os.register_at_fork(after_in_child=lambda: _reset(by_hook=True))

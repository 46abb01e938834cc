# SPDX-License-Identifier: GPL-2.0 OR MIT
"""Telling nodes and sessions that they are now copies in a forked child."""

import ctypes
import mmap
import os
import weakref
from typing import Protocol

from ._native import libc


class Watcher(Protocol):
    def _forked(self) -> None:
        """Runs in the child, while it has only one thread."""


class Claim:
    """Of all forks of a process, only the first that calls take() succeeds."""

    def __init__(self) -> None:
        self._semaphore = (ctypes.c_char * 128).from_buffer(mmap.mmap(-1, 128))
        libc.sem_init(self._semaphore, 1, 1)

    def take(self) -> bool:
        return not libc.sem_trywait(self._semaphore)


def watch_forks(watcher: Watcher) -> None:
    _watchers[id(watcher)] = watcher


def _after_fork() -> None:
    for watcher in list(_watchers.values()):
        watcher._forked()


_watchers: "weakref.WeakValueDictionary[int, Watcher]" = weakref.WeakValueDictionary()
os.register_at_fork(after_in_child=_after_fork)

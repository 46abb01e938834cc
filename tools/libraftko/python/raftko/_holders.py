# SPDX-License-Identifier: GPL-2.0 OR MIT
"""Searching the heap for the objects that still hold the stream of a save()."""

from __future__ import annotations

import asyncio
import functools
import gc
import io
import queue
import sys
import threading
import types
from typing import Any

DEPTH, WIDTH = 7, 32  # each level of the search scans the whole heap
PENDING = types.CoroutineType, asyncio.Handle, asyncio.Queue, queue.Queue, queue.SimpleQueue
CALL_PARTS = (tuple, types.CellType, types.FunctionType, types.MethodType, types.FrameType,
              types.BuiltinMethodType, functools.partial, io.IOBase)


def find_wrappers(stream: object, wrappers: list[io.IOBase],
                  inner: frozenset[int] = frozenset()) -> set[int]:
    """Appends the streams that write to this one, such as a TextIOWrapper, outermost first.

    inner has the ids of the streams that this one writes to.  Returns those that own it in turn:
    a GzipFile has such a buffer, and must close it itself."""
    holders = gc.get_referrers(stream)
    # A class that is written in Python may refer to the stream through its __dict__.
    if attributes := [holder for holder in holders if isinstance(holder, dict)]:
        holders += gc.get_referrers(*attributes)
    inner |= {id(stream)}
    owners = set(map(id, holders)) & inner
    for holder in holders:
        if isinstance(holder, io.IOBase) and id(holder) not in inner:
            if found := find_wrappers(holder, wrappers, inner):
                owners |= found
            else:
                wrappers.append(holder)
    return owners - {id(stream)}


def _is_pool_item(holder: object) -> bool:
    return type(holder).__name__ == "_WorkItem" and hasattr(holder, "future")


def _is_pending(holder: Any) -> bool:
    return not holder.future.done() if _is_pool_item(holder) else isinstance(holder, PENDING)


def _is_in_a_variable(level: list[object], holders: list[object]) -> bool:
    """The collector cannot see the variables of running functions, but they count as references."""
    probes = [object(), *level]
    visible = list(map(id, gc.get_referents(probes, holders, *holders)))
    surplus = [sys.getrefcount(probe) - visible.count(id(probe)) for probe in probes]
    return max(surplus) > surplus[0]


def is_handed_over(streams: list[Any], machine: object, in_child: bool,
                   threads: list[threading.Thread]) -> bool:
    """Guesses if a thread or task has the stream, other than through the state machine or a global.

    The stream comes in a list, because an argument would be a variable of a running function."""
    given = {id(value) for thread in threads for value in vars(thread).copy().values()}
    seen = {id(machine), id(getattr(machine, "__dict__", None)), *map(id, streams)}

    def leads_on(holder: object) -> bool:
        if id(holder) in seen or _is_pool_item(holder) or isinstance(holder, (list, type)):
            return False
        # No task runs in a child.  But it can queue a call, which would never be made.
        if in_child and not threads:
            return isinstance(holder, CALL_PARTS) or type(holder) is dict and "future" in holder
        return not (type(holder) is dict and "__builtins__" in holder)

    if id(streams[0]) in given:
        return True
    level = streams
    for _ in range(DEPTH):
        holders = gc.get_referrers(*level)
        if any(id(h) not in seen and (id(h) in given or _is_pending(h)) for h in holders):
            return True
        if threads and _is_in_a_variable(level, holders):
            return True
        level = list(filter(leads_on, holders))[:WIDTH]
        seen.update(map(id, level))
        holders.clear()
        if not level:
            break
    return False

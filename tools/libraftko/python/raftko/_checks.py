# SPDX-License-Identifier: GPL-2.0 OR MIT
"""Finding the mistakes in a state machine that would lose data without an error."""

from __future__ import annotations

import concurrent.futures
import functools
import gc
import inspect
import threading
import types

ADVICE = "only save() can continue in the background, by returning a plain function"


def check_machine(state: object, batch: bool) -> None:
    for name in ["apply", "save", "load"] + ["commit"] * batch:
        method = getattr(state, name, None)
        if isinstance(state, type) or not callable(method):
            raise TypeError(f"a state machine is an object with {name}(), unlike {state!r}")
        if (inspect.iscoroutinefunction(method) or inspect.isgeneratorfunction(method) or
                inspect.isasyncgenfunction(method)):
            raise TypeError(f"{name}() of a state machine must be a plain function")


def has_commit(state: object) -> bool:
    """Can the state machine take commit(position)?"""
    try:
        inspect.signature(getattr(state, "commit")).bind(None)
    except (AttributeError, TypeError, ValueError):
        return False
    return True


def require_finished(result: object, origin: str) -> None:
    """Raises TypeError if the result of a callback stands for work that is still to be done."""
    if isinstance(result, concurrent.futures.Future) and result.done():
        require_finished(result.result(), origin)
    elif (inspect.isawaitable(result) or inspect.isgenerator(result) or inspect.isasyncgen(result)
          or inspect.isroutine(result)
          or isinstance(result, (concurrent.futures.Future, functools.partial, map))
          or isinstance(result, threading.Thread) and result.is_alive()):
        if inspect.iscoroutine(result):
            result.close()
        raise TypeError(f"{origin} must finish its work, but returned {result!r}; {ADVICE}")


def require_no_writer(out: object) -> None:
    """For an empty stream, which save() may have handed to a task or thread without waiting."""
    code = types.CellType, types.CoroutineType, tuple  # of arguments
    gc.collect()
    if any(isinstance(holder, code) for holder in gc.get_referrers(out)):
        raise TypeError(f"save() must finish its work, but left its stream to other code; {ADVICE}")

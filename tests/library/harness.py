# SPDX-License-Identifier: GPL-2.0
"""Helpers for the tests of the package raftko, on the host and on the module."""

import asyncio
import contextlib
import inspect
import logging
import os
import tempfile
import traceback
import types
import unittest
from concurrent.futures import ThreadPoolExecutor

import raftko
from total import Total

raises = unittest.TestCase().assertRaisesRegex


class Pool(ThreadPoolExecutor):
    """After an exception, its threads may be blocked for ever, so it does not wait for them."""

    def __exit__(self, failure, *_):
        self.shutdown(wait=not failure)


def blocking(group, node, machine=None, **options):
    return raftko.BlockingNode(machine or Total(), "total", group.node(node), **options)


def total_with(**methods):
    return type("Changed", (Total,), methods)()


def weakened(example, old, new):
    """Returns a copy of an example's module with one edit, which a test must notice."""
    source, copy = inspect.getsource(example), types.ModuleType(example.__name__)
    if source.count(old) != 1:
        raise LookupError(f"{example.__name__}.py must have {old!r} once")
    exec(source.replace(old, new), vars(copy))
    return copy


def deferred(save):
    return lambda self, out: lambda: save(self, out)


def ways_to_save(save):
    yield {"machine": total_with(save=save)}
    yield {"machine": total_with(save=deferred(save))}
    yield {"machine": total_with(save=save), "save_in_child": True}


def begin_snapshot(node):
    with raises(TimeoutError, ""):
        node.snapshot(timeout=0)


def in_child(work, fork=os.fork):
    if not (child := fork()):
        try:
            work()
            os._exit(0)
        except BaseException:
            traceback.print_exc()
            os._exit(1)
    assert not os.waitpid(child, 0)[1]


@contextlib.contextmanager
def warnings():
    """Yields the list of the library's warnings."""
    messages, handler = [], logging.Handler()
    handler.emit = lambda record: messages.append(record.getMessage())
    logging.getLogger("raftko").addHandler(handler)
    yield messages
    logging.getLogger("raftko").removeHandler(handler)


def main(names):
    """Runs each test in an empty directory.  TAP on stdout."""
    tests = [test for name, test in names.items() if name.startswith("test_")]
    failed = False
    print(f"1..{len(tests)}", flush=True)
    for n, test in enumerate(tests, 1):
        try:
            with tempfile.TemporaryDirectory() as folder:
                os.chdir(folder)
                asyncio.run(test()) if asyncio.iscoroutinefunction(test) else test()
            print(f"ok {n} - {test.__name__}", flush=True)
        except Exception:
            traceback.print_exc()
            print(f"not ok {n} - {test.__name__}", flush=True)
            failed = True
    if failed:
        # A normal exit would wait for the threads of the failed test.
        os._exit(1)

# SPDX-License-Identifier: GPL-2.0 OR MIT
"""A replica or a client: Node for asyncio, BlockingNode and run() for plain scripts."""

from __future__ import annotations

import asyncio
import contextlib
import errno
import inspect
import math
import select
import sys
import threading
import time
from collections.abc import Callable, Coroutine, Iterator
from types import FrameType
from typing import TYPE_CHECKING, Any, NamedTuple, NoReturn

from ._fork import notice_fork
from ._handle import Handle, Outcome, Reply, Request, as_bytes, log, new_tuple
from ._native import FIRST_ATTEMPT, LEASE, NO_RESULT, SAME_COMMAND, lib
from ._thread import NodeThread
from ._types import Machine, NotDone

if TYPE_CHECKING:
    from typing_extensions import Self

POLL = 0.01
STEP_DOWN = 5  # seconds for an async on_leader that is told of a failure


class Attempt(NamedTuple):
    """A stored session passes this as same_command, for the stricter checks in _session.py."""

    is_first: bool
    floor: int


def _proposal(command: bytes, session: int, number: int, history: int, timeout: float,
              result: bool, same_command: bool | Attempt) -> Request:
    flags, floor = 0 if result else NO_RESULT, 0
    if session != 0 or number != 0 or history != 0:
        if not (0 <= session < 2**64 and 0 <= number < 2**64 and 0 <= history < 2**64):
            raise ValueError("session, number and history are unsigned 64-bit numbers")
        if history and not session:
            raise ValueError("history needs a session")
    if same_command:
        is_first, floor = same_command if isinstance(same_command, Attempt) else (False, 0)
        flags |= SAME_COMMAND | is_first * FIRST_ATTEMPT
    if type(command) is not bytes:
        command = as_bytes(command, "a command")
    return new_tuple(Request, (lib.raftko_propose, timeout, flags, command, session, number,
                               history, floor))


class Node(Handle):
    """async with Node(machine, name, group) as node: ...

    Commands are applied in the event loop.  If the node fails, it logs the reason, its requests
    fail, and the end of the with block raises the reason.  Timeouts are in seconds."""

    async def __aenter__(self) -> Self:
        if self._threaded:
            raise ValueError("threaded=True needs a BlockingNode: a Node runs in its event loop")
        self._open()
        self._claim()
        self._bind()
        return self

    async def __aexit__(self, *_: object) -> None:
        self._end()
        for task in self._tasks - self._stepping_down:
            task.cancel()
        try:
            if self._stepping_down:
                await asyncio.wait(self._stepping_down, timeout=STEP_DOWN)
        finally:
            for task in self._stepping_down:
                task.cancel()
            self._close()

    async def propose(self, command: bytes, *, session: int = 0, number: int = 0,
                      timeout: float = 30, result: bool = True, history: int = 0,
                      same_command: bool = False) -> bytes:
        """Returns the command's result, or raises NotDone, Unknown or NoResult.

        The command of a cancelled task may still be applied.  With result=False, a client does
        not wait for the node's state machine.  With history, a session of another history() is
        refused.  Other bytes under a used number raise Unknown, or with same_command NotDone."""
        request = _proposal(command, session, number, history, timeout, result, same_command)
        return _unwrap(await self._start(request)).result

    async def barrier(self, *, timeout: float = 30, lease: bool = False) -> None:
        """Afterwards, the state has every command that was acknowledged anywhere before.

        For a client, that is the state of the replica on its node, if the node knows of one."""
        await self._request(Request(lib.raftko_barrier, timeout, lease * LEASE))

    async def session(self, *, timeout: float = 30) -> int:
        """Returns the id of a new session.  Session does this, and numbers the commands."""
        return (await self._request(Request(lib.raftko_session, timeout))).log_index

    async def snapshot(self, *, timeout: float = 30) -> None:
        """Takes a snapshot now, although the kernel has not asked for one."""
        self._bind()
        index, deadline = self._request_snapshot(), time.monotonic() + timeout
        while self.status().snapshot < index:
            if time.monotonic() >= deadline:
                raise TimeoutError("the snapshot is not stored yet")
            await asyncio.sleep(POLL)

    async def wait_closed(self) -> None:
        """Returns when the node has failed or is closed."""
        if self.running:
            self._bind()
            await self._ended.wait()

    def _reset_loop(self) -> None:
        # A child shares the epoll of its parent's loop, so it must not even remove the reader.
        self._loop: asyncio.AbstractEventLoop | None = None
        self._tasks: set[asyncio.Task[object]] = set()
        self._stepping_down: set[asyncio.Task[object]] = set()

    def _bind(self) -> asyncio.AbstractEventLoop:
        """The node runs in the first event loop that uses it in this process."""
        notice_fork()
        loop = asyncio.get_running_loop()
        if loop is self._loop:
            return loop
        self._refuse_child()
        self._fd = int(lib.raftko_fd(self._handle()))
        if self._loop and not self._loop.is_closed():
            raise NotDone(errno.EBUSY, "this node runs in the event loop of another thread: use "
                          "asyncio.run_coroutine_threadsafe(), or BlockingNode(threaded=True)")
        self._loop, self._ended = loop, asyncio.Event()
        loop.add_reader(self._fd, self._iterate)
        return loop

    def _end(self) -> None:
        notice_fork()
        if self._loop:
            self._loop.remove_reader(self._fd)
            self._ended.set()

    def _spawn(self, call: Coroutine[Any, Any, object]) -> None:
        def ended(task: asyncio.Task[object]) -> None:
            self._tasks.discard(task)
            if task.cancelled() or not (error := task.exception()):
                return
            if self.running:
                self._stop(error, "on_leader()")
            elif task in self._stepping_down:
                log.error("on_leader has failed", exc_info=error)

        task = asyncio.create_task(call)
        task.add_done_callback(ended)
        self._tasks.add(task)
        if self._failure:
            self._stepping_down.add(task)

    def _iterate(self) -> None:
        self._refuse_child()
        self._process()
        if not self._failure:
            return
        try:
            if isinstance(self._failure, (KeyboardInterrupt, SystemExit)):
                raise self._failure
            self._announce_failure()
        finally:
            self._end()

    def _start(self, request: Request) -> asyncio.Future[Outcome]:
        future: asyncio.Future[Outcome] = self._bind().create_future()
        self._submit(request, lambda reply: None if future.done() else future.set_result(reply))
        return future

    async def _request(self, request: Request) -> Reply:
        return _unwrap(await self._start(request))


class BlockingNode(Handle):
    """with BlockingNode(machine, name, group) as node: ...

    Like Node, but commands are applied only while one of its methods waits.  So pause with run(),
    and not with time.sleep().  A call that overlaps that of another thread raises NotDone.

    With threaded=True, the node's own thread applies commands all the time, and any number of
    threads may call.  They read a state in memory inside paused().  If the node fails, its thread
    logs the reason and ends.  So let the main thread wait in run(), which raises it."""

    _pauser: int  # the thread that is inside paused()

    def __enter__(self) -> Self:
        if inspect.iscoroutinefunction(self._on_leader):
            raise TypeError("an async on_leader needs a Node")
        self._open()
        if self._threaded:
            self._claim()
            self._own_thread(sys._getframe().f_back)
        return self

    def __exit__(self, *_: object) -> None:
        self._refuse_nested()
        if self._thread:
            self._thread.end()
        if self._saving and self._threaded:
            self._saving.cancel()
        with self.paused():
            self._close()

    def propose(self, command: bytes, *, session: int = 0, number: int = 0, timeout: float = 30,
                result: bool = True, history: int = 0, same_command: bool = False) -> bytes:
        """See Node.propose()."""
        request = _proposal(command, session, number, history, timeout, result, same_command)
        return self._request(request).result

    def barrier(self, *, timeout: float = 30, lease: bool = False) -> None:
        """See Node.barrier()."""
        self._request(Request(lib.raftko_barrier, timeout, lease * LEASE))

    def session(self, *, timeout: float = 30) -> int:
        """See Node.session()."""
        return self._request(Request(lib.raftko_session, timeout)).log_index

    def snapshot(self, *, timeout: float = 30) -> None:
        """See Node.snapshot()."""
        with self.paused():
            index = self._request_snapshot()
        if not self.run(timeout, until=lambda: self.status().snapshot >= index):
            raise TimeoutError("the snapshot is not stored yet")

    def run(self, seconds: float = math.inf, *, until: Callable[[], object] = bool) -> bool:
        """Applies commands for so long, or returns True as soon as until() is true."""
        self._refuse_nested()
        deadline = time.monotonic() + seconds
        if self._threaded:
            return self._watch(deadline, until)
        with self._exclusive():
            return self._run(deadline, until)

    @contextlib.contextmanager
    def paused(self) -> Iterator[None]:
        """with node.paused(): the state does not change.  Make no request inside the block."""
        notice_fork()
        with self._exclusive():
            previous, self._pauser = self._pauser, threading.get_ident()
            try:
                yield
            finally:
                self._pauser = previous

    def _reset_loop(self) -> None:
        self._loop_lock = threading.RLock()
        self._thread: NodeThread | None = None
        self._pauser = 0

    @contextlib.contextmanager
    def _exclusive(self) -> Iterator[None]:
        lock = self._loop_lock
        if not lock.acquire(blocking=self._threaded):
            raise NotDone(errno.EBUSY, "another thread is using this node: pass threaded=True")
        try:
            yield
        finally:
            lock.release()

    def _own_thread(self, opener: FrameType | None = None) -> NodeThread:
        with self._pointer_lock:
            self._handle()
            self._refuse_child()
            if not self._thread:
                self._thread = NodeThread(self, self._loop_lock, opener)
                self._thread.start()
            return self._thread

    def _refuse_nested(self) -> None:
        notice_fork()
        if self._processing == threading.get_ident():
            raise RuntimeError("a state machine or on_leader must not wait for its own node")
        if self._pauser == threading.get_ident():
            raise RuntimeError("a thread must not wait for a node that it has paused")

    def _run(self, deadline: float, until: Callable[[], object]) -> bool:
        poll = select.poll()
        poll.register(lib.raftko_fd(self._handle()), select.POLLIN)
        while True:
            self._process()
            if self._failure:
                raise self._failure
            if until():
                return True
            left = deadline - time.monotonic()
            if left <= 0:
                return False
            poll.poll(min(left, 3600) * 1000)

    def _watch(self, deadline: float, until: Callable[[], object]) -> bool:
        while True:
            ended = self._own_thread().ended
            if self._failure:
                raise self._failure
            with self.paused():
                if until():
                    return True
            left = deadline - time.monotonic()
            if left <= 0:
                return False
            ended.wait(min(left, 3600 if until is bool else POLL))

    def _request(self, request: Request) -> Reply:
        self._refuse_nested()
        if self._threaded:
            return _unwrap(self._own_thread().request(request))
        replies: list[Outcome] = []
        with self._exclusive():
            self._submit(request, replies.append)
            try:
                self._run(math.inf, lambda: replies)
            except OSError as error:
                # The caller needs the outcome.  The end of the with block raises the failure.
                if error is not self._failure or not replies:
                    raise
        return _unwrap(replies[0])


def _unwrap(reply: Outcome) -> Reply:
    if isinstance(reply, Exception):
        raise reply
    return reply


def run(machine: Machine, name: str, group: str | None = None, *,
        on_open: Callable[[BlockingNode], object] = bool, **options: Any) -> NoReturn:
    """Runs a state machine until it fails with an OSError.  The options are those of Node.

    on_open gets the node before the first command, for example for position()."""
    with BlockingNode(machine, name, group, threaded=False, **options) as node:
        on_open(node)
        while True:
            node.run()

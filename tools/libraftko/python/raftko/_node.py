# SPDX-License-Identifier: GPL-2.0 OR MIT
"""A replica or a client: Node for asyncio, BlockingNode and run() for plain scripts."""

import asyncio
import math
import select
import time
from collections.abc import Callable
from typing import Any, NoReturn, Self

from ._handle import Handle, Reply
from ._native import LEASE, NO_RESULT, lib
from ._types import Machine


class Node(Handle):
    """async with Node(machine, name) as node: ...

    Commands are applied in the event loop.  If the node fails, its requests fail, and the end of
    the with block raises the reason.  Timeouts are in seconds."""

    async def __aenter__(self) -> Self:
        self._loop = asyncio.get_running_loop()
        self._fd = self._open()
        self._ended = asyncio.Event()
        self._loop.add_reader(self._fd, self._turn)
        return self

    async def __aexit__(self, *_: object) -> None:
        self._end()
        self._close()

    async def propose(self, command: bytes, *, session: int = 0, number: int = 0,
                      timeout: float = 30, result: bool = True) -> bytes:
        """Returns the command's result, or raises NotDone, Unknown or NoResult.

        The command of a cancelled task may still be applied.  With result=False, a client does
        not wait for the node's state machine."""
        return (await self._request(lib.raftko_propose, command, timeout, session, number,
                                    0 if result else NO_RESULT)).result

    async def barrier(self, *, timeout: float = 30, lease: bool = False) -> None:
        """Afterwards, the state has every command that was acknowledged anywhere before."""
        await self._request(lib.raftko_barrier, None, timeout, 0, 0, lease * LEASE)

    async def session(self, *, timeout: float = 30) -> int:
        """Returns the id of a new session.  Session does this, and numbers the commands."""
        return (await self._request(lib.raftko_session, None, timeout)).log_index

    async def snapshot(self, *, timeout: float = 30) -> None:
        """Takes a snapshot now, although the kernel has not asked for one."""
        index = self._request_snapshot()
        async with asyncio.timeout(timeout):
            while self.status().snapshot < index:
                await asyncio.sleep(0.01)

    async def wait_closed(self) -> None:
        """Returns when the node has failed or is closed."""
        await self._ended.wait()

    def _end(self) -> None:
        self._loop.remove_reader(self._fd)
        self._ended.set()

    def _turn(self) -> None:
        self._process()
        if self._failure:
            self._end()
        if isinstance(self._failure, (KeyboardInterrupt, SystemExit)):
            raise self._failure

    async def _request(self, function: Any, command: bytes | None, *options: Any) -> Reply:
        future: asyncio.Future[Reply | Exception] = asyncio.get_running_loop().create_future()
        self._submit(function, command,
                     lambda reply: None if future.done() else future.set_result(reply), *options)
        return _unwrap(await future)


class BlockingNode(Handle):
    """with BlockingNode(machine, name) as node: ...

    Like Node, but commands are applied only while one of its methods waits.  So pause with run(),
    and not with time.sleep()."""

    def __enter__(self) -> Self:
        self._poll = select.poll()
        self._poll.register(self._open(), select.POLLIN)
        return self

    def __exit__(self, *_: object) -> None:
        self._close()

    def propose(self, command: bytes, *, session: int = 0, number: int = 0, timeout: float = 30,
                result: bool = True) -> bytes:
        """See Node.propose()."""
        return self._request(lib.raftko_propose, command, timeout, session, number,
                             0 if result else NO_RESULT).result

    def barrier(self, *, timeout: float = 30, lease: bool = False) -> None:
        """See Node.barrier()."""
        self._request(lib.raftko_barrier, None, timeout, 0, 0, lease * LEASE)

    def session(self, *, timeout: float = 30) -> int:
        """See Node.session()."""
        return self._request(lib.raftko_session, None, timeout).log_index

    def snapshot(self, *, timeout: float = 30) -> None:
        """See Node.snapshot()."""
        index = self._request_snapshot()
        if not self.run(timeout, until=lambda: self.status().snapshot >= index):
            raise TimeoutError("the snapshot is not stored yet")

    def run(self, seconds: float = math.inf, *, until: Callable[[], object] = bool) -> bool:
        """Applies commands for so long, or returns True as soon as until() is true."""
        self._refuse_nested()
        deadline = time.monotonic() + seconds
        while True:
            self._process()
            if self._failure:
                raise self._failure
            if until():
                return True
            left = deadline - time.monotonic()
            if left <= 0:
                return False
            self._poll.poll(min(left, 3600) * 1000)

    def _refuse_nested(self) -> None:
        if self._processing:
            raise RuntimeError("a state machine or on_leader must not wait for its own node")

    def _request(self, function: Any, command: bytes | None, *options: Any) -> Reply:
        replies: list[Reply | Exception] = []
        self._refuse_nested()
        self._submit(function, command, replies.append, *options)
        try:
            self.run(until=lambda: replies)
        except OSError as error:
            # The caller needs the outcome.  The end of the with block raises the failure.
            if error is not self._failure or not replies:
                raise
        return _unwrap(replies[0])


def _unwrap(reply: Reply | Exception) -> Reply:
    if isinstance(reply, Exception):
        raise reply
    return reply


def run(machine: Machine, name: str, group: str | None = None, **options: Any) -> NoReturn:
    """Runs a state machine until it fails with an OSError.  The options are those of Node."""
    with BlockingNode(machine, name, group, **options) as node:
        while True:
            node.run()

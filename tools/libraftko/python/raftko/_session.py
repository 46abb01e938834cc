# SPDX-License-Identifier: GPL-2.0 OR MIT
"""Sessions that number their commands, and retry them until they are applied exactly once."""

import asyncio
import errno
import time
from typing import Generic, TypeVar

from ._handle import Handle
from ._node import BlockingNode, Node
from ._types import NoResult, NotDone, Unknown

AnyNode = TypeVar("AnyNode", bound=Handle)
PAUSE = 0.02
PERMANENT = errno.EMSGSIZE, errno.EINVAL, errno.EOPNOTSUPP


class BaseSession(Generic[AnyNode]):
    def __init__(self, node: AnyNode, *others: AnyNode, id: int = 0, number: int = 0,
                 retry_after: float = 5) -> None:
        """Each attempt takes at most retry_after seconds.  With several nodes, they take turns.

        To continue after a crash, pass the stored id, and the number of the last command whose
        result was handled.  Proposing the next command again then returns its original result."""
        self.nodes = [node, *others]
        self.id, self.number = id, number
        self._retry_after = retry_after
        self._command: bytes | None = None
        self._inherited = bool(id)
        # Attempts of the current command that may have been applied.
        self._undecided = 0
        self._lock = asyncio.Lock()

    def _begin(self, command: bytes) -> None:
        self.number += 1
        self._command = command
        self._undecided, self._inherited = int(self._inherited), False

    def _attempt(self, deadline: float) -> tuple[AnyNode, bytes, float]:
        if self._command is None:
            raise RuntimeError("the session has no command to retry")
        self._undecided += 1
        return self.nodes[0], self._command, min(self._retry_after, deadline - time.monotonic())

    def _failed(self, error: NotDone | Unknown | NoResult, deadline: float) -> None:
        """Returns if the command is to be retried."""
        final = time.monotonic() + PAUSE >= deadline or not any(n.running for n in self.nodes)
        if isinstance(error, NoResult):
            if final or error.errno != errno.ETIMEDOUT:
                raise error
            return
        if isinstance(error, NotDone):
            self._undecided -= 1
        if error.errno == errno.EKEYEXPIRED:
            # A new session cannot recognize a command that the old one has applied.
            self.id = 0
            if self._undecided:
                self._command, final = None, True
        if final or error.errno in PERMANENT:
            raise Unknown(*error.args) if self._undecided else error
        self.nodes.append(self.nodes.pop(0))


class Session(BaseSession[Node]):
    """session = Session(node); result = await session.propose(command)

    A session has one command in flight, so concurrent calls take turns."""

    async def propose(self, command: bytes, *, timeout: float = 30) -> bytes:
        """Returns the command's result.  After Unknown, retry() learns the outcome."""
        async with self._lock:
            self._begin(command)
            return await self._complete(time.monotonic() + timeout)

    async def retry(self, *, timeout: float = 30) -> bytes:
        """Proposes the last command again.  It is still applied only once."""
        async with self._lock:
            return await self._complete(time.monotonic() + timeout)

    async def _complete(self, deadline: float) -> bytes:
        while True:
            node, command, timeout = self._attempt(deadline)
            try:
                self.id = self.id or await node.session(timeout=timeout)
                return await node.propose(command, session=self.id, number=self.number,
                                          timeout=timeout)
            except (NotDone, Unknown, NoResult) as error:
                self._failed(error, deadline)
            await asyncio.sleep(PAUSE)


class BlockingSession(BaseSession[BlockingNode]):
    """Session for a BlockingNode."""

    def propose(self, command: bytes, *, timeout: float = 30) -> bytes:
        """See Session.propose()."""
        self._begin(command)
        return self.retry(timeout=timeout)

    def retry(self, *, timeout: float = 30) -> bytes:
        """See Session.retry()."""
        deadline = time.monotonic() + timeout
        while True:
            node, command, timeout = self._attempt(deadline)
            try:
                self.id = self.id or node.session(timeout=timeout)
                return node.propose(command, session=self.id, number=self.number, timeout=timeout)
            except (NotDone, Unknown, NoResult) as error:
                self._failed(error, deadline)
            time.sleep(PAUSE)

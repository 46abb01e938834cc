# SPDX-License-Identifier: GPL-2.0 OR MIT
"""Sessions that number their commands, and retry them until they are applied exactly once.

The kernel takes any command with a used number for a retry, and answers with the old result.  The
next number of a stored session may be used, because the stored bytes can be stale or shared.  The
library refuses such an answer to a first attempt, or to other bytes.  That cannot cover a retry, or
an entry in a snapshot.  So each command also has a floor: an index that was committed before the
command was first sent.  An answer at or below the floor belongs to another command."""

from __future__ import annotations

import asyncio
import contextlib
import errno
import functools
import os
import struct
import threading
import time
import weakref
import zlib
from collections.abc import Callable, Coroutine
from typing import Any, Generic, TypeVar

from ._checks import require_finished
from ._fork import Claim, UseCount, notice_fork, watch_forks
from ._handle import Handle, Request, as_bytes, log
from ._native import INDEX_ONLY, lib
from ._node import Attempt, BlockingNode, Node
from ._reservation import reservations
from ._store import session_file
from ._types import NoResult, NotDone, Unknown

AnyNode = TypeVar("AnyNode", bound=Handle)
PAUSE = 0.02
PERMANENT = errno.EMSGSIZE, errno.EINVAL, errno.EOPNOTSUPP, errno.EBUSY, errno.ECHILD
CLOSED = errno.EKEYEXPIRED, errno.ESTALE, errno.EEXIST
# A stored format: version, history, id and number.  The command and a CRC-32 of it all follow.
# Version 2 adds the floor.  It is in use only while the number of a resumed session is unproven.
STORED = {1: struct.Struct("<B3Q"), 2: struct.Struct("<B4Q")}
SHARED = "another caller uses the stored session %d: give each caller its own store"
FORKED = "another process uses this session since fork()"


def _checksum(data: bytes) -> bytes:
    return zlib.crc32(data).to_bytes(4, "little")


def _caller() -> object:
    with contextlib.suppress(RuntimeError):
        if task := asyncio.current_task():
            return task
    return threading.current_thread()


class Proposal:
    def __init__(self, command: bytes, undecided: int = 0, floor: int | None = None) -> None:
        self.command = as_bytes(command, "a command")
        self.undecided = undecided  # attempts that may have been applied
        self.floor = floor
        self.answered = False
        self.lost = ""  # why a retry is impossible


class BaseSession(Generic[AnyNode]):
    def __init__(self, node: AnyNode, *others: AnyNode, id: int = 0, number: int = 0,
                 retry_after: float = 5, history: int = 0,
                 store: str | os.PathLike[str] | Callable[[bytes], object] | None = None,
                 resume: bytes | None = None) -> None:
        """Each attempt takes at most retry_after seconds.  With several nodes, they take turns.

        To survive a crash, pass a file's path as store.  The session continues from that file, or
        from resume if there is no file yet.  Raises OSError while another process uses the file.
        If the attribute command is set, retry() completes that command and returns its result.

        store can also be a function.  It gets some bytes before each command is sent, and must
        replace the previous ones durably.  Pass the last bytes as resume, and lock them against
        other processes.  If they are stale or in use, new commands get a new session, and retry()
        raises RuntimeError, but that check does not see a caller in another network namespace.

        id and history continue a session from node.session(); its next command is number + 1.
        Without history, the id may name the session of another caller after a restore."""
        if isinstance(store, (str, os.PathLike)):
            file = session_file(store)
            store, stored = file.write, file.read()
            resume = resume if stored is None else stored
        self.nodes = [node, *others]
        self.id, self.number, self.history = id, number, history
        self._retry_after, self._store, self._stored = retry_after, store, resume
        self._inherited = bool(id)
        # A forked child opens its own session, unless the program has tied this one to a record.
        self._claim = Claim() if id or store or resume else None
        self._uses = UseCount() if id else None
        self._current: Proposal | None = None
        self._resumed: Proposal | None = None
        # With id, the program owns the numbers, and may repeat a command on purpose.
        self._guarded = not id and bool(store or resume)
        self._unproven = False  # no new command has been answered since resume
        self._reset_callers()
        if resume is not None:
            self._resume(resume)
        watch_forks(self)

    @property
    def command(self) -> bytes | None:
        """The last command, if it may have been applied."""
        notice_fork()
        return self._current.command if self._current and self._current.undecided else None

    def _resume(self, stored: bytes) -> None:
        if self.id or self.number or self.history:
            raise ValueError("resume excludes id, number and history")
        head = STORED.get(stored[0]) if stored else None
        if not head or len(stored) < head.size + 4 or stored[-4:] != _checksum(stored[:-4]):
            raise ValueError("resume is damaged: it must be the bytes that store has received")
        _, self.history, self.id, self.number, *floor = head.unpack_from(stored)
        if command := stored[head.size:-4]:
            self._current = Proposal(command, undecided=1, floor=floor[0] if floor else 0)
        self._resumed, self._unproven = self._current, bool(self.id)

    def _is_running(self) -> bool:
        return any(node.running for node in self.nodes)

    def _reserve(self) -> bool:
        return not (self._guarded and self.id) or reservations.reserve(self, self.history, self.id)

    def _opened(self, id: int, history: int) -> None:
        self.id, self.history = id, history
        self._reserve()

    def _abandon(self, p: Proposal) -> None:
        """The next attempt opens a new session."""
        reservations.release(self, self.history, self.id)
        self.id, self.history, self._unproven, p.floor = 0, 0, False, None

    def _record(self, command: bytes, floor: int | None = None) -> None:
        if not self._store:
            return
        fields = self.history, self.id, self.number
        data = STORED[2].pack(2, *fields, floor) if floor else STORED[1].pack(1, *fields)
        data += command
        data += _checksum(data)
        if data != self._stored:
            require_finished(self._store(data), "store()")
            self._stored = data

    def _reset_callers(self) -> None:
        self._last: weakref.WeakKeyDictionary[object, Proposal] = weakref.WeakKeyDictionary()
        self._newest = self._current
        self._shared = self._claimed = False

    def _forked(self, by_hook: bool) -> None:
        if not self._claim:
            self.id, self._current = 0, None
        # Released programs go on with such a session after a fork without hooks.  That is safe,
        # because the use count, or the reservation and the floor, detect the other copies.
        keeps_claim = self._claimed and not by_hook
        self._reset_callers()
        self._claimed = keeps_claim

    def _new(self, command: bytes) -> Proposal:
        notice_fork()
        proposal, caller, newest = Proposal(command), _caller(), self._newest
        if newest and not newest.answered and newest is not self._last.get(caller):
            self._shared = True
        self._last[caller] = self._newest = proposal
        return proposal

    def _to_retry(self) -> Proposal:
        notice_fork()
        own, newest = self._last.get(_caller()), self._newest or self._current
        if own and (self._shared or not own.answered or (newest and newest.answered)):
            return own
        # A caller may retry for its helper task, unless several commands could be meant.
        if self._shared:
            raise RuntimeError("several callers share this session: call retry() of the exception")
        if not newest:
            raise RuntimeError("the session has no command to retry")
        return newest

    def _begin(self, p: Proposal) -> None:
        """It is the turn of p."""
        self._claimed = self._claimed or not self._claim or self._claim.take()
        if not self._claimed:
            raise NotDone(errno.ECHILD, FORKED)
        if self._uses and not self._uses.advance():
            if p.undecided:
                raise RuntimeError(f"the command may be applied, but {FORKED}")
            log.warning("opening a new session, as " + FORKED)
            self._abandon(p)
            self._uses = UseCount()
        if p is not self._current and p.undecided:
            p.lost = p.lost or "the session has moved on to a later command"
        if p.lost:
            raise RuntimeError(f"the command may be applied, but cannot be retried: {p.lost}")
        if not self._reserve():
            if p.undecided:
                raise RuntimeError(f"the command cannot be retried here, as {SHARED % self.id}")
            log.warning("opening a new session, as " + SHARED, self.id)
            self._abandon(p)
        if p is not self._current:
            p.floor = None
            self._current = p
            self.number += 1
            p.undecided = self._inherited
            self._inherited = False

    def _timeout(self, deadline: float) -> float:
        return min(self._retry_after, deadline - time.monotonic())

    def _barrier(self, deadline: float) -> Request:
        """Its index is the floor after resume, when this node may still lack earlier commands."""
        return Request(lib.raftko_barrier, self._timeout(deadline), INDEX_ONLY)

    def _send(self, p: Proposal, deadline: float) -> dict[str, Any]:
        """Returns the options for the node's propose()."""
        if p.floor is None:
            p.floor = self.nodes[0]._known_committed() if self._guarded else 0
        self._record(p.command, p.floor if self._unproven and not p.answered else None)
        same_command = Attempt(not p.undecided, p.floor) if self._guarded else bool(self._claim)
        p.undecided += 1
        return dict(session=self.id, number=self.number, history=self.history,
                    timeout=self._timeout(deadline), same_command=same_command)

    def _answered(self, p: Proposal, result: bytes) -> bytes:
        p.answered = True
        if self._unproven:
            self._unproven = p is self._resumed
        return result

    def _failed(self, p: Proposal, error: NotDone | Unknown | NoResult, sent: bool,
                deadline: float) -> None:
        """Returns if the command is to be retried."""
        final = time.monotonic() + PAUSE >= deadline or not self._is_running()
        if isinstance(error, NoResult):
            if final or error.errno != errno.ETIMEDOUT:
                raise self._retriable(p, error)
            return
        if sent and isinstance(error, NotDone):
            p.undecided -= 1
        if error.errno in CLOSED and self.nodes[0].running:
            if error.errno == errno.EEXIST and self._guarded:
                log.warning("another command has number %d of the stored session %d: store must be "
                            "durable, and each caller needs its own store", self.number, self.id)
            self._abandon(p)
            # A new session cannot recognize a command that the old one has applied.
            if p.undecided:
                p.lost, final = str(error.strerror), True
        if final or error.errno in PERMANENT:
            if not p.undecided:
                # NotDone must stay true after a restart.
                self._record(b"")
            raise self._retriable(p, Unknown(*error.args) if p.undecided else error)
        self.nodes.append(self.nodes.pop(0))

    def _retriable(self, p: Proposal, error: NotDone | Unknown | NoResult) -> Exception:
        error.retry = functools.partial(self._complete, p)
        return error

    def _missed_turn(self, p: Proposal) -> Exception:
        args = errno.ETIMEDOUT, "timed out behind the other commands of the session"
        return self._retriable(p, Unknown(*args) if p.undecided else NotDone(*args))

    def _complete(self, p: Proposal, *, timeout: float = 30) -> object:
        raise NotImplementedError


class Session(BaseSession[Node]):
    """session = Session(node); result = await session.propose(command)

    A session has one command in flight, so concurrent calls take turns, within their timeout."""

    # Not async: they must see the task that calls, and not one that asyncio.wait_for() creates.

    def propose(self, command: bytes, *, timeout: float = 30) -> Coroutine[Any, Any, bytes]:
        """Returns the command's result.  After Unknown, the exception's retry() learns it."""
        return self._complete(self._new(command), timeout=timeout)

    def retry(self, *, timeout: float = 30) -> Coroutine[Any, Any, bytes]:
        """Proposes the caller's last command again.  It is still applied only once.

        Raises RuntimeError if the session has moved on to another command, or is closed.
        raftko(3) says which errors are final."""
        return self._complete(self._to_retry(), timeout=timeout)

    def _reset_callers(self) -> None:
        super()._reset_callers()
        # Python 3.9 can create a lock only in its event loop.
        self._lock: asyncio.Lock | None = None
        self._callers = 0

    async def _complete(self, p: Proposal, *, timeout: float = 30) -> bytes:
        deadline = time.monotonic() + timeout
        notice_fork()
        if self.nodes[0].running:
            self.nodes[0]._bind()
        lock = self._lock = self._lock or asyncio.Lock()
        self._callers += 1
        try:
            try:
                await asyncio.wait_for(lock.acquire(), timeout if self._callers > 1 else None)
            except asyncio.TimeoutError:
                raise self._missed_turn(p) from None
            try:
                return await self._attempts(p, deadline)
            finally:
                lock.release()
        finally:
            self._callers -= 1

    async def _attempts(self, p: Proposal, deadline: float) -> bytes:
        self._begin(p)
        while True:
            node, options = self.nodes[0], None
            try:
                if not self.id:
                    opened = await node.session(timeout=self._timeout(deadline))
                    self._opened(opened, node.history())
                if self._unproven and p.floor is None:
                    p.floor = (await node._request(self._barrier(deadline))).log_index
                options = self._send(p, deadline)
                return self._answered(p, await node.propose(p.command, **options))
            except (NotDone, Unknown, NoResult) as error:
                self._failed(p, error, bool(options), deadline)
            await asyncio.sleep(PAUSE)


class BlockingSession(BaseSession[BlockingNode]):
    """Session for a BlockingNode.  Threads take turns."""

    def propose(self, command: bytes, *, timeout: float = 30) -> bytes:
        """See Session.propose()."""
        return self._complete(self._new(command), timeout=timeout)

    def retry(self, *, timeout: float = 30) -> bytes:
        """See Session.retry()."""
        return self._complete(self._to_retry(), timeout=timeout)

    def _reset_callers(self) -> None:
        super()._reset_callers()
        self._lock = threading.Lock()

    def _complete(self, p: Proposal, *, timeout: float = 30) -> bytes:
        deadline = time.monotonic() + timeout
        self.nodes[0]._refuse_nested()
        if not self._lock.acquire(timeout=min(max(timeout, 0), 2**22)):
            raise self._missed_turn(p)
        try:
            return self._attempts(p, deadline)
        finally:
            self._lock.release()

    def _attempts(self, p: Proposal, deadline: float) -> bytes:
        self._begin(p)
        while True:
            node, options = self.nodes[0], None
            try:
                if not self.id:
                    opened = node.session(timeout=self._timeout(deadline))
                    self._opened(opened, node.history())
                if self._unproven and p.floor is None:
                    p.floor = node._request(self._barrier(deadline)).log_index
                options = self._send(p, deadline)
                return self._answered(p, node.propose(p.command, **options))
            except (NotDone, Unknown, NoResult) as error:
                self._failed(p, error, bool(options), deadline)
            time.sleep(PAUSE)

# SPDX-License-Identifier: GPL-2.0 OR MIT
"""The thread of a BlockingNode with threaded=True.  It makes all requests, and runs the loop."""

from __future__ import annotations

import collections
import contextlib
import errno
import queue
import select
import socket
import threading
import time
from types import FrameType

from ._handle import Handle, Outcome, Request
from ._native import lib
from ._types import NotDone, Unknown

GRACE = 1  # seconds after a timeout in which the library can give the exact outcome
START_MS = 20


class Call:
    def __init__(self, request: Request) -> None:
        self.request, self.deadline = request, time.monotonic() + request.timeout
        self.outcome: queue.SimpleQueue[Outcome] = queue.SimpleQueue()


class NodeThread(threading.Thread):
    def __init__(self, node: Handle, loop_lock: threading.RLock, opener: FrameType | None) -> None:
        """opener is the frame that is executing the node's with statement."""
        super().__init__(name="raftko", daemon=True)
        self._node, self._loop_lock = node, loop_lock
        self._calls: collections.deque[Call] = collections.deque()
        self._waker, self._woken = socket.socketpair()
        self._waker.setblocking(False)
        self._ending = False
        self._opener, self._opened_at = opener, opener.f_lasti if opener else 0
        self.ended = threading.Event()

    def request(self, request: Request) -> Outcome:
        """From any other thread.  It ends in time even if the state machine blocks the loop."""
        call = Call(request)
        self._calls.append(call)
        self._wake()
        if self._ending:
            self._refuse_calls()
        try:
            return call.outcome.get(timeout=min(max(request.timeout, 0), 2**22) + GRACE)
        except queue.Empty:
            kind = Unknown if request.command else NotDone
        with contextlib.suppress(ValueError):
            self._calls.remove(call)
            return NotDone(errno.ETIMEDOUT, "timed out: the state machine is busy")
        return kind(errno.ETIMEDOUT, "timed out: the state machine is busy")

    def end(self) -> None:
        self._ending = True
        self._wake()
        self.join()

    def __del__(self) -> None:
        # Not in end(), because a late caller may still be about to wake the thread.
        self._waker.close()
        self._woken.close()

    def run(self) -> None:
        poll = select.poll()
        poll.register(self._woken, select.POLLIN)
        self._await_opener(poll)
        poll.register(lib.raftko_fd(self._node._handle()), select.POLLIN)
        try:
            while self._node.running and not self._ending:
                if self._woken.fileno() in dict(poll.poll()):
                    self._woken.recv(4096)
                with self._loop_lock:
                    self._submit_calls()
                    self._node._process()
        except BaseException as error:
            self._node._failure = self._node._failure or error
        self._ending = True
        self._refuse_calls()
        try:
            if self._node._failure:
                with self._loop_lock:
                    self._node._announce_failure()
        finally:
            self.ended.set()

    def _await_opener(self, poll: select.poll) -> None:
        """Callbacks may need the name that "with ... as" has yet to bind.  So wait for the first
        request, or until the opener has moved on.  The pause is for a helper such as ExitStack."""
        while self._opener and not poll.poll(START_MS) and self._opener.f_lasti == self._opened_at:
            pass
        self._opener = None

    def _wake(self) -> None:
        with contextlib.suppress(BlockingIOError):
            self._waker.send(b"!")

    def _take_calls(self) -> list[Call]:
        calls = []
        with contextlib.suppress(IndexError):
            while True:
                calls.append(self._calls.popleft())
        return calls

    def _submit_calls(self) -> None:
        for call in self._take_calls():
            try:
                self._node._submit(call.request._replace(timeout=call.deadline - time.monotonic()),
                                   call.outcome.put)
            except Exception as error:
                call.outcome.put(error)

    def _refuse_calls(self) -> None:
        for call in self._take_calls():
            reason = str(self._node._failure or "the node was closed")
            call.outcome.put(NotDone(errno.ECANCELED, reason))

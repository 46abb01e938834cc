# SPDX-License-Identifier: GPL-2.0 OR MIT
"""A struct raftko and its callbacks: the part of a node that needs no event loop."""

import errno
import io
import itertools
import logging
import os
import sys
import threading
import traceback
from collections.abc import Callable
from ctypes import byref, c_size_t, c_void_p, sizeof, string_at
from typing import Any, NamedTuple

from . import _native as native
from ._native import lib, libc
from ._testing import TestNode
from ._types import Machine, Member, NoResult, NotDone, Position, Status, Unknown

STATE, TWIN = 1, 2  # the values of the C callbacks' state pointer
REASONS = {
    errno.ENOLINK: "no leader is known",
    errno.ENOSPC: "the log is full",
    errno.ENOTCONN: "this node is not a member",
    errno.ETIMEDOUT: "timed out",
    errno.EKEYEXPIRED: "the session is closed, or has a later command",
    errno.ENODATA: "the result is not known on this node",
}


class Reply(NamedTuple):
    log_index: int
    result: bytes


Done = Callable[[Reply | Exception], None]


def _bytes(data: Any, what: str) -> bytes:
    if not isinstance(data, (bytes, bytearray, memoryview)):
        raise TypeError(f"{what} must be bytes, not {type(data).__name__}")
    return bytes(data)


def _text(text: str | os.PathLike[str] | None) -> bytes | None:
    if text is not None and b"\0" in os.fsencode(text):
        raise ValueError(f"{text!r} contains a NUL")
    return None if text is None else os.fsencode(text)


def _status(s: Any) -> Status:
    return Status(s.group_id, s.term, s.first, s.last, s.applied, s.snapshot, s.node, s.leader,
                  s.election_timeout_ms / 1000, bool(s.flags & native.LOG_FULL))


class Handle:
    def __init__(self, machine: Machine | None = None, name: str = "",
                 group: str | TestNode | None = None, *, twin: Machine | None = None,
                 on_leader: Callable[[Status], object] | None = None, pack: bool = False,
                 resume: Position | None = None, save_in_child: bool = False,
                 snapshot_dir: str | os.PathLike[str] | None = None, pending_max: int = 0,
                 load_raw: bool = False, save_raw: bool = False) -> None:
        """One thread at a time may use a node.

        machine        an empty state machine; None for a client of the node's state machine
        name           is stored in snapshots; a snapshot with another name is refused
        group          its name if several groups run here, or TestGroup.node()
        twin           a second empty state machine: test both, without the module
        on_leader      is called when the leader or the term has changed
        pack           propose many small commands as one log entry
        resume         the state machine is not empty, but at this position()
        save_in_child  call save() in a forked process, so that it does not block the loop
        snapshot_dir   for the temporary file of a snapshot; default $TMPDIR or /var/tmp
        pending_max    bytes of all unfinished requests; default 64 MiB
        load_raw       also load snapshots without the library's header
        save_raw       write snapshots without it
        """
        self._states = {k: m for k, m in ((STATE, machine), (TWIN, twin)) if m is not None}
        for state, method in itertools.product(self._states.values(), ("apply", "save", "load")):
            if isinstance(state, type) or not callable(getattr(state, method, None)):
                raise TypeError(f"a state machine is an object with {method}(), unlike {state!r}")
        if twin is not None and (twin is machine or resume or isinstance(group, TestNode)):
            raise ValueError("twin must be a second object, and excludes resume and a TestGroup")
        self._group, self._resume, self._on_leader = group, resume, on_leader
        self._pointer = c_void_p()
        self._opened = self._processing = False
        self._failure: BaseException | None = None
        self._cause: BaseException | None = None
        self._saver: threading.Thread | None = None
        self._waiting: dict[int, Done] = {}
        self._keys = itertools.count(1)
        self._done = native.Done(self._guard(self._answer))
        self._machine = None if machine is None else byref(native.Machine(
            sizeof(native.Machine), _text(name), native.Apply(self._guard(self._apply)),
            native.Stream(self._guard(self._fork_save if save_in_child else self._save)),
            native.Stream(self._guard(self._load)),
            native.LeaderChanged(self._guard(self._leader_changed)),
            native.Warn(self._guard(self._warn)), _text(snapshot_dir), pending_max,
            pack * native.PACK | load_raw * native.LOAD_RAW | save_raw * native.SAVE_RAW))

    @property
    def running(self) -> bool:
        """The node is open, and has not failed."""
        return bool(self._pointer) and not self._failure

    def status(self) -> Status:
        status = native.Status(sizeof(native.Status))
        self._check(lib.raftko_status(self._handle(), byref(status)))
        return _status(status)

    def members(self) -> list[Member]:
        members = (native.Member * native.MEMBERS_MAX)()
        count = self._check(lib.raftko_members(self._handle(), members, c_size_t(len(members))))
        return [Member(m.id, os.fsdecode(m.address), bool(m.flags & native.LEARNER),
                       bool(m.flags & native.WITNESS)) for m in members[:count]]

    def position(self) -> Position:
        """For resume.  Inside apply() and load(), it includes the current command or snapshot."""
        position = native.Position()
        lib.raftko_position(self._handle(), position)
        return Position(*position)

    def _handle(self) -> c_void_p:
        if not self._pointer:
            raise NotDone(errno.EBADF, "the node is not open: use it inside its with block")
        return self._pointer

    def _why(self) -> str:
        return os.fsdecode(lib.raftko_why(self._pointer))

    def _check(self, result: int, kind: type[OSError] = OSError) -> int:
        if result < 0:
            raise kind(-result, self._why()) from self._cause
        return result

    def _open(self) -> int:
        """Returns the file descriptor to wait for."""
        if self._opened:
            raise RuntimeError("a node runs once: create another one, with an empty state machine")
        out, group, state = byref(self._pointer), self._group, c_void_p(STATE)
        if isinstance(group, TestNode):
            error = lib.raftko_test_open(out, group.group._handle, group.id, self._machine, state)
        elif TWIN in self._states:
            error = lib.raftko_open_test(out, self._machine, state, c_void_p(TWIN))
        else:
            error = lib.raftko_open(out, _text(group), self._machine, state)
        try:
            self._check(error)
            if self._resume:
                self._check(lib.raftko_resume(self._pointer, native.Position(*self._resume)))
        except BaseException:
            self._close()
            raise
        self._opened = True
        return int(lib.raftko_fd(self._pointer))

    def _close(self) -> None:
        if self._saver:
            self._saver.join()
        lib.raftko_close(self._pointer)
        self._pointer = c_void_p()
        if self._failure:
            raise self._failure

    def _process(self) -> None:
        """One turn of the library's loop.  Afterwards, _failure may be set."""
        previous = sys.unraisablehook

        # A signal handler can raise at the entry of a callback, outside its try block.  ctypes
        # would only report that, and the library would continue without the command.
        def hook(unraisable: Any) -> None:
            if "ctypes callback" in (unraisable.err_msg or ""):
                self._stop(unraisable.exc_value)
            else:
                previous(unraisable)

        try:
            if threading.current_thread() is threading.main_thread():
                sys.unraisablehook = hook
            self._processing = True
            error = lib.raftko_process(self._handle())
        finally:
            self._processing = False
            if sys.unraisablehook is hook:
                sys.unraisablehook = previous
        if error and not self._failure:
            self._failure = OSError(-error, self._why())
            self._failure.__cause__ = self._cause

    def _stop(self, cause: BaseException) -> None:
        lib.raftko_stop(self._pointer)
        if self._failure:
            return
        self._failure = self._cause = cause
        if isinstance(cause, Exception):
            self._failure = OSError(errno.ENOTRECOVERABLE, "the state machine failed at index "
                                    f"{self.position().applied}: {cause!r}")
            self._failure.__cause__ = cause

    def _submit(self, function: Any, command: bytes | None, done: Done, timeout: float,
                session: int = 0, number: int = 0, flags: int = 0) -> None:
        if not (0 <= session < 2**64 and 0 <= number < 2**64):
            raise ValueError("session and number are unsigned 64-bit numbers")
        data: tuple[object, ...] = ()
        if function is lib.raftko_propose:
            command = _bytes(command, "a command")
            data = command, c_size_t(len(command))
        key = next(self._keys)
        request = native.Request(sizeof(native.Request), self._done, key,
                                 int(min(max(timeout * 1000, 1), 2**32 - 1)),
                                 session, number, flags)
        self._check(function(self._handle(), *data, byref(request)), NotDone)
        self._waiting[key] = done

    def _request_snapshot(self) -> int:
        """Returns the index that the snapshot will reach."""
        if STATE not in self._states:
            raise NotDone(errno.EINVAL, "a client has no state to save")
        lib.raftko_snapshot(self._handle())
        return self.position().applied

    # The library's callbacks.

    def _guard(self, callback: Callable[..., int | None]) -> Callable[..., int]:
        def guarded(*args: object) -> int:
            try:
                return callback(*args) or 0
            except BaseException as cause:
                self._stop(cause)
                return -errno.ENOTRECOVERABLE
        return guarded

    def _apply(self, state: int, command: Any, stream: int) -> None:
        result = self._states[state].apply(string_at(command[0].data, command[0].len))
        if result is not None:
            result = _bytes(result, "the result of apply()")
            libc.fwrite(result, 1, len(result), stream)

    def _save(self, state: int, stream: int) -> None:
        with io.BufferedWriter(native.File(stream)) as out:
            self._states[state].save(out)

    def _fork_save(self, state: int, stream: int) -> int:
        try:
            child = os.fork()
        except OSError as error:
            return -(error.errno or errno.EAGAIN)
        if not child:
            try:
                # The program's connections must not stay open in the child.
                fd = libc.fileno(stream)
                os.closerange(3, fd)
                os.closerange(fd + 1, os.sysconf("SC_OPEN_MAX"))
                with open(fd, "wb") as out:
                    self._states[state].save(out)
                os._exit(0)
            except BaseException:
                traceback.print_exc()
            finally:
                os._exit(1)
        self._saver = threading.Thread(target=self._reap, args=[child])
        self._saver.start()
        return native.SAVE_LATER

    def _reap(self, child: int) -> None:
        try:
            error = errno.EIO if os.waitpid(child, 0)[1] else 0
        except ChildProcessError:
            error = errno.ECHILD
        lib.raftko_saved(self._pointer, -error)

    def _load(self, state: int, stream: int) -> None:
        try:
            with io.BufferedReader(native.File(stream)) as source:
                self._states[state].load(source)
        except Exception:
            # After a read error, the library loads the snapshot that has replaced this one.
            if not libc.ferror(stream):
                raise

    def _leader_changed(self, _state: int, status: Any) -> None:
        if self._on_leader:
            self._on_leader(_status(status[0]))

    def _warn(self, _state: int, message: bytes) -> None:
        logging.getLogger("raftko").warning("%s", os.fsdecode(message))

    def _answer(self, key: int, pointer: Any) -> None:
        done, reply = self._waiting.pop(key, None), pointer[0]
        if not done:  # _submit() was interrupted
            return
        if reply.outcome == native.DONE:
            done(Reply(reply.index, string_at(reply.result, reply.len)))
            return
        kinds: dict[int, type[Exception]] = {
            native.DONE_NO_RESULT: NoResult, native.NOT_DONE: NotDone, native.UNKNOWN: Unknown}
        done(kinds[reply.outcome](-reply.error,
                                  REASONS.get(-reply.error) or os.strerror(-reply.error)))

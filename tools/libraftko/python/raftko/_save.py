# SPDX-License-Identifier: GPL-2.0 OR MIT
"""Running a state machine's save(): in the loop, in a thread, or in a forked child."""

from __future__ import annotations

import contextlib
import errno
import fcntl
import io
import mmap
import os
import signal
import stat
import threading
import traceback
from collections.abc import Callable
from typing import NoReturn

from ._native import SAVE_LATER, libc
from ._streams import ChildWriter, Writer
from ._types import Machine


def _disarm_descriptors(keep: int, readable: bool) -> None:
    """The program's connections must not stay open in the child.  But Python's file objects live
    on, and would write to any file that reuses their number.  So each number stays taken, by a
    file that discards writes and fails reads.  With readable, regular files can still be read."""
    sink = os.open(os.devnull, os.O_WRONLY)
    try:
        descriptors = map(int, os.listdir("/proc/self/fd"))
    except OSError:
        descriptors = map(int, range(os.sysconf("SC_OPEN_MAX")))
    for fd in descriptors:
        if fd < 3 or fd in (keep, sink):
            continue
        try:
            mode = fcntl.fcntl(fd, fcntl.F_GETFL) & os.O_ACCMODE
        except OSError:
            continue
        substitute = sink
        if readable and mode != os.O_WRONLY and stat.S_ISREG(os.fstat(fd).st_mode):
            with contextlib.suppress(OSError):
                substitute = os.open(f"/proc/self/fd/{fd}", os.O_RDONLY)
                os.lseek(substitute, os.lseek(fd, 0, os.SEEK_CUR), os.SEEK_SET)
        os.dup2(substitute, fd, inheritable=False)
        if substitute != sink:
            os.close(substitute)


class Save:
    """One snapshot.  The library retries an error of the stream.  Any other exception is fatal.

    After SAVE_LATER, a thread calls saved(errno), and may have set exception before."""

    def __init__(self, machine: Machine, stream: int, saved: Callable[[int], object]) -> None:
        self.exception: BaseException | None = None
        self._machine, self._stream, self._saved = machine, stream, saved
        self._raw = Writer(stream)
        self._thread: threading.Thread | None = None
        self._child = 0

    def in_process(self) -> int:
        out = io.BufferedWriter(self._raw)
        later = self._attempt(lambda: self._machine.save(out))
        if callable(later):
            return self._start(lambda: self._finish(out, later))
        return -self._finish(out, None)

    def in_child(self, paused: bool) -> int:
        # The exit status is lost if the program ignores SIGCHLD, or reaps all its children.
        verdict = mmap.mmap(-1, mmap.PAGESIZE)
        try:
            self._child = os.fork()
        except OSError as error:
            return -(error.errno or errno.EAGAIN)
        if not self._child:
            self._run_child(verdict, paused)
        return self._start(lambda: self._reap(verdict))

    def cancel(self) -> None:
        self._raw.error = errno.ECANCELED
        if child := self._child:
            with contextlib.suppress(ProcessLookupError):
                os.kill(child, signal.SIGKILL)
        if self._thread:
            self._thread.join()

    def forget(self) -> None:
        """In a fork, whose copy of the buffer must not reach the parent's snapshot."""
        self._raw.error = errno.ECHILD

    def _attempt(self, step: Callable[[], object]) -> object:
        try:
            return step()
        except BaseException as error:
            if self._raw.error and isinstance(error, Exception):
                return None
            # The traceback keeps the buffer alive for longer than the descriptor is valid.
            self._raw.close()
            raise

    def _finish(self, out: io.BufferedWriter, later: object) -> int:
        if callable(later):
            self._attempt(later)
        self._attempt(out.close)
        return self._raw.error

    def _start(self, work: Callable[[], int]) -> int:
        def main() -> None:
            try:
                self._saved(work())
            except BaseException as error:
                self.exception = error
                self._saved(errno.ENOTRECOVERABLE)

        thread = threading.Thread(target=main, name="raftko-save", daemon=True)
        thread.start()
        self._thread = thread
        return SAVE_LATER

    def _run_child(self, verdict: mmap.mmap, paused: bool) -> NoReturn:
        try:
            _disarm_descriptors(libc.fileno(self._stream), paused)
            self._raw = ChildWriter(self._stream)
            out = io.BufferedWriter(self._raw)
            verdict.write(b"%d" % self._finish(out, self._attempt(lambda: self._machine.save(out))))
        except Exception as error:
            verdict.write(f"save() raised {error!a} in its child".encode()[:len(verdict)])
            traceback.print_exc()
        finally:
            os._exit(0)

    def _reap(self, verdict: mmap.mmap) -> int:
        with contextlib.suppress(ChildProcessError):
            os.waitpid(self._child, 0)
        self._child = 0
        text = verdict.read().rstrip(b"\0").decode()
        if text and not text.isdigit():
            raise RuntimeError(text)
        return int(text or errno.EINTR)

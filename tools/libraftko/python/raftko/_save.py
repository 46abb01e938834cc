# SPDX-License-Identifier: GPL-2.0 OR MIT
"""Running a state machine's save(): in the loop, in a thread, or in a forked child."""

from __future__ import annotations

import contextlib
import errno
import fcntl
import mmap
import os
import signal
import stat
import threading
import traceback
from collections.abc import Callable
from typing import NoReturn

from ._checks import require_finished
from ._late import UNFINISHED, Experience, Output
from ._native import SAVE_LATER, libc
from ._streams import ChildWriter, Writer
from ._types import Machine
from ._watchdog import Watchdog

HOLD = 0.25  # seconds that a twin test waits for a command to apply during a save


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


def _lacks_space(error: BaseException) -> bool:
    """Databases have exceptions of their own, so the text counts as well.  SQLite's is the last."""
    texts = os.strerror(errno.ENOSPC), os.strerror(errno.EDQUOT), "database or disk is full"
    return any(getattr(e, "errno", None) in (errno.ENOSPC, errno.EDQUOT, errno.EFBIG) or
               any(text in str(e) for text in texts) for e in (error, error.__cause__))


class Save:
    """One snapshot.  The library retries an error of the stream, and any failure that the
    attribute problem describes.  Any other exception is fatal.

    After SAVE_LATER, a thread calls saved(errno), and may have set exception before."""

    def __init__(self, machine: Machine, stream: int, saved: Callable[[int], object],
                 experience: Experience, has_twin: bool) -> None:
        self._experience, self._has_twin = experience, has_twin
        self.exception: BaseException | None = None
        self.problem = ""
        self._machine, self._stream, self._saved = machine, stream, saved
        self._raw = Writer(stream)
        self._function: Callable[[], object] | None = None
        self._had_function = False
        self._released = threading.Event()
        self._thread: threading.Thread | None = None
        self._child = 0

    def in_process(self) -> int:
        """With a twin, the function that save() returns waits for release(), but only briefly."""
        def later() -> int:
            self._released.wait(HOLD * self._has_twin)
            return self._finish()

        self._attempt(self._begin)
        if self._function:
            return self._start(later)
        self._write()
        return self._start(self._outcome) if self._output.needs_watch else -self._outcome()

    def in_child(self, paused: bool, watchdog: Watchdog) -> int:
        # The exit status is lost if the program ignores SIGCHLD, or reaps all its children.
        verdict = mmap.mmap(-1, mmap.PAGESIZE)
        self._experience.store(verdict)
        verdict.seek(0)
        try:
            self._child = os.fork()
        except OSError as error:
            return -(error.errno or errno.EAGAIN)
        if not self._child:
            self._run_child(verdict, paused)
        return self._start(lambda: self._reap(verdict, watchdog))

    def release(self) -> None:
        self._released.set()

    def cancel(self) -> None:
        self._raw.error = errno.ECANCELED
        self.release()
        if child := self._child:
            with contextlib.suppress(ProcessLookupError):
                os.kill(child, signal.SIGKILL)
        if self._thread:
            self._thread.join()

    def _attempt(self, step: Callable[[], None]) -> None:
        try:
            step()
        except BaseException as error:
            if isinstance(error, Exception) and not self._raw.error and _lacks_space(error):
                self._raw.error, self.problem = errno.ENOSPC, f"save() lacks space: {error!a}"
            if not (isinstance(error, Exception) and self._raw.error):
                # The traceback keeps the buffer alive for longer than the descriptor is valid.
                self._raw.close()
                raise

    def _begin(self) -> None:
        self._output = Output(self._raw, self._machine, self._experience,
                              isinstance(self._raw, ChildWriter), can_retry=not self._has_twin)
        result = self._machine.save(self._output.stream)
        if callable(result):
            self._function, self._had_function = result, True
        else:
            require_finished(result, "save()")

    def _call_function(self) -> None:
        # Dropping the function afterwards flushes the wrappers that only its closure holds.
        function, self._function = self._function, None
        if function:
            require_finished(function(), "the function from save()")

    def _write(self) -> None:
        self._attempt(self._call_function)
        self._attempt(lambda: self._output.finish(self._had_function))

    def _outcome(self) -> int:
        try:
            if self._raw.error:
                self._raw.close()
            elif self._output.needs_watch and not self._output.watch():
                if self._has_twin:
                    raise TypeError(UNFINISHED)
                self.problem = UNFINISHED
                return errno.EINPROGRESS
            return self._raw.error
        finally:
            self._output.release()

    def _finish(self) -> int:
        self._write()
        return self._outcome()

    def _start(self, work: Callable[[], int]) -> int:
        def main() -> None:
            try:
                outcome = work()
            except BaseException as error:
                self.exception, outcome = error, errno.ENOTRECOVERABLE
            # A fork of this thread also ends here, for example after sys.exit().
            if os.getpid() != saver:
                os._exit(0)
            self._saved(outcome)

        saver = os.getpid()
        thread = threading.Thread(target=main, name="raftko-save", daemon=True)
        thread.start()
        self._thread = thread
        return SAVE_LATER

    def _run_child(self, verdict: mmap.mmap, paused: bool) -> NoReturn:
        saver, text = os.getpid(), ""
        try:
            _disarm_descriptors(libc.fileno(self._stream), paused)
            self._raw = ChildWriter(self._stream)
            self._attempt(self._begin)
            text = f"{self._finish()} {self.problem}"
        except Exception as error:
            text = f"save() raised {error!a} in its child"
            traceback.print_exc()
        finally:
            if os.getpid() == saver:
                self._experience.store(verdict)
                verdict.write(text.encode()[:len(verdict) - verdict.tell()])
            os._exit(0)

    def _reap(self, verdict: mmap.mmap, watchdog: Watchdog) -> int:
        killed = watchdog.wait(self._child)
        self._child = 0
        self._experience.load(verdict)
        text = verdict.read().rstrip(b"\0").decode() or f"{errno.EINTR} {killed}"
        if not text[0].isdigit():
            raise RuntimeError(text)
        error, _, self.problem = text.partition(" ")
        return int(error)

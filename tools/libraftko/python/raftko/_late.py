# SPDX-License-Identifier: GPL-2.0 OR MIT
"""Deciding whether a save() is complete, although the program still has its stream.

The program may merely keep a csv.writer, or a thread may still be writing.  The stream is retired,
so a late write is a fact.  But that write can come after the log is compacted, so a snapshot is
also discarded on the guess of _holders.py."""

from __future__ import annotations

import asyncio
import contextlib
import gc
import io
import mmap
import struct
import sys
import threading
import time
import weakref

from ._checks import require_no_writer
from ._holders import find_wrappers, is_handed_over
from ._streams import RIGHT_WAY, Writer

POLL = 0.01
SETTLE = 0.05  # seconds for an awaited pool to drop its arguments
GRACE = 0.5  # seconds that a kept stream is watched for a late write
THREAD_GRACE = 4  # the same while the program has other threads
WRONG_GUESSES = 3
IDLE_SHARE = 0.02  # of a CPU, that waiting threads may use
UNFINISHED = f"a thread or task may still be writing the snapshot, so it is discarded: {RIGHT_WAY}"


def _cpu_of_other_threads() -> float:
    return time.process_time() - time.thread_time()


class Experience:
    """The conduct of a node's earlier saves, which corrects the guess."""

    PACKED = struct.Struct("?q")

    def __init__(self) -> None:
        self.watched = False  # a kept stream stayed unused during its grace
        self.wrote_late = False
        self.suspects: list[tuple[weakref.ref[io.BufferedWriter], Writer, bool]] = []
        self._wrong_guesses = 0

    @property
    def only_keeps(self) -> bool:
        """The threads that hold a stream do not write, like an idle worker with its last job."""
        return self._wrong_guesses >= WRONG_GUESSES

    def note_late_write(self) -> None:
        self.watched, self.wrote_late, self._wrong_guesses = False, True, 0

    def note_wrong_guess(self) -> None:
        self._wrong_guesses += 1

    def store(self, shared: mmap.mmap) -> None:
        """A forked save hands its experience to the parent."""
        shared.write(self.PACKED.pack(self.wrote_late, self._wrong_guesses))

    def load(self, shared: mmap.mmap) -> None:
        self.wrote_late, self._wrong_guesses = self.PACKED.unpack(shared.read(self.PACKED.size))

    def review(self, after_save: bool) -> None:
        """Counts the discarded streams that the program has released without using them again.

        A holder that swaps its stream for that of the next save is no writer.  Any other holder may
        have failed, and a write to a closed stream can fail without a trace."""
        if self.suspects:
            gc.collect()
        suspects, self.suspects = self.suspects, []
        for stream, raw, was_open in suspects:
            if stream():
                self.suspects.append((stream, raw, was_open))
            elif not raw.used_late:
                self._wrong_guesses += WRONG_GUESSES if after_save else was_open


class Output:
    """The stream of one save.  Create it directly before calling save()."""

    def __init__(self, raw: Writer, machine: object, experience: Experience, in_child: bool,
                 can_retry: bool) -> None:
        self._raw, self._machine, self._experience = raw, machine, experience
        self._in_child, self._can_retry = in_child, can_retry
        self._streams = [io.BufferedWriter(raw)]
        self._has_tasks = not in_child and bool(asyncio._get_running_loop())
        self._wrappers: list[weakref.ref[io.IOBase]] = []
        self._suspect = self._distrusted = self._lacks_trailer = False
        self.needs_watch = False
        experience.review(after_save=False)

    @property
    def stream(self) -> io.BufferedWriter:
        return self._streams[0]

    def finish(self, had_function: bool) -> None:
        """Writes the buffers, and refuses all later writes."""
        # The list keeps the collector from closing a wrapper in a cycle before it is flushed.
        wrappers: list[io.IOBase] = []
        # Searching the heap is slow, and needless unless the program still has the stream.
        if self._is_kept():
            find_wrappers(self.stream, wrappers)
            if not wrappers:
                # A recursive inner function of save() keeps the stream in a young garbage cycle.
                gc.collect(1)
        if not self._is_kept():
            self.stream.close()
            self._retire()
            return
        past = self._experience
        concurrent = self._has_tasks or threading.active_count() > 1
        self._suspect = past.wrote_late or self._guess()
        past.review(after_save=True)
        self._distrusted = self._suspect and self._can_retry and not past.only_keeps
        for wrapper in wrappers:
            self._finish_wrapper(wrapper)
        is_empty = False
        with self._tolerating_a_writer():
            if not self.stream.closed:
                self.stream.flush()
                is_empty = not self._raw.has_written
        self._retire()
        if is_empty and not (had_function or self._wrappers or past.wrote_late):
            require_no_writer(self.stream)
        self.needs_watch = (self._suspect or self._raw.used_late or
                            concurrent and (not past.watched or self._has_thread()))

    def watch(self) -> bool:
        """Waits for a late write.  Returns True if the snapshot is complete."""
        past = self._experience
        if self._distrusted:
            time.sleep(SETTLE)
            if self._lacks_trailer or self._is_kept() and (past.wrote_late or self._guess()):
                past.suspects.append((weakref.ref(self.stream), self._raw, not self.stream.closed))
                if self._in_child:
                    self._check_guess()
                return False
        self._await_write()
        past.watched = not self._was_used()
        return past.watched

    def release(self) -> None:
        self._streams.clear()

    def _await_write(self) -> None:
        # Every child has new threads, and commands may be waiting for its end.
        began, is_trusted = time.monotonic(), self._in_child and self._experience.only_keeps
        while self._is_kept() and not self._was_used() and not self._raw.error:
            grace = THREAD_GRACE if self._has_thread() and not is_trusted else GRACE
            if time.monotonic() - began > grace:
                break
            time.sleep(POLL)

    def _check_guess(self) -> None:
        """A child sees no next save, so it watches the holders of the discarded stream now.

        A thread that still computes may write later, and so may a call that is still queued."""
        was_open, cpu = not self.stream.closed, _cpu_of_other_threads()
        self._await_write()
        if self._is_kept():
            is_idle = _cpu_of_other_threads() - cpu < IDLE_SHARE * THREAD_GRACE
            was_wrong = is_idle and not is_handed_over(self._streams, self._machine, True, [])
        else:
            was_wrong = was_open
        if was_wrong and not self._was_used():
            self._experience.note_wrong_guess()

    def _is_kept(self) -> bool:
        return sys.getrefcount(self._streams[0]) > 2 or any(ref() for ref in self._wrappers)

    def _guess(self) -> bool:
        threads = [t for t in threading.enumerate() if t is not threading.current_thread()]
        return is_handed_over(self._streams, self._machine, self._in_child, threads)

    def _has_thread(self) -> bool:
        """Another thread of the program may reach the stream through the state machine."""
        return any(not thread.name.startswith(("raftko", "ThreadPoolExecutor"))
                   for thread in threading.enumerate()
                   if thread not in (threading.main_thread(), threading.current_thread()))

    def _tolerating_a_writer(self) -> contextlib.suppress:
        """Another thread may close a stream at any moment."""
        return contextlib.suppress(ValueError) if self._suspect else contextlib.suppress()

    def _finish_wrapper(self, wrapper: io.IOBase) -> None:
        self._wrappers.append(weakref.ref(wrapper))
        with self._tolerating_a_writer():
            if wrapper.closed:
                pass
            elif type(wrapper) is io.TextIOWrapper:
                # This flushes.  It stays open, so that the late row of a csv.writer is noticed.
                wrapper.reconfigure(write_through=True)
                return
            elif self._distrusted:
                # Closing it now would hide late writes, and closing it later would look like one.
                self._lacks_trailer = True
                wrapper.flush()
                for method in "flush", "close":
                    setattr(wrapper, method, lambda *_: None)
            else:
                wrapper.close()
        self._divert(wrapper)

    def _divert(self, stream: io.IOBase) -> None:
        """A buffer would delay a late write, and a closed stream would hide it."""
        for method in "write", "writelines":
            with contextlib.suppress(AttributeError):
                setattr(stream, method, self._raw.refuse)

    def _retire(self) -> None:
        self._raw.retire(self._experience.note_late_write)
        self._divert(self.stream)
        self._was_used()

    def _was_used(self) -> bool:
        # This also waits for a write in progress, which still has the descriptor.
        with contextlib.suppress(ValueError, OSError):
            self.stream.flush()
        return self._raw.used_late

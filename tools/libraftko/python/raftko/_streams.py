# SPDX-License-Identifier: GPL-2.0 OR MIT
"""The streams of save() and load().  Offset 0 is the start of the state, after the header."""

from __future__ import annotations

import ctypes
import errno
import io
import logging
import os
from collections.abc import Callable
from typing import Any, NoReturn

from ._native import libc

WRITE_MAX = 4 << 20
RIGHT_WAY = "to write in the background, save() must return a plain function that does all the work"
TOO_LATE = f"a write came after the end of save(), so that snapshot is incomplete: {RIGHT_WAY}"


class Stream(io.RawIOBase):
    def __init__(self, stream: int) -> None:
        self._stream, self._fd = stream, int(libc.fileno(stream))
        self._start = self._move(0, os.SEEK_CUR)

    def _move(self, offset: int, whence: int) -> int:
        raise NotImplementedError

    def seekable(self) -> bool:
        return True

    def seek(self, offset: int, whence: int = os.SEEK_SET) -> int:
        before = self._move(0, os.SEEK_CUR)
        after = self._move(offset + (self._start if whence == os.SEEK_SET else 0), whence)
        if after < self._start:
            self._move(before, os.SEEK_SET)
            raise OSError(errno.EINVAL, "cannot seek before the start of the state")
        return after - self._start


class Reader(Stream):
    """Reads through the FILE, so that the library sees an error."""

    def _move(self, offset: int, whence: int) -> int:
        if libc.fseeko(self._stream, offset, whence):
            raise OSError(errno.EINVAL, "cannot seek outside the snapshot")
        return int(libc.ftello(self._stream))

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int:
        memory = (ctypes.c_char * len(buffer)).from_buffer(buffer)
        count: int = libc.fread(memory, 1, len(buffer), self._stream)
        if libc.ferror(self._stream):
            raise OSError(errno.EIO, "the snapshot became unreadable")
        return count


class Writer(Stream):
    """Remembers the first error, because save() may catch it."""

    error = 0
    has_written = used_late = False

    def __init__(self, stream: int) -> None:
        self._on_late: Callable[[], None] | None = None
        self._pid = os.getpid()
        super().__init__(stream)

    def retire(self, on_late: Callable[[], None]) -> None:
        """The save has ended.  Unlike close(), this lets a late write be noticed."""
        self._on_late = on_late

    def refuse(self, *_: object) -> NoReturn:
        if not self.used_late:
            self.used_late = True
            logging.getLogger("raftko").error(TOO_LATE)
        if self._on_late:
            self._on_late()
        raise ValueError(TOO_LATE)

    def _descriptor(self) -> int:
        # A forked child's copies of the buffers must not reach the parent's snapshot.
        if os.getpid() != self._pid:
            self.error = errno.ECHILD
        if self.error:
            raise OSError(self.error, os.strerror(self.error))
        if self._on_late:
            self.refuse()
        return self._fd

    def _move(self, offset: int, whence: int) -> int:
        return os.lseek(self._descriptor(), offset, whence)

    def writable(self) -> bool:
        return True

    def write(self, data: Any) -> int:
        descriptor, self.has_written = self._descriptor(), True
        try:
            count = os.write(descriptor, memoryview(data).cast("B")[:WRITE_MAX])
            # This lets the library write a large snapshot back in steps (writeback.c).
            if not self.error and not self._on_late:
                libc.ftello(self._stream)
            return count
        except BaseException as error:
            # Also for KeyboardInterrupt, which the finalizer of a buffer would swallow.
            self.error = getattr(error, "errno", None) or errno.EIO
            raise

    def truncate(self, size: Any = None) -> int:
        length = self.tell() if size is None else max(int(size), 0)
        os.ftruncate(self._descriptor(), self._start + length)
        return length


class ChildWriter(Writer):
    def fileno(self) -> int:
        # Code that writes to the descriptor, as numpy does, takes tell() for the file's offset.
        self._start, self.has_written = 0, True
        return self._fd

# SPDX-License-Identifier: GPL-2.0 OR MIT
"""The streams of save() and load().  Offset 0 is the start of the state, after the header."""

import ctypes
import errno
import io
import os
from typing import Any

from ._fork import watch_forks
from ._native import libc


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

    def __init__(self, stream: int) -> None:
        super().__init__(stream)
        watch_forks(self)

    def _forked(self) -> None:
        """The child's copies of the buffers must not reach the parent's snapshot."""
        self.error = errno.ECHILD

    def _descriptor(self) -> int:
        if self.error:
            raise OSError(self.error, os.strerror(self.error))
        return self._fd

    def _move(self, offset: int, whence: int) -> int:
        return os.lseek(self._descriptor(), offset, whence)

    def writable(self) -> bool:
        return True

    def write(self, data: Any) -> int:
        try:
            return os.write(self._descriptor(), data)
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
        self._start = 0
        return self._fd

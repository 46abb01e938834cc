# SPDX-License-Identifier: GPL-2.0 OR MIT
"""A file that stores a session durably, for one process at a time."""

from __future__ import annotations

import errno
import fcntl
import os
import weakref
from pathlib import Path


class SessionFile:
    """Holds a lock on PATH.lock for as long as it exists.  flock() also works across containers."""

    def __init__(self, path: Path) -> None:
        self._path, self._pid = path, os.getpid()
        lock = open(f"{path}.lock", "ab")
        weakref.finalize(self, lock.close)
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            raise OSError(errno.EBUSY, f"another worker uses {path}: stop it, "
                          "or give each worker its own file") from None

    def read(self) -> bytes | None:
        try:
            return self._path.read_bytes()
        except FileNotFoundError:
            return None

    def write(self, data: bytes) -> None:
        with open(new := f"{self._path}.new", "wb") as out:
            out.write(data)
            out.flush()
            os.fsync(out.fileno())
        os.replace(new, self._path)
        folder = os.open(self._path.parent, os.O_RDONLY)
        try:
            os.fsync(folder)
        finally:
            os.close(folder)


_open: weakref.WeakValueDictionary[Path, SessionFile] = weakref.WeakValueDictionary()


def session_file(name: str | os.PathLike[str]) -> SessionFile:
    """A process may replace its Session while the old one still exists, so both share the lock."""
    path = Path(name).resolve()
    file = _open.get(path)
    if not file or file._pid != os.getpid():
        file = _open[path] = SessionFile(path)
    return file

# SPDX-License-Identifier: GPL-2.0 OR MIT
"""Running the function that gives the digest of a state machine: in the loop, or in a thread."""

from __future__ import annotations

import errno
import hashlib
import inspect
import logging
import threading
from collections.abc import Callable
from typing import Any, Union

from ._native import SAVE_LATER

Work = Callable[[], bytes]
DigestFunction = Callable[[Any], Union[bytes, Work]]
Done = Callable[[int, int], object]  # takes an errno and the hash
FAILED = "the digest has failed, so the state is not compared"
log = logging.getLogger("raftko")


def check_digest(machine: object, digest: DigestFunction | None, version: int) -> None:
    if not isinstance(version, int) or not 0 <= version < 2**64:
        raise ValueError(f"version must be an unsigned 64-bit integer, not {version!r}")
    if digest is None:
        return
    if machine is None:
        raise ValueError("digest needs a state machine")
    try:
        inspect.signature(digest).bind(machine)
    except ValueError:  # a built-in function may have no signature
        pass
    except TypeError:
        raise TypeError("digest must be a function of the state machine: pass "
                        f"{type(machine).__name__}.digest, not {digest!r}") from None
    if inspect.iscoroutinefunction(digest):
        raise TypeError("digest must be a plain function")


def _hash(data: object) -> int:
    """Replicas of all versions must compute the same number."""
    if not isinstance(data, (bytes, bytearray, memoryview)):
        raise TypeError(f"a digest must be bytes, not {type(data).__name__}")
    return int.from_bytes(hashlib.sha256(data).digest()[:8], "big")


def take_digest(machine: object, digest: DigestFunction, value: Any, done: Done,
                in_test: bool) -> int:
    """The digest callback of raftko.h.  A thread passes its outcome to done().

    An exception fails a test, but otherwise only skips one comparison."""
    def finish(work: Work) -> None:
        try:
            done(0, _hash(work()))
        except Exception:
            log.exception(FAILED)
            done(errno.EIO, 0)

    try:
        result = digest(machine)
        if callable(result) and not in_test:
            threading.Thread(target=finish, args=[result], name="raftko-digest",
                             daemon=True).start()
            return SAVE_LATER
        value[0] = _hash(result() if callable(result) else result)
        return 0
    except Exception:
        if in_test:
            raise
        log.exception(FAILED)
        return -errno.EIO

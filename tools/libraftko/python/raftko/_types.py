# SPDX-License-Identifier: GPL-2.0 OR MIT
"""The protocol of a state machine, the outcomes of a request, and plain records."""

from __future__ import annotations

import struct
from collections.abc import Callable
from typing import Any, BinaryIO, NamedTuple, Protocol


class Machine(Protocol):
    """A state machine.  An exception in one of its methods ends the node, except that a save()
    which lacks space is retried.  No method may return an awaitable or a future.

    With batch=True it also has commit(position), which follows each batch of apply() calls and
    each load().  It stores the changes together with the position."""

    def apply(self, command: bytes, /) -> bytes | None:
        """Applies a command deterministically.  An invalid command needs a result, too."""

    def save(self, out: BinaryIO, /) -> Callable[[], object] | None:
        """Writes the whole state.  Or it pins a view of the state and returns a plain function,
        which writes that view to out in another thread, while apply() and load() continue."""

    def load(self, source: BinaryIO, /) -> None:
        """Replaces the whole state by one that save() wrote."""


class NotDone(OSError):
    """The request had no effect, and never will.  For retry(), see Unknown."""

    __slots__ = ("retry",)  # which keeps it out of a pickle
    retry: Callable[..., Any]


class Unknown(OSError):
    """The command may be applied.  Only a session makes a retry safe.

    If a session has raised it, retry(timeout=30) proposes that very command again."""

    __slots__ = ("retry",)
    retry: Callable[..., Any]


class NoResult(Exception):
    """The command was applied once, but its result is not available here.

    This is no OSError, so that a handler for failures does not propose the command again."""

    __slots__ = ("retry",)
    retry: Callable[..., Any]

    def __init__(self, errno: int, reason: str) -> None:
        super().__init__(errno, reason)
        self.errno = errno


class Status(NamedTuple):
    """The local node's view of the group.  leader is 0 while it is unknown."""

    group_id: int
    term: int
    first: int
    last: int
    applied: int
    snapshot: int
    node: int
    leader: int
    election_timeout: float
    log_full: bool

    @property
    def is_leader(self) -> bool:
        """This node believes that it leads.  Its state may lag until barrier() has returned."""
        return self.leader == self.node


class Member(NamedTuple):
    id: int
    address: str
    is_learner: bool
    is_witness: bool


class Command(NamedTuple):
    """The command that is being applied.  Outside a session, session and number are 0.

    Packed commands share a log_index, and part counts them from 1.  Only the pair is unique."""

    log_index: int
    term: int
    part: int
    session: int
    number: int


class Position(NamedTuple):
    """Identifies the commands that a state includes.  All four are unsigned 64-bit numbers.

    Store it as bytes(position): the numbers overflow the integers of SQL."""

    group_id: int
    history: int
    applied: int
    parts: int

    def __bytes__(self) -> bytes:
        return struct.pack("<4Q", *self)

    @classmethod
    def from_bytes(cls, data: bytes) -> Position:
        if len(data) != 32:
            raise ValueError(f"a position has 32 bytes, not {len(data)}")
        return cls(*struct.unpack("<4Q", data))

# SPDX-License-Identifier: GPL-2.0 OR MIT
"""The protocol of a state machine, the outcomes of a request, and plain records."""

from typing import BinaryIO, NamedTuple, Protocol


class Machine(Protocol):
    """A state machine.  An exception in one of its methods ends the node."""

    def apply(self, command: bytes, /) -> bytes | None:
        """Applies a command deterministically.  An invalid command needs a result, too."""

    def save(self, out: BinaryIO, /) -> None:
        """Writes the whole state."""

    def load(self, source: BinaryIO, /) -> None:
        """Replaces the whole state by one that save() wrote."""


class NotDone(OSError):
    """The request had no effect, and never will."""


class Unknown(OSError):
    """The command may be applied.  Only a session makes a retry safe."""


class NoResult(Exception):
    """The command was applied once, but its result is not available here.

    This is no OSError, so that a handler for failures does not propose the command again."""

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
        return self.leader == self.node


class Member(NamedTuple):
    id: int
    address: str
    is_learner: bool
    is_witness: bool


class Position(NamedTuple):
    """Identifies the commands that a state includes.  All four are unsigned 64-bit numbers."""

    group_id: int
    history: int
    applied: int
    parts: int

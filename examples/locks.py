#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0 OR MIT
"""locks.py GROUP [NAME] - locks that expire, although the machines' clocks need not agree.

Run it without NAME on each node, as the replica.  With NAME, it competes for that lock, and prints
its fencing token while it holds the lock.  The commands are:

    take NAME SECONDS    renew NAME TOKEN    free NAME TOKEN

take and renew answer with a new token, or with "no".

This suits locks of seconds or minutes.  A restart resets a replica's timers, so a lock of days
might never expire."""

import contextlib
import json
import re
import sys
import time
from typing import BinaryIO, NoReturn

import raftko

LONGEST = 30  # seconds.  apply() uses it, so it must never change.
RESTORE_TERMS = 60000  # RAFTKO_RESTORE_TERMS in raftko.h
ALL = ""  # While this lock is held, no other is granted.
COMMAND = re.compile(rb"(take|renew|free) ([!-~]*) ([1-9]\d{0,18})\n?")
FAILED = raftko.NotDone, raftko.Unknown, raftko.NoResult


class Locks:
    """The state machine.  It knows the duration of each lock, but never the time."""

    node: raftko.BlockingNode

    def __init__(self) -> None:
        self.term = self.token = 0
        self.held: dict[str, list[int]] = {}  # token and seconds, by name

    def grant(self, name: str, seconds: int) -> bytes:
        # A restore sets the state and the log index back, but raises the term.
        self.token = max(self.token + 1, self.term * 1000)
        self.held[name] = [self.token, seconds]
        return b"%d\n" % self.token

    def apply(self, command: bytes) -> bytes:
        previous, self.term = self.term, self.node.command().term
        # A restored or new group does not know all holders, so it waits until they have stopped.
        if self.term - previous >= RESTORE_TERMS:
            self.grant(ALL, LONGEST)
        if not (match := COMMAND.fullmatch(command)):
            return b"invalid\n"
        verb, name, number = match[1], match[2].decode(), int(match[3])
        token, seconds = self.held.get(name, [0, 0])
        if verb == b"free" and number == token:
            del self.held[name]
            return b"freed\n"
        if name == ALL or (verb == b"take" and number > LONGEST):
            return b"invalid\n"
        if ALL not in self.held:
            if verb == b"take" and not token:
                return self.grant(name, number)
            if verb == b"renew" and number == token:
                return self.grant(name, seconds)
        return b"no\n"

    def save(self, out: BinaryIO) -> None:
        out.write(json.dumps([self.term, self.token, self.held]).encode())

    def load(self, source: BinaryIO) -> None:
        self.term, self.token, self.held = json.load(source)


def expire(locks: Locks, first_seen: dict[int, float]) -> dict[int, float]:
    """Frees each token that this replica has known for its duration.  Returns first_seen anew."""
    held, now = dict(locks.held), time.monotonic()
    first_seen = {token: first_seen.get(token, now) for token, _ in held.values()}
    for name, (token, seconds) in held.items():
        if now - first_seen[token] >= seconds and locks.held.get(name) == [token, seconds]:
            # The token makes this command harmless if it arrives late, or twice.
            with contextlib.suppress(*FAILED):
                locks.node.propose(f"free {name} {token}".encode())
    return first_seen


class Lock:
    """The holder's side.  Use the lock only while is_held(), and send the token with each write."""

    def __init__(self, node: raftko.BlockingNode, name: str, seconds: int) -> None:
        self.session, self.name, self.seconds = raftko.BlockingSession(node), name, seconds
        self.token, self.until = 0, 0.0

    def is_held(self) -> bool:
        return time.clock_gettime(time.CLOCK_BOOTTIME) < self.until

    def acquire(self) -> None:
        """Tries to take or renew the lock.  After a failure, the previous grant still counts."""
        verb, number = ("renew", self.token) if self.token else ("take", self.seconds)
        asked = time.clock_gettime(time.CLOCK_BOOTTIME)
        with contextlib.suppress(*FAILED):
            answer = self.session.propose(f"{verb} {self.name} {number}".encode()).strip()
            if answer == b"no":
                self.token, self.until = 0, 0.0
            elif answer.isdigit():
                # No replica saw the token before the request.  The tenth allows for clock drift.
                self.token, self.until = int(answer), asked + 0.9 * self.seconds
            else:
                raise ValueError(f"a lock needs one ASCII word as name, and 1 to {LONGEST} seconds")

    def release(self) -> None:
        """If this fails, the lock expires."""
        token, self.token, self.until = self.token, 0, 0.0
        with contextlib.suppress(*FAILED):
            self.session.propose(f"free {self.name} {token}".encode())


def serve(group: str) -> NoReturn:
    locks = Locks()
    first_seen: dict[int, float] = {}
    with raftko.BlockingNode(locks, "locks", group) as locks.node:
        while True:
            locks.node.run(0.5)
            first_seen = expire(locks, first_seen)


def hold(group: str, name: str) -> NoReturn:
    with raftko.BlockingNode(group=group) as client:
        lock = Lock(client, name, 15)
        while True:
            lock.acquire()
            if lock.is_held():
                print("working with token", lock.token, flush=True)
            client.run(3)


if __name__ == "__main__":
    if len(sys.argv) not in (2, 3):
        sys.exit(__doc__)
    try:
        hold(*sys.argv[1:]) if sys.argv[2:] else serve(sys.argv[1])
    except (OSError, ValueError) as error:
        sys.exit(f"locks.py: {error}")

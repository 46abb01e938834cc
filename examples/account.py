#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0 OR MIT
"""account.py GROUP - a replicated account whose program can be upgraded and rolled back.

Version 1 knows "deposit N", and version 2 adds "withdraw N".  Once all nodes run version 2:

    [ "$(raftctl show GROUP lowest_release)" -ge 2 ] &&
        raftctl propose -g GROUP --result needs version 2

Before that command, both versions reject a withdrawal, so a node can be rolled back.  After it,
version 1 stops, instead of skipping withdrawals and saving a wrong balance."""

import re
import sys
from typing import BinaryIO

import raftko


class Account:
    VERSION = 2

    def __init__(self) -> None:
        self.needs, self.balance = 1, 0

    def require(self, version: int) -> None:
        if version > self.VERSION:
            raise RuntimeError(f"the group needs version {version} of this program: upgrade it")
        self.needs = version

    def apply(self, command: bytes) -> bytes:
        match = re.fullmatch(rb"([a-z ]+) (\d{1,18})\n?", command)
        verb, number = (match[1], int(match[2])) if match else (b"", 0)
        # Versions cannot be skipped, so that a typo such as 22 does not stop every replica.
        if verb == b"needs version" and number <= self.needs + 1:
            self.require(max(number, self.needs))
            return b"version %d\n" % self.needs
        if verb == b"deposit":
            self.balance += number
        elif verb == b"withdraw" and self.needs >= 2:
            self.balance -= number
        else:
            return b"invalid in version %d\n" % self.needs
        return b"%d\n" % self.balance

    def digest(self) -> bytes:
        # Both versions give the same digest, so a new replica is compared with the old ones.
        return b"%d %d" % (self.needs, self.balance)

    def save(self, out: BinaryIO) -> None:
        out.write(b"%d\n%d\n" % (self.needs, self.balance))

    def load(self, source: BinaryIO) -> None:
        # The version comes first, because a newer program may change the rest of the format.
        self.require(int(source.readline()))
        self.balance = int(source.readline())


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    try:
        raftko.run(Account(), "account", sys.argv[1], digest=Account.digest,
                   release=Account.VERSION)
    except OSError as error:
        sys.exit(f"account.py: {error.strerror}")

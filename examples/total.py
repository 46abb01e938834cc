#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0 OR MIT
"""total.py GROUP - the replicated counter of total.c.  Both can run in one group."""

import re
import sys
from typing import BinaryIO

import raftko

LONG_LONG = range(-2**63, 2**63)


class Total:
    def __init__(self) -> None:
        self.total = 0

    def apply(self, command: bytes) -> bytes:
        if (len(command) > 31 or not re.fullmatch(rb"\s*[+-]?\d+\n?", command)
                or int(command) not in LONG_LONG or self.total + int(command) not in LONG_LONG):
            return b"not a number, or too large\n"
        self.total += int(command)
        return b"%d\n" % self.total

    def save(self, out: BinaryIO) -> None:
        out.write(b"%d\n" % self.total)

    def load(self, source: BinaryIO) -> None:
        self.total = int(source.read())


if __name__ == "__main__":
    try:
        # load_raw is only needed to take over from total_ioctl.c.
        raftko.run(Total(), "total", sys.argv[1] if sys.argv[1:] else None, load_raw=True)
    except OSError as error:
        sys.exit(f"total.py: {error.strerror}")

#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""snapshot.py GROUP MIB - like snapshot.c, for libraftko's Python module."""

import sys
from typing import BinaryIO

import raftko


class Zeros:
    def apply(self, command: bytes) -> bytes:
        return b""

    def save(self, out: BinaryIO) -> None:
        out.writelines([bytes(1 << 20)] * int(sys.argv[2]))

    def load(self, source: BinaryIO) -> None:
        pass


if __name__ == "__main__":
    with raftko.BlockingNode(Zeros(), "bench", sys.argv[1]) as node:
        node.snapshot(timeout=60)

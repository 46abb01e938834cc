#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""pipeline.py GROUP TASKS COUNT SIZE - like pipeline.c's mode "library", for the Python package.

It prints a line before and after the COUNT commands, for bench-span."""

import asyncio
import sys
from typing import BinaryIO

import raftko


class FirstByte:
    def apply(self, command: bytes) -> bytes:
        return command[:1]

    def save(self, out: BinaryIO) -> None:
        pass

    def load(self, source: BinaryIO) -> None:
        pass


async def client(node: raftko.Node, count: int, command: bytes) -> None:
    for _ in range(count):
        if await node.propose(command) != b".":
            sys.exit("a command has the wrong result")


async def main(group: str, tasks: int, count: int, size: int) -> None:
    async with raftko.Node(FirstByte(), "bench", group) as node:
        # The first rounds warm up the interpreter.
        for each in 4, count // tasks:
            await asyncio.gather(*(client(node, each, b"." * size) for _ in range(tasks)))
            print(flush=True)


if __name__ == "__main__":
    asyncio.run(main(sys.argv[1], *map(int, sys.argv[2:])))

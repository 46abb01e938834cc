#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""worker.py RECIPE FOLDER [hold] - takes one ticket from the group a, by the manual's recipe.

With "hold", it never finishes the work on that ticket."""

import ast
import asyncio
import fcntl
import signal
import sys
from pathlib import Path

import raftko

folder = Path(sys.argv[2])


def read(name):
    return (folder / name).read_bytes() if (folder / name).exists() else None


def work_and_record(ticket, number):
    print(int(ticket), flush=True)
    if sys.argv[3:]:
        signal.pause()
    (folder / "number").write_text(str(number))
    sys.exit()


async def main():
    recipe = compile(sys.argv[1], "recipe", "exec", ast.PyCF_ALLOW_TOP_LEVEL_AWAIT)
    async with raftko.Node(group="a") as node:
        await eval(recipe, dict(fcntl=fcntl, raftko=raftko, node=node, folder=folder,
                                work_and_record=work_and_record,
                                write_durably=(folder / "session").write_bytes,
                                read_stored_or_none=lambda: read("session"),
                                read_recorded_number=lambda: int(read("number") or 0)))


asyncio.run(main())

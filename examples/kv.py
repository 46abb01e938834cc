#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0 OR MIT
"""kv.py SOCKET [GROUP] - a replicated key-value server with sessions and linearizable reads.

Each request is a line on the Unix socket:

    session                         opens a session, and answers with its id
    put SESSION NUMBER KEY VALUE    sets the key once, and answers with its previous value
    get KEY                         answers with the value

An answer begins with "ok" or "error".  A client numbers its puts from 1.  After an error, or
without an answer, it may send the same put again, to any node.
"""

import asyncio
import contextlib
import json
import sys
from typing import BinaryIO

import raftko


class Store:
    def __init__(self) -> None:
        self.values: dict[str, str] = {}

    def get(self, key: str) -> bytes:
        return self.values.get(key, "").encode("latin-1")

    def apply(self, command: bytes) -> bytes:
        key, _, value = command.decode("latin-1").partition(" ")
        previous = self.get(key)
        self.values[key] = value
        return previous

    def save(self, out: BinaryIO) -> None:
        out.write(json.dumps(self.values).encode())

    def load(self, source: BinaryIO) -> None:
        self.values = json.load(source)


async def answer(node: raftko.Node, store: Store, request: bytes) -> bytes:
    match request.split(b" ", 3):
        case [b"session"]:
            return b"%d" % await node.session(timeout=5)
        case [b"put", session, number, command]:
            return await node.propose(command, session=int(session), number=int(number), timeout=5)
        case [b"get", key]:
            await node.barrier(timeout=5)
            return store.get(key.decode("latin-1"))
    raise ValueError("expected session, put or get")


async def main(path: str, group: str | None = None) -> None:
    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        # A request without its newline is incomplete, and one above 64 KiB is too long.
        with contextlib.closing(writer), contextlib.suppress(
                ConnectionError, asyncio.IncompleteReadError, asyncio.LimitOverrunError):
            while request := await reader.readuntil():
                try:
                    writer.write(b"ok %s\n" % await answer(node, store, request[:-1]))
                except (OSError, ValueError, raftko.NoResult) as error:
                    writer.write(f"error {error!r}\n".encode())
                await writer.drain()

    store = Store()
    async with raftko.Node(store, "kv", group) as node:
        await asyncio.start_unix_server(serve, path)
        await node.wait_closed()


if __name__ == "__main__":
    if len(sys.argv) not in (2, 3):
        sys.exit(__doc__)
    try:
        asyncio.run(main(*sys.argv[1:]))
    except OSError as failure:
        sys.exit(f"kv.py: {failure}")

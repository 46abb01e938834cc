#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0 OR MIT
"""kv.py SOCKET GROUP - a replicated key-value server with sessions and linearizable reads.

Each request is a line on the Unix socket:

    session                         opens a session, and answers with its id
    history                         answers with the name of the group's log
    put SESSION NUMBER KEY VALUE    sets the key once, and answers with its previous value
    get KEY                         answers with the value

An answer begins with "ok" or "error".  A client numbers its puts from 1.  After an error, or
without an answer, it may send the same put again, to any node.  SESSION is ID/HISTORY.  A bare ID
works too, but after a restore it may name the session of another client.
"""

from __future__ import annotations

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

    def digest(self) -> bytes:
        """Describes the state, so that the library can compare it with the other replicas."""
        return json.dumps(self.values, sort_keys=True).encode()


async def answer(node: raftko.Node, store: Store, request: bytes) -> bytes:
    verb, *args = request.split(b" ", 3)
    if verb == b"session" and not args:
        return b"%d" % await node.session(timeout=5)
    if verb == b"history" and not args:
        return b"%d" % node.history()
    if verb == b"put" and len(args) == 3:
        session, _, history = args[0].partition(b"/")
        return await node.propose(args[2], session=int(session), history=int(history or 0),
                                  number=int(args[1]), timeout=5)
    if verb == b"get" and len(args) == 1:
        await node.barrier(timeout=5)
        return store.get(args[0].decode("latin-1"))
    raise ValueError("expected session, history, put or get")


async def main(path: str, group: str | None = None) -> None:
    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        # A request without its newline is incomplete, and one above 64 KiB is too long.
        with contextlib.closing(writer), contextlib.suppress(
                ConnectionError, asyncio.IncompleteReadError, asyncio.LimitOverrunError):
            while request := await reader.readuntil():
                try:
                    # A value from another proposer, such as echo, may contain a newline.
                    value = await answer(node, store, request[:-1])
                    writer.write(b"ok %s\n" % value.replace(b"\n", b"\\n"))
                except (OSError, ValueError, raftko.NoResult) as error:
                    writer.write(f"error {error!r}\n".encode())
                await writer.drain()

    store = Store()
    async with raftko.Node(store, "kv", group, digest=Store.digest) as node:
        await asyncio.start_unix_server(serve, path)
        await node.wait_closed()


if __name__ == "__main__":
    if len(sys.argv) not in (2, 3):
        sys.exit(__doc__)
    try:
        asyncio.run(main(*sys.argv[1:]))
    except OSError as failure:
        sys.exit(f"kv.py: {failure}")

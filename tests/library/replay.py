#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""replay.py FILE - on the module: the state must equal FILE.  Then it grows, and replaces FILE.

The state is all that apply() can learn about each command.  The first run takes a snapshot."""

import asyncio
import errno
import json
import sys
from pathlib import Path

import raftko
from harness import raises


class Recorder:
    def __init__(self, file):
        self.file, self.seen = file, []
        self.node = raftko.Node(self, "recorder", pack=True)

    def apply(self, command):
        c, position = self.node.command(), self.node.position()
        self.seen.append([c.session, c.number, c.log_index, c.term, c.part, position.applied,
                          position.parts, self.node.status().applied, command.hex()])

    def save(self, out):
        out.write(json.dumps(self.seen).encode())

    def load(self, source):
        self.seen = json.load(source)

    async def check(self, expected):
        await self.node.barrier()
        assert self.seen == expected, f"expected {expected}, got {self.seen}"
        for session in {command[0] for command in expected} - {0}:
            with raises(raftko.NotDone, "") as refusal:
                await self.node.propose(b"closed", session=session, number=2**64 - 1)
            assert refusal.exception.errno == errno.EKEYEXPIRED

    async def grow(self, snapshot):
        node = self.node
        early = await node.session()
        await node.propose(b"early", session=early, number=1)
        if snapshot:
            await node.snapshot()
        late = await node.session()
        with raftko.BlockingNode() as client:
            # A client's retry is an entry in the log.
            for _ in range(2):
                client.propose(b"retried", session=early, number=2, result=False)
        await node.propose(b"\xbbrkpack\x01, as if packed", session=late, number=9)
        await asyncio.gather(*(node.propose(b"packed \0\xff %d" % n) for n in range(3)))
        await node.propose(b"last", session=early, number=2**63)
        keys = [tuple(command[:2]) for command in self.seen if command[0]]
        assert len(set(keys)) == len(keys), f"a session and number came back: {keys}"

    async def run(self):
        expected = json.loads(self.file.read_text()) if self.file.exists() else []
        async with self.node:
            await self.check(expected)
            await self.grow(snapshot=not expected)
        self.file.write_text(json.dumps(self.seen))


asyncio.run(Recorder(Path(sys.argv[1])).run())

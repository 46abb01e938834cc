#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""jobs.py - a job queue that uses only the documented interface of the package raftko.

    jobs.py FOLDER NAME    a replica with a producer and a worker
    jobs.py --test         the same without the module

Both append their finished commands to a journal in FOLDER, and continue from it after a crash.
The producer ends when FOLDER/stop exists.  The worker then empties the queue."""

import asyncio
import collections
import json
import sys
import tempfile
from pathlib import Path

import raftko


class Queue:
    def __init__(self):
        self.jobs = collections.deque()

    def apply(self, command):
        words = command.decode("latin-1").split()
        if len(words) > 1 and words[0] == "put":
            self.jobs.append(words[1])
            return words[1].encode("latin-1")
        if words == ["take"] and self.jobs:
            return self.jobs.popleft().encode("latin-1")
        return b"-"

    def save(self, out):
        out.write(json.dumps(list(self.jobs)).encode())

    def load(self, source):
        self.jobs = collections.deque(json.load(source))


async def repeat(node, journal, command, pause):
    """Yields results.  A journal has a line for each result."""
    def store(data):
        stored.with_suffix(".new").write_bytes(data)
        stored.with_suffix(".new").rename(stored)

    stored = journal.with_name(f"session-{journal.name}.stored")
    session = raftko.Session(node, store=store,
                             resume=stored.read_bytes() if stored.exists() else None)
    with journal.open("ab", buffering=0) as out:
        while True:
            if session.command and session.number > len(journal.read_text().split()):
                result = await session.retry(timeout=600)
            else:
                result = await session.propose(command(session.number), timeout=600)
            out.write(result + b"\n")
            yield result
            await asyncio.sleep(pause)


async def work(node, folder, name, pause):
    async def produce():
        async for _ in repeat(node, folder / f"put.{name}",
                              lambda n: f"put job-{name}-{n}".ljust(8000).encode(), pause):
            if (folder / "stop").exists():
                return

    producer, draining = asyncio.create_task(produce()), False
    async for job in repeat(node, folder / f"taken.{name}", lambda _: b"take", pause * 1.5):
        if draining and job == b"-":
            break
        draining = producer.done()
    await producer


async def serve(folder, name):
    async with raftko.Node(Queue(), "jobs") as node:
        await work(node, folder, name, 0.2)
        (folder / f"done.{name}").touch()
        await node.wait_closed()


async def test(folder):
    def jobs(kind):
        return sorted(job for journal in folder.glob(f"{kind}.*")
                      for job in journal.read_text().split() if job.startswith("job-"))

    async with raftko.Node(Queue(), "jobs", twin=Queue()) as node:
        workers = asyncio.gather(*(work(node, folder, name, 0.001) for name in "ab"))
        while len(jobs("put")) < 50 and not workers.done():
            await asyncio.sleep(0.01)
        (folder / "stop").touch()
        await workers
    assert jobs("put") == jobs("taken") and len(jobs("put")) >= 50


if sys.argv[1] == "--test":
    with tempfile.TemporaryDirectory() as temporary:
        asyncio.run(test(Path(temporary)))
else:
    asyncio.run(serve(Path(sys.argv[1]), sys.argv[2]))

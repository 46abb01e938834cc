#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""drifting.py [OPTION...] - examples/total.py on the group g, with ways to drift apart.

SIGUSR1 changes a part of the state that no result shows."""

import argparse
import asyncio
import signal
import time

import raftko
from total import Total

parser = argparse.ArgumentParser()
parser.add_argument("--start", type=int, default=0, help="the total before the first command")
parser.add_argument("--invalid", help="the result of an invalid command")
parser.add_argument("--says-leader", action="store_true", help="in each result")
parser.add_argument("--digest", choices=["quick", "slow", "failing"])
parser.add_argument("--version", type=int, default=0)
parser.add_argument("--release", type=int, default=0)
parser.add_argument("--every", type=float, help="seconds between packed commands of its own")
options = parser.parse_args()


class Drifting(Total):
    hidden, leads = 0, False

    def apply(self, command):
        if command.startswith(b"long "):
            return b"r" * int(command[5:])
        result = super().apply(command)
        if options.invalid and not command.strip().isdigit():
            return options.invalid.encode()
        return result + b"leader" * (options.says_leader and self.leads)

    def digest(self):
        view = b"%d %d" % (self.total, self.hidden)
        if options.digest == "failing":
            raise OSError("no digest today")
        return view if options.digest == "quick" else lambda: time.sleep(8) or view


async def main():
    state = Drifting()
    state.total = options.start
    asyncio.get_running_loop().add_signal_handler(
        signal.SIGUSR1, lambda: setattr(state, "hidden", state.hidden + 1))
    async with raftko.Node(state, "total", "g", pack=True, version=options.version,
                           digest=options.digest and Drifting.digest, release=options.release,
                           on_leader=lambda status: setattr(state, "leads", status.is_leader)
                           ) as node:
        while options.every:
            await asyncio.sleep(options.every)
            await asyncio.gather(*map(node.propose, [b"1", b"long 5003", b"2"]),
                                 return_exceptions=True)
        await node.wait_closed()


asyncio.run(main())

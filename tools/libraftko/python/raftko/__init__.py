# SPDX-License-Identifier: GPL-2.0 OR MIT
"""Replicated state machines on raft.ko.

Write a class with apply(), save() and load(), and run it on each node of a group:

    async with raftko.Node(Store(), "store", "demo") as node:
        result = await node.propose(b"set x 1")

BlockingNode and run() do the same without asyncio.  Session retries a command safely.  Node's twin
argument and TestGroup test a state machine without the module.
"""

from ._node import BlockingNode, Node, run
from ._session import BlockingSession, Session
from ._testing import TestGroup, TestNode
from ._types import Command, Machine, Member, NoResult, NotDone, Position, Status, Unknown

# The version number of all of raft.ko: tools/dist/version.sh reads this line.
__version__ = "0.14"

__all__ = ["BlockingNode", "BlockingSession", "Command", "Machine", "Member", "NoResult", "Node",
           "NotDone", "Position", "Session", "Status", "TestGroup", "TestNode", "Unknown", "run"]

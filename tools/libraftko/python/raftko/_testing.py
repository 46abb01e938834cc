# SPDX-License-Identifier: GPL-2.0 OR MIT
"""A group in memory, for tests without the module or root."""

import ctypes
import os
import weakref
from typing import NamedTuple

from . import _native as native


def _check(error: int, action: str) -> None:
    if error:
        raise OSError(-error, f"cannot {action}: {os.strerror(-error)}")


class TestGroup:
    """Nodes 1 to n on one log.  Node 1 leads at first.  Results and digests must be equal.

        group = raftko.TestGroup(3)
        async with raftko.Node(Store(), "store", group.node(1)) as node: ...
    """

    __test__ = False  # for pytest

    def __init__(self, nodes: int = 3) -> None:
        self._handle = ctypes.c_void_p()
        _check(native.lib.raftko_test_create(ctypes.byref(self._handle), nodes),
               f"create a group of {nodes} nodes")
        weakref.finalize(self, native.lib.raftko_test_destroy, self._handle)

    def node(self, node: int) -> "TestNode":
        """Takes the place of a group's name.  Open it again to restart a replica.

        A client gets its results from a replica on the same node.  That replica must run while
        the client waits: in the same event loop, in another process, or with threaded=True."""
        return TestNode(self, node)

    def cut(self, node: int) -> None:
        """Cuts the node off.  If it was the leader, a remaining quorum elects another one."""
        self._inject(node, native.TEST_CUT)

    def deafen(self, node: int) -> None:
        """The node's commands are committed, but it receives nothing: they end as Unknown."""
        self._inject(node, native.TEST_DEAF)

    def fill(self, node: int) -> None:
        """The node's log has no room."""
        self._inject(node, native.TEST_FULL)

    def heal(self, node: int) -> None:
        """Ends these faults.  If another node has taken a snapshot meanwhile, it is installed."""
        self._inject(node, native.TEST_HEAL)

    def lead(self, node: int) -> None:
        """The node leads a new term."""
        self._inject(node, native.TEST_LEAD)

    def _inject(self, node: int, event: int) -> None:
        _check(native.lib.raftko_test_inject(self._handle, node, event), f"change node {node}")


class TestNode(NamedTuple):
    group: TestGroup
    id: int

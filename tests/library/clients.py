# SPDX-License-Identifier: GPL-2.0
"""The behavior of a client that a TestGroup must share with the module.  Both run check()."""

import raftko
from harness import raises, total_with


def check(group):
    """A command is the length of its result."""
    def replica(**options):
        machine = total_with(apply=lambda _, command: bytes(int(command)))
        return raftko.BlockingNode(machine, "lengths", group, **options)

    with raftko.BlockingNode(group=group) as client:
        assert client.propose(b"1", result=False) == b""
        client.barrier()
        with raises(raftko.NoResult, "timed out"):
            client.propose(b"1", timeout=0.05)

        with replica(threaded=True) as node:
            session = raftko.BlockingSession(client)
            for length in 0, 4096:
                assert session.propose(b"%d" % length) == session.retry() == bytes(length)
            for propose in client.propose, session.propose:
                with raises(raftko.NoResult, "not known on this node, or exceeds the 4096 bytes"):
                    propose(b"4097")
            assert node.propose(b"4097") == bytes(4097)
            with raises(raftko.NotDone, "later command"):
                client.propose(b"1", session=session.id, number=1)

        # This replica applies commands only inside its own calls.
        with replica() as node:
            with raises(raftko.NotDone, "timed out"):
                client.barrier(timeout=0.05)
            assert client.status().applied == 0
            node.barrier()
            client.session()
            client.barrier()

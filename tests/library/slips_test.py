#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""slips_test.py - a misused session or snapshot stream is refused, instead of acknowledged."""

import os
import threading
import time
from pathlib import Path

import raftko
from harness import begin_snapshot, blocking, in_child, main, raises, total_with, warnings


def test_other_bytes_under_a_used_number_are_not_acknowledged():
    group = raftko.TestGroup(1)
    with blocking(group, 1, threaded=True) as replica, \
            raftko.BlockingNode(group=group.node(1)) as client:
        session = dict(session=replica.session(), number=1)
        for node in replica, client:
            assert node.propose(b"5", **session) == b"5\n"
            with raises(raftko.Unknown, "another command"):
                node.propose(b"70", **session)
            with raises(raftko.NotDone, "another command"):
                node.propose(b"70", same_command=True, **session)
        assert client.propose(b"0") == b"5\n"


def test_children_do_not_share_a_number():
    def propose(number, **options):
        with raftko.BlockingNode(group=group.node(1)) as reopened:
            return reopened.propose(b"1", session=session, number=number, **options)

    def refused():
        with raises(raftko.NotDone, "another process has used this number"):
            propose(2)

    group = raftko.TestGroup(1)
    with blocking(group, 1, threaded=True) as replica:
        session = replica.session()
        assert propose(1) == b"1\n"
        # A child may retry its parent's command, take over, and retry its own.
        in_child(lambda: (propose(1), propose(2), propose(2)))
        in_child(refused)
        in_child(lambda: propose(2, same_command=True))
        # The parent may number the commands, and fork a child for each.
        in_child(lambda: propose(3))
        assert propose(4) == b"4\n"


def test_a_session_file_serves_one_process_and_survives_it():
    def refused():
        with raises(OSError, "another worker uses"):
            raftko.BlockingSession(client, store="file")

    def first_run():
        raftko.BlockingSession(client, store="file").propose(b"7")

    group = raftko.TestGroup(1)
    with blocking(group, 1, threaded=True), raftko.BlockingNode(group=group.node(1)) as client:
        in_child(first_run)
        session = raftko.BlockingSession(client, store=Path("file"), resume=b"older")
        assert session.command == b"7" and session.retry() == b"7\n"
        in_child(refused)
        assert raftko.BlockingSession(client, store="file").id == session.id
        assert sorted(os.listdir()) == ["file", "file.lock"]


def test_a_late_write_by_an_older_thread_discards_the_snapshot():
    def save(self, out):
        out.write(b"1")
        self.job = out
        asked.set()

    def housekeeping():
        asked.wait()
        time.sleep(1.5)
        with raises(ValueError, ""):
            machine.job.write(b"2\n")
        done.set()

    machine, asked, done = total_with(save=save), threading.Event(), threading.Event()
    threading.Thread(target=housekeeping, daemon=True).start()
    with warnings(), blocking(raftko.TestGroup(1), 1, machine) as node:
        node.propose(b"12")
        begin_snapshot(node)
        while not done.is_set():
            node.run(0.1)
        assert not node.status().snapshot


main(globals())

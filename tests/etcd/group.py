# SPDX-License-Identifier: GPL-2.0
"""group.py - several daemons on a group in memory; see test_group.c."""

import contextlib
import os
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

from client import Client
from harness import eventually, free_port


class Group(dict):
    """A JSON client for each node id."""

    def __init__(self, program, nodes):
        super().__init__({n: Client("127.0.0.1", free_port()) for n in range(1, nodes + 1)})
        self.pids = {}
        self.log = tempfile.NamedTemporaryFile("a")
        self.process = subprocess.Popen([*program.split(), "--nodes", str(nodes)],
                                        stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE, stderr=self.log, text=True)

    def __enter__(self):
        return self

    def __exit__(self, failure, *_):
        with self.log, self.process:
            if failure:
                print(self.messages(), file=sys.stderr)
                return
            for node in list(self.pids):
                self.stop(node)

    def messages(self):
        return Path(self.log.name).read_text()

    def command(self, line):
        """Returns the process id of the node's daemon."""
        print(line, file=self.process.stdin, flush=True)
        return int(self.process.stdout.readline())

    def start(self, node, options=""):
        before = self.messages().count("serves at")
        port = self[node].address[1]
        self.pids[node] = self.command(f"start {node} --listen 127.0.0.1:{port} {options}")
        assert eventually(lambda: self.messages().count("serves at") > before)

    def stop(self, node):
        del self.pids[node]
        self.command(f"stop {node}")

    def restart(self, node, options=""):
        self.stop(node)
        self.start(node, options)

    def stores_format(self, number):
        return eventually(lambda: self.messages().count(f"stores format {number}") >= len(self))

    @contextlib.contextmanager
    def paused(self, node):
        self.command(f"pause {node}")
        yield
        os.kill(self.pids[node], signal.SIGCONT)

#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""erlang.py RAFT_ETCD_SOLO ETCD - runs each load of eetcd.erl on both servers.  TAP on stdout."""

import subprocess
import sys
from pathlib import Path

from harness import expect, finish, ours, serving, theirs

LOADS = {
    "past": ("20 watches", "a watch from a revision with an event works 20 times"),
    "two": ("20 events", "two watches on one stream get all events of ten puts"),
    "stall": ("kept", "a lease of 7 s is still renewed after a stall of 3 s"),
}

for name, program, command in ("raft-etcd", sys.argv[1], ours), ("etcd", sys.argv[2], theirs):
    with serving(program, command) as (port, pid):
        for load, (wanted, title) in LOADS.items():
            done = subprocess.run(
                ["escript", Path(__file__).with_name("eetcd.erl"), load, str(port), str(pid)],
                stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=300)
            expect(done.stdout.strip(), wanted, f"{name}: {title}")
finish()

#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""formats.py RAFT-ETCD-SOLO - three daemons on a group in memory: a node that is cut off, and the
agreement on formats.  TAP on stdout."""

import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from client import Client
from same import free_port

NODES = {n: Client("127.0.0.1", free_port()) for n in (1, 2, 3)}
WRITERS = 20


def ok(good, name):
    print(f"{'' if good else 'not '}ok - {name}", flush=True)
    if not good:
        sys.exit(messages())


def eventually(condition):
    deadline = time.monotonic() + 120
    while not condition():
        if time.monotonic() > deadline:
            return False
        time.sleep(0.05)
    return True


def messages():
    return Path(log.name).read_text()


def command(line):
    print(line, file=group.stdin, flush=True)
    assert group.stdout.readline() == "ok\n", messages()


def start(node, options=""):
    before = messages().count("serves at")
    command(f"start {node} --listen 127.0.0.1:{NODES[node].address[1]} {options}")
    assert eventually(lambda: messages().count("serves at") > before), messages()


def all_store(format):
    return eventually(lambda: messages().count(f"stores format {format}") >= len(NODES))


def packs():
    """Do writes that have waited together share an entry?"""
    before = int(NODES[1].call("maintenance/status")["raftIndex"])
    command("full 1")
    with ThreadPoolExecutor(WRITERS) as pool:
        puts = pool.map(lambda n: NODES[1].put(f"key{n}", str(before)), range(WRITERS))
        time.sleep(0.5)
        command("heal 1")
        assert len({put["header"]["revision"] for put in puts}) == WRITERS
    assert NODES[2].get(f"key{WRITERS - 1}") == str(before)
    return int(NODES[1].call("maintenance/status")["raftIndex"]) - before < WRITERS


def formats():
    start(1)
    start(2)
    ok(not packs() and "format" not in messages(), "format 1 while a member has announced nothing")
    start(3, "--format 1")
    ok(not packs() and "format" not in messages(), "format 1 while a member announces only that")
    command("stop 3")
    start(3)
    ok(all_store(2), "each daemon takes a snapshot when all have announced format 2")
    ok(eventually(packs), "then commands are packed")
    command("stop 3")
    start(3, "--format 1")
    ok(all_store(1) and not packs(), "--format 1 on one member takes all of them back")


def cut_off():
    NODES[1].put("key", "old")
    command("cut 1")
    NODES[2].put("key", "new")
    ok(NODES[1].get("key", serializable=True) == "old", "a node that is cut off falls behind")
    with ThreadPoolExecutor() as pool:
        read, write = pool.submit(NODES[1].get, "key"), pool.submit(NODES[1].put, "held", "yes")
        time.sleep(0.2)
        ok(not read.done() and not write.done(), "its linearizable reads and its writes wait")
        command("heal 1")
        ok(read.result() == "new" and write.result() and NODES[3].get("held") == "yes",
           "they succeed when it is back")


with (tempfile.NamedTemporaryFile("a") as log,
      subprocess.Popen([sys.argv[1], "--nodes", "3"], stdin=subprocess.PIPE,
                       stdout=subprocess.PIPE, stderr=log, text=True) as group):
    formats()
    cut_off()
    for number in NODES:
        command(f"stop {number}")

#!/usr/bin/python3 -B
# SPDX-License-Identifier: GPL-2.0
"""notes_count.py - counts the instructions for a write to examples/notes.py, with callgrind.

It counts the server in user space, on a log in memory, with and without the batch hook.  In each
round, 64 clients send one write each.  The node is paused until all are queued, as it would be by
the replication of the previous round.  So the batches do not depend on the host's load."""

import ctypes
import http.client
import importlib
import os
import re
import socket
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
CLIENTS, ROUNDS = 64, 4


def server(folder: str, port: str, mode: str) -> None:
    ctypes.CDLL(f"{TOP}/build/libraftko.so.0")
    sys.path += [f"{TOP}/tools/libraftko/python", f"{TOP}/examples"]
    notes = importlib.import_module("notes")
    database = notes.Database(Path(folder), notes.raftko.TestGroup(1).node(1), mode == "batch")
    node = database.node

    def apply_and_commit(command: bytes) -> object:
        answer = notes.Database.apply(database, command)
        database.commit(node.position())
        return answer

    if mode != "batch":
        database.apply = apply_and_commit
    threading.Thread(target=notes.serve, args=(database, int(port)), daemon=True).start()
    for number, _ in enumerate(sys.stdin):
        if number in (1, ROUNDS + 1):
            os.getpgrp()  # callgrind dumps its counts here
        with node.paused():
            print(flush=True)
            while number <= ROUNDS and len(node._thread._calls) < CLIENTS:
                time.sleep(0.05)
    os._exit(0)


def count(folder: str, mode: str) -> int:
    with socket.create_server(("127.0.0.1", 0)) as probe:
        port = probe.getsockname()[1]
    command = ["valgrind", "-q", "--tool=callgrind", "--dump-before=getpgrp",
               f"--callgrind-out-file={folder}/counts", sys.executable, "-B", __file__,
               folder, str(port), mode]
    clients = [http.client.HTTPConnection("127.0.0.1", port) for _ in range(CLIENTS)]
    with subprocess.Popen(command, bufsize=0, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as p:
        assert p.stdin and p.stdout
        while not clients[0].sock and p.poll() is None:
            try:
                clients[0].connect()
            except ConnectionRefusedError:
                time.sleep(0.2)
        # Round 0 is the warm-up.
        for number in range(ROUNDS + 1):
            p.stdin.write(b"\n")
            p.stdout.readline()
            for i, client in enumerate(clients):
                key = {"Idempotency-Key": f"{i}-{number}"}
                client.request("POST", "/add", "text=" + "x" * 256, key)
            for client in clients:
                answer = client.getresponse().read()
                assert answer.startswith(b"[["), answer
        p.communicate(b"\n")
    total, = re.findall(r"^totals: (\d+)", Path(folder, "counts.2").read_text(), re.M)
    return int(total) // (CLIENTS * ROUNDS)


def main() -> None:
    subprocess.run(["make", "-s", "-C", TOP, "library"], check=True)
    for mode in "batch", "single":
        with tempfile.TemporaryDirectory() as folder:
            print(f"{mode:6} {count(folder, mode):9,} instructions for a write", flush=True)


if __name__ == "__main__":
    server(*sys.argv[1:]) if len(sys.argv) == 4 else main()

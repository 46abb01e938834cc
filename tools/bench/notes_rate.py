#!/usr/bin/python3 -B
# SPDX-License-Identifier: GPL-2.0
"""notes_rate.py [FOLDER...] - writes per second of the notes.py in each FOLDER, or in examples/.

64 clients write over HTTP to one replica, whose log is in memory.  Its database is on tmpfs, and
strace delays each flush by 1 ms.  The folders take turns, so that a busy host slows all alike."""

import contextlib
import http.client
import os
import socket
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
CLIENTS, ROUNDS, RUNS = 64, 60, 5
SERVER = """import notes, os, pathlib, raftko, sys, threading
database = notes.Database(pathlib.Path(sys.argv[1]), raftko.TestGroup(1).node(1))
threading.Thread(target=notes.serve, args=(database, int(sys.argv[2]))).start()
sys.stdin.read()
os._exit(0)"""


def rate(examples: str, folder: str) -> float:
    with socket.create_server(("127.0.0.1", 0)) as probe:
        port = probe.getsockname()[1]
    command = ["strace", "-f", "--seccomp-bpf", "-o/dev/null", "--trace=fsync,fdatasync",
               "--inject=fsync,fdatasync:delay_exit=1000", sys.executable, "-Bc", SERVER,
               folder, str(port)]
    env = dict(os.environ, LD_LIBRARY_PATH=f"{TOP}/build",
               PYTHONPATH=f"{examples}:{TOP}/tools/libraftko/python")
    clients = [http.client.HTTPConnection("127.0.0.1", port) for _ in range(CLIENTS)]
    with subprocess.Popen(command, stdin=subprocess.PIPE, env=env) as server:
        while not clients[0].sock and server.poll() is None:
            time.sleep(0.1)
            with contextlib.suppress(ConnectionRefusedError):
                clients[0].connect()
        began = time.monotonic()
        for number in range(ROUNDS):
            for i, client in enumerate(clients):
                client.request("POST", f"/add?text={'x' * 256}", "",
                               {"Idempotency-Key": f"{i}-{number}"})
            for client in clients:
                answer = client.getresponse().read()
                assert answer.startswith(b"[["), answer
        return CLIENTS * ROUNDS / (time.monotonic() - began)


def main() -> None:
    subprocess.run(["make", "-s", "-C", TOP, "library"], check=True)
    rates: dict[str, list[float]] = {name: [] for name in sys.argv[1:] or [f"{TOP}/examples"]}
    for _ in range(RUNS):
        for examples, results in rates.items():
            with tempfile.TemporaryDirectory(dir="/dev/shm") as folder:
                results.append(rate(examples, folder))
    for examples, results in rates.items():
        print(f"{examples}: {statistics.median(results):.0f} writes per second",
              f"({min(results):.0f} to {max(results):.0f})")


if __name__ == "__main__":
    main()

#!/usr/bin/python3 -B
# SPDX-License-Identifier: GPL-2.0
"""size.py KEYS - the client of size.sh.  Fails above three bytes for each byte put."""
import base64
import json
import os
import socket
import subprocess
import sys
import time
from pathlib import Path

KEYS = int(sys.argv[1])
VALUE_BYTES = 5000
VALUE = base64.b64encode(os.urandom(VALUE_BYTES)).decode()
LOG_PER_STORE = 10      # the manual's recipe


class Daemon:
    def __init__(self) -> None:
        self.process = subprocess.Popen(["raft-etcd", "--memory", "2G"])
        self.socket = socket.socket()
        self.puts = 0
        while self.socket.connect_ex(("127.0.0.1", 2379)):
            assert self.process.poll() is None
            time.sleep(0.02)
        while not self.call("range", '{"key":"AA=="}'):
            time.sleep(0.02)

    def call(self, method: str, body: str) -> int:
        """Return the revision, or 0 after an error."""
        self.socket.sendall(f"POST /v3/kv/{method} HTTP/1.1\r\n"
                            f"Content-Length: {len(body)}\r\n\r\n{body}".encode())
        response = json.loads(self.socket.recv(65536).partition(b"\r\n\r\n")[2])
        return int(response.get("header", {}).get("revision", 0))

    def write(self, count: int) -> float:
        """Update the next keys in one transaction, and return its duration."""
        puts = ",".join(f'{{"request_put":{{"key":"{n % KEYS:032}","value":"{VALUE}"}}}}'
                        for n in range(self.puts, self.puts + count))
        began = time.monotonic()
        revision = self.call("txn", f'{{"success":[{puts}]}}')
        duration = time.monotonic() - began
        assert revision
        self.puts += count
        if self.puts % 200 == 0:
            self.call("compaction", f'{{"revision":{revision}}}')
        return duration

    def write_until_snapshot(self, count: int) -> float:
        """Write batches until a snapshot is due, then count keys each.  Return the longest."""
        before, longest = show("snapshot"), 0.0
        while show("log_room") > show("log_size") * 0.51 + 500000:
            self.write(40)
        assert show("snapshot") == before
        while show("snapshot") == before:
            longest = max(longest, *(self.write(count) for _ in range(40 // count)))
        time.sleep(0.5)
        print(f"# a snapshot after {self.puts} puts, at {time.monotonic():.0f} s", flush=True)
        return longest

    def stop(self) -> None:
        self.socket.close()
        self.process.terminate()
        self.process.wait()


def show(name: str) -> int:
    return int(Path("/sys/class/raft/demo", name).read_text())


def disk_bytes() -> int:
    os.sync()
    return int(Path("/sys/block/ubda/stat").read_text().split()[6]) * 512


def main() -> None:
    log_mib = KEYS * VALUE_BYTES * LOG_PER_STORE // 10**6
    subprocess.run(f"raftctl create demo --address 10.77.0.1 --log-size {log_mib}M".split(),
                   check=True, stdout=subprocess.DEVNULL)
    daemon = Daemon()
    while daemon.puts < KEYS:
        daemon.write(40)
    daemon.write_until_snapshot(40)
    puts, written = daemon.puts, disk_bytes()
    pause = daemon.write_until_snapshot(1)
    puts = daemon.puts - puts
    # The temporary copy is not on that disk.
    copy = max(path.stat().st_size for path in Path("/var/lib/raft").glob("demo.snap.*"))
    ratio = (disk_bytes() - written + copy) / (puts * VALUE_BYTES)
    # A restart is slowest shortly before the next snapshot.
    for _ in range(puts * 9 // 10 // 40):
        daemon.write(40)
    daemon.stop()
    began = time.monotonic()
    daemon = Daemon()
    print(f"{'not ' * (ratio > 3)}ok - {KEYS} keys, a log of {log_mib} MiB, {puts} puts: "
          f"{ratio:.2f} bytes for each byte put, longest put {pause * 1000:.0f} ms, "
          f"restart {time.monotonic() - began:.1f} s")
    daemon.stop()
    print("1..1")
    sys.exit(ratio > 3)


if __name__ == "__main__":
    main()

#!/usr/bin/python3 -B
# SPDX-License-Identifier: GPL-2.0
"""restart.py KEYS... - the client of restart.sh.

All keys are rewritten and compacted several times.  The node and its daemon then restart from a
snapshot and a log that holds three such rounds."""
import re
import subprocess
import sys
from pathlib import Path

from harness import expect, finish, wait_for
from size import Daemon, show

VALUE = "AAAA" * 85
LOG_PER_KEY = 3000


def raftctl(words):
    subprocess.run(["raftctl", *words.split()], check=True, stdout=subprocess.DEVNULL)


def rewrite(daemon, keys):
    for first in range(0, keys, 125):
        puts = ",".join(f'{{"request_put":{{"key":"{n:032}","value":"{VALUE}"}}}}'
                        for n in range(first, first + 125))
        revision = daemon.call("txn", f'{{"success":[{puts}]}}')
        assert revision
    assert daemon.call("compaction", f'{{"revision":{revision},"physical":true}}')
    return revision


def peak_mib(daemon):
    status = Path(f"/proc/{daemon.process.pid}/status").read_text()
    return int(re.search(r"VmHWM:\s*(\d+)", status)[1]) / 1024


def cpu_seconds():
    """Of the whole machine, so that the module's threads count."""
    user, nice, system = map(int, Path("/proc/stat").read_text().split()[1:4])
    return (user + nice + system) / 100


def measure(keys):
    raftctl(f"create demo --address 10.77.0.1 --log-size {keys * LOG_PER_KEY >> 20}M")
    daemon = Daemon()
    for _ in range(5):
        rewrite(daemon, keys)
    wait_for(lambda: show("snapshot") > keys // 125)
    for _ in range(3):
        revision = rewrite(daemon, keys)
    assert show("applied") - show("snapshot") >= 3 * keys // 125
    serving = peak_mib(daemon)
    daemon.stop()
    raftctl("down demo")
    began = cpu_seconds()
    raftctl("up demo")
    daemon = Daemon()
    seconds, peak = cpu_seconds() - began, peak_mib(daemon)
    assert daemon.call("range", '{"key":"AA=="}') == revision
    daemon.stop()
    raftctl("down demo")
    for path in (*Path("/etc/raft").glob("demo.*"), *Path("/var/lib/raft").glob("demo.*")):
        path.unlink()
    expect(peak <= 1.25 * serving, True, f"{keys} keys are served in {serving:.0f} MiB, "
           f"and restart in {peak:.0f} MiB and {seconds:.2f} CPU seconds")
    return keys, seconds, peak


small, *larger = (measure(int(word)) for word in sys.argv[1:])
for large in larger:
    size, time, memory = (a / b for a, b in zip(large, small))
    expect(max(time, memory) <= 1.2 * size, True,
           f"{size:.0f} times the keys cost {time:.1f} times the time and {memory:.1f} the memory")
finish()

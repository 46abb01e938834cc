#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""damage.py RAFT-ETCD-SOLO [CASE...] - on each way to a client or a snapshot, a damaged value ends
the daemon.  TAP on stdout."""

import contextlib
import http.client
import os
import signal
import struct
import subprocess
import sys
from pathlib import Path

from client import b64, put
from group import Group
from grpc_client import messages
from harness import DATA, WINDOW_UPDATE, Http2, eventually, expect, expect_in, finish, frame

FLIP = Path(__file__).parent / "../module/progs/flip.py"
RIGHT, WRONG = "replicas=0004", "replicas=0000"


@contextlib.contextmanager
def daemon(options=""):
    """The key "victim/1" has the value RIGHT.  The scrub needs a minute to get there."""
    with Group(sys.argv[1], 1) as group:
        group.start(1, options)
        group[1].call("kv/txn", success=[put(f"filler{n}", "") for n in range(100)])
        group[1].put("victim/1", RIGHT)
        yield group


def enlarge(group):
    """A child process encodes a list of all keys, unless the daemon can stream it."""
    for n in range(60):
        group[1].put(f"large{n}", "x" * 100000)


def flip(group, old=RIGHT, new=WRONG):
    subprocess.run([FLIP, str(group.pids[1]), old, new], check=True)


def answer(group, path, **fields):
    with contextlib.suppress(ConnectionError, http.client.HTTPException):
        return group[1].request(f"/v3/{path}", fields)
    return None


def expect_cure(group, name, what="a value"):
    stat = Path(f"/proc/{group.pids[1]}/stat")
    has_ended = eventually(lambda: stat.read_text().split()[2] == "Z", 20)
    expect(has_ended, True, f"{name} ends the daemon")
    expect_in(f"{what} is damaged in memory", group.messages(), "it says why")
    group.start(1)
    expect(group[1].get("victim/1"), RIGHT, "the next daemon has the right value")


def small_range():
    with daemon() as group:
        flip(group)
        expect(answer(group, "kv/range", key=b64("victim/1")), None, "a range gets no answer")
        expect_cure(group, "a range")


def election():
    with daemon() as group:
        flip(group)
        expect(answer(group, "election/leader", name=b64("victim")), None, "no leader is named")
        expect_cure(group, "an election")


def revision():
    with daemon(f"--lowest-revision {int.from_bytes(b'-revise', sys.byteorder)}") as group:
        now = int(group[1].call("maintenance/status")["header"]["revision"])
        flip(group, *("".join(f"\\x{byte:02x}" for byte in struct.pack("q", number))
                      for number in (now, now ^ 1)))
        expect(answer(group, "maintenance/status"), None, "no header has a damaged revision")
        expect_cure(group, "the revision", "the head of the store")


def list_in_child():
    with daemon() as group:
        enlarge(group)
        flip(group)
        expect(answer(group, "kv/range", key=b64("a"), range_end=b64("z")), None,
               "a large range gets no answer")
        expect_cure(group, "the child that encodes a range")


def paused_list():
    with daemon() as group, Http2(group[1].address) as connection:
        enlarge(group)
        request = messages()["RangeRequest"](key=b"a", range_end=b"z")
        connection.sendall(connection.call("KV/Range", request.SerializeToString()))
        connection.next(DATA)
        flip(group)
        for stream in 0, connection.stream:
            connection.sendall(frame(WINDOW_UPDATE, 0, stream, struct.pack(">I", 1 << 30)))
        rest = b""
        with contextlib.suppress(ConnectionError):
            rest = connection.response()
        expect(WRONG.encode() in rest, False, "a list does not get damage from after its start")
        expect_cure(group, "a streamed list")


def snapshot():
    with daemon() as group:
        flip(group)
        os.kill(group.pids[1], signal.SIGUSR2)
        expect_cure(group, "the child that writes a snapshot")


def ignored():
    with daemon("--ignore-damage") as group:
        flip(group)
        expect([group[1].get("victim/1") for _ in "12"], [WRONG] * 2, "the daemon keeps serving")
        expect(group.messages().count("answers and snapshots may be wrong"), 1, "it warns once")


for case in small_range, election, revision, list_in_child, paused_list, snapshot, ignored:
    if case.__name__ in sys.argv[2:] or not sys.argv[2:]:
        case()
finish()

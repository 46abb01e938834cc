#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""damage.py RAFT-ETCD-SOLO [CASE...] - on each way to a client or a snapshot, a damaged value ends
the daemon.  TAP on stdout."""

import contextlib
import http.client
import os
import re
import signal
import struct
import subprocess
import sys
import time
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


class Memory:
    """The pointers of a daemon's store, by their offsets in the structs of store.h."""
    KEY, VALUE, OLDER, VERSION_SIZE = 0, 16, 64, 96
    NEXT_OF_LEASE, LEASE, KEY_SIZE = 64, 80, 120
    LATER_DEADLINE, NEXT_GRANTED, FIRST_KEY = 8, 64, 80

    def __init__(self, pid):
        self.pid = pid
        self.file = open(f"/proc/{pid}/mem", "r+b", 0)

    def get(self, address):
        return struct.unpack("P", os.pread(self.file.fileno(), 8, address))[0]

    def put(self, address, pointer):
        os.pwrite(self.file.fileno(), struct.pack("P", pointer), address)

    def version(self, value):
        """Of all copies of the value, only the stored one follows a pointer to itself."""
        for line in Path(f"/proc/{self.pid}/maps").read_text().splitlines():
            start, end = (int(number, 16) for number in line.split()[0].split("-"))
            if line.split()[1] != "rw-p" or end - start > 128 << 20:
                continue
            for found in re.finditer(value, os.pread(self.file.fileno(), end - start, start)):
                at = start + found.start()
                if self.get(at - self.VERSION_SIZE + self.VALUE) == at:
                    return at - self.VERSION_SIZE
        raise LookupError(value)


@contextlib.contextmanager
def unread_links(options=""):
    """Yields the group, its memory, and some links that no read follows."""
    with Group(sys.argv[1], 1) as group:
        group.start(1, options)
        group[1].call("lease/grant", ID=1, TTL=600)
        group[1].call("kv/put", key=b64("leased"), value=b64("has-a-lease"), lease=1)
        group[1].put("rewritten", "superseded")
        group[1].put("victim/1", RIGHT)
        group[1].call("kv/compaction", revision=group[1].call("kv/put", key=b64("z"))["header"][
            "revision"])
        group[1].put("rewritten", "new")
        m = Memory(group.pids[1])
        key = m.get(m.version(b"has-a-lease") + m.KEY) - m.KEY_SIZE
        lease = m.get(key + m.LEASE)
        with m.file:
            yield group, m, {
                "an old key's link": m.version(RIGHT.encode()) + m.OLDER,
                "an old version's link": m.version(b"superseded") + m.OLDER,
                "a key's link to the next of its lease": key + m.NEXT_OF_LEASE,
                "a lease's link to its keys": lease + m.FIRST_KEY,
                "a lease's link to the next grant": lease + m.NEXT_GRANTED,
                "a lease's link to the next deadline": lease + m.LATER_DEADLINE}


def links():
    """The sanitizer would report a wild pointer itself, so each link gets a valid, wrong one."""
    for number in range(6):
        with unread_links() as (group, memory, addresses):
            name, address = list(addresses.items())[number]
            memory.put(address, memory.version(RIGHT.encode()))
            expect_cure(group, name, "")


def ignored_links():
    with unread_links("--ignore-damage") as (group, memory, addresses):
        for address in addresses.values():
            memory.put(address, 8)
        # The background check finds this value in the pass in which it would follow the links.
        flip(group)
        expect(eventually(lambda: "may be wrong" in group.messages(), 20), True, "a pass has run")
        time.sleep(6)
        expect(group[1].get("victim/1"), WRONG, "with --ignore-damage, no wild link is followed")
        os.kill(group.pids.pop(1), signal.SIGKILL)


def ignored():
    with daemon("--ignore-damage") as group:
        flip(group)
        expect([group[1].get("victim/1") for _ in "12"], [WRONG] * 2, "the daemon keeps serving")
        expect(group.messages().count("answers and snapshots may be wrong"), 1, "it warns once")


for case in (small_range, election, revision, list_in_child, paused_list, snapshot, links,
             ignored_links, ignored):
    if case.__name__ in sys.argv[2:] or not sys.argv[2:]:
        case()
finish()

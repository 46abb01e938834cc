#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0 OR MIT
"""total.py - the replicated counter of total.c, with a state that survives a restart.

The file STATE has the total and the index of the last log entry in it, in one line. Both are
replaced together, so after a restart each later command is applied once. Without the file the
program begins with the snapshot and the log, as total.c does. Remove the file when a restore or a
recovery makes a new group.

    ./total.py STATE &
    raftctl propose --result 5
"""

import ctypes
import fcntl
import os
import re
import select
import sys
import tempfile
import time
from ctypes import c_int32, c_uint32, c_uint64


class Record(ctypes.Structure):
    """struct raft_record"""
    _fields_ = [("size", c_uint32), ("len", c_uint32), ("index", c_uint64), ("term", c_uint64),
                ("origin", c_uint32), ("flags", c_uint32), ("incarnation", c_uint64),
                ("serial", c_uint64)]


class Applied(ctypes.Structure):
    """struct raft_ioc_applied"""
    _fields_ = [("size", c_uint32), ("flags", c_uint32), ("index", c_uint64),
                ("result", c_uint64), ("result_len", c_uint32), ("reserved", c_uint32)]


class Snapshot(ctypes.Structure):
    """struct raft_ioc_snapshot"""
    _fields_ = [("size", c_uint32), ("flags", c_uint32), ("fd", c_int32), ("reserved", c_uint32),
                ("index", c_uint64), ("keep", c_uint64), ("bytes", c_uint64)]


class SnapshotOpen(ctypes.Structure):
    """struct raft_ioc_snapshot_open"""
    _fields_ = [("size", c_uint32), ("flags", c_uint32), ("fd", c_int32), ("reserved", c_uint32),
                ("index", c_uint64), ("term", c_uint64), ("bytes", c_uint64)]


def ioc(direction: int, number: int, what: type[ctypes.Structure]) -> int:
    """_IOW() is direction 1, _IOWR() 3; 0xbb is RAFT_IOC_TYPE."""
    return direction << 30 | ctypes.sizeof(what) << 16 | 0xBB << 8 | number


IOC_APPLIED = ioc(1, 0x0C, Applied)
IOC_SNAPSHOT = ioc(3, 0x0E, Snapshot)
IOC_SNAPSHOT_OPEN = ioc(3, 0x0F, SnapshotOpen)
APPLIED_RESULT = 1
RECORD_SNAPSHOT = 1
RECORD_MAX = ctypes.sizeof(Record) + (1 << 20)


class Total:
    """The state machine of one node."""

    def __init__(self, dev: int, path: str) -> None:
        self.dev, self.path, self.total = dev, path, 0
        if os.path.exists(path):
            with open(path, encoding="ascii") as f:
                self.total, index = map(int, f.read().split())
            os.lseek(dev, index + 1, os.SEEK_SET)

    def applied(self) -> int:
        """The last index in the state: the one before the next record."""
        return os.lseek(self.dev, 0, os.SEEK_CUR) - 1

    def keep(self) -> None:
        """Replace the file. A crash leaves the old one or the new one."""
        with open(self.path + ".new", "w", encoding="ascii") as f:
            print(self.total, self.applied(), file=f, flush=True)
            os.fsync(f.fileno())
        os.rename(self.path + ".new", self.path)

    def apply(self, index: int, command: bytes) -> None:
        """The same command must do the same on every node, and here what it does in total.c."""
        result = b"not a number, or too large\n"
        if len(command) < 32 and re.fullmatch(rb"[ \t-\r]*[+-]?[0-9]+\n?", command):
            number = int(command)
            if all(-1 << 63 <= n < 1 << 63 for n in (number, self.total + number)):
                self.total += number
                result = b"%d\n" % self.total
        a = Applied(ctypes.sizeof(Applied), APPLIED_RESULT, index, 0, len(result))
        buf = ctypes.create_string_buffer(result)
        a.result = ctypes.addressof(buf)
        fcntl.ioctl(self.dev, IOC_APPLIED, a)

    def load(self) -> None:
        """Replace the state by that of the current snapshot, and go on reading after it."""
        o = SnapshotOpen(ctypes.sizeof(SnapshotOpen))
        fcntl.ioctl(self.dev, IOC_SNAPSHOT_OPEN, o)
        with open(o.fd, "rb") as f:
            self.total = int(f.read() or 0)
        os.lseek(self.dev, o.index + 1, os.SEEK_SET)

    def save(self) -> None:
        """Hand the state to the kernel, which then drops the entries that are in it."""
        with tempfile.TemporaryFile() as f:
            f.write(b"%d\n" % self.total)
            f.flush()
            s = Snapshot(ctypes.sizeof(Snapshot), 0, f.fileno(), 0, self.applied())
            try:
                fcntl.ioctl(self.dev, IOC_SNAPSHOT, s)
            except OSError as e:  # it is asked for again as long as it is needed
                print(f"snapshot of {s.index}: {e}", file=sys.stderr)
                time.sleep(1)

    def run(self) -> bool:
        """Apply the next records, as many as fit. False if there may be many more."""
        try:
            buf = os.read(self.dev, RECORD_MAX)
        except BlockingIOError:
            return True
        except BrokenPipeError:  # the entries were dropped: a snapshot comes next
            return False
        at = 0
        while at < len(buf):
            r = Record.from_buffer_copy(buf, at)
            if r.flags & ~RECORD_SNAPSHOT:
                sys.exit("a record of an unknown kind")
            if r.flags & RECORD_SNAPSHOT:
                self.load()  # may be newer than this record: read again
                self.keep()
                return False
            self.apply(r.index, buf[at + r.size:at + r.size + r.len])
            at += r.size + r.len + 7 & ~7
        self.keep()
        return len(buf) < RECORD_MAX // 2


def follow(path: str) -> None:
    """Apply what comes, until the group stops: OSError."""
    dev = os.open("/dev/raft", os.O_RDWR | os.O_NONBLOCK)
    machine = Total(dev, path)
    poll = select.poll()
    poll.register(dev, select.POLLIN | select.POLLPRI)
    while True:
        events = poll.poll()[0][1]
        current = not events & (select.POLLIN | select.POLLERR) or machine.run()
        if current and events & select.POLLPRI:
            machine.save()  # the log fills up, and a snapshot makes room


def main() -> None:
    """See above."""
    if len(sys.argv) != 2:
        sys.exit("usage: total.py STATE")
    try:
        follow(sys.argv[1])
    except OSError as e:  # whoever started the program starts it again
        sys.exit(f"total.py: {e}")


main()

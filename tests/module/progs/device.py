#!/usr/bin/python3 -S
# SPDX-License-Identifier: GPL-2.0
"""device.py CHECK [ARGUMENT...] - checks of the devices of the groups a and b, and of polling."""

import errno
import fcntl
import os
import re
import select
import struct
import sys
import time

DEVICE = "/dev/raft-a/log"
with open(os.environ["TOP"] + "/uapi/linux/raft.h") as header:
    IOCTLS = {name: int(number, 16) for name, number in
              re.findall(r"#define RAFT_IOC_(\w+)\s+_IO\w*\(RAFT_IOC_TYPE, (\w+)", header.read())}
# Each ioctl, with the fields after its size.  They must get the call as far as its access check.
ALLOWED = dict.fromkeys("""FEATURES ATTACH PROPOSE WAIT STATUS READ SESSION APPLIED SNAPSHOT
    SNAPSHOT_OPEN PROPOSE_BATCH FENCE FIT CANCEL PROGRESS COMPARE DISKS""".split(), b"")
ALLOWED["ATTACH"] = b"\0\0\0\0a"
ADMINISTRATION = [(name, b"") for name in "START STOP MEMBERS TRANSFER SET JOIN OVERRIDE".split()]
# Arming and gating name a term that has no lease, so they have no effect on /dev/raft either.
ADMINISTRATION += [("FENCE", struct.pack("=IQQII", 1, 1, 2**60, 1000, 1000)),
                   ("FENCE", struct.pack("=I", 2)),
                   ("GATE", struct.pack("=IQIIHHI4B", 0, 2**60, 0, 1, 2, 32, 1, 10, 77, 0, 99))]


def outcome(function, *args):
    try:
        function(*args)
    except OSError as error:
        return errno.errorcode[error.errno]
    return "ok"


def call(fd, ioctl, fields=b""):
    argument = bytearray((struct.pack("I", 1024) + fields).ljust(1024, b"\0"))
    return outcome(fcntl.ioctl, fd, 0xBB00 | IOCTLS.get(ioctl, ioctl), argument)


def attach(fd, name):
    return call(fd, "ATTACH", bytes(4) + name)


def raftctl(arguments):
    assert not os.system(f"$RAFT_TOOLS/raftctl {arguments}")


def ioctls():
    unclassified = IOCTLS.keys() ^ (ALLOWED.keys() | dict(ADMINISTRATION).keys())
    assert not unclassified, f"may a group's device allow {unclassified}?"
    confined, full = os.open(DEVICE, os.O_RDWR), os.open("/dev/raft", os.O_RDWR)
    assert attach(full, b"a") == attach(confined, b"") == "ok"
    assert attach(confined, b"b") == "ENODEV"
    for number in set(range(256)) - set(IOCTLS.values()):
        assert call(confined, number) == "ENOTTY", f"raft.h lacks ioctl {number}"
    for name, fields in ALLOWED.items():
        assert call(confined, name, fields) == call(full, name, fields) != "EPERM", name
    for name, fields in ADMINISTRATION:
        assert call(confined, name, fields) == "EPERM" != call(full, name, fields), name

    raftctl("down a")
    early = os.open(DEVICE, os.O_RDWR)
    assert attach(early, b"b") == attach(early, b"") == outcome(os.read, early, 99) == "ENODEV"
    assert call(early, "STOP") == "EPERM"


def epoll():
    """Go adds a file to epoll, edge-triggered, as soon as it has opened the file."""
    for path in "/dev/raft", DEVICE:
        fd, poller = os.open(path, os.O_RDONLY | os.O_NONBLOCK), select.epoll()
        poller.register(fd, select.EPOLLIN | select.EPOLLET)
        assert poller.poll(0) == [(fd, select.EPOLLERR)]
        yield fd, poller


def pollers(conf):
    """Begins without a running group."""
    early = list(epoll())
    raftctl(f"up {conf} --node 1")
    for fd, poller in early:
        assert attach(fd, b"a") == "ok" and not poller.poll(0)
    for _ in range(2):
        raftctl("propose -g a x")
        for fd, poller in early:
            assert poller.poll(30) == [(fd, select.EPOLLIN)], "a reader sleeps on"
            os.read(fd, 999)

    # epoll reports a file only after a wakeup, whereas a new poll() would see the removal anyway.
    time.sleep(1)
    poller = select.epoll()
    files = {os.open(f"/sys/class/raft/a/{name}", os.O_RDONLY): name for name in
             "role term leader failed commit applied config_index snapshot_wanted".split()}
    for fd in files:
        os.read(fd, 99)
        poller.register(fd, select.EPOLLPRI)
    raftctl("down a")
    asleep = [files[fd] for fd in files.keys() - dict(poller.poll(0)).keys()]
    assert not asleep, f"the pollers of {asleep} sleep on"
    assert {outcome(os.pread, fd, 99, 0) for fd in files} == {"ENODEV"}


def race(path, end):
    """Prints the outcome of each write, until the file end exists."""
    def write():
        with open(path, "r+b", 0) as log, select.epoll() as poller:
            poller.register(log, select.EPOLLIN)
            log.write(b"x")

    while not os.path.exists(end):
        os.write(1, f"{outcome(write)}\n".encode())
        time.sleep(os.urandom(1)[0] / 10000)


globals()[sys.argv[1]](*sys.argv[2:])

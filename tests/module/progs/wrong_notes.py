#!/usr/bin/python3 -S
# SPDX-License-Identifier: GPL-2.0
"""wrong_notes.py - stands in for a replica of the group g whose results and digests are all wrong.

It follows the checks of node 1, and claims to be proven."""

import fcntl
import itertools
import os
import struct
import time

ATTACH, COMPARE, PROVEN = 0x4030bb03, 0xc460bb19, 2
device, note = os.open("/dev/raft", os.O_RDWR), [1] + [0] * 6
fcntl.ioctl(device, ATTACH, struct.pack("II32sQ", 48, 0, b"g", 0))
for wrong in itertools.count(1):
    call = bytearray(struct.pack("4I2Q7Q", 1120, 0, 0, 0, 0, 0, *note).ljust(1120, b"\0"))
    fcntl.ioctl(device, COMPARE, call)
    _, _, _, kind, base, index, _, check, _ = struct.unpack_from("II7Q", call, 96)
    note = [1, kind | PROVEN, base, index, wrong, check, 12345]
    time.sleep(0.5)

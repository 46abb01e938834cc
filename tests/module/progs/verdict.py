#!/usr/bin/python3 -S
# SPDX-License-Identifier: GPL-2.0
"""verdict.py GROUP drifted|outvoted - stands in for a replica with that verdict, until killed."""

import fcntl
import os
import struct
import sys
import time

ATTACH, COMPARE = 0x4030bb03, 0xc460bb19
VERDICT = {"drifted": 0x8000, "outvoted": 0x10000}[sys.argv[2]]
device = os.open("/dev/raft", os.O_RDWR)
fcntl.ioctl(device, ATTACH, struct.pack("II32sQ", 48, 0, sys.argv[1].encode(), 0))
note = [1] + [0] * 6
call = struct.pack("4I2Q7Q", 1120, 0, VERDICT, 0, 0, 0, *note)
fcntl.ioctl(device, COMPARE, bytearray(call.ljust(1120, b"\0")))
print("ready", file=sys.stderr, flush=True)
time.sleep(1e6)

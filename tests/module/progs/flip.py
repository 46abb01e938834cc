#!/usr/bin/python3 -S
# SPDX-License-Identifier: GPL-2.0
"""flip.py PID OLD NEW - replaces a text in the heap of a process, as faulty memory would."""

import sys

pid, old, new = sys.argv[1], *map(str.encode, sys.argv[2:])
found = 0
with open(f"/proc/{pid}/mem", "r+b", 0) as memory, open(f"/proc/{pid}/maps") as maps:
    for line in maps.readlines():
        if "[heap]" in line:
            start, end = (int(address, 16) for address in line.split()[0].split("-"))
            memory.seek(start)
            heap, at = memory.read(end - start), -1
            while (at := heap.find(old, at + 1)) >= 0:
                memory.seek(start + at)
                found += memory.write(new)
sys.exit(0 if found else f"the heap of process {pid} lacks {sys.argv[2]}")

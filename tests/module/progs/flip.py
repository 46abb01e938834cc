#!/usr/bin/python3 -S
# SPDX-License-Identifier: GPL-2.0
"""flip.py PID OLD NEW - overwrites each OLD in the memory of a process, as faulty memory would.

The texts may have Python's escapes."""

import sys

LARGEST = 128 << 20  # only a sanitizer has larger mappings

pid = sys.argv[1]
old, new = (text.encode().decode("unicode_escape").encode("latin-1") for text in sys.argv[2:])
found = 0
with open(f"/proc/{pid}/mem", "r+b", 0) as memory, open(f"/proc/{pid}/maps") as maps:
    for addresses, mode, *_ in map(str.split, maps.readlines()):
        start, end = (int(address, 16) for address in addresses.split("-"))
        if mode in ("rw-p", "rwxp") and end - start < LARGEST:
            memory.seek(start)
            data, at = memory.read(end - start), -1
            while (at := data.find(old, at + 1)) >= 0:
                memory.seek(start + at)
                found += memory.write(new)
sys.exit(0 if found else f"the memory of process {pid} lacks {sys.argv[2]}")

#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""key_in_memory.py FILE - how often the key that FILE has in base64 is in the memory of this
machine, which runs User-mode Linux.

To look for a key must not bring it into memory. So its bytes are never put together here: what is
looked for is a pattern that names each of them by a number, and what was read is overwritten."""

import os
import re
import sys

DIGITS = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/"
CHUNK = 1 << 20
KEY = 32
RESERVED = 1 << 32


def pattern(text: str) -> re.Pattern[bytes]:
    """The bytes that TEXT has in base64."""
    names, bits, n = [], 0, 0
    for digit in text.strip().rstrip("="):
        bits = (bits << 6 | DIGITS.index(digit)) & 0xfff
        n += 6
        if n >= 8:
            n -= 8
            names.append(f"\\x{bits >> n & 0xff:02x}")
    assert len(names) == KEY, "no key"
    return re.compile("".join(names).encode(), re.DOTALL)


def first() -> int:
    """Where memory begins that can be read: before it is a hole, and who reads that ends the
    machine.  The pages of the hole are reserved."""
    with open("/proc/kpageflags", "rb") as flags:
        pages = 0
        while int.from_bytes(flags.read(8), sys.byteorder) & RESERVED:
            pages += 1
    return pages * os.sysconf("SC_PAGE_SIZE")


def main() -> None:
    """See above."""
    with open(sys.argv[1], encoding="ascii") as file:
        wanted = pattern(file.read())
    buf = bytearray(CHUNK + KEY)
    found = 0
    with open("/dev/mem", "rb", buffering=0) as memory:
        memory.seek(first())
        while True:
            # A key may lie across the end of a part.
            buf[:KEY] = buf[CHUNK:]
            try:
                n = memory.readinto(memoryview(buf)[KEY:])
            except OSError:
                break
            if not n:
                break
            found += sum(1 for _ in wanted.finditer(buf, 0, KEY + n))
    buf[:] = bytes(len(buf))
    print(found)


main()

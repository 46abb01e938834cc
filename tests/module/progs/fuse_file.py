# SPDX-License-Identifier: GPL-2.0
"""fuse_file.py - serves a FUSE file system whose only file is 1 MiB in memory, and is named "log".

Like GlusterFS, it handles flock(2) itself. Stdin is the mounted /dev/fuse.
"""

import errno
import os
import struct

LOOKUP, FORGET, GETATTR, SETATTR, OPEN, READ, WRITE, STATFS = 1, 2, 3, 4, 14, 15, 16, 17
RELEASE, FSYNC, FLUSH, INIT, OPENDIR, RELEASEDIR, SETLK = 18, 20, 25, 26, 27, 29, 32
INTERRUPT, BATCH_FORGET = 36, 42
FLOCK_LOCKS = 1 << 10
ROOT, LOG = 1, 2
IN_HEADER = WRITE_IN = 40

content = bytearray(1 << 20)


def attributes(node):
    mode, size = (0o40700, 0) if node == ROOT else (0o100600, len(content))
    return struct.pack("=6Q10I", node, size, size // 512, 0, 0, 0, 0, 0, 0, mode, 1, 0, 0, 0, 0, 0)


def serve(opcode, node, body):
    """Return the reply, or an errno."""
    if opcode == INIT:
        return struct.pack("=4I2HI40x", 7, 31, 0, FLOCK_LOCKS, 0, 0, 1 << 16)
    if opcode == LOOKUP:
        return struct.pack("=Q32x", LOG) + attributes(LOG) if body == b"log\0" else errno.ENOENT
    if opcode in (GETATTR, SETATTR):
        return bytes(16) + attributes(node)
    if opcode in (OPEN, OPENDIR):
        return bytes(16)
    if opcode == STATFS:
        return bytes(80)
    if opcode == READ:
        offset, size = struct.unpack_from("=8xQI", body)
        return content[offset:offset + size]
    if opcode == WRITE:
        offset, size = struct.unpack_from("=8xQI", body)
        content[offset:offset + size] = body[WRITE_IN:]
        return struct.pack("=I4x", size)
    return b"" if opcode in (RELEASE, RELEASEDIR, FSYNC, FLUSH, SETLK) else errno.ENOSYS


def main():
    while True:
        request = os.read(0, 1 << 17)
        opcode, unique, node = struct.unpack_from("=4xIQQ", request)
        if opcode in (FORGET, BATCH_FORGET, INTERRUPT):
            continue
        reply = serve(opcode, node, request[IN_HEADER:])
        error, data = (-reply, b"") if isinstance(reply, int) else (0, reply)
        os.write(0, struct.pack("=IiQ", 16 + len(data), error, unique) + data)


try:
    main()
except OSError as e:
    if e.errno != errno.ENODEV:  # unmounted
        raise

#!/usr/bin/python3 -S
# SPDX-License-Identifier: GPL-2.0
"""hold_child.py PID - stops the next child of a process at its birth, and prints the child's pid.

It ends when that child is killed."""

import ctypes
import os
import sys

CONT, DETACH, GETEVENTMSG, SEIZE = 7, 17, 0x4201, 0x4206
TRACEFORK, EVENT_FORK, ALL = 2, 1, 0x40000000


def ptrace(request, pid, data):
    assert not ctypes.CDLL(None).ptrace(request, pid, None, data), request


parent, child = int(sys.argv[1]), ctypes.c_ulong()
ptrace(SEIZE, parent, ctypes.c_long(TRACEFORK))
while (status := os.waitpid(parent, ALL)[1]) >> 16 != EVENT_FORK:
    ptrace(CONT, parent, ctypes.c_long(os.WSTOPSIG(status)))
ptrace(GETEVENTMSG, parent, ctypes.byref(child))
ptrace(DETACH, parent, None)
print(child.value, flush=True)
while os.WIFSTOPPED(os.waitpid(child.value, ALL)[1]):
    pass

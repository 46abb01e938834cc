# SPDX-License-Identifier: GPL-2.0
"""run_locks.py - examples/locks.py on clocks that differ, for programs/locks.sh.

    run_locks.py replica NODE
    run_locks.py holder NODE FOLDER       competes for the lock "short"
    run_locks.py late NODE FOLDER         takes the lock "late" once, for as long as possible
    run_locks.py judge FOLDER

A holder writes down from when to when it may use each token, on the machine's true clock."""

import os
import random
import signal
import sys
import time
import types
from pathlib import Path

import locks
import raftko

# Each node's clock is days off.  The worst pair is a fast replica and a slow holder.
RATES = {1: 1.04, 2: 0.96, 3: 1.0}


def skew(node):
    def clock(_=None):
        return time.monotonic() * RATES[node] + node * 200000

    locks.time = types.SimpleNamespace(monotonic=clock, clock_gettime=clock, CLOCK_BOOTTIME=None)


class Holder(locks.Lock):
    def __init__(self, client, node, folder, name, seconds):
        super().__init__(client, name, seconds)
        self.rate, self.log = RATES[node], open(f"{folder}/grants.{node}", "a", buffering=1)

    def acquire(self):
        previous = self.token
        super().acquire()
        if self.is_held() and self.token != previous:
            now = time.monotonic()
            end = now + (self.until - locks.time.monotonic()) / self.rate
            print("grant", self.name, os.getpid(), self.token, now, end, file=self.log)

    def release(self):
        print("release", self.name, os.getpid(), self.token, time.monotonic(), 0, file=self.log)
        super().release()


def compete(node, folder):
    def pause(seconds):
        signal.sigtimedwait([signal.SIGWINCH], seconds)
        client.run(0)

    dice = random.Random(node)
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGWINCH])
    with raftko.BlockingNode(group="demo") as client:
        lock = Holder(client, node, folder, "short", 6)
        while True:
            lock.acquire()
            if not lock.is_held() or dice.random() < 0.5:
                pause(dice.uniform(1, 3))
                continue
            # Release the lock or let it expire, and leave it to the others for a while.
            if dice.random() < 0.3:
                lock.release()
            pause(16)


def take_late(node, folder):
    with raftko.BlockingNode(group="demo") as client:
        lock = Holder(client, node, folder, "late", locks.LONGEST)
        while lock.acquire() or not lock.is_held():
            client.run(1)


def judge(folder):
    lines = [line.split() for file in Path(folder).glob("grants.?") for line in file.open()]
    events = sorted((float(at), verb, name, holder, int(token), float(end))
                    for verb, name, holder, token, at, end in lines)
    held, handovers = {}, 0
    for at, verb, name, holder, token, end in events:
        last_holder, last_token, last_end = held.get(name, (holder, 0, 0))
        if verb == "release":
            if holder == last_holder:
                held[name] = holder, last_token, min(at, last_end)
            continue
        if holder != last_holder and at < last_end:
            sys.exit(f"two holders of {name} from {at:.2f} to {last_end:.2f}")
        if token <= last_token:
            sys.exit(f"the token of {name} goes back from {last_token} to {token} at {at:.2f}")
        held[name] = holder, token, end
        handovers += holder != last_holder
    print(sum(verb == "grant" for _, verb, *_ in events), "grants,", handovers, "to a new holder")


role, *args = sys.argv[1:]
if role == "judge":
    judge(*args)
else:
    skew(node := int(args[0]))
    {"replica": lambda _: locks.serve("demo"), "holder": compete, "late": take_late}[role](
        node, *args[1:])

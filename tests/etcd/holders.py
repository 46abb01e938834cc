# SPDX-License-Identifier: GPL-2.0
"""holders.py NODES SEED FILE - runs history.py, and holders of leases beside its clients.

Until SIGTERM, they get and renew leases at their own node, and see at another node whether each
lease lasts as long as they were told.  Exits with 1 if one does not.  Prints a summary."""

import contextlib
import random
import signal
import sys
import time

import history
from harness import Threads
from history import LOST, NODES, SEED, client_at, ending, listen

HOLDERS = 4     # at each node
TTL = 3
MARGIN = 0.2    # seconds for the check, whose answer must arrive within the confirmed time
kept, broken = [], []


def ask(node, path, **fields):
    status, answer = client_at(node).request(f"/v3/lease/{path}", fields)
    if status == 503:
        raise TimeoutError
    assert status == 200, answer
    return answer.get("result", answer)


def hold(node, dice):
    """A TTL counts from the request, because the answer can be under way for seconds."""
    asked = time.monotonic()
    answer = ask(node, "grant", TTL=TTL)
    lease, ttl = answer["ID"], int(answer["TTL"])
    while ttl > 0:
        until = asked + ttl
        if dice.random() < 0.3:
            time.sleep(max(0, until - MARGIN - time.monotonic()))
            other = dice.choice([x for x in NODES if x != node])
            if ask(other, "timetolive", ID=lease).get("TTL") == "-1":
                break
            kept.append(ttl)
            return
        time.sleep(dice.random() / 2)
        asked = time.monotonic()
        ttl = int(ask(node, "keepalive", ID=lease).get("TTL", 0))
    if (early := until - time.monotonic()) > 0:
        broken.append(f"lease {lease} of node {node} was gone {early:.2f} s before {until:.2f}")


def work(node, number):
    dice = random.Random(f"{SEED} {node} {number}")
    while not ending.wait(dice.random() / 2):
        with contextlib.suppress(*LOST):
            hold(node, dice)


def keep_listening(node, heard):
    """A node that is starting or stuck ends a watch with an error in place of a result."""
    while True:
        try:
            listen(node, heard)
        except KeyError as missing:
            assert missing.args == ("result",)
            time.sleep(0.2)


history.listen = keep_listening
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
with Threads() as pool:
    workers = [pool.submit(work, node, number) for node in NODES for number in range(HOLDERS)]
    history.main()
    for worker in workers:
        worker.result()
print(f"{len(kept)} leases lasted as confirmed, "
      f"{sum(ttl < TTL for ttl in kept)} of them with a shortened TTL")
if broken or not kept:
    sys.exit("\n".join(broken) or "no lease was checked")

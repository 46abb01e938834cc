#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""history.py - clients of raft-etcd at each node of the lab write down what they see, for
build/lincheck.  tests/module/suites/history.sh has the nemesis.

    history.py NODES SEED FILE [serializable]

They read, write and compare-and-set until SIGTERM.  Meanwhile a watch at each node hears all
writes.  Exits with 1 if the watches differ, miss a revision, or hear a write twice."""

import base64
import ctypes
import http.client
import itertools
import random
import signal
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from client import Client, Json, b64

NODES, SEED, FILE = range(1, int(sys.argv[1]) + 1), sys.argv[2], sys.argv[3]
SERIALIZABLE = sys.argv[4:] == ["serializable"]
CLIENTS = 2     # at each node
KEYS = 1 if SERIALIZABLE else 4
PATIENCE = 300
LOST = (OSError, http.client.HTTPException, ValueError)
LIBC = ctypes.CDLL(None, use_errno=True)
ending = threading.Event()
values = itertools.count(1)
acknowledged: dict[str, int] = {}   # the revision of each value


def enter(path: str) -> None:
    """This thread goes into a network namespace."""
    with open(path, "rb") as namespace:
        if LIBC.setns(namespace.fileno(), 0):
            raise OSError(ctypes.get_errno(), path)


def client_at(node: int) -> Client:
    """A client on the node itself, so that it reaches one that is cut off."""
    enter("/proc/1/ns/net")     # a namespace that was deleted must be able to end
    try:
        enter(f"/run/netns/n{node}")
    except OSError as error:
        raise ConnectionRefusedError from error
    return Client("127.0.0.1", 2379)


def ask(node: int, path: str, **fields: object) -> Json:
    """One request, never repeated."""
    status, answer = client_at(node).request(f"/v3/kv/{path}", fields)
    if status == 503:
        raise TimeoutError
    if status != 200:
        raise RuntimeError(f"node {node}, {path}: {answer}")
    return dict(answer)


def value_of(pair: Json) -> str:
    """The number in a value, without its filling."""
    return base64.b64decode(pair["value"]).decode().strip()


def stored(value: str) -> str:
    """Long, so that logs fill up and snapshots are taken."""
    return b64(value.ljust(500))


def perform(node: int, key: str, words: list[str]) -> str:
    """The result of an operation, as the history has it."""
    if words[0] == "read":
        found = ask(node, "range", key=key, serializable=SERIALIZABLE).get("kvs")
        return value_of(found[0]) if found else "nil"
    put = {"key": key, "value": stored(words[-1])}
    if words[0] == "write":
        answer = ask(node, "put", **put)
    else:
        compare = {"key": key, "target": "VALUE", "value": stored(words[1])}
        answer = ask(node, "txn", compare=[compare], success=[{"request_put": put}])
        if not answer.get("succeeded"):
            return "no"
    acknowledged[words[-1]] = int(answer["header"]["revision"])
    return "ok"


def work(node: int, number: int) -> None:
    """One client.  Each line is one write to the file, so those of all clients do not mix."""
    dice = random.Random(f"{SEED} {node} {number}")
    seen = ["0"] * KEYS
    with open(FILE, "ab", buffering=0) as history:
        while not ending.wait(dice.random() / 10):
            key, new = dice.randrange(KEYS), str(next(values))
            words = dice.choice([["read"], ["read"], ["write", new], ["cas", seen[key], new]])
            call = time.monotonic_ns()
            try:
                result = perform(node, b64(str(key)), words)
                end = str(time.monotonic_ns())
            except ConnectionRefusedError:
                continue
            except LOST:
                result, end = "fail" if words[0] == "read" else "", "-"
            if result == "ok" or result.isdigit():
                seen[key] = new if result == "ok" else result
            history.write(f"{node}{number:02} {call} {end} {key}/{' '.join(words)} {result}\n".encode())


def listen(node: int, heard: list[tuple[int, str]]) -> None:
    """Revisions and values.  After a break the watch goes on where it was."""
    while True:
        try:
            start = heard[-1][0] + 1 if heard else 1
            watch = client_at(node).watch(PATIENCE, key=b64("\0"), range_end=b64("\0"), start_revision=start)
            try:
                while message := watch.next():
                    heard += [(int(e["kv"]["mod_revision"]), value_of(e["kv"])) for e in message["result"].get("events", [])]
            finally:
                watch.close()
        except LOST:
            time.sleep(0.2)


def judge_watches(watches: list[list[tuple[int, str]]]) -> None:
    """All have heard the same, up to the last write that was acknowledged."""
    last, end = max(acknowledged.values()), time.monotonic() + PATIENCE
    while not all(heard and heard[-1][0] >= last for heard in watches):
        if time.monotonic() > end:
            sys.exit(f"not all watches have come to revision {last}: {[heard[-1:] for heard in watches]}")
        time.sleep(0.2)
    first = watches[0][:last - 1]
    revisions = {value: revision for revision, value in first}
    for wrong, text in (([revision for revision, _ in first] != list(range(2, last + 1)), "a watch has a gap"),
                        (any(heard[:last - 1] != first for heard in watches), "the watches differ"),
                        (len(revisions) != len(first), "a write happened twice"),
                        (not acknowledged.items() <= revisions.items(), "a write is not at the revision of its answer")):
        if wrong:
            sys.exit(text)


def main() -> None:
    """See above."""
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
    with open(FILE, "w", encoding="utf-8") as history:
        history.write("model register\n")
    watches: list[list[tuple[int, str]]] = [[] for _ in NODES]
    for node, heard in zip(NODES, watches):
        threading.Thread(target=listen, args=(node, heard), daemon=True).start()
    with ThreadPoolExecutor(len(NODES) * CLIENTS) as pool:
        workers = [pool.submit(work, node, number) for node in NODES for number in range(CLIENTS)]
        signal.sigwait([signal.SIGTERM])
        ending.set()
        for worker in workers:
            worker.result()
    judge_watches(watches)


if __name__ == "__main__":
    main()

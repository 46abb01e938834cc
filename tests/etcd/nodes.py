#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""nodes.py - raft-etcd on three nodes of the module: one store, leases, a write that comes too
late, snapshots.

    nodes.py TOOLS LEADER    in the lab's network, beside a group "demo"; clients/etcd.sh calls this

Exits with 1 and says what is wrong.  It cuts links of the lab's network, never others.  How long
something takes is no part of it."""

import json
import signal
import subprocess
import sys
import time
from collections.abc import Callable

from client import Client, b64
from grpc_client import GrpcClient
from harness import eventually, expect, failures, ok

TOOLS, LEADER = sys.argv[1], int(sys.argv[2])
PATIENCE = 600
LEASE = 4711


def until(condition: Callable[[], bool], what: str) -> None:
    ok(eventually(condition, PATIENCE, 0.2), what)


class Node(Client):
    """A node and its daemon."""

    def __init__(self, number: int) -> None:
        super().__init__(f"10.77.0.{number}", 2379)
        self.number = number
        self.inside = ["nsenter", f"--net=/run/netns/n{number}"]

    def start(self) -> None:
        """Starts the daemon for the whole network."""
        self.daemon = subprocess.Popen([*self.inside, f"{TOOLS}/raft-etcd", "--listen", f"10.77.0.{self.number}:2379",
                                        "--name", f"n{self.number}"])
        until(self.serves, f"node {self.number} serves")

    def serves(self) -> bool:
        """Whether somebody answers.  A daemon that has ended ends the test."""
        expect(self.daemon.poll(), None, f"the exit code of raft-etcd at node {self.number}")
        try:
            return self.request("/health", method="GET")[0] == 200
        except OSError:
            return False

    def stop(self) -> None:
        """Ends the daemon."""
        self.daemon.terminate()
        self.daemon.wait()

    def hash(self) -> int:
        """Of all that it has."""
        client = GrpcClient(*self.address)
        status, answer = client.request("hashkv", timeout=PATIENCE)
        client.close()
        expect(status, 200, f"the status of a hash, {answer}")
        return int(answer["hash"])

    def link(self, state: str) -> None:
        """The cable of the node."""
        subprocess.run(["ip", "-n", "labbr", "link", "set", f"v{self.number}", state], check=True)

    def curl(self, path: str, seconds: int, **fields: str) -> str:
        """What a client on the node itself hears, before it gives up."""
        body = json.dumps({name: b64(value) for name, value in fields.items()})
        return subprocess.run([*self.inside, "curl", "-sm", str(seconds), "-d", body, f"http://10.77.0.{self.number}:2379/v3/{path}"],
                              capture_output=True, text=True, check=False).stdout

    def raftctl(self, *words: str) -> str:
        """What raftctl says at the node."""
        return subprocess.run([*self.inside, f"{TOOLS}/raftctl", *words], check=True, capture_output=True, text=True).stdout


NODES = [Node(number) for number in (1, 2, 3)]
FIRST = NODES[LEADER - 1]
OTHERS = [node for node in NODES if node is not FIRST]


def one_store() -> None:
    """What is written at a node is read at all."""
    watch = NODES[2].watch(PATIENCE, key=b64("a"))
    expect(watch.next()["result"].get("created"), True, "the first message of a watch")
    for writer in NODES:
        writer.put("a", str(writer.number))
        for reader in NODES:
            expect(reader.get("a"), str(writer.number), f"node {reader.number} after a write at node {writer.number}")
    expect([e["kv"]["value"] for e in watch.events(3)], [b64(c) for c in "123"], "what a watch hears")
    until(lambda: {m.get("name") for m in FIRST.call("cluster/member/list")["members"]} == {"n1", "n2", "n3"},
          "all members have names")


def leases() -> None:
    """The leader's daemon stands still, and the module leads on: others end a lease that is over."""
    one, two = OTHERS
    one.call("lease/grant", TTL=2, ID=LEASE)
    one.call("lease/grant", TTL=3600, ID=LEASE + 1)
    one.put("kept", "1", lease=LEASE + 1)
    FIRST.daemon.send_signal(signal.SIGSTOP)
    watch = two.watch(PATIENCE, key=b64("lost"))
    watch.next()
    status, answer = one.request("/v3/kv/put", {"key": b64("lost"), "value": b64("1"), "lease": LEASE})
    if status == 200:  # else it was over before
        expect([e.get("type", "PUT") for e in watch.events(2)], ["PUT", "DELETE"], "what a watch hears of a lease")
    else:
        expect(answer["error"], "etcdserver: requested lease not found", "a write with a lease that is over")
    FIRST.daemon.send_signal(signal.SIGCONT)
    until(lambda: "TTL" not in two.call("lease/keepalive", ID=LEASE)["result"], "the lease is over")
    expect(two.call("lease/keepalive", ID=LEASE + 1)["result"]["TTL"], "3600", "the renewal of the other one")
    expect([two.get("kept"), one.get("lost")], ["1", None], "their keys")


def cut_off() -> tuple[Node, Node]:
    """The leader, which stays that, and another node without its link."""
    for node in NODES:
        node.raftctl("set", "-g", "demo", "ElectionTimeout=300s", "Heartbeat=100ms")
    FIRST.put("late", "first")
    leader = NODES[int(FIRST.raftctl("show", "demo", "leader")) - 1]
    cut = next(node for node in NODES if node is not leader)
    time.sleep(1)  # for the daemon to see the setting
    cut.link("down")
    return leader, cut


def late_write() -> None:
    """A node is cut off, and its kernel keeps a write whose client gives up.  Others write.  When the
    node is back, under the same leader, the old value does not come over the newer one."""
    leader, cut = cut_off()
    answer = cut.curl("kv/put", 60, key="late", value="old")
    expect("request timed out" in answer, True, f"the answer of a node that is cut off, {answer}")
    # A daemon that starts now does not know how much time has passed.
    leader.stop()
    leader.start()
    leader.put("late", "newer")
    cut.link("up")
    cut.put("back", "1")  # comes after what the node had kept
    expect(leader.get("late"), "newer", "the value that was written last")


def late_at_rest() -> None:
    """The same if the client gives up soon, and nobody writes after the newer value.  Meanwhile the
    node that is cut off names no leader of an election, for that may have resigned."""
    FIRST.call("election/campaign", name=b64("e"), value=b64("resigned"), lease=LEASE + 1)
    leader, cut = cut_off()
    cut.curl("kv/put", 2, key="late", value="old")
    leader.put("late", "newer")
    written = int(leader.raftctl("show", "demo", "applied"))
    expect(b64("resigned") in cut.curl("election/observe", 10, name="e"), False, "an observer hears an old leader")
    until(lambda: int(leader.raftctl("show", "demo", "applied")) > written, "an empty command follows the last write")
    cut.link("up")
    cut.put("back", "2")
    expect(leader.get("late"), "newer", "the value that was written last")


def snapshots() -> None:
    """More is written than the log holds, and the daemons start again."""
    before = int(FIRST.raftctl("show", "demo", "applied")) + 20
    for turn in range(40):
        OTHERS[turn % 2].put(f"fill{turn % 3}", chr(65 + turn % 26) * 40000)
    for node in NODES:
        until(lambda node=node: int(node.raftctl("show", "demo", "snapshot")) > before, f"node {node.number} has a snapshot")
        node.stop()
    for node in NODES:
        node.start()
    FIRST.put("after", "1")
    everything = [node.call("kv/range", key=b64("\0"), range_end=b64("\0"))["kvs"] for node in NODES]
    expect(len(everything[0]), 5, "the number of keys")
    expect([everything[1], everything[2]], [everything[0]] * 2, "the keys of the other nodes")
    until(lambda: len({node.hash() for node in NODES}) == 1, "all nodes have the same hash, by gRPC")


def main() -> None:
    """See above."""
    for node in NODES:
        node.start()
    for part in (one_store, snapshots, leases, late_write, late_at_rest):
        print(part.__name__, file=sys.stderr, flush=True)
        part()
    for node in NODES:
        node.stop()


if __name__ == "__main__":
    main()
    sys.exit(bool(failures))

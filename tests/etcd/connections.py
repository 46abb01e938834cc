#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""connections.py - how raft-etcd treats connections: requests in pieces and in a row, clients that leave,
and what it refuses.

    connections.py RAFT_ETCD_SOLO

TAP on stdout."""

import socket
import subprocess
import sys
import tempfile
import threading
import time

import grpc

from client import Client, b64
from grpc_client import GrpcClient
from harness import eventually, free_port, ok, ours

PORT = free_port()
PUT = '{"key":"YQ==","value":"MQ=="}'


def head(body: str, *headers: str, path: str = "/v3/kv/put") -> str:
    """A request as curl sends it."""
    lines = [f"POST {path} HTTP/1.1", *headers, f"Content-Length: {len(body)}"]
    return "\r\n".join(lines) + "\r\n\r\n" + body


def say(*parts: str, count: int = 1, end: str = "}}") -> str:
    """What comes back on one connection, until `end` has come `count` times or the connection ends."""
    with socket.create_connection(("127.0.0.1", PORT), timeout=20) as s:
        for part in parts:
            s.sendall(part.encode("latin-1"))
            time.sleep(0.05)
        data = b""
        while data.count(end.encode()) < count:
            more = s.recv(65536)
            if not more:
                break
            data += more
        return data.decode("latin-1")


def requests(client: Client) -> None:
    """What is understood."""
    whole = head(PUT, "Host: localhost:2379")
    ok(" 200 " in say(whole[:30], whole[30:100], whole[100:]), "a request in pieces")
    ok(say(whole * 3, count=3).count(" 200 ") == 3, "three requests in one piece, each with its answer")
    text = say(head("", "Expect: 100-continue").replace("Length: 0", f"Length: {len(PUT)}"), PUT)
    ok(text.startswith("HTTP/1.1 100") and " 200 " in text, "a client that waits for 100 Continue")
    ok("Connection: close" in say(head(PUT, "Connection: close"), count=9), "a connection ends when it is asked to")
    ok(client.request("/v3alpha/kv/range", {"key": "YQ=="})[1]["count"] == "1", "paths of older clients")


def refusals(client: Client) -> None:
    """What is not, and why."""
    for what, text, why in (
            ("a web page", head(PUT, "Origin: http://example.com"), "no web page"),
            ("another host", head(PUT, "Host: example.com"), "--advertise"),
            ("another version", "PUT / HTTP/3.0\r\n\r\n", "version"),
            ("no HTTP", "hello\r\n\r\n", "malformed HTTP"),
            ("two lengths", head(PUT, "Content-Length: 3"), "malformed HTTP"),
            ("a head without end", "GET / HTTP/1.1\r\n" + "a: b\r\n" * 20000, "too long"),
            ("too much", head("", ).replace("Length: 0", "Length: 4000000"), "request is too large")):
        answer = say(text, count=9)
        ok(" 40" in answer[:14] or " 431" in answer[:14], f"refused: {what}")
        ok(why in answer, f"... and it says: {why}")
    status, answer = client.request("/v3/kv/put", '{"key": "a"}')
    ok((status, answer["error"]) == (400, "key: base64 with padding is expected"), "a mistake is named")
    status, answer = client.request("/v3/kv/put", {"key": b64("large"), "value": b64("x" * 1600000)})
    ok((status, answer["code"]) == (400, 3), "a value that is too large for the log")
    ok(client.put("large", "x" * 1040000)["header"]["revision"] != "", "one that just fits")
    key = {"key": b64("both")}
    status, answer = client.request("/v3/kv/txn", {"success": [{"request_range": key, "request_put": key}]})
    ok(status == 400 and "more than one request" in answer["error"], "an operation that reads and writes")
    ok(client.request("/v3/cluster/member/add")[0] == 501, "what raftctl does")


def streams(client: Client) -> None:
    """Many watches, slow and lost ones."""
    watches = [client.watch(key=b64("w"), range_end=b64("x")) for _ in range(50)]
    for watch in watches:
        watch.next()
    for number in range(40):
        client.put(f"w{number:02}", "x" * 30000)
    ok(all(len(watch.events(40)) == 40 for watch in watches[:5]), "watches hear all, though they read late")
    for watch in watches:
        watch.close()
    with socket.create_connection(("127.0.0.1", PORT)) as s:
        s.sendall(head(PUT).encode())
    threads = [threading.Thread(target=lambda: [client.put("t", "1") for _ in range(20)]) for _ in range(10)]
    before = int(client.put("t", "0")["header"]["revision"])
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    ok(int(client.put("t", "2")["header"]["revision"]) == before + 201, "200 writes of ten clients are 200 revisions")


PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
SETTINGS = "\0\0\0\4\0\0\0\0\0"
PING = "\0\0\x08\6\0\0\0\0\0pingpong"
# Stream 1 is cancelled.
RESET = "\0\0\4\3\0\0\0\0\1\0\0\0\x08"
# Stream 3 is POST / by http, without a content type: index 3, 6, 4 and 1 of HPACK's table.
NO_TYPE = "\0\0\6\1\5\0\0\0\3\x83\x86\x84\1\1a"


def grpc_calls(client: GrpcClient) -> None:
    """Many calls and large ones on one connection."""
    put = client.method("KV/Put")
    before = int(client.put("many", "0")["header"]["revision"])
    calls = [put.future(client.message("KV/Put", {"key": b64(f"many{number}")})) for number in range(100)]
    revisions = {call.result().header.revision for call in calls}
    ok(revisions == set(range(before + 1, before + 101)), "gRPC: 100 writes at once are 100 revisions")
    for number in range(10):
        client.put(f"big{number:02}", "x" * 300000)
    answer = client.call("kv/range", key=b64("big"), range_end=b64("bih"))
    ok([len(kv["value"]) for kv in answer["kvs"]] == [400000] * 10, "gRPC: an answer of 3 MB")
    answer = client.request("kv/put", {"key": b64("a"), "value": b64("x" * 2097152)})
    ok(answer[1]["code"] == 8 and "larger than max" in answer[1]["error"], "gRPC: a message that is too large")
    answer = client.request("kv/put", {"key": b64("large"), "value": b64("x" * 1600000)})
    ok(answer[1]["code"] == 3, "gRPC: a value that is too large for the log")
    answer = client.request("kv/range", {"key": b64("big"), "range_end": b64("bih")}, timeout=0.0001)
    # Client and server both watch the deadline, and either may be the first to say so.
    ok(answer[1]["code"] == 4 or answer[1]["error"] == "etcdserver: request timed out", "gRPC: a client that has no time")


def grpc_watches(client: GrpcClient) -> None:
    """Watches that are slow, large, lost, or in pieces."""
    slow = client.watch(key=b64("big"), range_end=b64("bih"), prev_kv=True)
    pieces = client.watch(key=b64("big"), range_end=b64("bih"), prev_kv=True, fragment=True)
    streams = [client.watch(key=b64("big07")) for _ in range(50)]
    for watch in [slow, pieces, *streams]:
        watch.next()
    client.delete("big", range_end=b64("bih"))
    for number in range(10):
        client.put(f"big{number:02}", "y" * 300000)
    parts = [pieces.next()["result"] for _ in range(3)]
    ok([part.get("fragment", False) for part in parts] == [True] * 2 + [False], "gRPC: a large revision in pieces")
    ok(sum(len(part["events"]) for part in parts) >= 10, "... has all of its events")
    ok(len(slow.next()["result"]["events"]) >= 10, "gRPC: it comes as a whole to others")
    ok(all(len(watch.events(2)) == 2 for watch in streams), "gRPC: watches hear all, though they read late")
    for watch in streams[:25]:
        watch.close()
    ended = client.watch(0.5, key=b64("none"))
    try:
        while ended.next():
            pass
    except grpc.RpcError as error:
        ok(error.code() == grpc.StatusCode.DEADLINE_EXCEEDED, "gRPC: a watch whose time is up")
    # The log in memory takes a snapshot every few records.
    client.call("kv/compaction", revision=client.delete("big", range_end=b64("bih"))["header"]["revision"])


def grpc_refusals() -> None:
    """What is not gRPC, though it begins so."""
    ok(say(PREFACE[:10], PREFACE[10:], SETTINGS + "\0\0\4\6\0\0\0\0\0ping", count=9) != "",
       "HTTP/2: a connection ends after a ping of the wrong size")
    ok(say(PREFACE + "hello, this is no frame" * 10, count=9) != "", "HTTP/2: ... and after what is no frame")
    ok("415" in say(PREFACE + SETTINGS + NO_TYPE, end="415"), "HTTP/2: a request without the type of gRPC is refused")


def grpc_resets() -> None:
    """A call that ends early takes no other call with it."""
    for what, parts in (("", [RESET]), (", in pieces", [RESET[:4], RESET[4:10], RESET[10:]])):
        ok("415" in say(PREFACE + SETTINGS, *parts, NO_TYPE, end="415"),
           f"HTTP/2: a connection outlives the reset of a stream that never began{what}")
    ok("pingpong" in say(PREFACE + SETTINGS + NO_TYPE + RESET * 3000, PING, end="pingpong"),
       "HTTP/2: a connection outlives 3000 resets at once")


def nested(client: Client) -> None:
    """Transactions in transactions, around the depth at which they are refused."""
    def field(number: int, data: bytes) -> bytes:
        size = [len(data)] if len(data) < 128 else [len(data) & 127 | 128, len(data) >> 7]
        return bytes([number << 3 | 2, *size]) + data

    codes = set()
    with grpc.insecure_channel(f"127.0.0.1:{PORT}", options=[("grpc.enable_http_proxy", 0)]) as channel:
        txn = field(2, field(2, field(1, b"deep")))
        for _ in range(110):
            txn = field(2, field(4, txn))
            try:
                channel.unary_unary("/etcdserverpb.KV/Txn")(txn, timeout=60)
                codes.add("OK")
            except grpc.RpcError as error:
                codes.add(error.code().name)
    ok("OK" in codes and "UNAVAILABLE" not in codes and client.get("deep") is not None,
       "a transaction of any depth has an answer")


def never_early(client: Client) -> None:
    """The renewal wakes a daemon that has slept for a while.  A slow machine can only hide the fault."""
    client.call("lease/grant", ID=77, TTL=2)
    client.put("leased", "1", lease=77)
    time.sleep(0.18)
    sent = time.monotonic()
    renewed = "TTL" in client.call("lease/keepalive", ID=77)["result"]
    while client.get("leased"):
        time.sleep(0.005)
    ok(not renewed or time.monotonic() - sent >= 2, "a lease has its whole time after a renewal")


def main() -> None:
    """See above."""
    with tempfile.TemporaryFile("w+") as log, subprocess.Popen(ours(sys.argv[1], PORT, ""), stderr=log) as server:
        client = Client("127.0.0.1", PORT)
        eventually(lambda: client.request("/health", method="GET"), pause=0.01)
        try:
            ok("clientURLs" in client.call("cluster/member/list")["members"][0], "the first client learns the daemon's URL")
            requests(client)
            by_grpc = GrpcClient("127.0.0.1", PORT)
            grpc_calls(by_grpc)
            grpc_watches(by_grpc)
            by_grpc.close()
            grpc_refusals()
            grpc_resets()
            refusals(client)
            streams(client)
            nested(client)
            never_early(client)
            ok(client.put("last", "1")["header"]["revision"] != "", "all others are served")
        finally:
            alive = server.poll() is None
            server.terminate()
            server.wait()
            log.seek(0)
            if not alive:
                print("".join(f"# {line}" for line in log.readlines()[:60]))
            ok(alive, "the server is still there")


if __name__ == "__main__":
    main()

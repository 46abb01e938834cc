#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""overload.py RAFT_ETCD_SOLO - many connections, and clients that do not read.  TAP on stdout."""

import os
import resource
import socket
import struct
import sys

from grpc_client import GrpcClient
from harness import SETTINGS, WINDOW_UPDATE, Http2, Server, frame
from harness import expect, expect_in, finish, wait_for

MIB = 1 << 20
VALUE = 1000000
RANGE_A = b"\x0a\x01a"
FILES = resource.getrlimit(resource.RLIMIT_NOFILE)[1]


def with_files(soft, hard):
    return Server(sys.argv[1], preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_NOFILE,
                                                                     (soft, hard)))


def connect(server, count):
    return [socket.create_connection(server.address, timeout=120) for _ in range(count)]


def close(connections):
    for connection in connections:
        # A reset leaves no port in TIME_WAIT.
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        connection.close()


def many_connections(server):
    body = '{"create_request":{"key":"YQ=="}}'
    connections = connect(server, 10000)
    for connection in connections:
        connection.sendall(
            f"POST /v3/watch HTTP/1.1\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
    assert all(b"created" in connection.recv(4096) for connection in connections)
    server.put("a", "1")
    expect(sum(b"events" in connection.recv(4096) for connection in connections), 10000,
           "10,000 connections each get an event, although the soft limit was 1,024 files")
    close(connections)


def connection_limit(server):
    established = Http2(server.address)
    established.sync()
    connections = connect(server, 400)
    wait_for(lambda: server.metrics()["raft_etcd_connections_refused_total"] > 200)
    for name, client in (("JSON", server), ("gRPC", GrpcClient(*server.address))):
        status, response = client.request("/v3/kv/range", {"key": "YQ=="})
        expect_in("503 too many connections", f"{status} {response.get('error')}",
                  f"above the limit, {name} gets the reason")
    expect([server.page(path)[0] for path in ("/livez", "/readyz")], [200, 503],
           "the daemon is live, but not ready")
    for number in range(10, 30):
        established.sendall(established.call("KV/Put", RANGE_A + b"\x12\x02%d" % number))
        established.response()
    expect([line for line in server.log().splitlines() if "open files" in line], [],
           "snapshots still have their files")
    close(connections)
    wait_for(lambda: server.page("/readyz")[0] == 200)
    expect(server.get("a"), "29", "new clients are served when others have left")


def buffered(server):
    return server.metrics()["raft_etcd_buffered_bytes"]


def flood(server, method, message, count):
    connection = Http2(server.address)
    connection.sendall(b"".join(connection.call(method, message) for _ in range(count)))
    return connection


def unread_responses(server):
    server.put("a", "x" * VALUE)
    for name, request in (("linearizable", RANGE_A), ("serializable", RANGE_A + b"\x38\x01")):
        with flood(server, "KV/Range", request, 40) as connection:
            wait_for(lambda: buffered(server) > 15 * MIB)
            server.get("other")
            expect(
                buffered(server) < 18 * MIB, True,
                f"40 MB of unread {name} ranges hold about 16 MiB")
            connection.sendall(frame(SETTINGS, 0, 0, struct.pack(">HI", 4, 1 << 30)))
            connection.sendall(frame(WINDOW_UPDATE, 0, 0, struct.pack(">I", 1 << 30)))
            expect(
                sum(len(connection.response()) for _ in range(40)) // VALUE, 40,
                "all arrive once the client reads")
    read_and_write = b"\x12\x05\x0a\x03" + RANGE_A + b"\x12\x05\x12\x03\x0a\x01b"
    with flood(server, "KV/Txn", read_and_write, 100):
        server.expect_log("does not read the responses",
                          "unread responses to writes end the connection")
    connections = [flood(server, "KV/Range", RANGE_A, 20) for _ in range(20)]
    server.expect_log("exceed 256 MiB", "stalled clients are disconnected at the total limit")
    expect(len(server.get("a")), VALUE, "other clients are served")
    close(connections)
    expect(wait_for(lambda: buffered(server) == 0), True, "all buffers are released")


# The default quarantine would keep 256 MiB of freed responses.
os.environ["ASAN_OPTIONS"] = "quarantine_size_mb=4"
resource.setrlimit(resource.RLIMIT_NOFILE, (FILES, FILES))
if FILES < 10200:
    print(f"ok - 10,000 connections # SKIP missing a hard limit of 10,200 files; it is {FILES}")
else:
    with with_files(1024, FILES) as daemon:
        many_connections(daemon)
with with_files(300, 300) as daemon:
    connection_limit(daemon)
with Server(sys.argv[1]) as daemon:
    unread_responses(daemon)
finish()

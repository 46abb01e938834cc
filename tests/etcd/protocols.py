#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""protocols.py RAFT_ETCD_SOLO [ETCD] - the HTTP/1.1 and HTTP/2 that etcd accepts.  With ETCD, that
server must pass the same checks.  TAP on stdout."""

import base64
import socket
import sys
import time

from client import Client, b64
from grpc_client import messages
from harness import DATA, END_STREAM, GOAWAY, PING, WINDOW_UPDATE, Http2, Server, expect, expect_in
from harness import finish, frame, grpc_message, running, theirs

PUT = '{"key":"YQ==","value":"MQ=="}'
HEAD = "POST /v3/kv/put HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n"
CHUNKED = f"{HEAD}Transfer-Encoding: chunked\r\n\r\n"
CHUNKS = f"5;x=y\r\n{PUT[:5]}\r\n{len(PUT) - 5:x}\r\n{PUT[5:]}\r\n0\r\n"
RANGE_A = b"\x0a\x01a"
MESSAGES = messages()


def put(headers=""):
    return f"{HEAD}{headers}Content-Length: {len(PUT)}\r\n\r\n{PUT}"


def exchange(client, *pieces, until=None):
    with socket.create_connection(client.address, timeout=60) as connection:
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        for piece in pieces:
            connection.sendall(piece.encode())
            time.sleep(0.001)
        text = ""
        while not (until and until in text) and (more := connection.recv(65536)):
            text += more.decode()
        return text


def http1(client, server):
    for name, *pieces in (("a chunked body", CHUNKED + CHUNKS + "\r\n"),
                          ("a chunked body, byte by byte",
                           *(CHUNKED + CHUNKS + "\r\n")), ("trailers",
                                                           CHUNKED + CHUNKS + "Origin: x\r\n\r\n"),
                          ("a query", put().replace("/put", "/put?x=1")),
                          ("a whole URL as the target",
                           put().replace("/v3", "http://localhost/v3")), ("lines that end in LF",
                                                                          put().replace("\r", "")),
                          ("an offer to upgrade", put("Connection: Upgrade\r\nUpgrade: h2c\r\n")),
                          ("HAProxy's default check", "OPTIONS / HTTP/1.0\r\n\r\n"),
                          ("a probe by any host name",
                           "GET /health?serializable=true HTTP/1.0\r\nHost: etcd.example\r\n\r\n")):
        expect(exchange(client, *pieces)[9:12], "200", f"{server} accepts {name}")
    expect(
        exchange(client,
                 put().replace("close", "keep-alive") + "\r\n" + put()).count("200 OK"), 2,
        f"{server} accepts an empty line between requests")
    expect(
        exchange(client, "HEAD /health HTTP/1.0\r\n\r\n").split("\r\n\r\n")[1], "",
        f"{server} sends no body for HEAD")
    body = '{"create_request":{"key":"YQ=="}}'
    text = exchange(client, f"POST /v3/watch HTTP/1.0\r\nContent-Length: {len(body)}\r\n\r\n{body}",
                    until="created")
    expect_in('\r\n\r\n{"result"', text, f"{server} sends no chunks to an HTTP/1.0 client")


def gateway(client, server):
    for text, value in ((base64.encodebytes(b"x" * 100).decode(), "x" * 100), ("YR==", "a"),
                        ("YWL\r\n=", "ab"), ("", "")):
        client.call("kv/put", key=b64("b"), value=text)
        expect(client.get("b"), value, f"{server} decodes the base64 {text[-8:]!r}")
    bad = ["YQ", "YQ=", "Y===", "====", "YQ==YQ==", "YQ\0==", "Y Q==", "-_-_", "\xe9\xe9"]
    expect([
        text for text in bad if client.request("/v3/kv/put", {
            "key": "Yg==",
            "value": text
        })[0] != 400
    ], [], f"{server} refuses invalid base64")
    for lease in (-2**63, 2**63 - 1):
        expect(
            client.call("lease/grant", ID=lease, TTL=900)["ID"], str(lease),
            f"{server} prints {lease}")
    text = client.request("/v3/lease/keepalive", f'{{"ID":{lease}}}\n' * 2)[1]
    expect(text.count('"TTL":"900"'), 2, f"{server} answers two keep-alives in one body")
    status, response = client.request("/v3/kv/put", {"key": "Yg==", "value": b64("x" * 1600000)})
    expect((status, response["error"]), (400, "etcdserver: request is too large"),
           f"{server} refuses 1.6 MB")


def http2(client, server):
    with Http2(client.address) as connection:
        connection.sendall(
            connection.headers(
                {
                    ":method": "CONNECT",
                    ":authority": "a",
                    "content-type": "application/grpc"
                }, END_STREAM))
        expect((connection.response(), client.get("a")), (b"", "1"),
               f"{server} survives a request without a path")
    with Http2(client.address) as connection:
        connection.sendall(
            connection.call("KV/Range", RANGE_A,
                            {":authority": "#initially=[http://127.0.0.1:2379]"}))
        expect_in(RANGE_A, connection.response(), f"{server} ignores an invalid :authority")
        connection.sendall(frame(GOAWAY, 0, 0, b"\0\0\0\1" + bytes(4)))
        expect(connection.sync(), True, f"{server} ignores the invalid GOAWAY of Go's gRPC")

        def put_within(timeout):
            # Timeouts are checked every 100 ms, so after this pause a check is due.
            time.sleep(0.11)
            connection.sendall(connection.call("KV/Put", b"\x0a\x01t", {"grpc-timeout": timeout}))
            return bool(connection.response())

        # On a busy machine the first deadline may really pass.
        for timeout in ("99999999n", "99999999u", "99999999H"):
            expect(any(put_within(timeout) and put_within(timeout) for _ in range(20)), True,
                   f"{server} honours grpc-timeout {timeout}")


def open_stream(client, method, kind, *requests):
    """Sends the requests together, so that the responses are ready together."""
    connection = Http2(client.address)
    connection.sendall(connection.begin(method) + b"".join(
        frame(DATA, 0, connection.stream, grpc_message(MESSAGES[kind](**r).SerializeToString()))
        for r in requests))
    return connection


def is_one_message(payload):
    return len(payload) == 5 + int.from_bytes(payload[1:5], "big")


def frames(client, server):
    """Erlang's client decodes only one message of each frame."""
    revision = int(client.call("kv/put", key=b64("framed"))["header"]["revision"])
    renewal = {"ID": int(client.call("lease/grant", TTL=600)["ID"])}
    watch = {"create_request": {"key": b"framed", "start_revision": revision}}
    for name, *stream in (
            ("a watch's confirmation and its past event", "Watch/Watch", "WatchRequest", watch),
            ("two renewals", "Lease/LeaseKeepAlive", "LeaseKeepAliveRequest", renewal, renewal)):
        with open_stream(client, *stream) as connection:
            expect(all(is_one_message(connection.next(DATA)) for _ in range(2)), True,
                   f"{server} sends {name} in two frames")


def put_together(client, keys):
    with Http2(client.address) as connection:
        connection.sendall(frame(WINDOW_UPDATE, 0, 0, (1 << 20).to_bytes(4, "big")) + b"".join(
            connection.call("KV/Put", MESSAGES["PutRequest"](key=key).SerializeToString())
            for key in keys))
        for _ in keys:
            connection.response()


def event_counts(next_events, total):
    """The number of events in each response, until there are so many."""
    counts = []
    while sum(counts) < total:
        counts.append(len(next_events()))
    return counts


def live_watches(client, server):
    """Many clients read only the first event of a response."""
    def json_events():
        return watch.next()["result"]["events"]

    def grpc_events():
        return MESSAGES["WatchResponse"].FromString(connection.next(DATA)[5:]).events

    watch = client.watch(key=b64("live"))
    first = int(watch.next()["result"]["header"]["revision"]) + 1
    with open_stream(client, "Watch/Watch", "WatchRequest",
                     {"create_request": {"key": b"live"}}) as connection:
        grpc_events()
        for name, keys in (("60 puts", [b"live"] * 60),
                           ("3 puts among 600 others", ([b"live"] + [b"other"] * 200) * 3)):
            put_together(client, keys)
            count = keys.count(b"live")
            for protocol, events in ("JSON", json_events), ("gRPC", grpc_events):
                expect(event_counts(events, count), [1] * count,
                       f"{server} sends a live {protocol} watch a response for each of {name}")
    watch.close()
    watch = client.watch(key=b64("live"), start_revision=first)
    watch.next()
    expect(event_counts(json_events, 63), [63], f"{server} merges the events of a watch's past")
    watch.close()


def outlasts_compaction(server, puts):
    """Whether 100 watches get all of a burst, if their window opens only after a compaction."""
    def response():
        while len(data) < 5 or len(data) < 5 + int.from_bytes(data[1:5], "big"):
            data.extend(connection.next(DATA))
        end = 5 + int.from_bytes(data[1:5], "big")
        message = MESSAGES["WatchResponse"].FromString(bytes(data[5:end]))
        del data[:end]
        return message

    data, key, events = bytearray(), b"k" * 400, 0
    with open_stream(server, "Watch/Watch", "WatchRequest",
                     *[{"create_request": {"key": key}}] * 100) as connection:
        for _ in range(100):
            response()
        put_together(server, [key] * puts)
        server.call("kv/compaction", revision=server.put("other", "")["header"]["revision"])
        connection.sendall(b"".join(frame(WINDOW_UPDATE, 0, stream, (1 << 24).to_bytes(4, "big"))
                                    for stream in (0, connection.stream)))
        while events < 100 * puts and not (message := response()).canceled:
            events += len(message.events)
    return events == 100 * puts


def compacted_bursts(server):
    expect(outlasts_compaction(server, 20), True, "a compaction after a burst cancels no watch")
    expect(outlasts_compaction(server, 100), False, "... unless its client lags by megabytes")


def refusals(server):
    large = "x" * 8000000
    expect(
        server.request("/v3/kv/put", large)[1]["error"], "etcdserver: request is too large",
        "a client that is still sending an oversized body gets the error")
    expect_in("too large", exchange(server, f"{CHUNKED}{len(large):x}\r\n{large}"),
              "so does a chunked one")
    expect_in("malformed", exchange(server, put("Transfer-Encoding: chunked\r\n")),
              "a length and chunks together are refused")
    expect_in("web page", exchange(server, put("Empty:\r\nOrigin: x\r\n")),
              "an empty header does not hide the next one")
    expect([
        exchange(server,
                 put().replace("localhost", host))[9:12]
        for host in ("one.example", "two.example:1", "one")
    ], ["200", "200", "403"], "each advertised name is accepted, and no other")
    with Http2(server.address) as connection:
        connection.sendall(frame(PING, 0, 0, b"ping"))
        connection.next(GOAWAY)
        server.expect_log("from %s:%d: HTTP/2: FRAME_SIZE_ERROR" % connection.getsockname(),
                          "a protocol error is logged")
    for _ in range(100):
        exchange(server, "hello\r\n\r\n")
    expect(server.log().count("closing") < 100 and "suppressing" in server.log(), True,
           "the log is rate-limited")


with Server(sys.argv[1], "--advertise", "http://one.example:2379,http://two.example") as ours:
    for part in (http1, gateway, http2, frames, live_watches):
        part(ours, "raft-etcd")
    compacted_bursts(ours)
    refusals(ours)
if sys.argv[2:]:
    with running(sys.argv[2], theirs) as port:
        for part in (http1, gateway, http2, frames, live_watches):
            part(Client("127.0.0.1", port), "etcd")
finish()

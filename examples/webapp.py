# SPDX-License-Identifier: GPL-2.0 OR MIT
"""webapp.py - a WSGI application whose forked workers are clients of the replica on their node.

    RAFT_GROUP=demo gunicorn --preload --workers 4 --bind 127.0.0.1:8080 webapp
    curl localhost:8080 -d 5

The body of a POST is a command.  The status tells its outcome:

    200    applied; the body is the result
    204    applied, but the result is missing
    503    not applied, so it may be sent again
    504    perhaps applied"""

import contextlib
import os
from collections.abc import Callable
from typing import Any

import raftko

GROUP = os.environ["RAFT_GROUP"]
idle: list[raftko.BlockingNode] = []  # empty until the first request, which follows the fork


def take_client() -> raftko.BlockingNode:
    while True:
        try:
            client = idle.pop()
        except IndexError:
            return raftko.BlockingNode(group=GROUP).__enter__()
        try:
            client.run(0)  # raises if the node has stopped since the last request
            return client
        except OSError:
            with contextlib.suppress(OSError):
                client.__exit__()


def propose(command: bytes) -> tuple[str, bytes]:
    client = None
    try:
        client = take_client()
        return "200 OK", client.propose(command, timeout=5)
    except raftko.NoResult:
        return "204 No Content", b""
    except raftko.Unknown as error:
        return "504 Gateway Timeout", f"{error}\n".encode()
    except OSError as error:
        return "503 Service Unavailable", f"{error}\n".encode()
    finally:
        if client:
            idle.append(client)


def application(environ: dict[str, Any], start_response: Callable[..., object]) -> list[bytes]:
    size = environ.get("CONTENT_LENGTH", "")
    status, body = "400 Bad Request", b"send a POST with 1 to 100000 bytes\n"
    if environ["REQUEST_METHOD"] == "POST" and size.isdecimal() and 0 < int(size) <= 100_000:
        if len(command := environ["wsgi.input"].read(int(size))) == int(size):
            status, body = propose(command)
    start_response(status, [("Content-Type", "text/plain")])
    return [body]

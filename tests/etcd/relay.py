# SPDX-License-Identifier: GPL-2.0
"""relay.py - a TCP relay that holds, changes or drops the traffic of a client under test."""

import contextlib
import select
import socket
import threading

from harness import wait_for


class Relay:
    """Forwards connections to a server.  It passes the client's bytes through request(), and the
    server's through response().  A connection ends if one of them returns nothing."""

    def __init__(self, server, request=bytes, response=bytes):
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.address = self.listener.getsockname()
        threading.Thread(target=self.run, args=(server, request, response), daemon=True).start()

    def run(self, server, request, response):
        while True:
            with (self.listener.accept()[0] as near, contextlib.suppress(OSError),
                  socket.create_connection(server.address) as far):
                for end in near, far:
                    end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                while True:
                    ready = select.select([near, far], [], [])[0][0]
                    to, edit = (far, request) if ready is near else (near, response)
                    if not (data := edit(ready.recv(1 << 20))):
                        break
                    to.sendall(data)


@contextlib.contextmanager
def held(server, start):
    """Yields the process of start(relay) once it has sent 100 KB.  It resumes after the block."""
    reached, resume, sent = threading.Event(), threading.Event(), []

    def hold(data):
        sent.append(len(data))
        if sum(sent) > 100000:
            reached.set()
            resume.wait()
        return data

    process = start(Relay(server, hold))
    wait_for(lambda: reached.is_set() or process.poll() is not None)
    assert reached.is_set(), process.communicate()
    yield process
    resume.set()

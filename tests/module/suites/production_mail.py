#!/usr/bin/python3 -S
# SPDX-License-Identifier: GPL-2.0
"""production_mail.py ADDRESS PEM - a mail server for production-guest.sh, which prints each mail.

Like a provider's server, it listens on port 587, and takes a login only after STARTTLS."""

import itertools
import socket
import ssl
import sys

context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain(sys.argv[2])


def serve(client: socket.socket) -> None:
    """One SMTP session."""
    offer = b"STARTTLS"
    lines = client.makefile("rb")
    client.sendall(b"220 ready\r\n")
    while line := lines.readline():
        replies = {b"EHLO": b"250-hello\r\n250 " + offer, b"AUTH": b"235 ok", b"QUIT": b"221 bye"}
        if line.startswith(b"STARTTLS"):
            client.sendall(b"220 go on\r\n")
            client = context.wrap_socket(client, server_side=True)
            lines, offer = client.makefile("rb"), b"AUTH PLAIN"
            continue
        if line.startswith(b"DATA"):
            client.sendall(b"354 go on\r\n")
            mail = b"".join(itertools.takewhile(lambda text: text != b".\r\n", lines))
            print(mail.replace(b"=\r\n", b"").decode(), flush=True)
        client.sendall(replies.get(line[:4], b"250 ok") + b"\r\n")


with socket.create_server((sys.argv[1], 587)) as server:
    while True:
        serve(server.accept()[0])

#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""haproxy.py RAFT_ETCD_SOLO HAPROXY - the manual's health check works in HAProxy, also for a
server with "proto h2".  TAP on stdout."""

import re
import subprocess
import sys
import tempfile
from pathlib import Path

from client import Client
from harness import Server, etcdctl, expect, finish, free_port, wait_for

PROGRAM, HAPROXY = sys.argv[1:3]
PAGE = (Path(__file__).resolve().parents[2] / "Documentation/use/etcd-operate.rst").read_text()
CHECK, FOR_H2 = re.search(r"(?s)For HAProxy, write ``(.*?)``.*?, add ``(.*?)``", PAGE).groups()


def checks(port):
    """The result of each server's last check, or nothing until all have been checked."""
    rows = Client("127.0.0.1", port).request("/;csv", method="GET")[1].splitlines()
    column = rows[0].split(",").index("check_status")
    found = {row[1]: row[column].lstrip("* ") for row in (line.split(",") for line in rows[1:])
             if row[0] == "etcd" and row[1] not in ("FRONTEND", "BACKEND")}
    return {} if "INI" in found.values() else found


with Server(PROGRAM) as daemon, tempfile.NamedTemporaryFile("w") as config:
    front, stats = free_port(), free_port()
    config.write(f"""
        defaults
            mode http
            timeout connect 60s
            timeout client 60s
            timeout server 60s
        listen stats
            bind 127.0.0.1:{stats}
            stats uri /
        listen etcd
            bind 127.0.0.1:{front} proto h2
            {CHECK}
            server plain {daemon.endpoint} check weight 0
            server bare {daemon.endpoint} check proto h2 weight 0
            server advised {daemon.endpoint} check proto h2 {FOR_H2}\n""")
    config.flush()
    with subprocess.Popen([HAPROXY, "-db", "-f", config.name], stderr=subprocess.DEVNULL) as proxy:
        try:
            wait_for(lambda: checks(stats))
            expect(checks(stats), {"plain": "L7OK", "bare": "L7STS", "advised": "L7OK"},
                   "the check passes as advised, and fails over HTTP/2")
            expect(etcdctl(f"127.0.0.1:{front}", "put", "a", "b"), "OK\n", "gRPC passes the proxy")
        finally:
            proxy.kill()
finish()

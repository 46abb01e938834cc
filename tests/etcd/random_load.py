#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""random_load.py SEED N PAUSE - sends N rounds of differential.py's requests to the local daemon.

It adds leases that expire, large values, alarms, and compactions that free many versions.  The
answers are not checked, and a daemon that is down only loses the requests."""

import contextlib
import http.client
import json
import sys
import time
from unittest import mock

# Importing gRPC takes longer than this program's work.
with mock.patch.dict(sys.modules, grpc_client=mock.Mock()):
    from differential import Requests, b64

requests = Requests(int(sys.argv[1]))
connection = http.client.HTTPConnection("127.0.0.1", 2379, timeout=5)


def send(path, body):
    try:
        connection.request("POST", f"/v3/{path}", json.dumps(body))
        with contextlib.suppress(KeyError, ValueError):
            requests.revision = int(json.load(connection.getresponse())["header"]["revision"])
    except (OSError, http.client.HTTPException):
        connection.close()


for _ in range(int(sys.argv[2])):
    for _ in range(3):
        path, body = requests.request()
        if path == "lease/grant":
            body["TTL"] = requests.randint(2, 9)
        if path == "kv/put" and requests.random() < 0.1:
            body["value"] = b64("y" * 20000)
        send(path, body)
    if requests.random() < 0.02:
        for _ in range(12):
            puts = [{"request_put": {"key": b64(f"m{n}")}} for n in range(120)]
            send("kv/txn", {"success": puts})
        send("kv/deleterange", {"key": b64("m"), "range_end": b64("n")})
        send("kv/compaction", {"revision": requests.revision})
    if requests.random() < 0.03:
        for action in "ACTIVATE", "DEACTIVATE":
            send("maintenance/alarm", {"action": action, "memberID": 7, "alarm": "NOSPACE"})
            send(*requests.request())
    time.sleep(float(sys.argv[3]))
sys.exit(0 if requests.revision > 1 else "the daemon has answered no request")

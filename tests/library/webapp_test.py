#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""webapp_test.py - examples/webapp.py on a TestGroup.  library-web.sh runs it in real servers."""

import importlib
import io
import os

import raftko
from harness import blocking, main, total_with

os.environ["RAFT_GROUP"] = "unused"
webapp = importlib.import_module("webapp")


def post(body, **changes):
    statuses = []
    environ = {"REQUEST_METHOD": "POST", "CONTENT_LENGTH": str(len(body)),
               "wsgi.input": io.BytesIO(body)}
    answer = webapp.application(environ | changes, lambda status, _: statuses.append(status))
    return int(statuses[0][:3]), b"".join(answer)


def test_each_outcome_has_its_status():
    group, machine = raftko.TestGroup(3), total_with(apply=lambda _, command: command)
    webapp.GROUP = group.node(1)
    with blocking(group, 1, machine, threaded=True):
        assert post(b"x") == (200, b"x") and post(bytes(4097)) == (204, b"")
        for changes in {"REQUEST_METHOD": "GET"}, {"CONTENT_LENGTH": "2"}, {"CONTENT_LENGTH": ""}:
            assert post(b"x", **changes)[0] == 400
        client, = webapp.idle
        client.propose = lambda command, timeout: type(client).propose(client, command, timeout=0)
        for fault, status in (group.deafen, 504), (group.cut, 503):
            fault(1)
            assert post(b"x")[0] == status
        assert webapp.idle == [client]
        client.__exit__()


main(globals())

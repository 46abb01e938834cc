# SPDX-License-Identifier: GPL-2.0
"""examples/notes.py: SQLite on libraftko.  No row may be lost, doubled or different.

A row has a stamp: the session and number of its command, which a restore must not change."""
import contextlib
import errno
import gc
import importlib
import json
import os
import signal
import socket
import traceback

from drill import Ack
from plugin import Workload, require, step

# The functions in which a server dies, and the most lines that it runs there first.
DEATHS = {"apply": 10, "once": 8, "_answer": 12, "answer": 30, "save": 8, "write": 20, "load": 10}


class Notes(Workload):
    name = "notes"
    programs = ("build/libraftko.so.0",)

    def __init__(self, d):
        super().__init__(d)
        self.server = importlib.import_module("notes_server")
        self.served_group = {}      # by machine: the group in which it last answered
        self.stamps = {}            # by text: as first acknowledged, in any group
        gc.freeze()                 # or each forked server copies all pages

    def new_group(self):
        self.rows = {}              # id: text
        self.unanswered = []

    def start(self, m, death=""):
        if m.show("role") == "witness":
            return
        self.d.script.add(f"shell_on {m.number} '{self.server.__file__} {death}' &")
        # Starting Python would cost a second.
        with m.inside():
            m.daemons.append(os.fork() or self.serve(m, death))
        self.d.script.sleep(0.25)

    def serve(self, m, death):
        try:
            os.setsid()
            os.dup2(os.open(f"daemons.{m.number}", os.O_WRONLY | os.O_CREAT | os.O_APPEND), 2)
            self.server.main(*death.split())
        except BaseException as error:
            traceback.print_exc(limit=-2)
            os._exit(getattr(error, "errno", None) or 1)

    def check(self):
        """Restart the servers, as systemd would."""
        for m in self.d.served:
            pid, status = os.waitpid(m.daemons[0], os.WNOHANG) if m.daemons else (0, 0)
            if not pid:
                continue
            m.daemons.clear()
            status = os.waitstatus_to_exitcode(status)
            self.d.script.note(f"the server on {m} has ended with status {status}")
            if status == errno.ESTALE and self.served_group.get(m) != self.d.group:
                self.d.script.empty(m.state)
            else:
                require(status in (-signal.SIGKILL, errno.ECANCELED) or
                        m.show("failed") != "none" or m.show("role") == "witness", 6,
                        f"the server on {m} has ended with status {status}")
            self.start(m)

    def send(self, m, request):
        with m.inside():
            client = socket.socket()
        client.settimeout(8)
        with contextlib.suppress(OSError):
            client.connect((b"127.0.0.1", self.server.PORT))
            client.sendall(request.encode())
        return client

    def receive(self, m, client):
        """Return the rows, or None if the request is to be repeated."""
        reply = b""
        with client, client.makefile("rb") as stream, contextlib.suppress(OSError):
            reply = stream.read()
        head, _, body = reply.decode().partition("\r\n\r\n")
        self.d.script.note(body[:200] or "no answer")
        if not body.endswith("\n") or head.split()[1] == "503":
            return None
        require(head.split()[1] == "200", 4, f"{m} answers {body}")
        self.served_group[m] = self.d.group
        return json.loads(body)

    def learn(self, m, rows):
        acked = {ack.value for ack in self.d.acked}
        for row, text, stamp in rows:
            require(bool(stamp) == self.server.uses_session(text.encode()) and
                    (text not in acked or stamp == self.stamps[text]), 7,
                    f"{m} has applied {text} in session {stamp}, not {self.stamps.get(text)}")
            require(self.rows.setdefault(row, text) == text, 1,
                    f"{m} has {text} in row {row}, not {self.rows[row]}")
        require(len(set(self.rows.values())) == len(self.rows), 7, f"{m} has added a row twice")

    def write_all(self, m, values):
        """Send all writes before reading any answer.  Return the acknowledged values."""
        clients, acked = [], []
        for value in values:
            form = f"text={value}"
            self.d.script.add(f"shell_on {m.number} 'curl -sm8 127.0.0.1:{self.server.PORT}/add "
                              f"-H Idempotency-Key:{value} -d {form}'")
            clients.append(self.send(m, f"POST /add HTTP/1.0\r\nIdempotency-Key: {value}\r\n"
                                        f"Content-Length: {len(form)}\r\n\r\n{form}"))
        for value, client in zip(values, clients):
            if answer := self.receive(m, client):
                (row, stamp), = answer
                self.stamps.setdefault(value, stamp)
                self.learn(m, [(row, value, stamp)])
            (acked if answer else self.unanswered).append(value)
        return acked

    def write(self, m, value):
        self.check()
        retries, self.unanswered = self.unanswered[-12:], []
        return value in self.write_all(m, [*retries, value])

    def read(self, m):
        self.check()
        self.d.script.add(f"shell_on {m.number} "
                          f"'curl -sm8 127.0.0.1:{self.server.PORT}/list?after=0'")
        rows = self.receive(m, self.send(m, "GET /list?after=0 HTTP/1.0\r\n\r\n"))
        if rows is None:
            return None
        self.learn(m, rows)
        lacking = self.rows.keys() - {row[0] for row in rows}
        require(not lacking, 1, f"{m} lacks rows: {lacking}")
        return set(self.rows.values())

    def snapshot(self, m):
        self.d.script.add(f"ip netns pids n{m.number} | xargs -r kill -USR1")
        for pid in m.daemons:
            os.kill(pid, signal.SIGUSR1)

    def burst(self, m):
        d = self.d
        acked = self.write_all(m, [f"b{d.unique()}" for _ in range(5)])
        d.acked += [Ack(value, max(x.value("commit") for x in d.running())) for value in acked]


@step(weight=4, workload="notes")
def notes_burst(d):
    """Concurrent writes during snapshots, and an old write again, perhaps from before a restore."""
    m = d.pick(d.servers())
    d.workload.unanswered += [ack.value for ack in d.acked[-1:]]
    for server in d.servers():
        d.workload.snapshot(server)
    d.workload.burst(m)


@step(weight=12, workload="notes")
def notes_kill(d):
    m, function = d.pick(d.servers()), d.pick(DEATHS)
    if function == "load":
        d.workload.snapshot(m)
        d.script.sleep(1)
    m.kill_daemons()
    if function == "load":
        d.script.empty(m.state)
    d.workload.start(m, f"{function} {d.random.randint(1, DEATHS[function])}")
    if function in ("save", "write"):
        d.workload.snapshot(m)
    d.workload.burst(m)
    d.disturb()

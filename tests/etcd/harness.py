# SPDX-License-Identifier: GPL-2.0
"""harness.py - checks, waiting, server processes, raw HTTP/2 and certificates."""

import contextlib
import os
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import threading
import time
from concurrent.futures import Executor, Future
from pathlib import Path

from client import Client

DATA, HEADERS, RST_STREAM, SETTINGS, PING, GOAWAY, WINDOW_UPDATE = 0, 1, 3, 4, 6, 7, 8
END_STREAM, END_HEADERS = 1, 4
reported, failures, reserved_ports = [], [], []


def expect(found, wanted, name):
    print(f"{'' if found == wanted else 'not '}ok - {name}", flush=True)
    reported.append(name)
    if found != wanted:
        failures.append(name)
        print(f"# {found!r:.600}, not {wanted!r:.600}")


def expect_in(part, text, name):
    expect(part if part in text else text[-500:], part, name)


def ok(good, name):
    """Ends the test after a failure, because its next steps depend on this one."""
    expect(bool(good), True, name)
    if not good:
        sys.exit(1)


def finish():
    """Prints the plan, which shows that the test has reached its end, and exits."""
    print(f"1..{len(reported)}")
    sys.exit(bool(failures))


def eventually(condition, seconds=120, pause=0.05):
    """Returns the first true result, or False.  A refused connection counts as false."""
    deadline = time.monotonic() + seconds
    while time.monotonic() < deadline:
        with contextlib.suppress(ConnectionError):
            if result := condition():
                return result
        time.sleep(pause)
    return False


def wait_for(condition, seconds=120):
    if result := eventually(condition, seconds, 0.1):
        return result
    raise TimeoutError(f"still false after {seconds} s")


def free_port():
    """Reserves a port until this process ends, also while its server restarts.

    The kernel gives a bound port to nobody who asks for any port.  A server that names the port
    and sets SO_REUSEADDR can still listen on it."""
    holder = socket.socket()
    holder.bind(("127.0.0.1", 0))
    holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    reserved_ports.append(holder)
    return holder.getsockname()[1]


class Threads(Executor):
    """Runs each call in a thread.  Unlike a ThreadPoolExecutor, it lets a failed test end at once,
    although a thread still waits for a response."""

    def __init__(self):
        self.threads = []

    def submit(self, function, *args, **keywords):
        def run():
            try:
                future.set_result(function(*args, **keywords))
            except BaseException as error:
                future.set_exception(error)

        future = Future()
        self.threads.append(threading.Thread(target=run, daemon=True))
        self.threads[-1].start()
        return future

    def __exit__(self, failure, *_):
        if not failure:
            for thread in self.threads:
                thread.join()


def ours(program, port, _directory):
    """The command of raft-etcd."""
    return [*program.split(), "--listen", f"127.0.0.1:{port}"]


def theirs(program, port, directory):
    """The command of etcd, with one member on loopback."""
    url, peer = f"http://127.0.0.1:{port}", f"http://127.0.0.1:{free_port()}"
    return [program, "--data-dir", directory, "--listen-client-urls", url,
            "--advertise-client-urls", url, "--listen-peer-urls", peer,
            "--initial-advertise-peer-urls", peer, "--initial-cluster", f"default={peer}"]


@contextlib.contextmanager
def serving(program, command):
    """Runs the server of ours() or theirs(), and yields its port and its process id."""
    port = free_port()
    with tempfile.TemporaryDirectory() as directory, open(f"{directory}/log", "w+") as log:
        server = subprocess.Popen(command(program, port, f"{directory}/data"),
                                  stdout=log, stderr=log)
        try:
            wait_for(lambda: Client("127.0.0.1", port).request("/health", method="GET")[0] == 200)
            yield port, server.pid
        finally:
            server.terminate()
            if server.wait() not in (0, -signal.SIGTERM):
                log.seek(0)
                sys.stdout.write("".join(f"# {line}" for line in log.readlines()[-40:]))


@contextlib.contextmanager
def running(program, command):
    with serving(program, command) as (port, _):
        yield port


def etcdctl(endpoint, *words):
    command = [
        "etcdctl", "--endpoints", endpoint, "--dial-timeout=60s", "--command-timeout=60s", *words
    ]
    return subprocess.run(command, env=os.environ | {
        "ETCDCTL_API": "3"
    }, text=True, timeout=180, stdout=subprocess.PIPE, stderr=subprocess.STDOUT).stdout


def parse_metrics(text):
    return {
        name: float(value)
        for name, value in (line.rsplit(" ", 1) for line in text.splitlines() if line[0] != "#")
    }


class Server(Client):
    """A daemon on a free port, for a with statement.  It must end by SIGTERM."""
    def __init__(self, program, *options, **popen):
        super().__init__("127.0.0.1", free_port())
        self.endpoint = "%s:%d" % self.address
        self.stderr = tempfile.NamedTemporaryFile()
        self.process = subprocess.Popen([program, "--listen", self.endpoint, *options],
                                        stderr=self.stderr, **popen)

    def __enter__(self):
        wait_for(lambda: "serves at" in self.log() or self.process.poll() is not None)
        return self

    def __exit__(self, failure, *_):
        if failure:
            self.process.kill()
            print(self.log(), file=sys.stderr)
            return
        self.process.terminate()
        assert self.process.wait() == -signal.SIGTERM, self.log()

    def log(self):
        return Path(self.stderr.name).read_text()

    def expect_log(self, text, name):
        eventually(lambda: text in self.log(), 20)
        expect_in(text, self.log(), name)

    def page(self, path):
        return self.request(path, method="GET")

    def metrics(self):
        return parse_metrics(self.page("/metrics")[1])


def frame(kind, flags, stream, payload=b""):
    return len(payload).to_bytes(3, "big") + struct.pack(">BBI", kind, flags, stream) + payload


def grpc_message(message):
    return struct.pack(">BI", 0, len(message)) + message


class Http2(socket.socket):
    """A connection that sends exactly the given frames, and opens no window by itself."""
    def __init__(self, address):
        super().__init__()
        self.settimeout(60)
        self.connect(address)
        self.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(SETTINGS, 0, 0))
        self.stream = -1

    def headers(self, fields, flags=0):
        self.stream += 2
        block = "".join(f"\0{len(name):c}{name}{len(value):c}{value}"
                        for name, value in fields.items())
        return frame(HEADERS, END_HEADERS | flags, self.stream, block.encode())

    def begin(self, method, fields={}):
        return self.headers({
            ":method": "POST",
            ":scheme": "http",
            ":path": f"/etcdserverpb.{method}",
            ":authority": "a",
            "content-type": "application/grpc"
        } | fields)

    def finish(self, message):
        return frame(DATA, END_STREAM, self.stream, grpc_message(message))

    def call(self, method, message, fields={}):
        return self.begin(method, fields) + self.finish(message)

    def exactly(self, size):
        data = b""
        while len(data) < size and (more := self.recv(size - len(data))):
            data += more
        return data

    def frames(self):
        while head := self.exactly(9):
            yield head[3], head[4], self.exactly(int.from_bytes(head[:3], "big"))

    def next(self, wanted):
        return next((payload for kind, _, payload in self.frames() if kind == wanted), None)

    def response(self):
        """The data up to the next end of a stream.  A call that fails has none."""
        data = bytearray()
        for kind, flags, payload in self.frames():
            data += payload if kind == DATA else b""
            if kind == RST_STREAM or kind == HEADERS and flags & END_STREAM:
                break
        return data

    def sync(self):
        self.sendall(frame(PING, 0, 0, bytes(8)))
        return self.next(PING) is not None


def openssl(arguments):
    subprocess.run(["openssl", *arguments.split()], check=True, capture_output=True)


def certificate(name, issuer=None, extension="basicConstraints=CA:FALSE"):
    """Writes NAME.crt and NAME.key.  Without an issuer it is a root CA."""
    signer = f"-CA {issuer}.crt -CAkey {issuer}.key" if issuer else ""
    openssl(f"req -x509 -config /dev/null -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc "
            f"-subj /CN={name} {signer} -keyout {name}.key -out {name}.crt "
            f"-addext {extension if issuer else 'basicConstraints=CA:TRUE'}")

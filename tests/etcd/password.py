#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""password.py RAFT_ETCD [ETCD] - with --password-file only clients with the password reach the keys.
With ETCD, that server must give the same answers to the same clients.  TAP on stdout."""

import re
import subprocess
import sys
import tempfile
from pathlib import Path

sys.dont_write_bytecode = True
from client import Client, b64  # noqa: E402
from grpc_client import CALLS, GrpcClient  # noqa: E402
from harness import etcdctl, expect, failures, ours, running, theirs  # noqa: E402

PASSWORD = "correct: horse battery"
USER = f"root:{PASSWORD}"
NO_TOKEN = "etcdserver: user name is empty"
OPEN = ["auth/authenticate", "cluster/member/list", "maintenance/status"]


def last_line(port: int, *words: str) -> str:
    return etcdctl(f"127.0.0.1:{port}", *words).strip().split("\n")[-1]


def refusal(client: Client, path: str, **fields: str) -> tuple[int, int, str]:
    """The status of HTTP, that of gRPC, and the text."""
    status, answer = client.request(f"/v3/{path}", fields)
    return status, answer.get("code"), answer.get("error")


def clients(port: int, server: str) -> str:
    """All that is the same as with etcd.  Returns a token."""
    client = Client("127.0.0.1", port)
    expect(refusal(client, "kv/put", key=b64("a")), (400, 3, NO_TOKEN), f"{server} refuses a write without a token")
    for name, password in (("root", "wrong"), ("other", PASSWORD), ("root:correct", " horse battery")):
        expect(refusal(client, "auth/authenticate", name=name, password=password),
               (400, 3, "etcdserver: authentication failed, invalid user ID or password"), f"{server} refuses {name}:{password}")
    token = str(client.call("auth/authenticate", name="root", password=PASSWORD)["token"])
    client.headers = {"Authorization": "_" + token[1:]}
    expect(refusal(client, "kv/range", key=b64("a")), (401, 16, "etcdserver: invalid auth token"), f"{server} refuses a wrong token")
    client.headers = {"Authorization": token}
    expect(last_line(port, "--user", USER, "put", "a", "1"), "OK", f"{server} lets etcdctl --user write")
    expect(client.get("a"), "1", f"{server} lets a token read")
    expect(last_line(port, "--user", USER, "lock", "l", "echo", "mine"), "mine", f"{server} lets etcdctl --user lock")
    expect(last_line(port, "get", "a"), f"Error: {NO_TOKEN}", f"{server} refuses etcdctl without --user")
    return token


def strangers(port: int) -> None:
    """Each call of the table in api.c, so that no new one is open by mistake."""
    source = (Path(__file__).parents[2] / "tools/etcd/api/api.c").read_text(encoding="utf-8")
    paths = re.findall(r'^\t\{ "([a-z/]+)",.* &', source, re.M)
    for client, calls in ((Client("127.0.0.1", port), paths), (GrpcClient("127.0.0.1", port), list(CALLS.keys() - {"none"}))):
        expect(sorted(path for path in calls if refusal(client, path)[2] != NO_TOKEN), OPEN,
               f"{type(client).__name__}: three of {len(calls)} calls need no token")


def wrong_files(program: str, file: Path) -> None:
    """The daemon does not start without a password if it cannot use the file."""
    def refused(why: str, status: int = 2) -> None:
        done = subprocess.run(ours(program, 0, ""), capture_output=True, text=True, timeout=60, check=False)
        expect((done.returncode, why in done.stderr), (status, True), f"a file is refused: {why}")

    for text, why in ((b"", "one line"), (f"{USER}\n{USER}".encode(), "NAME:PASSWORD"), (b"root:short", "less than 16"),
                      (USER.encode("utf-16"), "UTF-16"), (USER.encode() * 100, "larger than 1 KiB")):
        file.write_bytes(text)
        refused(why, 2 if text else 1)
    file.write_bytes(USER.encode())
    file.chmod(0o644)
    refused("chmod 600")
    file.unlink()
    refused("No such file", 1)


def main() -> None:
    """See above."""
    with tempfile.TemporaryDirectory() as directory:
        file = Path(directory, "password")
        file.touch(0o600)
        file.write_bytes(USER.encode())
        program = f"{sys.argv[1]} --password-file {file}"
        with running(program, ours) as port:
            token = clients(port, "raft-etcd")
            strangers(port)
        for text, status, what in ((f"\ufeff{USER} \r\n\r\n", 200, "another daemon takes the token, with the file as Windows saves it"),
                                   (f"{USER}2\n", 401, "a new password ends the token")):
            file.write_bytes(text.encode())
            with running(program, ours) as port:
                client = Client("127.0.0.1", port)
                client.headers = {"Authorization": token}
                expect(refusal(client, "kv/range", key=b64("a"))[0], status, what)
        wrong_files(program, file)
    for etcd in sys.argv[2:]:
        with running(etcd, theirs) as port:
            last_line(port, "user", "add", "root", "--new-user-password", PASSWORD)
            last_line(port, "auth", "enable")
            clients(port, "etcd")
    sys.exit(bool(failures))


if __name__ == "__main__":
    main()

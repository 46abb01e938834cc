#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""patroni.py - Debian's Patroni with raft-etcd: it makes a cluster of PostgreSQL, switches over when
it is told to, and fails over when the primary dies.  It does neither when raft-etcd starts again.

    patroni.py PACKAGES RAFT_ETCD [nodes]

PACKAGES are those of Patroni and PostgreSQL, unpacked where all users can read.  All servers run on loopback, on ports that
are free; with "nodes" in the three namespaces that patroni.sh has made.  TAP on stdout."""

import json
import os
import subprocess
import sys
import tempfile
import time
import urllib.error
import urllib.request
from collections.abc import Callable
from pathlib import Path
from typing import Any

from harness import eventually, free_port, ok

PACKAGES, RAFT_ETCD = sys.argv[1:3]
APART = sys.argv[3:] == ["nodes"]
BIN = str(next(Path(PACKAGES).glob("usr/lib/postgresql/*/bin")))
PATIENCE = 1500
PASSWORD = "only-for-this-test"
# PostgreSQL refuses to run as root.
NOBODY = ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"]
ENVIRONMENT = {**os.environ, "LANG": "C.UTF-8", "PYTHONPATH": f"{PACKAGES}/usr/lib/python3/dist-packages",
               "PYTHONDONTWRITEBYTECODE": "1", "LD_LIBRARY_PATH": f"{PACKAGES}/usr/lib/{os.uname().machine}-linux-gnu"}
TRUST = ["local all all trust", "host all all 0.0.0.0/0 trust", "host replication all 0.0.0.0/0 trust"]


class Node:
    """A node with its servers."""

    def __init__(self, number: int, directory: str, etcd: int) -> None:
        self.name, self.dir, self.etcd_port = f"n{number}", Path(directory, f"n{number}"), etcd
        self.address = f"10.77.0.{number}" if APART else "127.0.0.1"
        self.inside = ["nsenter", f"--net=/run/netns/n{number}"] if APART else []
        self.rest, self.port = (8008, 5432) if APART else (free_port(), free_port())
        self.dir.mkdir()
        os.chown(self.dir, 65534, 65534)
        self.etcd: subprocess.Popen[bytes] | None = None
        self.patroni: subprocess.Popen[bytes] | None = None

    def config(self) -> dict[str, Any]:
        """What Patroni is told: as a user would, but small."""
        rest, here = f"{self.address}:{self.rest}", f"{self.address}:{self.port}"
        return {
            "scope": "demo", "name": self.name, "restapi": {"listen": rest, "connect_address": rest},
            "etcd3": {"host": f"127.0.0.1:{self.etcd_port}", "username": "root", "password": PASSWORD},
            "bootstrap": {
                "dcs": {"ttl": 20, "loop_wait": 5, "retry_timeout": 5, "postgresql": {"use_pg_rewind": True}},
                "initdb": [{"encoding": "UTF8"}, {"wal-segsize": "1"}, "data-checksums", "no-sync"], "pg_hba": TRUST},
            "postgresql": {
                "listen": here, "connect_address": here, "bin_dir": BIN, "data_dir": f"{self.dir}/data",
                "pgpass": f"{self.dir}/pgpass", "pg_hba": TRUST,
                "authentication": {"superuser": {"username": "postgres"}, "replication": {"username": "replicator"}},
                "parameters": {"unix_socket_directories": str(self.dir), "shared_buffers": "16MB", "fsync": "off",
                               "jit": "off", "min_wal_size": "2MB", "max_wal_size": "16MB"}}}

    def etcd_start(self) -> None:
        """raft-etcd as it is by default, but for its port and a password."""
        file = self.dir / "password"
        file.touch(0o600)
        file.write_text(f"root:{PASSWORD}\n", encoding="utf-8")
        with open(self.dir / "etcd.log", "ab") as log:
            self.etcd = subprocess.Popen([*self.inside, RAFT_ETCD, "--listen", f"127.0.0.1:{self.etcd_port}",
                                          "--password-file", str(file)], stderr=log)

    def patroni_start(self) -> None:
        """Patroni, which starts PostgreSQL."""
        file = self.dir / "patroni.yml"
        file.write_text(json.dumps(self.config()), encoding="utf-8")
        with open(self.dir / "patroni.log", "ab") as log:
            self.patroni = subprocess.Popen([*self.inside, *NOBODY, "/usr/bin/python3", f"{PACKAGES}/usr/bin/patroni", str(file)],
                                            stdout=log, stderr=log, env=ENVIRONMENT, cwd=self.dir)

    def die(self) -> None:
        """Patroni and PostgreSQL end in one moment."""
        if self.patroni:
            self.patroni.kill()
            self.patroni.wait()
        pid = self.dir / "data/postmaster.pid"
        if pid.exists():
            subprocess.run(["kill", "-KILL", pid.read_text(encoding="utf-8").split()[0]], check=False)

    def ask(self, path: str, body: Any = None) -> Any:
        """Patroni's own API; None if it does not answer."""
        data = json.dumps(body).encode() if body else None
        try:
            with urllib.request.urlopen(f"http://{self.address}:{self.rest}{path}", data, timeout=120) as answer:
                text = answer.read().decode()
        except (urllib.error.URLError, OSError):
            return None
        return json.loads(text) if text.startswith("{") else text

    def sql(self, command: str) -> str:
        """What PostgreSQL says, or nothing."""
        psql = [f"{BIN}/psql", "-XAtq", "-h", self.address, "-p", str(self.port), "-U", "postgres", "-c", command, "postgres"]
        return subprocess.run(psql, capture_output=True, text=True, check=False, env=ENVIRONMENT).stdout.strip()


NODES: list[Node] = []


def primaries() -> list[Node]:
    """Whose PostgreSQL takes writes."""
    return [node for node in NODES if node.sql("select pg_is_in_recovery()") == "f"]


def members() -> dict[str, tuple[str, str]]:
    """Role and state of each member as Patroni has them in its store."""
    for node in NODES:
        found = node.ask("/cluster")
        if found:
            return {m["name"]: (m["role"], m["state"]) for m in found["members"]}
    return {}


def steady(leader: Node | None = None) -> bool:
    """One leads, the given one if any, and the two others follow."""
    found = members()
    roles = sorted(role for role, state in found.values() if state in ("running", "streaming"))
    return roles == ["leader", "replica", "replica"] and (leader is None or found[leader.name][0] == "leader")


def until(condition: Callable[[], bool], what: str) -> None:
    """Waits; what does not become true is told, with the logs."""
    if not (good := eventually(condition, PATIENCE, 1)):
        for log in (file for node in NODES for file in sorted(node.dir.glob("*.log"))):
            lines = log.read_text(encoding="utf-8", errors="replace").splitlines()[-25:]
            print("\n".join([f"# {log.parent.name}/{log.name}", *(f"#   {line}" for line in lines)]))
    ok(good, what)


def has_rows(node: Node, count: int) -> bool:
    """What was written is there."""
    return node.sql("select count(*) from t") == str(count)


def restart_stores(primary: Node) -> None:
    """One raft-etcd after the other ends and starts again."""
    timeline = primary.ask("/patroni")["timeline"]
    for node in NODES:
        if node.etcd:
            node.etcd.terminate()
            node.etcd.wait()
        node.etcd_start()
        time.sleep(6)
    until(lambda: steady(primary) and primaries() == [primary] and primary.ask("/patroni")["timeline"] == timeline,
          "each raft-etcd starts again, and the primary stays")


def life() -> None:
    """What happens to the cluster."""
    for node in NODES if APART else NODES[:1]:
        node.etcd_start()
    for node in NODES:
        node.patroni_start()
    until(steady, "Patroni makes a cluster of three")
    first = primaries()[0]
    first.sql("create table t (i int)")
    first.sql("insert into t values (1)")
    until(lambda: all(has_rows(node, 1) for node in NODES), "the replicas have what was written")

    second = next(node for node in NODES if node is not first)
    first.ask("/switchover", {"leader": first.name, "candidate": second.name})
    until(lambda: steady(second) and primaries() == [second], "it switches over to the member that was named")
    second.sql("insert into t values (2)")
    if APART:
        restart_stores(second)

    second.die()
    until(lambda: len(primaries()) == 1, "the primary dies, and another one takes over")
    third = primaries()[0]
    until(lambda: has_rows(third, 2), "it has what was written")
    second.patroni_start()
    until(lambda: steady(third) and primaries() == [third], "the one that died follows it")
    third.sql("insert into t values (3)")
    until(lambda: all(has_rows(node, 3) for node in NODES), "all have what was written since")


def main() -> None:
    """See above."""
    port = 2379 if APART else free_port()
    with tempfile.TemporaryDirectory() as directory:
        os.chmod(directory, 0o755)
        NODES.extend(Node(number, directory, port) for number in (1, 2, 3))
        try:
            life()
        finally:
            for node in NODES:
                node.die()
                if node.etcd:
                    node.etcd.terminate()
                    node.etcd.wait()


if __name__ == "__main__":
    main()

# SPDX-License-Identifier: GPL-2.0
"""migration.py - an etcd beside the nodes of machines.py, and the manual's commands for moving."""

import contextlib
import re
import subprocess

import machines
from harness import etcdctl, running, theirs, wait_for

URL = "https://127.0.0.1:2379"


def from_manual(pattern):
    """etcd shares the nodes' certificates."""
    text = machines.from_manual("etcd-migrate.rst", pattern)
    return text.replace("https://10.77.0.9:2379", URL).replace("etcd/", "").split()


@contextlib.contextmanager
def etcd():
    """Runs an empty etcd at URL, and yields another port without TLS."""
    def command(program, port, directory):
        return [*theirs(program, port, directory), "--cert-file=server.crt",
                "--key-file=server.key", "--trusted-ca-file=ca.crt", "--client-cert-auth",
                f"--listen-client-urls=http://127.0.0.1:{port},{URL}"]

    with running("etcd", command) as port:
        yield port


def import_command():
    return from_manual(r"(raft-etcd import --endpoints .*?)\n\n")


def mirror_back():
    def count(url):
        words = from_manual(r"``etcdctl (get --prefix .*?)``")
        return re.search(r'"Count" : (\d+)', etcdctl(url, *machines.CREDENTIALS, *words))[1]

    mirror = subprocess.Popen(from_manual(r"(etcdctl [^\n]*\n *make-mirror .*?)\n\n"),
                              stdout=subprocess.DEVNULL)
    wait_for(lambda: count(URL) == count(machines.MACHINES[0].url))
    mirror.terminate()
    for prefix in from_manual(r"delete the prefixes (.*?)\sfrom etcd")[::2]:
        assert etcdctl(URL, *machines.CREDENTIALS, "del", "--prefix",
                       prefix.strip("`")).strip().isdigit()

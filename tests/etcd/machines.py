# SPDX-License-Identifier: GPL-2.0
"""machines.py - three nodes of the module with raft-etcd and client certificates, in a guest of the
lab.  Each has its own /etc/raft and /var/lib/raft below the current directory.  The options are
taken from the manual."""

import contextlib
import http.client
import json
import os
import re
import shutil
import ssl
import subprocess
from pathlib import Path

from harness import certificate, etcdctl, parse_metrics, wait_for

TOP = Path(__file__).resolve().parents[2]
MANUAL = TOP / "Documentation/use"
UNIT = (TOP / "tools/dist/systemd/raft-etcd@.service").read_text()
CAPABILITIES = ",".join("+" + name.lower() for name in re.findall(
    r"CAP_(\w+)", re.search("CapabilityBoundingSet=(.*)", UNIT)[1]))
CREDENTIALS = "--cacert ca.crt --cert client.crt --key client.key".split()


def from_manual(page, pattern):
    return re.search(pattern, (MANUAL / page).read_text(),
                     re.S)[1].replace("\\\n", "").replace("192.0.2.", "10.77.0.")


def https(host, port, method, path, body=None, headers={}):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.load_verify_locations("ca.crt")
    context.load_cert_chain("client.crt", "client.key")
    connection = http.client.HTTPSConnection(host, port, context=context, timeout=120)
    connection.request(method, path, body and json.dumps(body), headers)
    return connection.getresponse()


class Machine:
    def __init__(self, number):
        self.number, self.host, self.root = number, f"10.77.0.{number}", Path(f"node{number}")
        self.url = f"https://{self.host}:2379"

    def inside(self, command):
        return ["bash", "-c", f'. {TOP}/tools/lab/machine.sh; TMP=$PWD machine_exec "$@"', "bash",
                str(self.number), f"exec {command}"]

    def raftctl(self, words):
        return subprocess.run(self.inside(f"raftctl {words}"), check=True, text=True,
                              stdout=subprocess.PIPE).stdout

    def install(self):
        if os.path.ismount(self.root / "lib"):
            subprocess.run(["umount", "--lazy", self.root / "lib"], check=True)
        shutil.rmtree(self.root, ignore_errors=True)
        for folder in ("etc", "lib"):
            (self.root / folder).mkdir(mode=0o700, parents=True)
        for file in ("ca.crt", "server.crt", "server.key"):
            shutil.copy(file, self.root / "etc")
        # After a migration, the key still belongs to etcd's user.
        shutil.chown(self.root / "etc/server.key", "daemon")
        self.mount("size=300M,mode=700")

    def mount(self, options):
        subprocess.run(["mount", "-t", "tmpfs", "-o", options, "tmpfs", self.root / "lib"],
                       check=True)

    @contextlib.contextmanager
    def full_disk(self):
        self.mount(f"remount,size={shutil.disk_usage(self.root / 'lib').used}")
        yield
        self.mount("remount,size=300M")

    def start(self):
        options = from_manual("etcd-operate.rst",
                              r"(--listen https.*?)\n\n").replace("10.77.0.1", self.host)
        options += " " + from_manual("kubernetes.rst", r'(--auto-compaction-retention .*?)"')
        # The command and the capabilities of raft-etcd@.service.
        self.daemon = subprocess.Popen(
            self.inside(f"setpriv --bounding-set -all,{CAPABILITIES} "
                        f"raft-etcd --group demo --wait --user nobody {options}"))

    def link(self, state):
        subprocess.run(["ip", "-n", "labbr", "link", "set", f"v{self.number}", state], check=True)

    def vanish(self):
        """The link goes first, so that the node can neither hand over nor close a connection."""
        self.link("down")
        self.daemon.kill()
        self.daemon.wait()
        self.raftctl("down demo")

    def boot(self):
        self.link("up")
        self.start()
        self.raftctl("up demo")
        self.wait_until_ready()

    def page(self, path):
        response = https(self.host, 2379, "GET", path)
        return response.status, response.read().decode()

    def wait_until_ready(self):
        wait_for(lambda: self.daemon.poll() is not None or self.page("/readyz")[0] == 200)
        assert self.daemon.poll() is None

    def metrics(self):
        return parse_metrics(self.page("/metrics")[1])

    def etcdctl(self, *words):
        return etcdctl(self.url, *CREDENTIALS, *words)


MACHINES = [Machine(number) for number in (1, 2, 3)]


def leader():
    return wait_for(
        lambda: [machine for machine in MACHINES if machine.metrics()["etcd_server_is_leader"]])[0]


def form_group(command):
    """Runs "create" or "restore" on the first of three empty machines, and joins the others."""
    first = MACHINES[0]
    for machine in MACHINES:
        machine.install()
        if machine is first:
            first.raftctl(f"{command} --address {first.host}")
            Path("token").write_text(first.raftctl("token demo"))
        else:
            machine.raftctl(f"join demo {first.host} --token-file token")
        machine.start()
        machine.wait_until_ready()


def create():
    os.umask(0o077)
    certificate("ca")
    certificate("client", "ca")
    certificate(
        "server", "ca",
        "subjectAltName=IP:127.0.0.1," + ",".join(f"IP:{machine.host}" for machine in MACHINES))
    form_group("create demo --log-size 8M")


def destroy():
    for machine in MACHINES:
        machine.daemon.terminate()
        machine.daemon.wait()
    for machine in MACHINES:
        machine.raftctl("down demo")
        # Datagrams that still wait for ARP would look like a running group to the next restore.
        subprocess.run(["ip", "-n", f"n{machine.number}", "neigh", "flush", "all"], check=True)

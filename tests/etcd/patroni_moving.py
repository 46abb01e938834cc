# SPDX-License-Identifier: GPL-2.0
"""patroni_moving.py PACKAGES RAFT_ETCD nodes - a primary and a replica under Patroni move from etcd
to raft-etcd and back, by the steps of etcd-migrate.rst.  With TEST_SLIP=1, the operator forgets to
edit the primary's configuration, and there is no return.  patroni.sh runs it.  TAP on stdout."""

import contextlib
import json
import os
import re
import subprocess
import tempfile
import time

import migration
from client import Client
from harness import expect, finish, ok, running, theirs, wait_for
from machines import from_manual
from patroni import ENVIRONMENT, NODES, PACKAGES, RAFT_ETCD, Node, has_rows, primaries, until

# Longer than the import, so that the imported leader and member keys outlast it.
TTL = 60
ETCD, RAFT = "10.77.0.9:2379", "127.0.0.1:2379"
LISTEN = from_manual("etcd.rst", r"add a private address:\s+``(.*?)``")
CHECK = "it lists the leader and every replica"
etcd, daemons = contextlib.ExitStack(), []


class MovingNode(Node):
    store = ETCD

    def config(self):
        config = super().config() | {"etcd3": {"host": self.store}}
        config["bootstrap"]["dcs"] |= {"ttl": TTL, "loop_wait": 10, "retry_timeout": 10}
        return config

    def point_at(self, store):
        self.store = store
        (self.dir / "patroni.yml").write_text(json.dumps(self.config()))


def etcd_start(*options):
    etcd.enter_context(running("etcd", lambda program, port, directory: [
        *theirs(program, port, directory), *options, f"--advertise-client-urls=http://{ETCD}",
        f"--listen-client-urls=http://127.0.0.1:{port},http://{ETCD}"]))


def daemons_start():
    for number in 1, 2, 3:
        address = f"10.77.0.{number}"
        daemons.append(subprocess.Popen(["nsenter", f"--net=/run/netns/n{number}", RAFT_ETCD,
                                         *LISTEN.replace("10.77.0.1", address).split()],
                                        stderr=subprocess.DEVNULL))
        wait_for(lambda: Client(address, 2379).request("/readyz", method="GET")[0] == 200)


def stop(processes):
    for process in processes:
        process.terminate()
        process.wait()


def listed(output):
    """The members in the table of "patronictl list", with their roles, or None after an error."""
    if "| Member" in output:
        return dict(re.findall(r"\| (n\d) +\|[^|]*\| (\w+)", output))
    return None


def operator_on(node, store, edited):
    """The operator points the nodes @edited at @store."""
    path = f"{PACKAGES}/usr/bin:{os.path.dirname(RAFT_ETCD)}:{os.environ['PATH']}"
    return migration.Operator({
        "it lists no member": lambda output: listed(output) == {},
        CHECK: lambda output: sorted((listed(output) or {}).values()) == ["Leader", "Replica"],
        "it lists no lock": lambda output: "/service/" not in output,
    }, {
        "systemctl stop patroni # on every node": lambda: stop(each.patroni for each in NODES),
        "systemctl start patroni # on every node":
            lambda: [each.patroni_start() for each in reversed(NODES)],
        "editor /etc/patroni/config.yml # on every node":
            lambda: [each.point_at(store) for each in edited],
        "systemctl disable --now etcd # on every member of etcd": etcd.close,
        "systemctl disable --now raft-etcd@demo # on every node": lambda: stop(daemons),
    }, node.inside, ENVIRONMENT | {"PATH": path,
                                   "PATRONICTL_CONFIG_FILE": str(node.dir / "patroni.yml")})


def has_one_history(phase, operator, primary, replica, rows):
    time.sleep(2 * TTL)
    print("# primaries:", *(node.name for node in primaries()))
    ok(primaries() == [primary], f"{phase}: two TTLs later, the primary is the same, and alone")
    primary.sql("insert into t values (1)")
    until(lambda: has_rows(replica, rows), f"{phase}: the replica has every row")
    operator.follow(["patronictl list"])
    expect("Maintenance" in operator.output, False, f"{phase}: the cluster is not paused")


def move_in(primary, replica):
    operator = operator_on(replica, RAFT, NODES)
    operator.follow(migration.commands("Patroni"))
    has_one_history("on raft-etcd", operator, primary, replica, 1)


def move_in_with_slip(primary, replica):
    operator, caught = operator_on(replica, RAFT, [replica]), False
    for command in migration.commands("Patroni"):
        if CHECK not in command:
            operator.follow([command])
        elif caught := not operator.type(command):
            expect(listed(operator.output), {replica.name: "Replica"}, "the list lacks the primary")
            stop([primary.patroni])
            primary.point_at(RAFT)
            primary.patroni_start()
            operator.follow([command])
    has_one_history("after the slip", operator, primary, replica, 1)
    expect(caught, True, "the page's check has caught the slip")


def move_back(primary, replica):
    def without_tls(command):
        return re.sub(r'--(dest-)?(cacert|cert|key) [^\s"]+', "", command).replace("https", "http")

    etcd_start(*migration.new_etcd_options())
    operator = operator_on(replica, ETCD, NODES)
    text = " ".join(migration.section("Return to etcd").split())
    pause = int(re.search(r"pause the cluster first, as in step (\d) above", text)[1])
    resume = int(re.search(r"For Patroni, continue with step (\d)", text)[1])
    everything = migration.commands("Patroni")
    operator.follow(migration.commands("Patroni", pause))
    operator.follow(map(without_tls, migration.commands("Return to etcd")))
    operator.follow(everything[everything.index(migration.commands("Patroni", resume)[0]):])
    has_one_history("back on etcd", operator, primary, replica, 2)
    replica.ask("/switchover", {"leader": primary.name, "candidate": replica.name})
    until(lambda: primaries() == [replica], "back on etcd: a switchover works")


def main(directory):
    os.chmod(directory, 0o755)
    subprocess.run("ip address add 10.77.0.9/24 dev eth0".split(), check=True)
    etcd_start()
    daemons_start()
    primary, replica = (MovingNode(number, directory, 2379) for number in (1, 2))
    NODES.extend([primary, replica])
    primary.patroni_start()
    until(lambda: primaries() == [primary], "Patroni has a primary on etcd")
    primary.sql("create table t (i int)")
    replica.patroni_start()
    until(lambda: has_rows(replica, 0), "and a replica")
    if os.environ.get("TEST_SLIP"):
        move_in_with_slip(primary, replica)
    else:
        move_in(primary, replica)
        move_back(primary, replica)


# The servers and their files end with the guest.
main(tempfile.mkdtemp())
finish()

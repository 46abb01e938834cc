# SPDX-License-Identifier: GPL-2.0
"""nodes_import.py - an import into three nodes of the module: a log that is too small, and changes
of members during and after the import. machines.sh runs it.  TAP on stdout."""

import json
import re
import subprocess

import machines
import migration
from client import Client, b64
from harness import expect, expect_in, finish, wait_for
from relay import held

ALL = {"key": b64("\0"), "range_end": b64("\0")}
first, _, third = machines.MACHINES


def start(url=first.url):
    return subprocess.Popen([*migration.import_command()[:-1], url], text=True,
                            stdout=subprocess.PIPE, stderr=subprocess.STDOUT)


def read(machine):
    return json.load(machines.https(machine.host, 2379, "POST", "/v3/kv/range", ALL))


def stop(machine):
    machine.daemon.terminate()
    machine.daemon.wait()


def replace(machine):
    stop(machine)
    first.raftctl("member remove demo " + machine.raftctl("show demo node"))
    machine.raftctl("down demo")
    machine.install()
    machine.raftctl(f"join demo {first.host} --token-file token")


machines.create()
with migration.etcd() as port:
    source = Client("127.0.0.1", port)
    source.call("lease/grant", ID=7, TTL=9000)
    for n in range(60):
        source.put(f"key{n}", "x" * (120000 if n else 1500000), lease=7 * (n % 2))
    wanted = source.call("kv/range", **ALL)["kvs"]

    refusal = start().communicate()[0]
    expect_in("raftctl resize demo 90M", refusal, "a log that is too small is refused")
    expect(list(read(first)), ["header"], "the group still serves its empty store")
    for machine in machines.MACHINES:
        stop(machine)
        machine.raftctl(re.search("raftctl (resize .*)", refusal)[1])
        machine.start()
        machine.wait_until_ready()

    with held(Client(first.host, 2379), lambda relay: start("%s:%d" % relay.address)) as process:
        replace(third)
    expect_in("members have changed", process.communicate()[0], "a new member fails the import")
    third.start()
    expect_in("has not finished", str(wait_for(lambda: read(third))), "its daemon serves nothing")
    replace(third)
    expect_in("Imported 60 keys", start().communicate()[0],
              "the import can be repeated while a new member has no daemon")
    third.start()
    third.wait_until_ready()
    expect(read(third)["kvs"] == wanted, True, "that member gets the keys later")

replace(third)
third.start()
third.wait_until_ready()
first.vanish()
first.boot()
expect([read(machine)["kvs"] == wanted for machine in machines.MACHINES], [True] * 3,
       "the keys survive a later change of members, and a crash")
third.etcdctl("lease", "revoke", "7")
expect(read(first)["kvs"], [kv for kv in wanted if "lease" not in kv], "so does their lease")
machines.destroy()
finish()

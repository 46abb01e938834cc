#!/usr/bin/python3 -BS
# SPDX-License-Identifier: GPL-2.0
"""guest.py SEED:WORKLOAD... - runs seeds in a guest, and prints a line of JSON for each."""
# machine: um-sim --faults -m 768 -e FAVOUR -e SETUP -e STEPS
import json
import os
import random
import sys
import traceback

import plugin
from drill import Drill
from machine import SHARED, Script, libc, read, start, wait
from setups import Setup
from steps.repair import finish
from steps.setup import found

STEPS = int(os.environ.get("STEPS") or 18)
CLONE_NEWNS, CLONE_NEWPID = 0x20000, 0x20000000


def play(d, workload):
    d.count(f"workload: {workload}")
    for name in d.setup.names:
        d.count(f"set-up: {name}")
    d.workload = plugin.WORKLOADS[workload](d)
    d.take(plugin.Step("create", found, 0, plugin.INTERRUPTIONS, None))
    steps = [s for s in plugin.STEPS if s.workload in (None, workload)]
    factors = dict(word.split("=") for word in os.environ.get("FAVOUR", "").split())
    assert factors.keys() <= {s.name for s in plugin.STEPS}, "FAVOUR names an unknown step"
    # Each seed favours some steps, so that rare steps also meet each other.
    weights = [s.weight * random.Random(f"{d.seed} {s.name}").choice((1, 1, 4)) *
               float(factors.get(s.name, 1)) for s in steps]
    for number in range(STEPS):
        # A difference in one step's timing must not shift the choices of all later steps.
        d.random.seed(f"{d.seed} {number}")
        while not d.take(d.random.choices(steps, weights)[0]):
            pass
    finish(d)


def run(seed, workload):
    libc("mount", b"proc", b"/proc", b"proc", 0, None)
    libc("mount", b"run", b"/run", b"tmpfs", 0, None)
    script, machines, failure = Script(), 4 + seed % 3, None
    setup = Setup(seed, plugin.WORKLOADS[workload])
    lab = f". tests/drill/machines.sh; machines_up {machines}"
    lab += f" && devices_up {machines} {setup.mib}M" * setup.has_devices
    assert not wait(start(f"exec bash -c '{lab}'", 1, 2), 60)
    script.add(f"export RAFT_TOOLS={os.environ['RAFT_TOOLS']} RAFT_KO={os.environ['RAFT_KO']}")
    script.add(f"{lab}; cd {SHARED}")
    os.chdir(SHARED)
    d = Drill(seed, script, machines, setup)
    try:
        play(d, workload)
    except plugin.Violation as violation:
        failure = "rule {}: {}".format(*violation.args)
    except Exception as error:
        failure = f"the drill itself failed: {error!r}"
        script.note(traceback.format_exc())
    if failure:
        script.add(f"\n# FAILED: {failure!r}")
        for m in d.machines:
            if m.runs():
                m.run("raftctl status demo")
            script.note("\n".join(read(f"daemons.{m.number}").splitlines()[-20:]))
    if d.workload:
        d.workload.close()
    for m in d.machines:
        m.release_device()
    print(json.dumps({"seed": seed, "failure": failure, "counts": d.counts,
                      "script": script.lines}), flush=True)


def main():
    os.environ["PATH"] = f"{os.environ['RAFT_TOOLS']}:/usr/bin:/usr/sbin:/bin:/sbin"
    os.umask(0o077)
    plugin.load()
    for seed, workload in (word.split(":") for word in sys.argv[1:]):
        try:
            os.mkdir(f"{os.environ['LAB_OUT']}/{seed}")
        except FileExistsError:
            continue        # Another guest has taken this seed.
        # A seed's processes, mounts, networks and nodes all end with its namespaces.
        if not os.fork():
            libc("unshare", CLONE_NEWNS | CLONE_NEWPID)
            if os.fork():
                os.wait()
            else:
                run(int(seed), workload)
            os._exit(0)
        os.wait()


main()

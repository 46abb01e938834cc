# SPDX-License-Identifier: GPL-2.0
"""A floating address on a second network, where a client keeps asking which machines have it."""
import os
import re
import signal
from pathlib import Path

from drill import is_changing, is_quorum, voters
from machine import start, wait
from plugin import require, skip_unless, step
from workloads.log import Log

FAILOVER = 13       # seconds: a frozen keeper's report, an election, and the longest wait
CLIENT = "nsenter --net=/run/netns/client module-asker 400 ping arp >answers"


class Floating(Log):
    name = "floating"
    weight = 1
    programs = ("build/module-asker",)
    log_size = "4M"

    def __init__(self, d):
        super().__init__(d)
        self.keepers = {}       # machine: pid
        self.unplugged, self.sick, self.frozen = set(), set(), set()
        self.checked = set()    # A check costs a process each second, so few keepers have one.
        links = ["netns add client", "link add br1 up type bridge mcast_snooping 0 forward_delay 0"]
        ends = {"client": 4} | {f"n{m.number}": 16 + m.number for m in d.machines}
        links += [f"link add s{name} up master br1 type veth peer name eth1 "
                  f"address 02:00:00:00:00:{byte:02x} netns {name}" for name, byte in ends.items()]
        d.script.run("printf '%s\\n' " + " ".join(f"'{x}'" for x in links) +
                     " | nsenter --net=/run/netns/labbr ip -batch -")
        for name in ends:
            d.script.run(f"ip -n {name} link set eth1 addrgenmode none up")
        d.script.run("ip -n client addr add 10.88.0.4/24 dev eth1")
        d.script.add(f"PATH=$RAFT_TOOLS:$PATH {CLIENT} &")
        start(CLIENT, 2, 2)

    def new_group(self):
        super().new_group()
        # Tokens begin anew in a created group, but not after a restore or a recovery.
        if re.findall(r"^on .*raftctl (create|restore|recover)", "\n".join(self.d.script.lines),
                      re.M)[-1] == "create":
            self.d.script.cat(["/dev/null"], "starts")

    def start(self, m):
        if m.show("role") == "witness":
            return
        check = f" --check 'test ! -e sick.{m.number}'" if m in self.checked else ""
        self.keepers[m] = m.spawn("exec raftctl lead demo --address 10.88.0.100/24%eth1 --pre-down "
                                  f"true --post-up 'echo $RAFT_TOKEN {m.number} >>starts'{check}")

    def stop(self, m):
        super().stop(m)
        self.keepers.pop(m, None)
        self.frozen.discard(m)

    def signal(self, m, number):
        self.d.script.add(f"signal_daemon {m.number} raftctl {number.name}")
        os.kill(self.keepers[m], number)

    def end_keeper(self, m, number):
        self.signal(m, number)
        m.daemons.remove(self.keepers[m])
        wait(self.keepers.pop(m), 20)

    def victim(self):
        """Pick a machine with a working keeper, mostly the holder."""
        working = [m for m in self.keepers if m not in self.frozen]
        leader = self.d.leader()
        return leader if leader in working and self.d.chance(0.7) else self.d.pick(working)

    def mend(self, m):
        if m in self.unplugged:
            self.d.script.run(f"ip -n labbr link set sn{m.number} up")
        if m in self.sick:
            self.d.script.run(f"rm sick.{m.number}")
        if m in self.frozen:
            self.signal(m, signal.SIGCONT)
        for faults in self.unplugged, self.sick, self.frozen, self.checked:
            faults.discard(m)
        if m in self.d.served and m not in self.keepers:
            self.start(m)

    def holder(self):
        """Return the machine that answers the client's next ping, or None."""
        before = os.path.getsize("answers")
        self.d.script.sleep(0.9)
        found = re.findall(r"ping (\d+)", Path("answers").read_text()[before:])
        return self.d.machines[int(found[-1]) - 17] if found else None

    def best(self):
        """Return the machines of which one must serve."""
        d = self.d
        leader, members, nodes = d.leader(), d.members(), d.in_step()
        if not leader or is_changing(leader):
            return []
        able = [m for i, m in nodes.items() if i in voters(members) and m in self.keepers and
                m not in self.frozen | self.unplugged and d.is_member(m) and
                is_quorum(members, [k for k, x in nodes.items()
                                    if not {(m, x), (x, m)} & d.blocked.keys()])]
        return [m for m in able if m not in self.sick] or able

    def is_served(self):
        holder, best = self.holder(), self.best()
        return not best or holder and (holder not in self.sick or best[0] in self.sick)

    def status_is_true(self):
        return self.holder() or all(m.run("raftctl lead demo --status").status
                                    for m in self.d.servers())

    def check(self):
        require(self.d.until(self.status_is_true, 1), 4, "--status succeeds, but nobody answers")
        require(self.d.until(self.is_served, FAILOVER), 6, "a node could serve, but none does")
        answers = {}
        for clock, kind, machine in re.findall(r"(\d+) (\w+) (\d+)\n", Path("answers").read_text()):
            require(answers.setdefault((clock, kind), machine) == machine, 1,
                    f"two machines answered the {kind} at {clock} ms")
        starts = re.findall(r"(\d+) (\d+)\n", Path("starts").read_text())
        for before, after in zip(starts, starts[1:]):
            require(int(after[0]) > int(before[0]) or after == before, 7,
                    f"token {after[0]} was given out after {before[0]}")

    def finish(self):
        for m in self.d.machines:
            self.mend(m)
        self.check()
        require(self.d.until(self.holder, FAILOVER), 6, "nobody has the address after the repair")
        require(Path("starts").read_text().strip(), 7, "the address was taken without a token")


@step(weight=12, workload="floating")
def unplug(d):
    m = d.workload.victim()
    d.script.run(f"ip -n labbr link set sn{m.number} down")
    d.workload.unplugged.add(m)
    d.disturb()


@step(weight=8, workload="floating")
def fail_check(d):
    w, m = d.workload, d.workload.victim()
    skip_unless(m not in w.checked)
    leads = m is d.leader()
    w.checked.add(m)
    w.end_keeper(m, signal.SIGTERM)
    w.start(m)
    if leads:
        d.script.sleep(1)
        m.run(f"raftctl transfer demo {m.node()}")
    d.script.cat(["/dev/null"], f"sick.{m.number}")
    w.sick.add(m)
    d.disturb()


@step(weight=12, workload="floating")
def fail_keeper(d):
    w, m = d.workload, d.workload.victim()
    number = d.pick((signal.SIGSTOP, signal.SIGKILL, signal.SIGTERM))
    if number == signal.SIGSTOP:
        w.signal(m, number)
        w.frozen.add(m)
    else:
        w.end_keeper(m, number)
    d.disturb()


@step(weight=20, workload="floating")
def mend_service(d):
    w = d.workload
    faulty = w.unplugged | w.sick | w.frozen | (d.served.keys() - w.keepers.keys())
    w.mend(d.pick(m for m in d.machines if m in faulty))
    d.disturb()

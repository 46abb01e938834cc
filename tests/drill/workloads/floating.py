# SPDX-License-Identifier: GPL-2.0
"""A floating address on a second network, where a client keeps asking which machines have it.

Each seed draws its service: with or without priorities and a program, and one kind of --post-up.
"""
import os
import random
import re
import signal
import socket
from pathlib import Path

from drill import is_changing, is_quorum, voters
from machine import libc, start, wait
from plugin import require, skip_unless, step
from workloads.log import Log

FAILOVER = 13       # seconds: a frozen keeper's report, an election, and the longest wait
RETRIES = 75        # seconds more if starts can fail: the longest restart delay, and a try of each
BACKOFF = 300       # seconds, until the retries of restarted keepers are minutes apart
CHECK_FAILS = 8     # seconds: three checks that time out, and a margin
SERVER = ("10.88.0.100", 7777)      # see server.c
HOOKS = ("works", "is slow", "fails on some", "fails on all")
CLIENT = "nsenter --net=/run/netns/client module-asker 400 ping arp >answers"


def noted(name):
    """Return the tokens and machine numbers that a hook or a program has noted in a file."""
    return [(int(a), int(b)) for a, b in re.findall(r"(\d+) (\d+)\n", Path(name).read_text())]


def client_socket():
    with open("/proc/self/ns/net") as outside, open("/run/netns/client") as client:
        libc("setns", client.fileno(), 0)
        try:
            return socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        finally:
            libc("setns", outside.fileno(), 0)


def program_answers():
    with client_socket() as client:
        client.settimeout(0.5)
        client.sendto(b"?", SERVER)
        try:
            return bool(client.recv(1))
        except TimeoutError:
            return False


class Floating(Log):
    name = "floating"
    weight = 1
    programs = ("build/module-asker", "build/drill-server")
    log_size = "4M"

    def __init__(self, d):
        super().__init__(d)
        self.keepers = {}       # machine: pid
        self.unplugged, self.sick, self.frozen = set(), set(), set()
        self.forkless = set()   # These machines are sick too, which no check can find.
        self.hung = {}          # machine: the suspended device under its program
        self.checked = set()    # A check costs a process each second, so few keepers have one.
        self.draw_service(random.Random(f"{d.seed} service"))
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

    def draw_service(self, draw):
        d = self.d
        self.priorities = draw.choice(({}, {m: draw.randrange(3) for m in d.machines}))
        self.has_program, self.hook = draw.random() < 0.5, draw.choice(HOOKS)
        share = {"fails on some": 0.5, "fails on all": 1}.get(self.hook, 0)
        self.broken = {m for m in d.machines if draw.random() < share}
        for m in sorted(self.broken, key=str):
            d.script.cat(["/dev/null"], f"broken.{m.number}")
        d.count(f"service: {'a program' if self.has_program else 'an address'}")
        d.count(f"service: {'priorities' if self.priorities else 'no priorities'}")
        d.count(f"service: the hook {self.hook}")

    def new_group(self):
        super().new_group()
        # Tokens begin anew in a created group, but not after a restore or a recovery.
        if not self.d.founder.value("history") & 1 << 42:       # RAFT_HISTORY_RESTORED
            for name in "starts", "ready", "programs":
                self.d.script.cat(["/dev/null"], name)

    def start(self, m):
        if m.show("role") == "witness":
            return
        if self.priorities.get(m):
            m.run(f"raftctl set demo Priority={self.priorities[m]}")
        note = f"echo $RAFT_TOKEN {m.number} >>"
        work = "sleep 4" if self.hook == "is slow" else f"test ! -e broken.{m.number}"
        options = f"--pre-down true --post-up '{note}starts; {work} && {note}ready'"
        if m in self.checked:
            probe = " && exec drill-server" * self.has_program
            options += f" --check 'test ! -e sick.{m.number}{probe}'"
            options += " --start 2s" * self.has_program
        if self.has_program:
            options += f" --stop 2s -- sh -c '{note}programs; exec drill-server disk.{m.number}'"
        self.keepers[m] = m.spawn(f"exec raftctl lead demo --address 10.88.0.100/24%eth1 {options}")

    def stop(self, m):
        self.resume_disk(m)
        super().stop(m)
        self.forkless.discard(m)
        self.keepers.pop(m, None)
        self.frozen.discard(m)

    def has_keeper(self, m):
        return m in self.keepers and not os.waitid(os.P_PID, self.keepers[m],
                                                   os.WEXITED | os.WNOHANG | os.WNOWAIT)

    def resume_disk(self, m):
        if name := self.hung.pop(m, None):
            self.d.script.run(f"rm disk.{m.number} && dmsetup resume {name} && "
                              f"dmsetup remove --deferred {name}")

    def close(self):
        for m in list(self.hung):
            self.resume_disk(m)

    def set_scheduler(self, m, options):
        self.d.script.add(f"chrt {options} -p 0 $(ip netns pids n{m.number} | "
                          'grep -xF "$(pgrep -x raftctl)")')
        result = self.d.script.capture(f"chrt {options} -p 0 {self.keepers[m]}", 60)
        assert not result.status, result.text

    def signal(self, m, number):
        self.d.script.add(f"signal_daemon {m.number} raftctl {number.name}")
        os.kill(self.keepers[m], number)

    def end_keeper(self, m, number):
        self.signal(m, number)
        m.daemons.remove(self.keepers[m])
        wait(self.keepers.pop(m), 20)
        self.forkless.discard(m)

    def victim(self):
        """Pick a machine with a working keeper, mostly the holder."""
        working = [m for m in self.keepers if m not in self.frozen and m not in self.hung]
        leader = self.d.leader()
        return leader if leader in working and self.d.chance(0.7) else self.d.pick(working)

    def checked_victim(self):
        """Restart a victim's keeper with a check.  A holder gets the service back."""
        m = self.victim()
        skip_unless(m not in self.checked)
        leads = m is self.d.leader()
        self.checked.add(m)
        self.end_keeper(m, signal.SIGTERM)
        self.start(m)
        self.d.script.sleep(1)
        if leads:
            m.run(f"raftctl transfer demo {m.node()}")
            self.d.until(lambda: self.is_running(m), self.d.pick((0, 6, 6)))
        return m

    def sicken(self, m):
        self.d.script.cat(["/dev/null"], f"sick.{m.number}")
        self.sick.add(m)
        self.d.disturb(CHECK_FAILS)

    def mend(self, m):
        self.resume_disk(m)
        if m in self.forkless:
            self.set_scheduler(m, "--other")
        if m in self.unplugged:
            self.d.script.run(f"ip -n labbr link set sn{m.number} up")
        if m in self.sick:
            self.d.script.run(f"rm sick.{m.number}")
        if m in self.frozen:
            self.signal(m, signal.SIGCONT)
        # A standby cannot see that its program is repaired, so the operator restarts its keeper.
        if m in self.checked and self.has_program and m in self.keepers:
            self.end_keeper(m, signal.SIGTERM)
        for faults in self.unplugged, self.sick, self.frozen, self.checked, self.forkless:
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
        # Without a fence, the leader keeps or awaits a program that cannot be killed.
        if any(m.number in dict(noted("programs")[-1:]).values() for m in self.hung):
            return []
        able = [m for i, m in nodes.items() if i in voters(members) and m in self.keepers and
                m not in self.frozen | self.unplugged | self.forkless and d.is_member(m) and
                is_quorum(members, [k for k, x in nodes.items()
                                    if not {(m, x), (x, m)} & d.blocked.keys()])]
        healthy = [m for m in able if m not in self.sick | self.broken and m not in self.hung]
        if self.has_program:
            return healthy
        return healthy or [m for m in able if m not in self.sick] or able

    def is_served(self):
        holder, best = self.holder(), self.best()
        if not best or not holder:
            return not best
        if best[0] in self.sick:
            return True
        if set(best) & self.broken:
            return holder not in self.sick
        up = noted("programs" if self.has_program else "ready")
        return holder not in self.sick and noted("starts")[-1] in up

    def is_running(self, m):
        result = m.run("raftctl lead demo --status")
        if not result.status:
            token = int(re.search(r"token (\d+)", result.out)[1])
            require(token in dict(noted("ready")), 4, "--status succeeds before --post-up has")
        return not result.status

    def answers(self):
        """Does the client get an answer?  A sick server's answer does not count."""
        holder = self.holder()
        return holder and holder not in self.sick and (not self.has_program or program_answers())

    def status_is_true(self):
        # The service may start between the client's request and the status.
        return self.answers() or not any(map(self.is_running, self.d.servers())) or self.answers()

    def patience(self):
        retries = RETRIES * (self.has_program or self.hook != "works")
        return FAILOVER + retries

    def check(self):
        for m in self.d.servers()[-1:]:
            self.is_running(m)
        require(self.d.until(self.status_is_true, 1), 4, "--status succeeds, but nobody answers")
        require(self.d.until(self.is_served, self.patience()), 6,
                "a node could serve, but none does")
        require(set(noted("programs")) <= set(noted("ready")), 4,
                "the program has started without a successful --post-up")
        answers = {}
        for clock, kind, machine in re.findall(r"(\d+) (\w+) (\d+)\n", Path("answers").read_text()):
            require(answers.setdefault((clock, kind), machine) == machine, 1,
                    f"two machines answered the {kind} at {clock} ms")
        starts = noted("starts")
        for before, after in zip(starts, starts[1:]):
            require(after[0] > before[0] or after == before, 7,
                    f"token {after[0]} was given out after {before[0]}")

    def stays(self):
        """Does the service stay under one claim for longer than any restart delay?"""
        before = noted("starts")[-1:]
        self.d.script.sleep(35)
        return noted("starts")[-1:] == before

    def finish(self):
        d = self.d
        for m in d.machines:
            self.mend(m)
        self.check()
        if self.hook == "fails on all":
            require(d.until(self.stays, BACKOFF), 6, "a hook that fails everywhere keeps moving it")
        # The holder repeats its hook, or else a node that has not failed takes over.
        d.script.run("rm -f broken.*")
        self.broken.clear()
        require(d.until(lambda: self.holder() and all(map(self.is_running, d.servers())),
                        self.patience()), 6, "the service is not running after the repair")
        require(noted("starts"), 7, "the address was taken without a token")


@step(weight=12, workload="floating")
def unplug(d):
    m = d.workload.victim()
    d.script.run(f"ip -n labbr link set sn{m.number} down")
    d.workload.unplugged.add(m)
    d.disturb()


@step(weight=8, workload="floating")
def fail_check(d):
    d.workload.sicken(d.workload.checked_victim())


@step(weight=6, workload="floating")
def fail_fork(d):
    w, m = d.workload, d.workload.checked_victim()
    # In the deadline class, fork() fails with EAGAIN, as it does at TasksMax.
    w.set_scheduler(m, "--deadline -T 1000000 -P 10000000")
    w.forkless.add(m)
    w.sicken(m)


@step(weight=12, workload="floating")
def hang_program_disk(d):
    skip_unless(d.workload.has_program)
    w, m = d.workload, d.workload.checked_victim()
    must_stay = not w.priorities and d.is_calm() and m is d.leader() and w.is_running(m)
    name = f"drill.{d.seed}.{d.unique()}"
    d.script.run(f"dmsetup create {name} --table '0 8 error' && dmsetup suspend {name} && "
                 f"ln -s /dev/mapper/{name} disk.{m.number}")
    w.hung[m] = name
    d.script.sleep(CHECK_FAILS + 2)
    require(not must_stay or m is d.leader(), 1, "a leader handed over while its program hung")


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
    faulty = w.unplugged | w.checked | w.frozen | (d.served.keys() - w.keepers.keys())
    w.mend(d.pick(m for m in d.machines if m in faulty))
    d.disturb()

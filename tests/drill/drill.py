# SPDX-License-Identifier: GPL-2.0
"""One seed of the drill: its model, and the checks of the rules in how-it-is-tested.rst."""
import os
import random
import re
import signal
import time
from collections import Counter, namedtuple

import plugin
from machine import HUNG, Machine, read
from plugin import Skip, Violation, require, skip_unless

SLIP_RATE = 0.35        # of the steps that can slip
DETECTION = 3           # seconds: two election timeouts, and a margin
STALL_DETECTION = 8     # seconds, until a node that stores nothing counts as stalled
ELECTION = 20           # seconds: enough for many split votes
PATH_DETECTION = 6      # seconds for each member, until a missing path between followers shows

STAYS_UP = plugin.exemption("the empty node of a hand-written file keeps running after a join")

Ack = namedtuple("Ack", "value index")      # the value is in the log at or below this index


def voters(members):
    return [i for i, x in members.items() if not {"learner", "promote", "gone"} & set(x.flags)]


def is_quorum(members, ids):
    old = [i for i, x in members.items() if "old" in x.flags]
    return all(2 * len(set(half) & set(ids)) > len(half)
               for half in (voters(members), old or voters(members)))


def is_changing(leader):
    return (leader.value("joint") or leader.value("catching_up") or
            leader.value("config_index") > leader.value("commit"))


def is_unfinished(result):
    """Was the command killed, or has it reported an unknown outcome?"""
    return (result.status < 0 or result.status in (3, 128 + signal.SIGINT) or
            result.status == 5 and "repeat the command" in result.text)


def traces(m):
    """Return all that a failed command must leave as it was.  A .place file counts starts."""
    found = {path.replace(m.lib, "/var/lib/raft"): True for path in m.files(m.lib)}
    found |= {path.replace(m.etc, "/etc/raft"): path.endswith(".place") or read(path)
              for path in m.files(m.etc)}
    return found | {"whether the node runs": m.runs(), "the device": m.is_device_written()}


class Drill:
    def __init__(self, seed, script, machines, setup):
        self.seed, self.script, self.setup = seed, script, setup
        self.random = random.Random(seed)
        self.machines = [Machine(i + 1, script, setup.network) for i in range(machines)]
        self.counts = Counter()
        self.workload = None
        self.group = 0          # the id of the group that the operator means
        self.founder = None     # the machine on which that group began
        self.acked = []         # the Acks that this group must have
        self.term = 0           # the highest term in which a write was acknowledged
        self.tokens = []        # the files of all tokens, the valid one last
        self.backups = {}       # file: (group, acked)
        self.blocked = {}       # (sender, receiver): the packets that nftables drops
        self.narrow = set()     # the machines that large packets do not reach
        self.served = {}        # machine: the start of its node for which the daemons run
        self.highest_id = 0
        self.serial = 0
        self.next_slip = None
        self.settled_at = 0
        self.advised = False

    # Choices

    def count(self, name):
        self.counts[name] += 1
        self.script.add(f"# {name}")

    def unique(self):
        self.serial += 1
        return self.serial

    def chance(self, probability):
        return self.random.random() < probability

    def pick(self, choices):
        choices = list(choices)
        skip_unless(choices)
        return self.random.choice(choices)

    def slip(self, name):
        """Is this the step's slip?  True at most once in a step."""
        if self.next_slip != name:
            return False
        self.next_slip = None
        self.count(f"slip: {name}")
        return True

    def where(self, machines):
        """Pick one of the machines, or slip to any other."""
        right = self.pick(machines)
        if self.slip("wrong machine"):
            return self.pick(m for m in self.machines if m is not right)
        return right

    def typed(self, node):
        """Return the node id, or slip."""
        return node + self.pick((-1, 1)) if self.slip("neighbouring id") else node

    # Observations

    def nodes(self):
        """Return the machines that are configured for the group, except for clones."""
        return [m for m in self.machines if m.group() == self.group and not m.is_copy]

    def running(self):
        return [m for m in self.machines if m.value("group_id") == self.group and not m.is_copy]

    def servers(self):
        """Return the running full members that know a leader."""
        return [m for m in self.running()
                if m.value("leader") and m.value("member") and m.show("role") != "witness"]

    def leader(self):
        return next((m for m in self.machines
                     if m.show("role") == "leader" and m.value("group_id") == self.group), None)

    def members(self):
        """Return the leader's member list, which is empty without a leader."""
        leader = self.leader()
        return leader.members() if leader else {}

    def is_member(self, m):
        member = self.members().get(m.node())
        return bool(member) and m.group() == self.group and member.address == m.address

    def in_step(self):
        """Return the members that follow the leader and have its log, by node id."""
        leader = self.leader()
        if not leader:
            return {}
        commit = leader.value("commit")
        return {i: m for m in self.running() for i in [m.value("node_id")]
                if m is leader or (leader.value(f"peers/{i}/active") and m.value("leader") and
                                   leader.value(f"peers/{i}/match") >= commit)}

    def is_calm(self):
        """Is the group whole and idle, with no event in force?"""
        self.settle()
        leader = self.leader()
        return bool(leader and not self.blocked and not self.narrow and
                    not any(m.is_full or m.is_log_full() for m in self.machines) and
                    not is_changing(leader) and self.in_step().keys() == leader.members().keys())

    def commits(self):
        """Is there a leader that has committed all its entries?"""
        leader = self.leader()
        return bool(leader) and leader.value("last") <= leader.value("commit")

    # Time

    def until(self, condition, seconds=ELECTION):
        """Return the condition's value as soon as it is true, or when the time has passed."""
        end, pause = time.monotonic() + seconds, 0.125
        while not (value := condition()) and time.monotonic() < end:
            self.script.sleep(pause)
            pause = min(2 * pause, 2)
        return value

    def disturb(self, seconds=DETECTION):
        """Note an event.  Rules 3 and 4 apply again once the nodes have had time to detect it."""
        self.settled_at = max(self.settled_at, time.monotonic() + seconds)

    def settle(self):
        left = round(self.settled_at - time.monotonic(), 2)
        if left > 0:
            self.script.sleep(left)

    def settle_paths(self):
        self.script.sleep(PATH_DETECTION * len(self.members()) + DETECTION)

    # Actions

    def stop(self, m, crash=False):
        if m.runs():
            if crash:
                m.crash()
            if self.served.pop(m, None):
                self.workload.stop(m)
            m.run("raftctl down demo --no-transfer")
            require(not m.runs(), 6, f"the node on {m} cannot be stopped")
            self.disturb()

    def wipe(self, m):
        self.stop(m)
        self.script.remove(m.files())
        self.script.empty(m.state)
        m.erase_device()
        m.is_copy, m.holds = False, 0

    def save_token(self, m):
        self.tokens.append(f"token.{self.unique()}")
        require(not m.run(f"raftctl token demo >{self.tokens[-1]}").status, 6, f"{m} has no token")

    def adopt(self, m, acked):
        """The operator now means the new group that runs on m, which must have these Acks."""
        require(m.group() != self.group, 1, "the new group has the old group's id")
        self.group, self.founder = m.group(), m
        self.acked = [Ack(ack.value, 0) for ack in acked]
        for other in self.machines:
            other.holds = 0
        self.script.empty(m.state)
        self.save_token(m)
        require(self.until(self.leader), 4, "the new group has no leader")
        self.workload.new_group()
        self.serve()

    def serve(self):
        """Start and stop the workload's daemons with their nodes, as systemd would."""
        running = self.running() if self.group else []
        for m in self.machines:
            start = m.show("incarnation") if m in running else None
            if m in self.served and self.served[m] != start:
                del self.served[m]
                self.workload.stop(m)
            if start and m not in self.served and m.value("member"):
                self.served[m] = start
                self.workload.start(m)

    def interruption(self, number, calls):
        """Return the prefix of a command that gets this signal within so many calls."""
        return (f"LD_PRELOAD={os.environ['RAFT_TOOLS']}/drill-interrupt.so "
                f"INTERRUPT={number:d}:{self.random.randint(1, calls)} ")

    def command(self, m, line, done=None, must=False, stops=False, calls=25):
        """Run an operator's command, check rules 1 to 4, and return its last Result.

        done() tells whether the job is done.  With must, nothing stands in the command's way.
        With stops, it is forced or stops a node, and so may take the quorum.  An interruption
        comes within the given number of calls: see interrupt.c.
        """
        self.settle()
        has_quorum = self.commits if self.commits() else self.leader
        had_quorum = not stops and has_quorum()
        prefix = ""
        for name, number in ("SIGKILL", signal.SIGKILL), ("Ctrl-C", signal.SIGINT):
            if self.slip(name):
                prefix = self.interruption(number, calls)
        original = traces(m)
        result = self.attempt(m, prefix + line, done)
        repeated = is_unfinished(result)
        if repeated or self.slip("done twice"):
            self.script.sleep(0.25)
            result = self.attempt(m, line, done, resumes=repeated and original)
        if must:
            require(self.until(done) if done else not result.status, 2 if repeated else 6,
                    f"{'repeating ' * repeated}`{line}` on {m} does not do its job")
        if had_quorum:
            self.settle()
            require(self.until(has_quorum), 3, f"`{line}` on {m} took the quorum")
        if result.status and not (done and done()) and self.follow(m, result.text):
            with_advice = self.as_advised(self.command, m, line, done, stops=stops)
            require(with_advice.text != result.text, 5, f"the advice of `{line}` leads nowhere")
            return with_advice
        self.serve()
        return result

    def attempt(self, m, line, done, resumes=False):
        """If it repeats an unfinished attempt, resumes has the traces from before that."""
        leader, before = self.leader(), traces(m)
        members = leader.members() if leader and not is_changing(leader) else None
        has_data = m.holds and members and m.node() in members and " leave " not in line
        is_hand_written = before.get("/etc/raft/demo.conf", "").startswith("[Group]")
        result = m.run(line)
        self.disturb()
        what = f"`{line}` on {m}"
        require(result.status != HUNG, 2, f"{what} never ends")
        require(result.status >= 0 or "INTERRUPT" in line, 2, f"{what} has crashed")
        if is_unfinished(result):
            return result
        require(not has_data or os.path.exists(m.root + m.log()), 1, f"{what} deleted the log")
        if not result.status:
            require(not done or self.until(done), 4, f"{what} reports a success that is not true")
            return result
        after = traces(m)
        # A repeated command may also undo the first attempt.
        changed = [x for x in sorted(before | after)
                   if before.get(x) != after.get(x) and
                   (not resumes or after.get(x) not in (None, False, resumes.get(x)))]
        if changed and is_hand_written and " join " in line and m.runs() and not m.holds:
            self.count(STAYS_UP)
            changed = [x for x in changed if x.endswith((".conf", ".key"))]
        # A repeated up fails because the node runs, but completes the record of that start.
        if resumes and " up " in line and m.runs():
            changed = [x for x in changed if not x.endswith(".place")]
        require(not changed, 2, f"{what} failed, but changed {', '.join(changed)}")
        removed = re.search(r"node (\d+) stays removed.*\Z", result.text.strip())
        if members and removed and f" --replace {removed[1]}" in line:
            members.pop(int(removed[1]), None)
        if members and not resumes:
            require(self.until(lambda: self.members() in (members, {}), DETECTION), 2,
                    f"{what} failed, but changed the members")
        return result

    def as_advised(self, function, *args, **options):
        self.advised = True
        try:
            return function(*args, **options)
        except Violation as violation:
            raise Violation(5, f"after the advice, {violation.args[1]}") from None
        finally:
            self.advised = False

    def follow(self, m, text, probability=0.7):
        """Perhaps do what the text advises.  Return whether anything was done."""
        if self.advised or not self.chance(probability):
            return False
        for pattern, function in plugin.ADVICE:
            if match := re.search(pattern, text):
                self.settle()
                had_quorum = self.leader()
                try:
                    self.as_advised(function, self, m, match)
                except Skip:
                    continue
                self.count(f"advice: {function.__name__}")
                self.settle()
                require(not had_quorum or self.until(self.leader), 5,
                        f'the advice "{match[0]}" took the quorum')
                return True
        return False

    # Checks

    def write(self, m):
        value = f"w{self.unique()}"
        if not self.workload.write(m, value):
            return False
        running = self.running()
        self.acked.append(Ack(value, max(x.value("commit") for x in running)))
        term = max(x.value("term") for x in running)
        require(term >= self.term, 7, f"the term went back from {self.term} to {term}")
        self.term = m.value("term")
        return True

    def verify(self, m):
        values = self.workload.read(m)
        if values is None:
            return False
        lost = [ack.value for ack in self.acked if ack.value not in values]
        require(not lost, 1, f"{m} lacks the acknowledged {' '.join(lost[:20])}")
        return True

    def hears_leader(self, m):
        leader = m.value("leader")
        return not leader or any(x.value("node_id") == leader and (x, m) not in self.blocked
                                 for x in self.running())

    def check(self):
        self.settle()
        self.serve()
        leaders = [m for m in self.machines if m.show("role") == "leader"]
        for m in leaders:
            require(m.value("group_id") == self.group, 1, f"{m} leads a second group")
        require(len({m.show("history") for m in leaders}) < 2, 1, "two histories have a leader")
        for m in self.running():
            require(m.show("failed") != "invariant", 1, f"the state of {m} is inconsistent")
            require(self.hears_leader(m), 4, f"{m} names a leader that it cannot hear")
            m.holds = max(m.holds, min(m.value("commit"), m.value("durable")))
            self.highest_id = max(self.highest_id, m.value("node_id"))
        if servers := self.servers():
            self.write(self.pick(servers))
            if self.chance(0.25):
                self.verify(self.pick(servers))
        for function in plugin.INVARIANTS:
            function(self)
        self.workload.check()

    def take(self, step):
        """Take a step, and return whether it was possible."""
        self.next_slip = self.pick(step.slips) if step.slips and self.chance(SLIP_RATE) else None
        length, counts = len(self.script.lines), self.counts.copy()
        self.script.add("")
        self.count(f"step: {step.name}")
        try:
            step.run(self)
        except Skip:
            self.script.lines[length:] = [x for x in self.script.lines[length:]
                                          if x and not x.startswith("# s")]
            self.counts = counts
            return False
        finally:
            self.next_slip = None
        self.check()
        return True

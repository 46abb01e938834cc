# SPDX-License-Identifier: GPL-2.0
"""The plain log: raftctl propose, read, tail, snapshot and session."""
import json

from drill import Ack
from plugin import Workload, require, step


class Log(Workload):
    name = "log"
    weight = 5
    writes_through_daemon = False

    def __init__(self, d):
        super().__init__(d)
        self.expired = set()    # the values that the retention limit no longer keeps
        self.indexes = {}       # by value; a restore keeps them

    def new_group(self):
        self.commands = {}      # by index
        self.refused = set()
        self.index = 0

    def advance(self, index):
        require(index > self.index, 7, f"index {index} was given out after {self.index}")
        self.index = index

    def write(self, m, value, options=""):
        result = m.run(f"raftctl propose -g demo -t 2s {options}{value}")
        if result.status == 1:
            self.refused.add(value)
        if not result.status:
            self.note(value, int(result.out))
        return not result.status

    def note(self, value, index):
        self.advance(index)
        self.commands[index], self.indexes[value] = value, index

    def ballast(self, m, count):
        """Write large commands, and return whether all were acknowledged."""
        name = f"b{self.d.unique()}"
        result = m.run(f"seq -f '{name}.%-2000g' {count} | "
                       "raftctl propose -g demo -t 2s --batch 8 -", quiet=True)
        for number, index in enumerate(map(int, result.out.split()), 1):
            self.note(f"{name}.{number}", index)
            self.d.acked.append(Ack(f"{name}.{number}", index))
        return not result.status

    def expire(self):
        if retain := self.d.setup.retain:
            last = max((m.value("commit") for m in self.d.running()), default=0) - retain
            self.expired |= {value for value, index in self.indexes.items() if index <= last}

    def check(self):
        self.expire()

    def snapshot(self, m):
        """Act as the state machine, whose state is the list of all values."""
        index = m.value("applied")
        if (values := self.local_values(m, index)) is not None:
            self.d.script.write("state", [" ".join(sorted(values))])
            m.run(f"raftctl snapshot demo --file state --index {index}")

    def read(self, m):
        if m.run("raftctl read demo --timeout 2s").status:
            return None
        values = self.local_values(m)
        self.expire()
        return None if values is None else values | self.expired

    def local_values(self, m, last=float("inf")):
        """Return the values in the node's snapshot and log up to an index, or None."""
        state = []
        if self.d.setup.has_state_machine and m.value("snapshot"):
            result = m.run("raftctl snapshot demo --save -", quiet=True)
            if result.status:
                return None
            state = result.out.split()
        result = m.run("raftctl tail demo --no-follow --local --json", quiet=True)
        if result.status:
            return None
        log = {x["index"]: x["text"].rstrip() for x in map(json.loads, result.out.splitlines())
               if "text" in x and not x["text"].startswith("lead ")}
        for index, text in log.items():
            require(self.commands.setdefault(index, text) == text, 1,
                    f"{m} has {text} at index {index}, not {self.commands[index]}")
            require(text not in self.refused, 2, f"{m} has {text}, which was refused")
        require(len(set(log.values())) == len(log), 7, f"{m} has applied a command twice")
        return {*state, *(text for index, text in log.items() if index <= last)}


@step(weight=1, workload="log")
def session(d):
    """A session's id is new, and a retry through another node is not applied again."""
    first, second = d.pick(d.servers()), d.pick(d.servers())
    result = first.run("raftctl session demo --timeout 2s")
    if not result.status:
        d.workload.advance(int(result.out))
        value, options = f"s{d.unique()}", f"--session {int(result.out)} --serial 1 "
        if d.workload.write(first, value, options):
            second.run(f"raftctl propose -g demo -t 2s {options}{value}")

# SPDX-License-Identifier: GPL-2.0
"""The plain log: raftctl propose, read, tail and session."""
import json

from plugin import Workload, require, step


class Log(Workload):
    name = "log"
    weight = 5

    def new_group(self):
        self.commands = {}      # by index
        self.refused = set()
        self.index = 0

    def advance(self, index):
        require(index > self.index, 7, f"index {index} was given out after {self.index}")
        self.index = index

    def write(self, m, value, options=""):
        result = m.run(f"raftctl propose -t 2s {options}{value}")
        if result.status == 1:
            self.refused.add(value)
        if not result.status:
            self.advance(int(result.out))
            self.commands[self.index] = value
        return not result.status

    def read(self, m):
        if m.run("raftctl read demo --timeout 2s").status:
            return None
        result = m.run("raftctl tail demo --no-follow --json", quiet=True)
        if result.status:
            return None
        log = {x["index"]: x["text"] for x in map(json.loads, result.out.splitlines())
               if "text" in x and not x["text"].startswith("lead ")}
        for index, text in log.items():
            require(self.commands.setdefault(index, text) == text, 1,
                    f"{m} has {text} at index {index}, not {self.commands[index]}")
            require(text not in self.refused, 2, f"{m} has {text}, which was refused")
        require(len(set(log.values())) == len(log), 7, f"{m} has applied a command twice")
        return set(log.values())


@step(weight=1, workload="log")
def session(d):
    """A session's id is new, and a retry through another node is not applied again."""
    first, second = d.pick(d.servers()), d.pick(d.servers())
    result = first.run("raftctl session demo --timeout 2s")
    if not result.status:
        d.workload.advance(int(result.out))
        value, options = f"s{d.unique()}", f"--session {int(result.out)} --serial 1 "
        if d.workload.write(first, value, options):
            second.run(f"raftctl propose -t 2s {options}{value}")

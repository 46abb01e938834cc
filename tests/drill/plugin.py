# SPDX-License-Identifier: GPL-2.0
"""The drill's plug-in interface.  Every file in steps/ and workloads/ is loaded.

A step gets the Drill (drill.py) as d, and acts on its Machines (machine.py):

    @step(weight=2, slips=INTERRUPTIONS + ("wrong machine",))
    def up(d):
        m = d.where(m for m in d.nodes() if not m.runs())     # skips the step if there is none
        d.command(m, "raftctl up demo", done=m.runs)           # checks rules 1 to 4

Take every random choice from d.random.  d.setup describes the seed's group: see setups.py.
"""
import importlib
import os
from collections import namedtuple

import setups

Step = namedtuple("Step", "name run weight slips workload")
STEPS, INVARIANTS, REPAIRS, ADVICE, EXEMPTIONS, WORKLOADS = [], [], [], [], [], {}

# Drill.command() makes these slips by itself.
INTERRUPTIONS = ("SIGKILL", "Ctrl-C", "done twice")


class Violation(Exception):
    """The product has broken a rule.  The arguments are the rule's number and a description."""


class Skip(Exception):
    """The step is not possible now.  Raise it before the step changes anything."""


def require(condition, rule, description):
    if not condition:
        raise Violation(rule, description)


def skip_unless(condition):
    if not condition:
        raise Skip


def step(weight, slips=(), workload=None):
    """Declare a step or an event, perhaps for one workload.  d.slip(NAME) tells when to slip."""
    def register(function):
        STEPS.append(Step(function.__name__, function, weight, slips, workload))
        return function
    return register


def invariant(function):
    """Declare a check that runs after each step."""
    INVARIANTS.append(function)
    return function


def repair(function):
    """Declare a part of the repair.  It runs after the nodes' start, before a leader is due."""
    REPAIRS.append(function)
    return function


def advice(pattern):
    """Declare function(d, m, match), which does what a failed command or the status says.

    It raises Skip if the message names a condition that does not hold.
    """
    def register(function):
        ADVICE.append((pattern, function))
        return function
    return register


def exemption(name):
    """Declare a case that the manual exempts from a rule.  Pass the result to d.count()."""
    EXEMPTIONS.append(f"exemption: {name}")
    return EXEMPTIONS[-1]


class Workload:
    """The group's clients and daemons.  Each seed has an instance of one subclass."""

    name = None
    weight = 1          # its share of the seeds
    programs = ()       # targets for make
    log_size = "1M"     # at least
    writes_through_daemon = True

    def __init_subclass__(cls):
        WORKLOADS[cls.name] = cls

    def __init__(self, d):
        """The machines exist, but the group does not yet."""
        self.d = d

    def start(self, m):
        """A member has started, perhaps a witness.  Start its daemons with m.spawn().

        Their files belong in /var/lib/state, which is emptied when the machine leaves its group.
        """

    def stop(self, m):
        """The node has stopped, or is about to."""
        m.kill_daemons()

    def has_keeper(self, m):
        """Does raftctl lead run on this machine?"""
        return False

    def write(self, m, value):
        """Store a unique word through this full node.  Return whether that was acknowledged."""
        raise NotImplementedError

    def read(self, m):
        """Return all words by a linearizable read on this full node, or None if that fails."""
        raise NotImplementedError

    def new_group(self):
        """A create, restore or recovery has made a new group.  No daemon runs yet."""

    def check(self):
        """Check the workload's own rules after a step.  The last event is at least 3 s old."""

    def finish(self):
        """Check rule 6 on the repaired group, beyond write() and read()."""

    def close(self):
        """The seed has passed or failed.  End any fault that would outlast its namespaces."""


def load():
    for folder in "steps", "workloads":
        for name in sorted(os.listdir(os.path.join(os.path.dirname(__file__), folder))):
            if name.endswith(".py"):
                importlib.import_module(f"{folder}.{name[:-3]}")


def countable(workloads):
    """Return all that must occur in a long run of these workloads."""
    steps = [s for s in STEPS if s.workload in (None, *workloads)]
    return {*(f"step: {s.name}" for s in steps), *(f"slip: {x}" for s in steps for x in s.slips),
            *(f"advice: {function.__name__}" for _, function in ADVICE), *EXEMPTIONS,
            *(f"workload: {name}" for name in workloads), *setups.names()}

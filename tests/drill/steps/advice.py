# SPDX-License-Identifier: GPL-2.0
"""The remedies that messages and the status name, carried out as printed."""
from plugin import advice, require, skip_unless
from steps.leave import leave_on
from steps.setup import join_through


@advice(r"(/\S+)[^:\n]*: move it away( if you no longer need)?")
def move_file_away(d, m, match):
    skip_unless(not match[2] or m not in d.nodes())
    m.run(f"rm -f {match[1]}")


@advice(r"(?s)(was removed from the group|If it is the token's|If you do not need its data)"
        r".*?(raftctl leave --force demo)")
def discard_node(d, m, match):
    skip_unless("removed" in match[1] or m not in d.nodes())
    leave_on(d, m, match[2], must=True)


@advice(r"[Tt]o begin with a new log: (raftctl up demo)")
def start_node(d, m, match):
    skip_unless(m in d.nodes() and not m.runs() and not m.is_full)
    require(not m.holds, 5, f"{m} has its log, but is told to begin a new one")
    d.command(m, match[1], m.runs, must=True)


@advice(r"has a copy of node|(Only if this machine is a copy)")
def join_as_new_node(d, m, match):
    skip_unless(m.is_copy or not match[1])
    require(m not in d.nodes(), 5, f"join takes {m} for a copy")
    host = d.pick(d.servers())
    d.wipe(m)
    join_through(d, m, host)


@advice(r"No space left|free space|no room for the log")
def free_space(d, m, match):
    skip_unless(m.is_full)
    m.set_full(False)


@advice(r"BLANK .*raftctl join here|to return to that group, use raftctl join")
def join_here(d, m, match):
    result = join_through(d, m, d.pick(d.servers()), must=d.is_calm())
    # An event can keep the join from working, and the advice is not to blame for that.
    skip_unless(not result.status)

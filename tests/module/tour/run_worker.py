# SPDX-License-Identifier: GPL-2.0
"""run_worker.py - examples/worker.py and examples/desk.py, for programs/worker.sh.

    run_worker.py desk NODE FOLDER        also writes down each ticket that is drawn
    run_worker.py worker NODE FOLDER      also writes down how many tickets it has handled
    run_worker.py judge FOLDER"""

import signal
import sqlite3
import sys
from pathlib import Path

import desk
import raftko
import worker

PAUSE = 12  # seconds


def run_desk(node, folder):
    def apply(self, command, original=desk.Desk.apply):
        ticket = original(self, command)
        if command.startswith(b"take"):
            log.write(b"%s %d %s" % (command.split()[1], self.node.history(), ticket))
        return ticket

    log, desk.Desk.apply = open(f"{folder}/drawn.{node}", "ab", buffering=0), apply
    desk.serve(Path(f"{folder}/desk.{node}"), "demo")


def run_worker(node, folder):
    def pause(self, _, original=raftko.BlockingNode.run):
        with open(f"{folder}/count.{node}", "a") as file:
            print(len(handled(folder, node)), file=file)
        original(self, 0)
        signal.sigtimedwait([signal.SIGWINCH], PAUSE)

    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGWINCH])
    raftko.BlockingNode.run = pause
    worker.main(Path(f"{folder}/worker.{node}"), node, "demo")


def handled(folder, node):
    db = sqlite3.connect(f"{folder}/worker.{node}/worker.db")
    tickets = [ticket for ticket, in db.execute("SELECT ticket FROM handled ORDER BY rowid")]
    db.close()
    return tickets


def judge(folder):
    """The workers have been killed, so each may lack its last ticket of each history."""
    drawn = {tuple(line.split()) for file in Path(folder).glob("drawn.?") for line in file.open()}
    # A replica that rebuilds its state after a restore draws the backup's tickets again.
    owners = {(ticket, node) for node, _, ticket in drawn}
    if len(owners) != len(dict(owners)):
        sys.exit("a ticket was drawn by two workers")
    for node in "123":
        done, last = handled(folder, node), {}
        for _, history, ticket in sorted((d for d in drawn if d[0] == node), key=number):
            last[history] = ticket
        own = {ticket for ticket, owner in owners if owner == node}
        if lost := own - set(done) - set(last.values()):
            sys.exit(f"worker {node} has lost the tickets {sorted(lost)}")
        if len(done) != len(own & set(done)):
            sys.exit(f"worker {node} has handled a ticket twice, or one that it did not draw")
    print(len(owners), "tickets")


def number(draw):
    return int(draw[2].split("/")[0])


{"desk": run_desk, "worker": run_worker, "judge": judge}[sys.argv[1]](*sys.argv[2:])

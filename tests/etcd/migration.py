# SPDX-License-Identifier: GPL-2.0
"""migration.py - an etcd beside the nodes of machines.py, and an operator who types the commands of
etcd-migrate.rst."""

import contextlib
import re
import subprocess
import textwrap

import machines
from harness import eventually, running, theirs

URL = "https://127.0.0.1:2379"
END = "exit status:"


def beside_nodes(text):
    """Adapts the page's text to etcd(), which shares the nodes' certificates."""
    return text.replace("https://10.77.0.9:2379", URL).replace("etcd/", "")


@contextlib.contextmanager
def etcd(*options):
    """Runs an empty etcd at URL, and yields another port without TLS."""
    def command(program, port, directory):
        return [*theirs(program, port, directory), *options, "--cert-file=server.crt",
                "--key-file=server.key", "--trusted-ca-file=ca.crt", "--client-cert-auth",
                f"--listen-client-urls=http://127.0.0.1:{port},{URL}"]

    with running("etcd", command) as port:
        yield port


def section(title):
    return machines.from_manual("etcd-migrate.rst", rf"\n{title}\n=+\n(.*?)(?:\n[^\n]+\n=+\n|\Z)")


def commands(title, *numbers):
    """The commands of a section's numbered steps, or of all its steps."""
    steps = section(title).split("\n#. ")[1:]
    assert steps, f"the section '{title}' has no steps"
    text = "".join(steps[n - 1] for n in numbers or range(1, len(steps) + 1))
    lines = textwrap.dedent("".join(re.findall(r"(?m)^ {6}.*\n", text)))
    return re.findall(r"(?m)^for (?:.*\n)+?done.*|^.+", lines)


def import_command():
    return beside_nodes(commands("Kubernetes", 3)[0]).split()


def new_etcd_options():
    return " ".join(re.findall(r"Give it ``(.*?)``", section("Return to etcd"))).split()


def counts_are_equal(output):
    source, destination = re.findall(r'"Count" : (\d+)', output)
    return source == destination


class Operator:
    """Types commands into one shell.

    @conditions judges the output for each comment "repeat until ...".  @substitutes has a function
    for each command that the lab cannot run, such as systemctl.  Its key includes the comment."""

    def __init__(self, conditions, substitutes, prefix=(), env=None):
        self.conditions = {"the counts are equal": counts_are_equal} | conditions
        self.substitutes = substitutes
        self.shell = subprocess.Popen([*prefix, "bash"], env=env, text=True, stdin=subprocess.PIPE,
                                      stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.output = ""

    def run(self, command):
        """Returns the exit status, and keeps the output."""
        print(f"{{ {command}\n}} </dev/null; echo {END}$?", file=self.shell.stdin, flush=True)
        self.output = ""
        while END not in self.output:
            line = self.shell.stdout.readline()
            assert line, f"the shell has ended: {self.output}"
            self.output += line
        self.output, status = self.output.split(END)
        return int(status)

    def type(self, command):
        """Returns false if the command fails, or if its condition stays false for two minutes."""
        def holds():
            self.run(command)
            return self.conditions[condition](self.output)

        words = " ".join(command.split())
        condition = words.partition("# repeat until ")[2]
        print(f"# $ {words}", flush=True)
        if words in self.substitutes:
            self.substitutes[words]()
            return True
        return eventually(holds, 120, 5) if condition else self.run(command) == 0

    def follow(self, lines):
        for command in lines:
            assert self.type(command), f"{command}\n{self.output}"

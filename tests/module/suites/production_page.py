#!/usr/bin/python3 -S
# SPDX-License-Identifier: GPL-2.0
"""production_page.py PAGE TITLES [MACHINE STEPS] - prints calls for production-guest.sh.

They follow those sections of "Before production" whose titles match the regular expression TITLES.
With MACHINE, they are only that machine's commands and files that contain a match of STEPS.

Each literal block is a transcript, or a file of which its paragraph says "On MACHINES, save this
as" or "On MACHINES, append this to". Any other indented text is an error, so none is skipped."""

import itertools
import re
import shlex
import sys
from collections.abc import Iterator
from pathlib import Path

MACHINES = {"node1": "1", "node2": "2", "node3": "3", "monitor": "4",
            "nodes": "123", "each node": "123", "all": "1234", "all machines": "1234"}
PROMPT = r"(?m)^(node[1-3]|monitor|nodes|all)# "
FILE = r"On ([\w ]+), (save this as|append this to) ``(\S+)``"
PARAGRAPH_AND_BLOCK = r"(?m)((?:^\S.*\n(?: {1,3}\S.*\n)*)+)((?:\n|^    .*\n)*)"


def pattern(line: str) -> str:
    """An extended regular expression for a line of output and its newline.

    Addresses and numbers of one digit must match exactly, because they are ids and counts."""
    def convert(token: str) -> str:
        if token == "...":
            return "[^\n]*"
        if re.fullmatch("[0-9a-f]{8}", token):
            return "[0-9a-f]{8}"
        if re.fullmatch(r"\d\d+|\d+\.\d+", token):
            return "[0-9.]+"
        return " +" if token.isspace() else re.sub(r"[][.*+?(){}|^$\\]", r"\\\g<0>", token)

    tokens = re.findall(r"\d+(?:\.\d+){3}(?::\d+)?|^[0-9a-f]{8}$|\.\.\.|\d+(?:\.\d+)?| +|.", line)
    return ".*\n" if line == "..." else "".join(map(convert, tokens)) + " *\n"


def transcript(block: str) -> Iterator[list[str]]:
    """A machine gets all consecutive commands of one prompt, before the next machine gets any."""
    parts = re.split(PROMPT, block)
    for prompt, group in itertools.groupby(zip(parts[1::2], parts[2::2]), lambda part: part[0]):
        commands = [text.splitlines() for _, text in group]
        for machine, (command, *output) in itertools.product(MACHINES[prompt], commands):
            if pause := re.search(r"  # after (\d+) seconds$", command):
                yield ["sleep", pause[1]]
            yield ["check_command", machine, command, "".join(map(pattern, output))]


def calls(page: str) -> Iterator[list[str]]:
    """The calls for all blocks, and a call of "heading" for each title."""
    for prose, block in re.findall(PARAGRAPH_AND_BLOCK, page):
        block = re.sub(r"(?m)^    ", "", block).strip("\n")
        prose = prose.rstrip()
        if title := re.search(r"(.+)\n[=-]+$", prose):
            yield ["heading", title[1]]
        file = re.search(FILE, " ".join(prose.split()))
        if not block and not file and "::" not in prose:
            continue
        if prose.count("::") != 1 or not prose.endswith("::") or not block:
            sys.exit(f"no plain literal block follows: {prose}")
        if re.match(PROMPT, block):
            yield from transcript(block)
        elif file:
            redirection = ">" if file[2].startswith("save") else ">>"
            for machine in MACHINES[file[1]]:
                yield ["write_file", machine, redirection, file[3], block + "\n"]
        else:
            sys.exit(f"this block is neither a transcript nor a file:\n{block}")


def chosen(page: str, titles: str, machine: str = "", steps: str = "") -> Iterator[list[str]]:
    """See above."""
    title, pause = "", []
    for call in calls(page):
        title = call[1] if call[0] == "heading" else title
        if call[0] == "sleep":
            pause = [call]
            continue
        step = call[3 if call[0] == "write_file" else 2] if len(call) > 2 else ""
        if re.fullmatch(titles, title) and machine in ("", call[1]) and re.search(steps, step):
            yield from [*pause, call]
        pause = []


def main() -> None:
    """See above."""
    page = Path(sys.argv[1]).read_text(encoding="utf-8")
    if hidden := re.search(r"\n\n {1,3}\S.*|\n\S.*\n {4}.*|\t.*", page):
        sys.exit(f"a block needs an empty line before it, and an indent of four spaces:{hidden[0]}")
    script = "\n".join(map(shlex.join, chosen(page, *sys.argv[2:])))
    if not script:
        sys.exit(f"nothing on the page matches {sys.argv[2:]}")
    print(script)


main()

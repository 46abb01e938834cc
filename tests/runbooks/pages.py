#!/usr/bin/python3 -S
# SPDX-License-Identifier: GPL-2.0
"""pages.py - reads the manual's runbooks.

    pages.py script PAGE TITLE      prints one runbook as calls of the functions in operator.sh
    pages.py check MANUAL CASES...  fails for each malformed runbook, and each that no case follows

A runbook is a section with a numbered list. Each step begins with "**On MACHINES**",
"**On MACHINES, for each group**" or "**Repeat steps A to B**". Its literal block is either a
transcript, with the prompt "# ", or a file that the step says to "save this as". A step without a
block is done by hand. Before the steps, a paragraph that begins with "**Interruption:**" says what
clients can expect, in one of the forms that interruption() reads.

The last step may instead be "**Continue with**" or "**For each group, continue with**", and a link
to another section. It may go on ", with nodeA in place of nodeB". The steps of that section then
follow, and are numbered on."""

import re
import shlex
import sys
import textwrap
from pathlib import Path

ITEM = r"(?m)^(\d+|#)\. +(.*\n(?:(?: .*)?\n)*)"
LINK = (r"\*\*(?:For each group, c|C)ontinue with\*\* `(.+?)(?: <([\w-]+\.rst)#\S+>)?`_"
        r"(?:, with (node\d) in place of (node\d))?")


def sections(page):
    parts = re.split(r"(?m)^(\S.*)\n[=-]{3,}\n", page.read_text(encoding="utf-8"))
    return dict(zip(parts[1::2], parts[2::2]))


def pattern(line):
    """An extended regular expression for a line of output. Addresses must match exactly."""
    def convert(token):
        if token == "...":
            return ".*"
        if token.isdigit():
            return "[0-9]+"
        return r"\s+" if token.isspace() else re.sub(r"[][.*+?(){}|^$\\]", r"\\\g<0>", token)

    tokens = re.findall(r"\d+(?:\.\d+){3}|\.\.\.|\d+|\s+|.", line.strip())
    return r"\s*" + "".join(map(convert, tokens)) + r"\s*"


def actions(text):
    prose, _, block = text.partition("::\n\n")
    if not block:
        yield ["by_hand"]
        return
    if re.search(r"(?m)^ {1,5}\S", block):
        raise ValueError("text after a step's block could hide a command")
    block = textwrap.dedent(block).strip()
    if path := re.search(r"save\s+this\s+as\s+``(\S+)``", prose):
        yield ["save_file", path[1], block]
        return
    if not block.startswith("# "):
        raise ValueError("a block is neither a transcript nor a file")
    for part in re.split(r"(?m)^# ", block)[1:]:
        line, *output = part.strip().split("\n")
        command, _, condition = line.partition("  # ")
        if re.search(r"(?<!-)\b(until|while) ", command):
            raise ValueError("a loop could run for ever")
        yield ["type_command", condition, command.strip(), *map(pattern, output)]


def interruption(section, count):
    """The arguments of the function interruption in watch.sh, for a runbook of `count` steps."""
    text = " ".join(section.partition("**Interruption:**")[2].split())
    # The step before the final check enables them.
    text = text.replace("after the units are enabled", f"after step {count - 1}")
    if text.startswith("none"):
        return "0"
    if short := re.match(r"up to (\d+) seconds", text):
        return short[1]
    if long := re.match(r"(?:from step (\d+) )?until (\d+) seconds after step (\d+)", text):
        return f"{long[2]} {long[1] or 1} {long[3]}"
    raise ValueError("it does not say what interruption to expect")


def steps(page, title):
    """The section and the text of each step, including those of the sections that it links to."""
    found = re.findall(ITEM, sections(page)[title])
    for n, (number, text) in enumerate(found, 1):
        if number not in ("#", str(n)):
            raise ValueError(f"step {n} has the number {number}")
        link = re.match(LINK, " ".join(text.split()))
        if not link:
            yield (page.stem, title), text
        elif n < len(found):
            raise ValueError(f"step {n} leaves the runbook, but is not its last step")
        else:
            for section, step in steps(page.with_name(link[2] or page.name), link[1]):
                yield section, step.replace(link[4], link[3]) if link[3] else step


def script(page, title):
    functions, calls, linked = [], [], []
    found = list(steps(page, title))
    for n, (section, text) in enumerate(found, 1):
        if loop := re.match(rf"\*\*Repeat steps (\d+) (?:to|and) {n - 1}\*\*", text):
            first = int(loop[1]) - 1
            calls[first] = f'for current in "${{ORDER[@]}}"; do\n{calls[first]}'
            calls.append("done")
        elif head := re.match(r"\*\*On (.+?)(, for each group)?\*\*", text):
            functions.append(f"step_{n}() {{ {'; '.join(map(shlex.join, actions(text)))}; }}")
            call = shlex.join(["run_step", str(n), head[1], "each" if head[2] else "once"])
            (calls if section == (page.stem, title) else linked).append(call)
        else:
            raise ValueError(f"step {n} does not say on which machine it runs")
    if not functions or not re.search("raftctl health|raftdump --check", functions[-1]):
        raise ValueError("the last step is no check")
    own = sections(page)[title]
    if linked:
        functions.append(f"linked_steps() {{ {'; '.join(linked)}; }}")
        calls.append("for_each_group " * ("**For each group, continue" in own) + "linked_steps")
    return "\n".join(functions + calls + [f"interruption {interruption(own, len(found))}"])


def problems(manual, cases):
    followed = set()
    bodies = dict(re.findall(r"(?ms)^(\w+)\(\) \{$(.*?)^\}", cases))
    for name, body in bodies.items():
        if name.startswith("t_") and re.search(rf"(?m)^t .* {name}\b", cases):
            helpers = re.findall(r"(?m)^\t(\w+)$", body)
            body += "".join(bodies.get(helper, "") for helper in helpers)
            followed.update(re.findall(r"(?m)^\tfollow (\S+) '(.+)'$", body))
    unfollowed = {}
    for page in sorted(manual.rglob("*.rst")):
        # On other pages, a numbered list may also be a ranking or an explanation.
        start = r"(?m)^(\d+|#)\. " + ("" if page.parent.name == "runbooks" else r"+\*\*On ")
        unfollowed |= {(page.stem, title): page for title, section in sections(page).items()
                       if re.search(start, section)}
    runbooks = dict(unfollowed)
    for name, title in sorted(followed):
        if not (page := runbooks.get((name, title))):
            yield f"{name}.rst has no runbook '{title}'"
            continue
        try:
            script(page, title)
            for section, _ in steps(page, title):
                unfollowed.pop(section, None)
        except (ValueError, KeyError, OSError) as error:
            yield f"{page}: {title}: {error}"
    for (_, title), page in unfollowed.items():
        yield f"{page}: no case follows the runbook '{title}'"


match sys.argv[1:]:
    case ["script", page, title]:
        print(script(Path(page), title))
    case ["check", manual, *files]:
        cases = "".join(Path(file).read_text() for file in files)
        sys.exit("\n".join(problems(Path(manual), cases)) or None)
    case _:
        sys.exit(__doc__)

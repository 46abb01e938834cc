#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""documents.py - whether README and Documentation/ speak of what there is: each link leads
somewhere, each file, function and constant exists, programs are shown as they are, each pitfall
that a comment cites is on its page, the paper's rules have their code, raft(4) has the errors of
raft.h, and the files in sysfs are described. TAP on stdout."""

import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

TOP = Path(__file__).parents[2]
PAGES = [TOP / "README.md", *sorted((TOP / "Documentation").rglob("*.rst"))]
# What a page shows of a file, whole.
SHOWN = {"use/state-machine.rst": "examples/total.c", "internals/simulator.rst": "Documentation/partition.scn"}


def git(*args: str) -> str:
    """What git says."""
    return subprocess.run(["git", *args], cwd=TOP, capture_output=True, text=True, check=False).stdout


def dead_links() -> Iterator[str]:
    """Links to files of the project, and to titles of the same page."""
    for page in PAGES:
        text = page.read_text(encoding="utf-8")
        for target in re.findall(r"<([^<>\s]+)>`_|\]\(([^)]+)\)|^\.\. figure:: (\S+)", text, re.M):
            path = "".join(target).split("#")[0]
            if not re.match(r"https?:|.*_$", path) and not (page.parent / path).exists():
                yield f"{page.name}: {path}"


def unknown_names() -> Iterator[str]:
    """Names in ``literals`` that look like a file, a function or a constant of the project."""
    files = git("ls-files", "-co", "--exclude-standard").split()
    sources = " ".join((TOP / f).read_text(encoding="utf-8", errors="replace") for f in files
                       if re.match(r"(kmod|uapi|tools|tests|examples|Makefile)", f) and not f.endswith(".hex"))
    words = set(re.findall(r"\w+", sources))
    for page in PAGES:
        for name in set(re.findall(r"``([^`\s]+)``", page.read_text(encoding="utf-8"))):
            if re.fullmatch(r"[a-z0-9_./-]+\.(c|h|sh|py|scn|rst|pml|inc|json|hex)", name):
                if not any(f"/{f}".endswith(f"/{name.lstrip('./')}") for f in files):
                    yield f"{page.name}: {name}"
            elif re.fullmatch(r"raft_\w+\(\)|RAFT_[A-Z0-9_]+", name) and name.rstrip("()") not in words:
                yield f"{page.name}: {name}"


def other_programs() -> Iterator[str]:
    """Programs that a page shows, but not as they are."""
    for page, path in SHOWN.items():
        text = re.sub(r"\s+", " ", (TOP / "Documentation" / page).read_text(encoding="utf-8"))
        code = (TOP / path).read_text(encoding="utf-8")
        if path.endswith(".c"):
            code = code[code.index("#include"):]
        if re.sub(r"\s+", " ", code).strip() not in text:
            yield f"{page}: {path}"


def untested_blocks() -> Iterator[str]:
    """Blocks of api.rst that neither quote an example nor compile as part of the page's program."""
    program = subprocess.run([TOP / "tests/lint/api_page.py"], capture_output=True, text=True, check=True).stdout
    compiler = subprocess.run(["cc", "-Wall", "-Werror", "-Iuapi", "-fsyntax-only", "-xc", "-"], cwd=TOP,
                              input=program, capture_output=True, text=True, check=False)
    if compiler.returncode:
        yield from re.findall(r"^.*error.*", compiler.stderr, re.M)[:5] or ["cc has failed"]


def other_pitfalls() -> Iterator[str]:
    """Numbers that comments cite and the page lacks, and tests there that do not exist."""
    page = (TOP / "Documentation/internals/pitfalls.rst").read_text(encoding="utf-8")
    there = {int(n) for n in re.findall(r"^ ?(\d+)  ", page, re.M)}
    for line in git("grep", "-hoiE", r"\bpitfalls? [0-9]+((, | to | and )[0-9]+)*", "--", "kmod", "tests", "tools").split("\n"):
        yield from (line for n in re.findall(r"\d+", line) if int(n) not in there)
    for name in re.findall(r"  ``([\w.-]+)``$", page, re.M):
        if not any(TOP.glob(f"tests/scenarios/*/{name}.scn")) and not git("grep", "-lw", name, "--", "tests", "kmod/tests"):
            yield name


def other_rules() -> Iterator[str]:
    """Functions and scenarios on the page about the paper that are not where the page says."""
    rules, properties = (TOP / "Documentation/internals/paper.rst").read_text(encoding="utf-8").split("\nFigure 3")
    for text, sources in (rules, "kmod/core/*.c"), (properties, "tools/sim/check/check.c"):
        code = "".join(path.read_text(encoding="utf-8") for path in TOP.glob(sources))
        rows = re.findall(r"``(\w+)\(\)`` +``([\w-]+)``$", text, re.M)
        if not rows or len(rows) != text.count("()``"):
            yield f"a row about {sources} lacks its scenario"
        for function, scenario in rows:
            if not re.search(rf"^\w[^(\n]*\b{function}\(", code, re.M):
                yield function
            if not any(TOP.glob(f"tests/scenarios/*/{scenario}.scn")):
                yield scenario


def unknown_functions() -> Iterator[str]:
    """Functions on the architecture page and in its picture that the module does not define."""
    text = "".join((TOP / "Documentation" / f).read_text(encoding="utf-8")
                   for f in ("internals/architecture.rst", "pictures/proposal.svg"))
    yield from (name for name in set(re.findall(r"(\w+_\w+)\(\)", text))
                if not git("grep", "-lE", rf"^[a-z].*\b{name}\(", "--", "kmod/*.c"))


def other_errors() -> Iterator[str]:
    """Errors that only one of raft.h and raft(4) has, or that leave the outcome unknown in only one."""
    header = (TOP / "uapi/linux/raft.h").read_text(encoding="utf-8")
    manual = (TOP / "tools/raftctl/raft.4").read_text(encoding="utf-8")
    table = header[header.index(" * errno  "):header.index(" * A proposal with any other error")]
    rows = re.findall(r"^ \* (E[A-Z0-9]+) (.*(?:\n \*   .*)*)", table, re.M)
    items = re.findall(r"^\.It Bq Er (\S+)\n(.*?)(?=^\.(?:It|El))", manual, re.M | re.S)
    here, there = ({(name, "outcome is unknown" in re.sub(r"[\s*]+", " ", text).lower()) for name, text in found} for found in (rows, items))
    yield from (name for name, _ in here ^ there)
    refused = header[header.index(" * REFUSED "):header.index(" * GIVEN_UP ")]
    outcomes = manual[manual.index(".It Dv RAFT_OUTCOME_REFUSED"):manual.index(".It Dv RAFT_OUTCOME_GIVEN_UP")]
    names = re.findall(r"^ \* (?:REFUSED|       )   (E[A-Z0-9]+) ", refused, re.M)
    yield from (f"REFUSED {name}" for name in set(names) ^ set(re.findall(r"\bE[A-Z0-9]{3,}\b", outcomes)))
    if not rows or not names:
        yield "raft.h has no tables of errors"


def other_files() -> Iterator[str]:
    """Files in sysfs that the module has and its page lacks, or the other way round."""
    group, peer, table = ((TOP / "kmod" / f).read_text(encoding="utf-8")
                          for f in ("dev/sysfs.c", "dev/sysfs_peer.c", "lib/settings_table.h"))
    there = set(re.findall(r"^(?:RAFT_ATTR(?:_PUB)?|static DEVICE_ATTR_RO)\(([a-z]\w*)", group, re.M))
    there |= set(re.findall(r'^RAFT_SETTING\("\w+", \w+, (\w+), SHOWN', table, re.M))
    there |= {f"peers/<id>/{name}"
              for name in re.findall(r"^RAFT_PEER_(?:ATTR|NUMBER)\(([a-z]\w*)", peer, re.M)}
    page = (TOP / "Documentation/ABI/testing/sysfs-class-raft").read_text(encoding="utf-8")
    yield from there ^ set(re.findall(r"^What:\s+/sys/class/raft/<group>/(\S*\w)$", page, re.M))


def remedies(field: str) -> list[tuple[str, str]]:
    """Each name in a field Status or Alert of the page of states, with the anchor of its section."""
    page = (TOP / "Documentation/reference/states.rst").read_text(encoding="utf-8")
    parts = re.split(r"(?m)^(\S.*)\n[=-]{3,}\n", page)
    return [(name, re.sub(r"[^a-z0-9]+", "-", title.lower())) for title, text in zip(parts[1::2], parts[2::2])
            for line in re.findall(rf"(?m)^:{field}: (.*(?:\n .*)*)", text) for name in re.findall(r"``(.+?)``", line)]


def unexplained_states() -> Iterator[str]:
    """Problems that raftctl status or top reports, and that have no section on the page of states."""
    status, health = ((TOP / "tools/raftctl" / f).read_text(encoding="utf-8") for f in ("status/status.c", "common/health.c"))
    health += "".join((TOP / "tools/raftctl/common" / f).read_text(encoding="utf-8") for f in ("health.h", "conditions.c"))
    explained = [name for name, _ in remedies("Status")]
    for states in re.findall(r'"  ([A-Z]{3,}(?: [A-Z]+)?) ', status + health), re.findall(r'(?:\(h, |\.word = )"([A-Z ]+)"', health):
        yield from (state for state in states or ["no states found"] if state not in explained)
    # Several conditions share the word WARNING.
    yield from (f"{name} has two sections" for name in explained if explained.count(name) > 1 and name != "WARNING")


def alerts_without_remedy() -> Iterator[str]:
    """Alerts without a first step, or that do not link to the one section that names them."""
    rules = (TOP / "tools/dist/monitoring/alerts.yml").read_text(encoding="utf-8").split("- alert: ")[1:]
    sections = remedies("Alert")
    yield from {name for name, _ in sections} - {rule.split()[0] for rule in rules}
    for rule in rules:
        name = rule.split()[0]
        links = re.findall(r'runbook_url: "file:///usr/share/doc/raft-tools/html/reference/states\.html#(\S+)"', rule)
        if not links or links != [anchor for alert, anchor in sections if alert == name] or ' description: "' not in rule:
            yield name


def main() -> None:
    """See above."""
    bad = False
    for text, wrong in (("every link in the documents leads somewhere", dead_links()),
                        ("files, functions and constants in the documents exist", unknown_names()),
                        ("programs in the documents are as they are", other_programs()),
                        ("each block of api.rst quotes an example, or compiles", untested_blocks()),
                        ("the page of pitfalls has what comments cite", other_pitfalls()),
                        ("the functions and scenarios for the paper's rules exist", other_rules()),
                        ("the functions on the architecture page exist", unknown_functions()),
                        ("the page of states has every state of status and top, once", unexplained_states()),
                        ("each alert gives the first step, and links to its remedy", alerts_without_remedy()),
                        ("raft(4) has the errors of raft.h", other_errors()),
                        ("the page of sysfs has the files of the module", other_files())):
        found = sorted(set(wrong))
        print("not ok -" if found else "ok -", text)
        for line in found:
            print("#", line)
        bad |= bool(found)
    sys.exit(bad)


main()

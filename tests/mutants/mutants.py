#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0
"""Deliberate mistakes, each of which a test must find.  The sources have none of them: a list
for each folder says what to change.  A copy of kmod/ gets all changes, and a run makes the mistake
whose name is in raft_mutant.  A copy of tools/ gets one change at a time.

    mutants.py put DIR        copies kmod/ into DIR with all mistakes; writes only what differs
    mutants.py make NAME DIR  makes a mistake of tools/ in the tree DIR; prints the changed files
    mutants.py files NAME     prints those files, without changing them
    mutants.py check          fails if a mistake of tools/ no longer fits the sources
    mutants.py list HOW       name, arguments and words of all that HOW finds, separated by tabs
    mutants.py table          those that the simulator finds, for tools/sim/mutant.c

tests/mutants/FOLDER.txt is about kmod/FOLDER, and tests/mutants/tools/PATH.txt about tools/PATH.
An entry:

    frag-any-total (unit frag): a forged part may be of a longer message
    - s->total != f->total
    + s->total != f->total && !MISTAKE

The old text must be in that folder exactly once.  White space in it stands for any other.
MISTAKE is true if this one is made.  In brackets stands what finds it:

    sim SEEDS [MODE] [clients]    a scenario, or the fuzzer within so many seeds; the seeds of
                                  that MODE must; clients must see it by themselves, too
    sim 0                         a scenario of tests/scenarios/network
    unit TEST                     tests/unit/TEST_test.c
    module TEST                   a test of tests/module/cases, kunit:CASE, upgrade:TEST,
                                  fence:STORY or no-ipv6
    tools TEST                    for tools/: a test of tests/module/cases, or the command line of
                                  a test that runs on the host"""

import dataclasses
import os
import pathlib
import re
import sys

TOP = pathlib.Path(__file__).resolve().parents[2]
HEAD = re.compile(r"([a-z0-9-]+) \((sim|unit|module|tools) ([^)]+)\): (.+)")
# All on the first line of a file: the others keep their numbers.
DECLARED = ("extern char *raft_mutant; "
            '_Pragma("GCC diagnostic ignored \\"-Wmisleading-indentation\\"") ')


@dataclasses.dataclass
class Mistake:
    where: str
    name: str
    how: str
    args: str
    words: str
    changes: list[list[str]]


def fail(where: str, why: str) -> None:
    sys.exit(f"{where}: {why}")


def read_list(path: pathlib.Path) -> list[Mistake]:
    found: list[Mistake] = []
    before = ""
    for n, line in enumerate(path.read_text().splitlines(), 1):
        where = f"{path.relative_to(TOP)}:{n}"
        sign = line[:1]
        if head := HEAD.fullmatch(line):
            found.append(Mistake(f"{where}: {head[1]}", *head.groups(), []))
        elif found and (sign == "-" or sign == "+" and found[-1].changes):
            changes = found[-1].changes
            if sign == "-" and before != "-":
                changes.append(["", ""])
            text = changes[-1][sign == "+"] + " " + line[1:]
            changes[-1][sign == "+"] = " ".join(text.split())
        elif line and sign != "#":
            fail(where, "neither 'NAME (HOW ...): WORDS' nor '- OLD' nor '+ NEW'")
        before = sign
    return found


def mistakes() -> dict[str, list[Mistake]]:
    """Of each folder, by its path."""
    here = TOP / "tests/mutants"
    lists = {("kmod/" if p.parent == here else "") + str(p.relative_to(here).with_suffix("")):
             read_list(p) for p in sorted(here.rglob("*.txt"))}
    seen: set[str] = set()
    for m in sum(lists.values(), []):
        if m.name in seen:
            fail(m.where, "there is another mistake of this name")
        if not any("MISTAKE" in new for _, new in m.changes):
            fail(m.where, "the new text does not say MISTAKE, so it would always be made")
        seen.add(m.name)
    return lists


def split(old: str, new: str) -> tuple[re.Pattern[str], str]:
    """What finds the old text, with a group for what changes, and what that becomes.  Two
    mistakes may name the same text if they do not change the same part of it."""
    begin = len(os.path.commonprefix([old, new]))
    end = len(os.path.commonprefix([old[begin:][::-1], new[begin:][::-1]]))
    parts = old[:begin], old[begin:len(old) - end], old[len(old) - end:]
    search = "{}({}){}".format(*(re.escape(part).replace(r"\ ", r"\s+") for part in parts))
    return re.compile(search), new[begin:len(new) - end]


def with_mistakes(folder: str, found: list[Mistake]) -> dict[pathlib.Path, str]:
    """The files of a folder that change."""
    texts = {p: p.read_text() for p in sorted((TOP / folder).rglob("*"))
             if p.suffix in (".c", ".h", ".py")}
    in_module = folder.startswith("kmod/")
    edits: dict[pathlib.Path, list[tuple[int, int, bool, str]]] = {}
    for m in found:
        made = f'(raft_mutant && !__builtin_strcmp(raft_mutant, "{m.name}"))' if in_module else "1"
        for old, new in m.changes:
            # As a single character, MISTAKE cannot share its first or last letters with old.
            search, text = split(old, new.replace("MISTAKE", "\0"))
            hits = [(p, hit) for p in texts for hit in search.finditer(texts[p])]
            if len(hits) != 1:
                fail(m.where, f"{folder} must have this text once, not {len(hits)} times: "
                     + old + "".join(f"\n  {p.relative_to(TOP)}:"
                                     f"{texts[p].count(chr(10), 0, hit.start()) + 1}"
                                     for p, hit in hits))
            path, hit = hits[0]
            text = text.replace("\0", made) + "\n" * hit[1].count("\n")
            # What is put in one place: whole statements stand before an "if".
            part = not text.rstrip().endswith((";", "}"))
            edits.setdefault(path, []).append((*hit.span(1), part, text))
    for path, places in edits.items():
        text, out, at = texts[path], DECLARED if in_module else "", 0
        for start, end, _, new in sorted(places, key=lambda place: place[:3]):
            if start < at:
                fail(f"{path.relative_to(TOP)}:{text.count(chr(10), 0, start) + 1}",
                     "two mistakes change the same text")
            out += text[at:start] + new
            at = end
        texts[path] = out + text[at:]
    return {path: texts[path] for path in edits}


def put(to: pathlib.Path) -> None:
    changed: dict[pathlib.Path, str] = {}
    for folder, found in mistakes().items():
        if folder.startswith("kmod/"):
            changed |= with_mistakes(folder, found)
    copies = set()
    for path in (TOP / "kmod").rglob("*.[ch]"):
        copy = to / path.relative_to(TOP)
        copies.add(copy)
        new = changed.get(path) or path.read_text()
        if not copy.exists() or copy.read_text() != new:
            copy.parent.mkdir(parents=True, exist_ok=True)
            copy.write_text(new)
    for copy in set((to / "kmod").rglob("*.[ch]")) - copies:
        if not copy.name.endswith(".mod.c"):
            copy.unlink()


def of_tools() -> dict[str, tuple[str, list[Mistake]]]:
    """The arguments of with_mistakes() for each mistake."""
    return {m.name: (folder, [m]) for folder, found in mistakes().items() for m in found
            if folder.startswith("tools/")}


def main() -> None:
    match sys.argv[1:]:
        case ["put", to]:
            put(pathlib.Path(to))
        case ["make", name, to]:
            for path, text in with_mistakes(*of_tools()[name]).items():
                (to / path.relative_to(TOP)).write_text(text)
                print(path.relative_to(TOP))
        case ["files", name]:
            for path in with_mistakes(*of_tools()[name]):
                print(path.relative_to(TOP))
        case ["check"]:
            for arguments in of_tools().values():
                with_mistakes(*arguments)
        case ["list", how]:
            for m in sum(mistakes().values(), []):
                if m.how == how:
                    print(m.name, m.args, m.words, sep="\t")
        case ["table"]:
            for m in sum(mistakes().values(), []):
                if m.how == "sim":
                    seeds, *rest = m.args.split()
                    mode = next((f"SIM_{a.upper()}" for a in rest if a != "clients"), "SIM_ANY")
                    visible = str("clients" in rest).lower()
                    print(f'{{ "{m.name}", {seeds}, {mode}, {visible}, "{m.words}" }},')
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    main()

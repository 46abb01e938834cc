#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0
"""The folders of kmod/ are floors: a file calls and includes only what stands on its own
floor or below, and of another folder only its public header.  And at most three files may
need each other.

    floors.py DIR      DIR has the objects of the module: build/module-um

TAP on stdout; with -v each call that goes up."""

import collections
import pathlib
import re
import subprocess
import sys

# From the top.
FLOORS = ["", "dev", "group", "request", "net", "snapshot", "wal", "lib", "core", "transport",
          "format"]
CIRCLE = 3
# Each thing of theirs has a header of its own, for all.
OPEN = {"lib", "transport", "format"}
# Fault hooks reach into what they break.
REACHES_IN = {"dev/fault.c"}
# The environment of the pure folders: raft_env.h.
OUT_OF_CORE = {"raft_payload_get", "raft_payload_put", "raft_payload_bytes", "raft_crc32c"}
# Of a build with fault hooks: tests/mutants.
OUT_OF_CORE.add("raft_mutant")

Edges = dict[tuple[str, str], set[str]]


def floor_of(name: str) -> int:
    return FLOORS.index(str(pathlib.PurePath(name).parent).removeprefix("."))


def calls(objects: pathlib.Path) -> Edges:
    """(file, file it needs): the symbols."""
    owner: dict[str, str] = {}
    wants: list[tuple[str, str]] = []
    for path in sorted(objects.glob("**/*.o")):
        name = str(path.relative_to(objects).with_suffix(""))
        if name.startswith(("tests/", "trace")):
            continue
        out = subprocess.run(["nm", str(path)], check=True, capture_output=True, text=True).stdout
        for line in out.splitlines():
            kind, symbol = line.split()[-2:]
            if kind == "U":
                wants.append((name, symbol))
            elif kind.isupper():
                owner[symbol] = name
    edges: Edges = collections.defaultdict(set)
    for name, symbol in wants:
        if symbol in owner and symbol not in OUT_OF_CORE:
            edges[name, owner[symbol]].add(symbol)
    return edges


def includes(sources: pathlib.Path) -> Edges:
    """(file, header of another folder): itself."""
    edges: Edges = collections.defaultdict(set)
    for path in sorted(sources.glob("*/*.[ch]")):
        name = str(path.relative_to(sources))
        if name.startswith("tests/"):
            continue
        for header in re.findall(r'^#include "([a-z]+/\w+\.h)"', path.read_text(), re.M):
            edges[name, header].add(header)
    return edges


def is_private(name: str) -> bool:
    path = pathlib.PurePath(name)
    return str(path.parent) not in OPEN and not path.name.startswith("raft_")


def report(words: str, found: Edges) -> int:
    print(f"{'not ok' if found else 'ok'} - floors: {len(found)} files {words}")
    if "-v" in sys.argv:
        for (a, b), symbols in sorted(found.items()):
            print(f"#   {a} -> {b}: {' '.join(sorted(symbols))}")
    return len(found)


def going_up(edges: Edges) -> Edges:
    return {p: s for p, s in edges.items() if floor_of(p[1]) < floor_of(p[0])}


def circles(edges: Edges) -> list[list[str]]:
    """Files that all need each other, by Tarjan's algorithm."""
    near: dict[str, list[str]] = collections.defaultdict(list)
    for a, b in edges:
        near[a].append(b)
    number: dict[str, int] = {}
    low: dict[str, int] = {}
    stack: list[str] = []
    found: list[list[str]] = []

    def visit(node: str) -> None:
        number[node] = low[node] = len(number)
        stack.append(node)
        for other in near[node]:
            if other not in number:
                visit(other)
                low[node] = min(low[node], low[other])
            elif other in stack:
                low[node] = min(low[node], number[other])
        if low[node] == number[node]:
            at = stack.index(node)
            found.append(sorted(stack[at:]))
            del stack[at:]

    for node in list(near):
        if node not in number:
            visit(node)
    return [c for c in found if len(c) > 1]


def main() -> int:
    args = [a for a in sys.argv[1:] if a != "-v"]
    if len(args) != 1:
        sys.exit(__doc__)
    top = pathlib.Path(__file__).resolve().parents[1]
    edges = calls(pathlib.Path(args[0]) / "kmod")
    if not edges:
        sys.exit(f"floors.py: {args[0]} has no objects of the module")
    headers = includes(top / "kmod")
    bad = report("have calls that go up", going_up(edges))
    bad += report("have includes that go up", going_up(headers))
    bad += report(
        "include a private header of another folder",
        {p: s for p, s in headers.items() if is_private(p[1]) and p[0] not in REACHES_IN},
    )
    large = [c for c in circles(edges) if len(c) > CIRCLE]
    bad += len(large)
    print(f"{'not ok' if large else 'ok'} - floors: {len(large)} circles of more than {CIRCLE} files")
    for circle in large:
        print(f"#   {len(circle)}: {' '.join(circle)}")
    return 1 if bad else 0


if __name__ == "__main__":
    sys.exit(main())

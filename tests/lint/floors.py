#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0
"""The folders of the module and of the larger programs are floors: a file calls and includes only
what stands on its own floor or below, and of another folder only its public header.  And at most
three files may need each other.

    floors.py SOURCES OBJECTS      floors.py tools/raftctl build/obj/plain

OBJECTS/SOURCES has an object for each C file.  TAP on stdout."""

import collections
import os
import pathlib
import re
import subprocess
import sys

# From the top.
FLOORS = {
    "kmod": ["", "dev", "group", "request", "net", "snapshot", "wal", "lib", "core", "transport",
             "format"],
    "tools/etcd": ["", "history", "import", "remote", "api", "replica", "store", "net", "codec",
                   "base"],
    "tools/raftctl": ["", "setup", "status", "backups", "log", "group", "lead", "disk", "common"],
    "tools/sim": ["", "fuzz", "run", "world", "check", "state", "scenario"],
}
CIRCLE = 3
# A simulated node drives its disk, its network and its clients, and they deliver events to it.
SIMULATED_NODE = {f"world/{name}.c" for name in
                  "apply ask datagram disk net node propose slip snapshot".split()}
# Each thing of theirs has a header of its own, for all.
OPEN = {"kmod/lib", "kmod/transport", "kmod/format"}
# Fault hooks reach into what they break.
REACHES_IN = {"dev/fault.c"}
# Tests, lists of files, and the tracepoints, which all floors call.
NO_FLOOR = re.compile(r"kmod/(tests/|units/|trace)")
# Only a build with fault hooks or mutants has objects for these.
OPTIONAL = re.compile(r"kmod/\w+/fault\.c|tools/sim/mutant\.c")
# The environment of the pure folders: raft_env.h.
OUT_OF_CORE = {"raft_payload_get", "raft_payload_put", "raft_payload_bytes", "raft_crc32c",
               "raft_payload_equal", "raft_payload_may_use_reserve"}
# Of a build with fault hooks: tests/mutants.
OUT_OF_CORE.add("raft_mutant")

Edges = dict[tuple[str, str], set[str]]


def folder_of(name: str) -> str:
    return os.path.dirname(name)


def files(sources: str, pattern: str) -> list[str]:
    found = sorted(pathlib.Path(sources).rglob(pattern))
    return [str(path.relative_to(sources)) for path in found if not NO_FLOOR.match(str(path))]


def calls(sources: str, objects: str) -> Edges:
    """(file, file it needs): the symbols."""
    owner: dict[str, str] = {}
    wants: list[tuple[str, str]] = []
    for name in files(sources, "*.c"):
        path = pathlib.Path(objects, sources, name).with_suffix(".o")
        if not path.exists():
            if OPTIONAL.match(f"{sources}/{name}"):
                continue
            sys.exit(f"floors.py: {path} has not been built")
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


def includes(sources: str) -> Edges:
    """(file, header of another folder): itself."""
    edges: Edges = collections.defaultdict(set)
    names = files(sources, "*.[ch]")
    for name in names:
        text = pathlib.Path(sources, name).read_text()
        for written in re.findall(r'^#include "(.+/\w+\.h)"', text, re.M):
            for header in written, os.path.normpath(os.path.join(folder_of(name), written)):
                if header in names and folder_of(header) != folder_of(name):
                    edges[name, header].add(header)
    return edges


def is_private(sources: str, header: str) -> bool:
    path = pathlib.PurePath(sources, header)
    if sources == "kmod":
        return str(path.parent) not in OPEN and not path.name.startswith("raft_")
    return path.stem != path.parent.name


def report(sources: str, words: str, found: Edges) -> int:
    print(f"{'not ok' if found else 'ok'} - floors of {sources}: {len(found)} files {words}")
    for (a, b), symbols in sorted(found.items()):
        print(f"#   {a} -> {b}: {' '.join(sorted(symbols))}")
    return len(found)


def going_up(sources: str, edges: Edges) -> Edges:
    floor = FLOORS[sources].index
    return {p: s for p, s in edges.items() if floor(folder_of(p[1])) < floor(folder_of(p[0]))}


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
    if len(sys.argv) != 3 or sys.argv[1] not in FLOORS:
        sys.exit(__doc__)
    sources, objects = sys.argv[1:]
    folders = {folder_of(name) for name in files(sources, "*.[ch]")}
    if strays := folders ^ set(FLOORS[sources]):
        sys.exit(f"floors.py: FLOORS and the folders of {sources} differ: {sorted(strays)}")
    edges, headers = calls(sources, objects), includes(sources)
    bad = report(sources, "have calls that go up", going_up(sources, edges))
    bad += report(sources, "have includes that go up", going_up(sources, headers))
    bad += report(
        sources, "include a private header of another folder",
        {p: s for p, s in headers.items() if is_private(sources, p[1]) and p[0] not in REACHES_IN},
    )
    large = [c for c in circles(edges) if len(c) > CIRCLE and not set(c) <= SIMULATED_NODE]
    bad += len(large)
    print(f"{'not ok' if large else 'ok'} - floors of {sources}: "
          f"{len(large)} circles of more than {CIRCLE} files")
    for circle in large:
        print(f"#   {len(circle)}: {' '.join(circle)}")
    return 1 if bad else 0


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0
"""Random mutants of kmod/core, format and transport, against the host's tests. TAP on stdout.

    draw.py SEED COUNT           draws COUNT operators and constants, and changes one at a time
    draw.py FILE:LINE:COLUMN...  repeats these mutants, each of which must be caught

Some survivors are equivalent to the original, or only slower, so a draw fails only if more than a
third survive. Read the survivors: the others are gaps in the tests."""

import contextlib
import random
import re
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

TOP = Path(__file__).resolve().parents[2]
PAIRS = [("<", "<="), (">", ">="), ("==", "!="), ("&&", "||"), ("+", "-"), ("+=", "-="),
         ("|=", "&="), ("true", "false")]
CHANGES = dict(PAIRS) | {b: a for a, b in PAIRS} | {"0": "1", "1": "2"}
# The kernel's style puts white space around binary operators, and a function's braces in column 1.
TOKEN = re.compile(r"\w+|(?<=\s)[-+<>=!&|]+(?=\s)")
BODY = re.compile(r"^\{$.*?^\}$", re.M | re.S)
NOT_CODE = re.compile(r'/\*.*?\*/|"(?:\\.|[^"\\])*"', re.S)

SIM = "build/raft-sim"
# A mutant can loop or allocate without end.
LIMITS = "ulimit -c 0 -t 30 -v 2000000; exec "


def units(names: str) -> list[tuple[str, str]]:
    return [(f"build/unit-plain/{name}_test", "") for name in names.split()]


# Programs and their arguments. Those that catch the most for their cost come first.
TESTS = [
    *units("core malformed implausible peer_status wire frag frag_golden window slot seal key"),
    (SIM, "run $(tests/scenarios/list.sh)"),
    (SIM, "run --window 0 $(tests/scenarios/list.sh)"),
    (SIM, "run tests/scenarios/network/*.scn"),
    (SIM, "fuzz --seeds 1..200"),
]
DISK_TESTS = units("malformed wal wal_read disk disk_sweep wal_crash")


class Mutant(NamedTuple):
    file: str
    line: int
    column: int
    old: str

    def place(self) -> str:
        return f"{self.file}:{self.line}:{self.column}"

    def tests(self) -> list[tuple[str, str]]:
        if self.file.startswith("kmod/format/disk"):
            return DISK_TESTS
        if self.file.startswith("kmod/core/"):
            return [t for t in TESTS if re.search("sim|core|malformed|implausible|peer", t[0])]
        return TESTS


def all_mutants() -> Iterator[Mutant]:
    for folder in "core", "format", "transport":
        # invariants.c only observes, so a weaker check changes no outcome.
        for path in sorted(p for p in TOP.glob(f"kmod/{folder}/*.c") if p.stem != "invariants"):
            code = NOT_CODE.sub(lambda m: re.sub(".", " ", m[0]), path.read_text())
            for body in BODY.finditer(code):
                for token in TOKEN.finditer(code, *body.span()):
                    if token[0] in CHANGES:
                        at = token.start()
                        yield Mutant(str(path.relative_to(TOP)), code.count("\n", 0, at) + 1,
                                     at - code.rfind("\n", 0, at), token[0])


@contextlib.contextmanager
def applied(tree: Path, mutant: Mutant) -> Iterator[str]:
    path, new = tree / mutant.file, CHANGES[mutant.old]
    original = path.read_text()
    lines = original.split("\n")
    line, at = lines[mutant.line - 1], mutant.column - 1
    before, after = line[:at], line[at + len(mutant.old):]
    lines[mutant.line - 1] = before + new + after
    path.write_text("\n".join(lines))
    yield f"{mutant.place()} {before.lstrip()}[{mutant.old} => {new}]{after}"
    path.write_text(original)


def builds(tree: Path, tests: list[tuple[str, str]]) -> bool:
    command = ["make", "-s", "HOSTFLAGS_EXTRA=-w -g0", *(program for program, _ in tests)]
    return subprocess.run(command, cwd=tree, stdout=sys.stderr, check=False).returncode == 0


def first_failure(tree: Path, tests: list[tuple[str, str]]) -> str | None:
    for command in map(" ".join, tests):
        with subprocess.Popen(["bash", "-c", LIMITS + command], cwd=tree, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT) as test:
            assert test.stdout
            if any(re.match(rb"not ok|\S+\.scn:\d", line) for line in test.stdout):
                test.kill()
        if test.returncode:
            return command
    return None


def count_caught(tree: Path, mutants: list[Mutant]) -> int:
    subprocess.run(["cp", "-a", "Makefile", "examples", "kmod", "tests", "tools", "uapi", tree],
                   cwd=TOP, check=True)
    tests = sorted({test for mutant in mutants for test in mutant.tests()})
    if not builds(tree, tests):
        sys.exit("the tests do not build")
    if failure := first_failure(tree, tests):
        sys.exit(f"{failure} fails without a mutant")
    caught = 0
    for mutant in sorted(mutants):
        with applied(tree, mutant) as text:
            tests = mutant.tests()
            failure = first_failure(tree, tests) if builds(tree, tests) else "the compiler"
        print(f"# caught: {text}  by {failure}" if failure else f"# SURVIVED: {text}", flush=True)
        caught += bool(failure)
    return caught


def main() -> None:
    known = {mutant.place(): mutant for mutant in all_mutants()}
    match sys.argv[1:]:
        case [seed, count] if seed.isdigit() and count.isdigit():
            print(f"# seed {seed}: {count} of {len(known)} possible mutants", flush=True)
            mutants = random.Random(int(seed)).sample(list(known.values()), int(count))
            may_survive = len(mutants) // 3
        case places if places and known.keys() >= set(places):
            mutants, may_survive = [known[place] for place in places], 0
        case _:
            sys.exit(__doc__)
    with tempfile.TemporaryDirectory() as tree:
        caught = count_caught(Path(tree), mutants)
    failed = len(mutants) - caught > may_survive
    print(f"{'not ok' if failed else 'ok'} - {caught} of {len(mutants)} mutants are caught\n1..1")
    sys.exit(failed)


if __name__ == "__main__":
    main()

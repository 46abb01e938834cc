#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0
"""compile_commands.py KDIR MODULE_DIR OUTPUT - writes a compilation database for indexers.

Two headers are called raft_env.h, so an indexer cannot guess the include path. Files of the module
get the flags that kbuild recorded in MODULE_DIR, and all other files those that make would use."""

import json
import shlex
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
TARGETS = ["tools", "sim", "guest-programs", "unit-tests", "fuzzers", "bench-peers",
           "build/logwrites", "build/logwrites-load", "build/raft-etcd-solo"]
# Working directory and arguments. The last argument is the source file.
Command = tuple[Path, list[str]]


def module_commands(kdir: Path, built: Path) -> Iterator[Command]:
    for record in sorted(built.glob("kmod/**/.*.o.cmd")):
        line = record.read_text().splitlines()[0].split(":=", 1)[1].split(";")[0]
        words = shlex.split(line.replace(str(built), str(TOP)))
        # clangd rejects many of gcc's options for code generation and warnings.
        words = [word for word in words if not word.startswith(("-f", "-m", "-W"))]
        # From 6.13 on, kbuild works in the module's folder and uses relative paths.
        yield (kdir if Path(words[-1]).is_absolute() else TOP), words


def program_commands() -> Iterator[Command]:
    plan = subprocess.check_output(["make", "-nB", *TARGETS], cwd=TOP, text=True)
    for line in plan.splitlines():
        if " -c " in line and line.endswith(".c"):
            yield TOP, shlex.split(line)


def main() -> None:
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    kdir, built, output = (Path(word).absolute() for word in sys.argv[1:])
    entries: dict[str, object] = {}
    for directory, words in (*module_commands(kdir, built), *program_commands()):
        file = str(directory / words[-1])
        entries.setdefault(file, {"directory": str(directory), "file": file, "arguments": words})
    output.write_text(json.dumps(list(entries.values()), indent=1) + "\n")
    print(f"{output.name}: {len(entries)} files")


if __name__ == "__main__":
    main()

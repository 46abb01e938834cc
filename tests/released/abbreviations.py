#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""abbreviations.py DIR - each long option of the released programs in DIR, and each abbreviation
that they accept, means the same today.  TAP on stdout.

If a new option makes an abbreviation ambiguous, add the abbreviation to the table as an option."""

import re
import subprocess
import sys
from pathlib import Path

BUILD = Path(__file__).resolve().parents[2] / "build"


def options(folder, program, *command):
    out = subprocess.run([folder / program, *command], capture_output=True, text=True, check=False,
                         env={"LD_PRELOAD": BUILD / "standin.so", "STANDIN_OPTIONS": "table"})
    return dict(re.findall(r"^option (\S+) (\S+)$", out.stdout, re.M))


def meaning(table, word):
    found = {value for name, value in table.items() if name.startswith(word)}
    return table.get(word) or (found.pop() if len(found) == 1 else None)


def broken(old, new):
    for name, value in old.items():
        for word in (name[:end + 1] for end in range(len(name))):
            if meaning(old, word) == value and meaning(new, word) != new.get(name, "gone"):
                yield f"--{word} for --{name}"


def main():
    released = Path(sys.argv[1])
    overview = subprocess.check_output([released / "raftctl", "help"], text=True)
    commands = [("raftctl", name) for name in re.findall(r"^  ([a-z-]+) ", overview, re.M)]
    if (released / "raft-etcd").exists():
        commands.append(("raft-etcd",))
    tables = {command: old for command in commands if (old := options(released, *command))}
    print(f"1..{len(tables)}")
    for command, old in tables.items():
        lost = list(broken(old, options(BUILD, *command)))
        print("not ok" if lost else "ok", "- options of", *command, ", ".join(lost))


if __name__ == "__main__":
    main()

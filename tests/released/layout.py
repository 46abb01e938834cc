#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""layout.py OBJECT [NAME...] - checks that each struct released_X in the debug information of
OBJECT has the layout of struct raft_X.

Members may be renamed, and may get aliases in anonymous unions.  A member that keeps its name must
keep its place.  NAME is an X that the shim converts, or X.MEMBER for a new member that it handles.
"""

import re
import subprocess
import sys
from collections.abc import Iterator

# Offset and size of each member, as pahole prints them, and the size of the whole.
Layout = dict[str, str]
SIZE = "sizeof"
MEMBER = re.compile(r"(\w+)(?:\)\(.*\)|(?:\[\d*\])*)(:\d+)?;\s*/\*\s*([\d: ]+?)\s+(\d+) \*/")


def read_layouts(path: str) -> dict[str, Layout]:
    text = subprocess.check_output(["pahole", "--suppress_aligned_attribute", path], text=True)
    layouts = {}
    for name, body in re.findall(r"(?ms)^struct (\w+) \{(.*?)^\}", text):
        layout = {SIZE: re.findall(r"/\* size: (\d+)", body)[-1]}
        for member, bits, offset, size in MEMBER.findall(body):
            # A nested structure may repeat a name.
            while member in layout:
                member += "'"
            layout[member] = f"{size}{bits} bytes at {offset}"
        layouts[name] = layout
    return layouts


def differences(old: Layout, new: Layout) -> Iterator[str]:
    for member, place in old.items():
        if new.get(member, place) != place:
            yield f"{member} was {place}, and is {new[member]}"
        elif place not in new.values():
            yield f"{member} ({place}) is gone"
    for member, place in new.items():
        if member not in old and place not in old.values():
            yield f"{member} ({place}) is new"


def problems(layouts: dict[str, Layout], handled: list[str]) -> Iterator[str]:
    names = [name.removeprefix("released_") for name in layouts if name.startswith("released_")]
    if not names:
        yield "no released structure was found"
    for name in names:
        if name in handled:
            continue
        if f"raft_{name}" not in layouts:
            yield f"struct raft_{name} is gone"
            continue
        old, today = layouts[f"released_{name}"], layouts[f"raft_{name}"]
        new = {m: today[m] for m in today if m in old or f"{name}.{m}" not in handled}
        if new != today and int(new[SIZE]) > int(old[SIZE]):
            new[SIZE] = old[SIZE]
        kept = {m: old[m] for m in old if m in today or f"{name}.{m}" not in handled}
        if kept != old and int(new[SIZE]) < int(old[SIZE]):
            new[SIZE] = old[SIZE]
        yield from (f"struct raft_{name}: {text}" for text in differences(kept, new))


def main() -> None:
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    found = list(problems(read_layouts(sys.argv[1]), sys.argv[2:]))
    if found:
        sys.exit("\n".join([*found, "In tests/released, let shim.c convert it, or add the new name"
                            " to renamed.sed."]))


if __name__ == "__main__":
    main()

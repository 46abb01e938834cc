#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""api_page.py - prints a C program made of the device guides' code blocks that quote no example.

A block quotes an example if its lines are in one file of examples/, in that order. A line "..."
skips any amount of code. documents.py compiles the program, and t_api_page runs it."""

import re
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
HEADERS = "err fcntl stdint stdio sys/ioctl unistd linux/raft"


def stripped(text):
    lines = (" ".join(line.split()) for line in text.splitlines())
    return "\n" + "".join(line + "\n" for line in lines if line)


def quotes(block, source):
    parts = re.split(r"(?<=\n)\.\.\.\n", stripped(block).lstrip("\n"))
    return re.search("\n" + "(?:.*\n)*?".join(map(re.escape, parts)), source)


def main():
    sources = [stripped(path.read_text(encoding="utf-8")) for path in TOP.glob("examples/*.c")]
    for header in HEADERS.split():
        print(f"#include <{header}.h>")
    print("int main(void)\n{")
    # A block may use the variables of the blocks before it.
    for name in "api.rst", "module-alone.rst":
        page = (TOP / "Documentation/use" / name).read_text(encoding="utf-8")
        # A block that begins with a shell prompt is not C.
        for found in re.finditer(r"(?:::|code-block:: c)\n\n(?! {4}\w+# )((?: +.*\n|\n)+)", page):
            if not any(quotes(found[1], source) for source in sources):
                line = page.count("\n", 0, found.start(1)) + 1
                print(f'#line {line} "{name}"\n{found[1]}')
    print("}")


main()

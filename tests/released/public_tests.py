#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""public_tests.py FILE... - removes the RUN() of each C test of libraftko that uses private parts.

A release promises only its public interface, so its other tests must not hold today's library to
the layout of a private structure. A test is also private if a function that it names is."""

import pathlib
import re
import sys

PRIVATE = r"\b(rko_|RKO_|r->|group->)"
FUNCTION = re.compile(r"^\w[^(;{}\n]*?(\w+)\([^;{]*\)\n\{\n(.*?)^\}", re.M | re.S)

sources = {path: path.read_text() for path in map(pathlib.Path, sys.argv[1:])}
shared = [m for text in sources.values() for m in FUNCTION.finditer(text)
          if not m[0].startswith(("static", "int main", "void test_"))]
for path, text in sources.items():
    functions = shared + [m for m in FUNCTION.finditer(text) if m[0].startswith("static")]
    private = []
    for _ in functions:
        uses = re.compile("|".join([PRIVATE] + [rf"\b{name}\b" for name in private]))
        private = [m[1] for m in functions if uses.search(m[2])]
    path.write_text(re.sub(r"\tRUN\((\w+)\);\n", lambda m: "" if m[1] in private else m[0], text))

# SPDX-License-Identifier: GPL-2.0
"""Tables and titles in reStructuredText, for the reports of this directory."""

from collections.abc import Sequence


def table(head: Sequence[str], rows: Sequence[Sequence[object]]) -> str:
    """The first column is aligned left, the others right."""
    cells = [[str(cell) for cell in row] for row in (head, *rows)]
    widths = [max(map(len, column)) for column in zip(*cells)]
    first, *rest = ("  ".join([name.ljust(widths[0]), *map(str.rjust, row, widths[1:])]).rstrip()
                    for name, *row in cells)
    rule = "  ".join("=" * width for width in widths)
    return "\n".join([rule, first, rule, *rest, rule, ""])


def title(text: str) -> str:
    return f"\n{text}\n{'-' * len(text)}\n\n"

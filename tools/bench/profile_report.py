#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""profile_report.py DIR - prints the samples of profile_guest.sh as a page of reStructuredText."""

import bisect
import re
import sys
from collections import Counter
from pathlib import Path

sys.dont_write_bytecode = True
from report import table, title  # noqa: E402

IDLE = re.compile(r"native_safe_halt|default_idle")
PROGRAMS = "the clients' own code"
# The first that fits. No sample is taken while interrupts are off, so the scheduler's time
# counts where it turns them on again.
KINDS = {
    "switches and wake-ups": r"finish_task_switch|_raw_spin_unlock_irq|schedule|try_to_wake_up",
    "copies": r"memcpy|memmove|copy_user|copy_page",
    "clearing memory": r"memset|clear_page",
    "checksums": r"crc32|chksum|crypto_shash",
    "cipher": r"chacha|poly1305",
    "raft.ko": r"\[raft\]",
    PROGRAMS: f"^{PROGRAMS}$",
    "the rest of the kernel": r"",
}
HEAD = """.. SPDX-License-Identifier: GPL-2.0

===================
Where the time goes
===================

Made by ``make profile``, see `Performance <../performance.rst>`_. Three nodes have their logs in
memory. Unless a column says otherwise, 64 clients propose commands of 256 bytes. *At rest* has
heartbeats of 10 ms. Figures are per cent of the time in which a processor is busy.
"""


def read_symbols(path: Path) -> list[tuple[int, str]]:
    """The kernel's functions by address, each with its module."""
    lines = (line.split() for line in path.read_text(encoding="utf-8").splitlines())
    return sorted((int(words[0], 16), " ".join(words[2:])) for words in lines if words[1] in "tTW")


def read_load(path: Path, symbols: list[tuple[int, str]]) -> tuple[str, Counter[str]]:
    """The name of a load, and the samples of each function."""
    name, *addresses = path.read_text(encoding="utf-8").splitlines()
    places = (bisect.bisect(symbols, int(address, 16), key=lambda s: s[0]) for address in addresses)
    functions = (symbols[place - 1][1] if place else PROGRAMS for place in places)
    busy = Counter(function for function in functions if not IDLE.search(function))
    if not busy:
        sys.exit(f"{path}: perf took no samples of the load '{name}'")
    return name, busy


def kind_of(function: str) -> str:
    """One of KINDS."""
    return next(kind for kind, pattern in KINDS.items() if re.search(pattern, function))


def share(busy: Counter[str], kind: str) -> str:
    """Per cent of the samples."""
    return f"{100 * sum(n for function, n in busy.items() if kind_of(function) == kind) / busy.total():.0f}"


def largest(busy: Counter[str]) -> str:
    """The three functions of raft.ko with the most samples."""
    own = [(function, n) for function, n in busy.most_common() if kind_of(function) == "raft.ko"]
    return ", ".join(f"{function.split()[0]} {100 * n / busy.total():.1f}" for function, n in own[:3])


def main() -> None:
    """See above."""
    folder = Path(sys.argv[1])
    symbols = read_symbols(folder / "kallsyms")
    loads = dict(read_load(path, symbols) for path in sorted(folder.glob("samples.*")))
    print(HEAD)
    print(table(["work", *loads], [[kind, *(share(busy, kind) for busy in loads.values())] for kind in KINDS]), end="")
    print(title("The largest functions of raft.ko"), end="")
    print(table(["load", "functions"], [[name, largest(busy)] for name, busy in loads.items()]), end="")


if __name__ == "__main__":
    main()

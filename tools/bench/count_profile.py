#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""Prints the instructions per command and function, for each load of `count.sh --profile`."""

import argparse
import bisect
import json
from collections import Counter
from pathlib import Path


def read_symbols(path: Path) -> list[tuple[int, str, str]]:
    """Address, function and module, in ascending order."""
    symbols = [(0, "user space", "user space")]
    for line in path.read_text(encoding="utf-8").splitlines():
        address, kind, name, *module = line.split()
        if kind in "tTwW":
            function = " ".join([name, *module])
            symbols.append((int(address, 16), function, "".join(module) or "kernel"))
    return sorted(symbols)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("dir", type=Path, help="build/count")
    parser.add_argument("--top", type=int, default=20, help="functions to show")
    args = parser.parse_args()

    symbols = read_symbols(args.dir / "kallsyms")
    runs = map(json.loads, (args.dir / "runs.jsonl").read_text().splitlines())
    for run, blocks in zip(runs, (args.dir / "blocks").read_text().splitlines(), strict=True):
        if run["load"] == "warm-up":
            continue
        functions, modules = Counter[str](), Counter[str]()
        for block in blocks.split():
            address, count = block.split(":")
            _, function, module = symbols[bisect.bisect(symbols, (int(address, 16) + 1,)) - 1]
            functions[function] += int(count)
            modules[module] += int(count)
        shares = ", ".join(f"{name} {n // run['done']:,}" for name, n in modules.most_common(5))
        print(f"\n{run['load']}: {modules.total() // run['done']:,} ({shares})")
        for name, n in functions.most_common(args.top):
            print(f"{n // run['done']:9,}  {name}")


if __name__ == "__main__":
    main()

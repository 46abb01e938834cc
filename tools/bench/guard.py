#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""guard.py RUNS.JSONL - judges a short run of bench.sh, with the released module as BEFORE.

Today's module must be at least half as good as that one, in the best round. Nor may a round end
badly, a module have no figure in one, or refuse or lose a command. TAP on stdout.

Both modules are measured in the same rounds, so the host treats them alike. A ratio to another
system would not do: it differs by more than a factor of two between hosts. Only 64 clients are
judged, because the latency of one depends on when the host lets the other processor run."""

import sys

sys.dont_write_bytecode = True
import report  # noqa: E402

WORSE = 2.0
TODAY, RELEASED = "raft.ko", "raft.ko, before"
# The metric, whether more is better, and its name.
LOOKED_AT = [
    ("per_second", True, "commits per second of 64 clients"),
    ("cpu_ns", False, "processor time per commit of 64 clients"),
]


def judge(runs: report.Runs, metric: str, more: bool, storage: str) -> tuple[str, bool]:
    """The line of TAP after its "ok" or "not ok", and whether it is good."""
    figures = {system: runs.get(metric, system=system, what="commit", storage=storage, size=256, threads=64)
               for system in (TODAY, RELEASED)}
    for system, found in figures.items():
        without = {n for n, _ in runs.host_load} - {n for n, _ in found}
        if without or not found:
            why = "; ".join(dict.fromkeys(c["cannot"] for c in runs.cannot if system in c["cannot"]))
            return f"no figure of {system} in round {sorted(without)}: {why}", False
    _, least, most = report.ratio(figures[TODAY], figures[RELEASED])
    best = most if more else least
    good = best * WORSE >= 1 if more else best <= WORSE
    return f"{best:.3g} of the released version's, in the best of the rounds", good


def main() -> None:
    """See above."""
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    runs = report.Runs(sys.argv[1])
    bad = False
    lost = [c["cannot"] for c in runs.cannot if c.get("lost")]
    for name, trouble in (("each round ends well", [c["cannot"] for c in runs.broken]),
                          ("raft.ko refuses and loses no command", lost)):
        bad |= bool(trouble)
        print(f"{'not ok' if trouble else 'ok'} - {name}{': ' if trouble else ''}{'; '.join(trouble)}")
    for metric, more, name in LOOKED_AT:
        for storage in report.FULL:
            text, good = judge(runs, metric, more, storage)
            bad |= not good
            print(f"{'ok' if good else 'not ok'} - {name}, {storage}: {text}")
    sys.exit(bad)


main()

#!/usr/bin/python3 -B
# SPDX-License-Identifier: GPL-2.0
"""run.py SEEDS - runs the drill, in one guest for each CPU.  TAP on stdout.

SEEDS is a list such as 1-100 or 3,7,20-25.  Variables:

    WORKLOAD=NAME           use this workload for all seeds
    FAVOUR="STEP=N ..."     take a step N times as often, or never with 0
    SETUP="ASPECT=CHOICE ..."   fix these choices of setups.py; the word "plain" fixes all others
    STEPS=N                 the number of steps in each seed, instead of 18
    GUESTS=N                the number of guests
    DRILL_OUT=FOLDER        for the scripts of the seeds, instead of build/drill
    RAFT_TOOLS, RAFT_KO     test these programs and this module, and build nothing
"""
import json
import os
import random
import subprocess
import sys
import tempfile
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import plugin
import setups

LONG_RUN = 100      # seeds
OUT = Path(os.environ.get("DRILL_OUT", "build/drill"))


def plan_parse(text):
    """Return the workload of each seed."""
    ranges = [[int(end) for end in part.split("-", 1)] for part in text.split(",")]
    names = [os.environ["WORKLOAD"]] if os.environ.get("WORKLOAD") else sorted(plugin.WORKLOADS)
    deck = [name for name in names for _ in range(plugin.WORKLOADS[name].weight)]
    # Each round of seeds deals the whole deck, so that a short run has every workload.
    return {seed: random.Random(turn).sample(deck, len(deck))[card]
            for ends in ranges for seed in range(ends[0], ends[-1] + 1)
            for turn, card in [divmod(seed - 1, len(deck))]}


def build(workloads):
    programs = [target for name in workloads for target in plugin.WORKLOADS[name].programs]
    subprocess.run(["make", "-s", "build/raftctl", "build/raftdump", "build/drill-interrupt.so",
                    *programs], check=True, close_fds=False)
    os.environ["RAFT_TOOLS"] = os.path.abspath("build")
    os.environ["RAFT_KO"] = subprocess.check_output(["tools/lab/module.sh", "um", "--faults"],
                                                    text=True, close_fds=False).strip()


def tap(name, failure, details=()):
    lines = [f"not ok - {name}: {failure}", *details] if failure else [f"ok - {name}"]
    print("\n# ".join(lines) + "\n", end="", flush=True)
    return not failure


def seed_report(result, workload, seconds):
    seed, failure = result["seed"], result["failure"]
    (OUT / f"failed-{seed}.sh").unlink(missing_ok=True)
    path = OUT / f"{'failed' if failure else 'passed'}-{seed}.sh"
    lines = ["#!/bin/bash", f"# To replay seed {seed}: tools/lab/um.sh --time-travel {path}",
             *result["script"]]
    path.write_text("\n".join(lines) + "\n")
    path.chmod(0o755)
    setup = " ".join(x.split()[1] for x in result["counts"] if x.startswith("set-up: "))
    tap(f"seed {seed} ({workload}, {setup}, {seconds:.1f} s)", failure,
        [line for line in "\n".join(lines).splitlines() if line and not line.startswith("#  ")])


def guest_run(plan, claims, results):
    command = ["tools/lab/boot.sh", "-t", str(120 + 60 * len(plan)), "-o", claims,
               "tests/drill/guest.py", *(f"{seed}:{name}" for seed, name in plan.items())]
    since = time.monotonic()
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as guest:
        for line in guest.stdout:
            if not line.startswith('{"seed"'):
                print("#", line, end="", flush=True)
                continue
            result = json.loads(line)
            results[result["seed"]] = result
            seed_report(result, plan[result["seed"]], time.monotonic() - since)
            since = time.monotonic()
    return guest.returncode


def never_met(plan, results):
    """Return for each choice of the set-up the steps that no seed with that choice has taken."""
    steps = {x for x in plugin.countable(set(plan.values())) if x.startswith("step: ")}
    counts = [result["counts"] for result in results.values()]
    return {choice: sorted(steps.difference(*(x for x in counts if choice in x)))
            for choice in sorted(setups.names())}


def summary(plan, results, statuses):
    """Print the counts, and return whether the run has passed."""
    counts = sum((Counter(result["counts"]) for result in results.values()), Counter())
    names = sorted(plugin.countable(set(plan.values())) | set(counts))
    for name in names:
        print(f"# {counts[name]:6} {name}")
    good = tap("every seed has ended", " ".join(str(seed) for seed in plan if seed not in results))
    good &= tap("the kernels stayed healthy", any(statuses) and f"um.sh exited with {statuses}")
    free = len(plan) >= LONG_RUN and not (os.environ.get("WORKLOAD") or os.environ.get("SETUP"))
    if free:
        for choice, steps in never_met(plan, results).items():
            print(f"# {choice} never met:", *(x.removeprefix("step: ") for x in steps))
        good &= tap("everything has occurred", ", ".join(x for x in names if not counts[x]))
    print(f"1..{len(plan) + 2 + free}")
    return good and not any(result["failure"] for result in results.values())


def main():
    os.chdir(Path(__file__).resolve().parents[2])
    plugin.load()
    try:
        setups.wanted()
        plan = plan_parse(",".join(sys.argv[1:]))
    except (KeyError, ValueError):
        plan = None
    if not plan:
        sys.exit(f"{__doc__}\nThe workloads are: {', '.join(plugin.WORKLOADS)}")
    if not (os.environ.get("RAFT_TOOLS") and os.environ.get("RAFT_KO")):
        build(set(plan.values()))
    OUT.mkdir(parents=True, exist_ok=True)
    guests = min(len(plan), int(os.environ.get("GUESTS") or len(os.sched_getaffinity(0))))
    results = {}
    with tempfile.TemporaryDirectory() as claims, ThreadPoolExecutor(guests) as pool:
        statuses = list(pool.map(lambda _: guest_run(plan, claims, results), range(guests)))
    sys.exit(not summary(plan, results, statuses))


if __name__ == "__main__":
    main()

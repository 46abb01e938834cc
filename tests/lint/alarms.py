#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0
"""alarms.py - checks that each alert and alarm has a test on the module. TAP on stdout.

An assertion counts for an alarm if the literal parts of its pattern single out that alarm's text.
tests/lint/alarms-exempt.txt lists the alarms without a test."""

import re
import sys
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
QUOTED = r"""['"]([^'"\n]+)"""
# The macro tell() of kmod/group/alarm.c counts at every level.
LEVEL = r"(?:pr_(?:warn|err|crit)\w*\(|LOGLEVEL_(?:WARNING|ERR|CRIT),|\btell\(p, \w+,)"
# The assertion, the sources of its alarms, an alarm there, and the assertion in a test.
KINDS = [
    ("alert_fires", "tools/dist/monitoring/alerts.yml", r"- alert: (\w+)",
     r"alert_fires \S+ (\w+)"),
    ("alert_ends", "tools/dist/monitoring/alerts.yml", r"- alert: (\w+)", r"alert_ends \S+ (\w+)"),
    ("status_says", "tools/raftctl/status/status*.c tools/raftctl/common/alarm.c "
     "tools/raftctl/common/moved.c tools/raftctl/common/conditions.c "
     "tools/raftctl/status/replicas.c",
     r'"  (?!ALARM +node %u %s)([A-Z]{3,} [^"]*)"',
     r"status_says \S+ " + QUOTED),
    # The table that completes "ALARM node %u %s".
    ("status_says", "tools/raftctl/common/alarm.c", r'\[RAFT_ALARM_\w+\] = {\s*"\w+", "([^"]+)"',
     r"status_says \S+ .ALARM +node \S+ ([^'\"]+)"),
    ("top_says", "tools/raftctl/common/health.[ch] tools/raftctl/common/conditions.c",
     r'(?:trouble\(h, |\.word = )"([A-Z ]+)"',
     r"(?:top_says|diagnosed|unhealthy) \S+ \S+ " + QUOTED),
    ("klog_gets", "kmod/*/*.c", LEVEL + r'\s*"([^"]{10,})"',
     r"(?<!! )(?<!if )klog_(?:gets|has) " + QUOTED),
]


def found_in(files: str, regex: str) -> set[str]:
    return {text for pattern in files.split()
            for path in TOP.glob(pattern) if path.name != "fault.c"
            for text in re.findall(regex, path.read_text())}


def singled_out(pattern: str, alarms: set[str]) -> set[str]:
    """Narrows the alarms by the pattern's literal parts, longest first."""
    if pattern in alarms:
        return {pattern}
    parts = re.split(r"\$\w+|\[.*?\]|\b\w: |[\d.*+^$|()\\]", pattern)
    for part in sorted(parts, key=len, reverse=True):
        alarms = {alarm for alarm in alarms if part in alarm}
        if len(alarms) == 1:
            return alarms
    # One message may be part of a longer one.
    return {alarm for alarm in alarms if 2 * len("".join(parts)) > len(alarm)}


def main() -> None:
    exempt = found_in("tests/lint/alarms-exempt.txt", r"(?m)^[^#\n].*")
    unused = set(exempt)
    problems = []
    for assertion, sources, alarm_regex, test_regex in KINDS:
        alarms = found_in(sources, alarm_regex)
        tested = {alarm for pattern in found_in("tests/module/*/**/*.sh", test_regex)
                  for alarm in singled_out(pattern, alarms)}
        print(f"ok - {assertion}: {len(tested)} of {len(alarms)} alarms have a test")
        if not tested:
            problems.append(f"no tested alarm was found in {sources}")
        for alarm in sorted(alarms - tested):
            if excuses := {text for text in exempt if text in alarm}:
                unused -= excuses
            else:
                problems.append(f"no test of the module has {assertion} for: {alarm}")
    problems += [f"remove from tests/lint/alarms-exempt.txt: {text}" for text in sorted(unused)]
    for problem in problems:
        print("not ok -", problem)
    print(f"1..{len(KINDS) + len(problems)}")
    sys.exit(bool(problems))


if __name__ == "__main__":
    main()

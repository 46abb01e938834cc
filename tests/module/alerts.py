#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""alerts.py DIR - evaluates alerts.yml on the metrics that alert_fires (alarms.sh) left in DIR.

Prometheus sees the scrape before the fault for ten minutes, then the scrape after the fault for ten
minutes. The alert must fire only in the second period, or never if its name begins with "!". If
alert_ends has added a scrape after the repair, the alert must end within twenty more minutes. A
scrape can ask for another duration. Within a period, counters of bytes keep their rate, and
timestamps keep their distance from the present. TAP on stdout."""

import json
import re
import subprocess
import sys
from itertools import accumulate
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
PERIODS = {"before": 10, "after": 10, "repaired": 20}
DAY = 24 * 60


class Scrape:
    def __init__(self, path: Path):
        text = path.read_text()
        self.samples = dict(re.findall(r"^(\w\S*) (\S+)$", text, re.M))
        notes = dict(re.findall(r"^# (time|minutes) (\d+)$", text, re.M))
        self.time = int(notes.get("time", 0))
        self.minutes = int(notes.get("minutes", PERIODS[path.name]))


def values(name: str, scrapes: list[Scrape], start: int) -> str:
    periods = [f"_x{start}"] if start else []
    for before, now in zip([scrapes[0], *scrapes], scrapes):
        value = now.samples.get(name)
        if value is None:
            periods += ["stale"] * now.minutes
        elif "_bytes_total" in name and name in before.samples:
            step = max(int(value) - int(before.samples[name]), 0)
            periods.append(f"{value}+{step}x{now.minutes - 1}")
        elif "_timestamp_seconds" in name and float(value):
            periods.append(f"{int(float(value)) - now.time + 60 * start}+60x{now.minutes - 1}")
        elif now.minutes > DAY:
            # promtool loads at most 10,000 samples for a query.
            periods += ["_" if minute % 4 else value for minute in range(now.minutes)]
        else:
            periods += [value] * now.minutes
        start += now.minutes
    return " ".join(periods)


def first_minute(names: set[str], scrapes: list[Scrape]) -> int:
    """promtool's clock starts at 0, so begin on a day that leaves all timestamps positive."""
    ages = [scrape.time - int(float(scrape.samples[name])) for scrape in scrapes for name in names
            if "_timestamp_seconds" in name and float(scrape.samples.get(name, 0))]
    return DAY * (max([-1, *ages]) // 86400 + 1)


def rule_of(alert: str, rules: Path) -> str:
    """All rules together would take minutes for a week of samples."""
    return re.search(rf"(?m)^ {{6}}- alert: {alert}\n(?: {{8}}.*\n)+", rules.read_text())[0]


def expectation(alert: str, end: int, minutes: int, fired: bool) -> dict[str, object]:
    name, *labels = alert.split()
    selector = re.sub(r"=([^,]*)", r'="\1"', ",".join([f"alertname={name}", *labels]))
    return {"expr": f'max(max_over_time(ALERTS{{{selector},alertstate="firing"}}[{minutes}m]))',
            "eval_time": f"{end - 1}m",
            "exp_samples": [{"labels": "{}", "value": 1}] if fired else []}


def judge(record: Path) -> bool:
    alert = (record / "alert").read_text().strip()
    fires, alert = not alert.startswith("!"), alert.lstrip("!")
    rule = rule_of(alert.split()[0], record / "alerts.yml")
    scrapes = [Scrape(record / period) for period in PERIODS if (record / period).exists()]
    names = {name for scrape in scrapes for name in scrape.samples if name.split("{")[0] in rule}
    start = first_minute(names, scrapes)
    _, *ends = accumulate((scrape.minutes for scrape in scrapes), initial=start)
    step = 5 if ends[-1] > DAY else 1
    tests = [expectation(alert, ends[0], ends[0], False),
             expectation(alert, ends[1], PERIODS["after"] if fires else ends[1], fires)]
    outcome = "fires" if fires else "is quiet"
    if len(ends) == 3:
        tests.append(expectation(alert, ends[2], step + 1, False))
        outcome += ", and ends"
    series = [{"series": name, "values": values(name, scrapes, start)} for name in sorted(names)]
    (record / "rule.yml").write_text("groups:\n  - name: test\n    rules:\n" + rule)
    (record / "test.yml").write_text(json.dumps({
        "rule_files": [str(record / "rule.yml")], "evaluation_interval": f"{step}m",
        "tests": [{"interval": "1m", "input_series": series, "promql_expr_test": tests}]}))
    run = subprocess.run([TOP / "tools/lab/promtool.sh", "test", "rules", record / "test.yml"],
                         capture_output=True, text=True, check=False)
    print("not ok" if run.returncode else "ok", f"- alert {alert}", outcome)
    if run.returncode:
        print(re.sub(r"(?m)^", "# ", (record / "origin").read_text() + run.stdout + run.stderr))
    return not run.returncode


if __name__ == "__main__":
    results = [judge(record) for record in Path(sys.argv[1]).resolve().glob("alert.*")]
    print(f"1..{len(results)}")
    sys.exit(not all(results))

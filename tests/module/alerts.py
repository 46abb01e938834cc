#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""alerts.py DIR - evaluates alerts.yml on the metrics that alert_fires (alarms.sh) left in DIR.

Prometheus sees the scrape before the fault for ten minutes, then the scrape after the fault for ten
minutes, in which counters of bytes keep their rate. The alert must fire only in the second period,
or never if its name begins with "!". If alert_ends has added a scrape after the repair, the alert
must end within twenty more minutes. TAP on stdout."""

import json
import re
import subprocess
import sys
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
MINUTES = 10
PERIODS = {"before": MINUTES, "after": MINUTES, "repaired": 2 * MINUTES}


def samples(path: Path) -> dict[str, str]:
    return dict(re.findall(r"^(\w\S*) (\S+)$", path.read_text(), re.M))


def values(name: str, scrapes: list[dict[str, str]]) -> str:
    periods = []
    for before, now, minutes in zip([scrapes[0], *scrapes], scrapes, PERIODS.values()):
        if "_bytes_total" in name and name in before and name in now:
            step = max(int(now[name]) - int(before[name]), 0)
            periods.append(f"{now[name]}+{step}x{minutes - 1}")
        else:
            periods += [now.get(name, "stale")] * minutes
    return " ".join(periods)


def input_series(record: Path) -> list[dict[str, str]]:
    scrapes = [samples(record / period) for period in PERIODS if (record / period).exists()]
    names = {name for scrape in scrapes for name in scrape}
    return [{"series": name, "values": values(name, scrapes)} for name in sorted(names)]


def expectation(alert: str, minute: int, fired: bool, since: str = "1h") -> dict[str, object]:
    name, *labels = alert.split()
    selector = re.sub(r"=([^,]*)", r'="\1"', ",".join([f"alertname={name}", *labels]))
    return {"expr": f'max(max_over_time(ALERTS{{{selector},alertstate="firing"}}[{since}]))',
            "eval_time": f"{minute}m",
            "exp_samples": [{"labels": "{}", "value": 1}] if fired else []}


def judge(record: Path) -> bool:
    alert = (record / "alert").read_text().strip()
    fires, alert = not alert.startswith("!"), alert.lstrip("!")
    tests = [expectation(alert, MINUTES - 1, False), expectation(alert, 2 * MINUTES - 1, fires)]
    outcome = "fires" if fires else "is quiet"
    if (record / "repaired").exists():
        tests.append(expectation(alert, sum(PERIODS.values()) - 1, False, "2m"))
        outcome += ", and ends"
    (record / "test.yml").write_text(json.dumps({
        "rule_files": [str(TOP / "tools/dist/monitoring/alerts.yml")],
        "tests": [{"interval": "1m", "input_series": input_series(record),
                   "promql_expr_test": tests}]}))
    run = subprocess.run([TOP / "tools/lab/promtool.sh", "test", "rules", record / "test.yml"],
                         capture_output=True, text=True, check=False)
    print("not ok" if run.returncode else "ok", f"- alert {alert}", outcome)
    if run.returncode:
        print(re.sub(r"(?m)^", "# ", run.stdout + run.stderr))
    return not run.returncode


if __name__ == "__main__":
    results = [judge(record) for record in Path(sys.argv[1]).glob("alert.*")]
    print(f"1..{len(results)}")
    sys.exit(not all(results))

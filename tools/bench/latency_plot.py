# SPDX-License-Identifier: GPL-2.0
"""Plots latency against throughput from the record of latency.sh.  Drawing needs matplotlib."""

import hashlib
from importlib import import_module
from pathlib import Path
from typing import Any, NamedTuple

from latency_pages import NETWORK, recorded
from latency_plan import SYSTEMS
from count_report import INSTRUCTIONS_PER_S
from latency_results import Counts, Results, Row, instructions

WRITERS = (1, 2, 8, 32, 128)
THINK_MS = 0.11
# Colour, marker and its size. raft-etcd's small markers lie on top of raft.ko's.
STYLES = {"ko": ("#0072b2", "o", 11), "libraft": ("#009e73", "s", 7),
          "api": ("#e69f00", "D", 4.5), "etcd": ("#cc4477", "^", 8)}


class Point(NamedTuple):
    per_second: int
    mean_ms: float
    p99_ms: float
    exceeds_core: bool


class Plot:
    def __init__(self, versions: dict[str, str], record: Results, counts: Counts) -> None:
        self.names = {s: f"{name} {versions.get(name, '')}" for s, name in SYSTEMS.items()}
        self.names["ko"] = SYSTEMS["ko"]
        self.points: dict[str, list[Point]] = {system: [] for system in SYSTEMS}
        for system, points in self.points.items():
            for n in WRITERS:
                row = Row(NETWORK, system, f"jitter-{n}")
                figures = recorded(record, system, row.load)
                # Each writer either thinks or has one command in flight (Little's law).
                rate = round(n * 1000 / (figures.mean_ms + THINK_MS))
                points.append(Point(rate, figures.mean_ms, figures.p99_ms or 0,
                                    rate * instructions(row, counts) > INSTRUCTIONS_PER_S))
        digest = hashlib.sha1(repr((self.names, self.points)).encode()).hexdigest()
        self.stamp = f"latency_plot.py made this from the record, {digest[:12]}."

    def is_in(self, path: Path) -> bool:
        return self.stamp in path.read_text(encoding="utf-8")

    def draw_system(self, axes: Any, system: str, field: str) -> None:
        colour, marker, size = STYLES[system]
        style = {"color": colour, "marker": marker, "markersize": size}
        places = [(point.per_second, getattr(point, field)) for point in self.points[system]]
        axes.plot(*zip(*places), label=self.names[system], linewidth=size / 4, **style)
        for n, point, place in zip(WRITERS, self.points[system], places):
            if point.exceeds_core:
                axes.plot(*place, markerfacecolor="white", **style)
            if system == "ko":
                axes.annotate(str(n), place, (0, -20), ha="center",
                              textcoords="offset points", fontsize=9)

    def draw(self, path: Path) -> None:
        import_module("matplotlib").rcParams.update({"svg.fonttype": "none", "svg.hashsalt": "0"})
        figure = import_module("matplotlib.figure").Figure(figsize=(9, 4.2), layout="tight")
        panels = figure.subplots(1, 2, sharey=True)
        for axes, field, title in zip(panels, ("mean_ms", "p99_ms"), ("Mean", "p99")):
            for system in SYSTEMS:
                self.draw_system(axes, system, field)
            axes.set(xscale="log", xlim=(300, 120_000), xlabel="Commits per second",
                     title=f"{title}, with 1 to {WRITERS[-1]} writers")
            axes.xaxis.set_major_formatter("{x:,.0f}")
            axes.grid(alpha=0.3)
        panels[0].set(ylim=(0, None), ylabel="Latency, ms")
        panels[0].legend(loc="upper left")
        figure.savefig(path, metadata={"Date": None, "Description": self.stamp})

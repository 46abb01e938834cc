#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""picture.py - draws a run of the simulator, as in concepts.rst:

    build/raft-sim run --trace Documentation/partition.scn | tools/sim/picture.py > Documentation/partition.svg

There is a line for each node, and an arrow for each message. Time goes to the right; where nothing
happens for long it is shortened."""

import re
import sys
from html import escape

LEFT, TOP, LANE, STEP, REST = 76, 64, 74, 2.3, 26.0
COLOURS = {"vote": "#d55e00", "append": "#0072b2", "forward": "#009e73", "heartbeat": "#b8b8b8"}
NAMES = {"vote": "votes", "append": "entries", "forward": "proposals passed on", "heartbeat": "heartbeats"}
EVENT = re.compile(r" *(\d+\.\d+) (?:(send|recv|cut) +(\d+) -> (\d+) (\w+)(.*)|node (\d+):? (.*)|--- \d+: (.*))")


class Picture:
    """What is drawn so far, and how far time has come."""

    def __init__(self) -> None:
        self.x, self.now, self.nodes = float(LEFT), 0.0, 0
        self.flying: dict[tuple[str, ...], list[float]] = {}
        self.leads: dict[int, tuple[float, str]] = {}
        self.heard: dict[int, float] = {}
        self.below: list[str] = []
        self.above: list[str] = []

    @staticmethod
    def lane(node: int) -> int:
        """Where the line of a node is."""
        return TOP + LANE * (node - 1) + 24

    def move(self, now: float) -> None:
        """Time goes on, over a long rest with a jump."""
        self.x += min((now - self.now) * STEP, REST)
        self.now = now

    def message(self, how: str, a: int, b: int, kind: str, rest: str) -> None:
        """An arrow when it arrives, a stub with a cross if it is lost."""
        colour = COLOURS.get(kind.replace("_resp", "").replace("pre", ""), "#888")
        dash = ' stroke-dasharray="4 3"' if kind.endswith("_resp") else ""
        key = (str(a), str(b), kind, rest)
        if how == "send":
            self.flying.setdefault(key, []).append(self.x)
        elif how == "recv" and self.flying.get(key):
            self.below.append(f'<path d="M{self.flying[key].pop(0):.1f} {self.lane(a)}L{self.x:.1f} {self.lane(b)}" '
                              f'stroke="{colour}"{dash} marker-end="url(#to)"/>')
        elif how == "cut":
            y = self.lane(a) + (18 if b > a else -18)
            self.below.append(f'<path d="M{self.x:.1f} {self.lane(a)}L{self.x + 6:.1f} {y}m-3 -3l6 6m0 -6l-6 6" '
                              'stroke="#c00000"/>')
        if kind in ("heartbeat", "append"):
            self.heard[a] = self.x

    def end_lead(self, node: int) -> None:
        """A leader that steps down says nothing: it led until it was heard last."""
        if node in self.leads:
            begin, term = self.leads.pop(node)
            y, width = self.lane(node), max(self.heard.get(node, self.x) - begin, 30)
            self.below.insert(0, f'<rect x="{begin:.1f}" y="{y - 6}" width="{width:.1f}" height="12" rx="4" '
                                 'fill="#f0e442"/>')
            self.above.append(f'<text x="{begin + 2:.1f}" y="{y - 11}" font-weight="bold" stroke="#fff" '
                              f'stroke-width="4" paint-order="stroke">leader, term {term}</text>')

    def node(self, node: int, did: str) -> None:
        """Who leads, and what is committed where it was proposed."""
        self.nodes = max(self.nodes, node)
        if did.startswith("leads term "):
            for other in list(self.leads):
                self.end_lead(other)
            self.leads[node] = (self.x, did.split()[-1])
        for what, colour in (("proposed", "#ffffff"), ("committed", "#009e73")):
            if what in did:
                name = escape(did.split("'")[1])
                self.above.append(f'<circle cx="{self.x:.1f}" cy="{self.lane(node)}" r="8" fill="{colour}" stroke="#009e73"/>'
                                  f'<text x="{self.x:.1f}" y="{self.lane(node) + 4}" text-anchor="middle" '
                                  f'fill="{"#000" if what == "proposed" else "#fff"}">{name}</text>')

    def note(self, text: str) -> None:
        """Of the scenario's lines those that change the network."""
        words = {"isolate": "node {} is cut off", "heal": "the network is repaired"}
        verb, *rest = text.split()
        if verb in words:
            self.below.insert(0, f'<path d="M{self.x:.1f} 22V{self.lane(self.nodes) + 16}" stroke="#c00000" stroke-dasharray="2 3"/>')
            self.above.append(f'<text x="{self.x + 4:.1f}" y="32" fill="#c00000">{escape(words[verb].format(*rest))}</text>')

    def write(self) -> None:
        """All of it."""
        for node in list(self.leads):
            self.end_lead(node)
        width, height = self.x + 24, self.lane(self.nodes) + 52
        print(f'<svg xmlns="http://www.w3.org/2000/svg" width="{width:.0f}" height="{height}" '
              f'viewBox="0 0 {width:.0f} {height}" fill="none" '
              'font-family="sans-serif" font-size="12">\n'
              '<marker id="to" viewBox="0 0 8 8" refX="7" refY="4" markerWidth="6" markerHeight="6" orient="auto">'
              '<path d="M0 1L7 4L0 7z" fill="#555"/></marker>\n'
              '<rect width="100%" height="100%" fill="#fff"/>')
        for node in range(1, self.nodes + 1):
            print(f'<path d="M{LEFT - 8} {self.lane(node)}H{width - 12:.0f}" stroke="#999"/>'
                  f'<text x="14" y="{self.lane(node) + 4}" fill="#000">node {node}</text>')
        print("\n".join(self.below))
        print('<g fill="#000">' + "\n".join(self.above) + "</g>")
        x, y = LEFT, height - 12
        for kind, name in NAMES.items():
            print(f'<path d="M{x} {y - 4}h24" stroke="{COLOURS[kind]}" stroke-width="2"/>'
                  f'<text x="{x + 30}" y="{y}" fill="#000">{name}</text>')
            x += 60 + 7 * len(name)
        print(f'<text x="{x}" y="{y}" fill="#000">dashed: answers</text>'
              f'<circle cx="{x + 130}" cy="{y - 4}" r="7" stroke="#009e73"/>'
              f'<text x="{x + 142}" y="{y}" fill="#000">proposed</text>'
              f'<circle cx="{x + 220}" cy="{y - 4}" r="7" fill="#009e73"/>'
              f'<text x="{x + 232}" y="{y}" fill="#000">committed</text></svg>')


def main() -> None:
    """See above."""
    picture = Picture()
    for line in sys.stdin:
        m = EVENT.match(line)
        if not m:
            continue
        picture.move(float(m[1]))
        if m[2]:
            picture.message(m[2], int(m[3]), int(m[4]), m[5], m[6])
        elif m[7]:
            picture.node(int(m[7]), m[8])
        else:
            picture.note(m[9])
    picture.write()


main()

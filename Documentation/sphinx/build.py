#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""build.py OUTPUT [VERSION] - builds the manual as a Sphinx site, for `make html`.

The pages are plain reStructuredText with relative links, so that a forge can display them. Sphinx
works on a copy that also has the navigation, the man pages and the linked source files. A warning
or a dead link fails the build.
"""

import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from urllib.parse import unquote, urlsplit

HERE = Path(__file__).resolve().parent
DOCS = HERE.parent
TOP = DOCS.parent


def write_page(path: Path, title: str, body: str, header: str = "") -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(f"{header}{title}\n{'=' * len(title)}\n\n{body}\n", encoding="utf-8")


def toctree(entries: list[str], option: str = ":glob:") -> str:
    return "\n.. toctree::\n" + "".join(f"   {x}\n" for x in [":hidden:", option, "", *entries])


def append(page: Path, text: str) -> None:
    with page.open("a", encoding="utf-8") as file:
        file.write(text)


def add_navigation(source: Path) -> None:
    """Each section of index.rst becomes a toctree of the pages that it links to."""
    index = source / "index.rst"
    parts = re.split(r"\n\n(.+)\n=+\n", index.read_text(encoding="utf-8"))
    for title, text in zip(parts[1::2], parts[2::2]):
        pages = re.findall(r"<(\S+)\.rst>`_", text)
        if title == "Reference":
            pages += sorted(f"man/{page.stem}" for page in source.glob("man/*.rst"))
        append(index, toctree(pages, f":caption: {title}"))


def add_man_pages(source: Path) -> None:
    manuals = {path.name: path for path in TOP.glob("tools/**/*.[1-8]")}
    for name, path in manuals.items():
        html = subprocess.check_output(["mandoc", "-Thtml", "-Ofragment,man=%N.%S.html", path],
                                       encoding="utf-8")
        # The system's man pages are not part of the site.
        html = re.sub(r'<a class="Xr" href="([^"]+)\.html">(.*?)</a>',
                      lambda m: m[0] if m[1] in manuals else m[2], html)
        html = re.sub(r"Documentation/([\w/-]+)\.rst", r'<a href="../\1.html">\g<0></a>', html)
        # The page's title is the only h1.
        html = re.sub(r"(</?h)([12])\b", lambda m: f"{m[1]}{int(m[2]) + 1}", html)
        write_page(source / f"man/{name}.rst", f"{path.stem}({path.suffix[1:]})",
                   f".. raw:: html\n   :file: {name}.html")
        (source / f"man/{name}.html").write_text(f'<div class="man">{html}</div>', encoding="utf-8")


def add_linked_files(source: Path) -> None:
    """A linked source file becomes a page under source/, where conf.py points the link."""
    for page in DOCS.rglob("*.rst"):
        for link in re.findall(r"<([^<>\s#:]+)>`_", page.read_text(encoding="utf-8")):
            path = (page.parent / link).resolve()
            if path.suffix in (".rst", ".svg") or path.suffix[1:].isdigit() or not path.is_file():
                continue
            name = path.relative_to(TOP)
            language = {".c": "c", ".h": "c", ".py": "python"}.get(path.suffix, "none")
            write_page(source / f"source/{name}.rst", str(name),
                       f".. literalinclude:: {path.name}\n   :language: {language}", ":orphan:\n\n")
            shutil.copy(path, source / "source" / name)


def dead_links(site: Path) -> Iterator[str]:
    pages = {page: page.read_text(encoding="utf-8") for page in site.rglob("*.html")}
    for page, html in pages.items():
        for link in set(re.findall(r'<\w+\s[^<>]*?\b(?:href|src)="([^"]*)"', html)):
            url = urlsplit(link)
            if url.scheme:
                continue
            target = (page.parent / unquote(url.path)).resolve() if url.path else page
            if (not target.is_file() or not target.is_relative_to(site) or
                    url.fragment and f'id="{url.fragment}"' not in pages.get(target, "")):
                yield f"{page.relative_to(site)}: dead link: {link}"


def build(site: Path, version: str) -> bool:
    with tempfile.TemporaryDirectory() as work:
        source = Path(work, "Documentation")
        shutil.copytree(DOCS, source)
        add_man_pages(source)
        add_linked_files(source)
        add_navigation(source)
        sphinx = subprocess.run(["sphinx-build", "-q", "-W", "--keep-going", "-c", HERE,
                                 "-d", f"{work}/doctrees", f"-Drelease={version}", source, site],
                                stderr=subprocess.PIPE, encoding="utf-8", check=False)
    problems = sphinx.stderr.replace(f"{work}/", "").splitlines()
    problems += sorted(dead_links(site))
    for problem in problems:
        print(problem, file=sys.stderr)
    return sphinx.returncode == 0 and not problems


if __name__ == "__main__":
    if len(sys.argv) not in (2, 3):
        sys.exit(__doc__)
    if not (shutil.which("sphinx-build") and shutil.which("mandoc")):
        sys.exit("The manual needs Sphinx and mandoc: apt install python3-sphinx mandoc")
    output = Path(sys.argv[1]).resolve()
    (output / "performance").mkdir(parents=True, exist_ok=True)
    sys.exit(not build(output, "".join(sys.argv[2:])))

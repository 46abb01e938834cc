#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""manual_test.py - the Python code in the manual, whose pages run.sh puts beside this file."""

import errno
import re
import textwrap
from pathlib import Path

import raftko
from account import Account
from harness import main
from raftko._session import CLOSED

HERE = Path(__file__).resolve().parent


def blocks(text):
    """The code blocks.  Those of shell commands are indented further, and are left out."""
    return list(map(textwrap.dedent, re.findall(r"::\n\n(   \S.*\n(?:   .*\n|\n)*)", text)))


def test_the_tests_of_the_tutorial_pass():
    page = (HERE / "state-machine.rst").read_text()
    server, *_ = blocks(page[page.index("\nA server in Python\n"):])
    tests = blocks(page[page.index("\nTest it without the module\n"):])
    assert len(tests) == 3
    for test in tests:
        exec(server + test, {"__name__": "tutorial"})


def test_the_digest_of_the_tutorial_agrees_with_a_twin():
    page = (HERE / "state-machine.rst").read_text()
    server, digest, test = (blocks(page[page.index(f"\n{title}\n"):])[0] for title in (
        "A server in Python", "Compare the replicas", "Test it without the module"))
    assert "twin=" in test
    exec(server + digest + test.replace("twin=", "digest=digest, twin="), {"__name__": "tutorial"})


def test_the_recipes_quote_the_examples():
    def words(code):
        return " ".join(code.split())

    page = (HERE / "recipes.rst").read_text()
    names = re.findall(r"examples/(\w+\.py)", page)
    examples = [words((HERE / name).read_text()) for name in names]
    unquoted = [code for code in blocks(page) if not any(words(code) in e for e in examples)]
    assert len(blocks(page)) > 5 and len(unquoted) == 1, unquoted
    assert unquoted[0].startswith("def save(")


def test_the_background_save_of_the_recipes_agrees_with_a_twin():
    tutorial, recipes = ((HERE / name).read_text() for name in ("state-machine.rst", "recipes.rst"))
    server, *_ = blocks(tutorial[tutorial.index("\nA server in Python\n"):])
    test, *_ = blocks(tutorial[tutorial.index("\nTest it without the module\n"):])
    save, *_ = blocks(recipes[recipes.index("\nA large state\n"):])
    exec(server + save + "Tickets.save = save\n" + test, {"__name__": "recipe"})


def upgrade(title):
    """Runs version 2 of the account beside the version 3 of that section, and then switches it on.

    The group compares all results and digests.  Node 3 gets each state from a snapshot."""
    page = (HERE / "new-version.rst").read_text()
    names = {"Account": Account}
    exec(blocks(page[page.index(f"\n{title}\n"):])[0], names)
    *_, kind = names.values()
    group, machine = raftko.TestGroup(3), kind()

    def node(number, state):
        return raftko.BlockingNode(state, "account", group.node(number), digest=type(state).digest)

    def overdraw(state):
        group.cut(3)
        result = new.propose(b"withdraw 5")
        new.snapshot()
        group.heal(3)
        with node(3, state) as late:
            late.propose(b"deposit 0")
        return result

    with node(1, machine) as new, node(2, Account()) as old:
        assert new.propose(b"needs version 2") == b"version 2\n"
        assert overdraw(Account()) == old.propose(b"deposit 0") == b"-5\n"
        assert new.propose(b"needs version 3") == b"version 3\n"
        return machine, overdraw(kind())


def test_a_new_field_counts_only_once_it_is_switched_on():
    machine, result = upgrade("A new field")
    assert machine.digest() == b"3 -10 1" and result == b"-10\n"


def test_a_fix_leaves_the_old_commands_alone():
    machine, result = upgrade("The fix of a bug")
    assert machine.balance == -5 and result == b"not enough money\n"


def test_the_man_page_lists_the_errors_of_a_closed_session():
    page = (HERE / "raftko.3").read_text()
    listed = re.search(r"Unknown\nwith\n([^:]*):\nthe session was closed", page)[1]
    assert {getattr(errno, name) for name in re.findall(r"E[A-Z]+", listed)} == set(CLOSED)


main(globals())

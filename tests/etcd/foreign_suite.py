#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0
"""foreign_suite.py RAFT-ETCD-SOLO MODULE COUNT - runs a module of another project's unit tests on a
daemon at etcd's default port.  Such tests skip themselves if they find no server, so at least COUNT
must pass.  TAP on stdout."""

import sys
import unittest

from harness import Server, expect, finish

program, module, count = sys.argv[1:]
with Server(program, "--listen", "127.0.0.1:2379"):
    result = unittest.TextTestRunner().run(unittest.defaultTestLoader.loadTestsFromName(module))
failed = [test.id() for test, _ in result.failures + result.errors]
passed = result.testsRun - len(failed) - len(result.skipped)
expect(failed, [], f"{module} has no failure")
expect(passed >= int(count), True, f"{passed} tests pass, and {len(result.skipped)} do not apply")
finish()

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# library.sh VERSION - that version's own tests and examples of libraftko, on today's library.
# TAP on stdout. t_library in upgrade-guest.sh has the part that needs the module.
set -eu
cd "$(dirname "$0")/../.."
# shellcheck source=tests/tap.sh
. tests/tap.sh
top=$PWD old=$(tests/released/cached.sh "${1:?which version?}" library)
make -s library
mkdir -p "build/released/$1"
# The linker drops the tests that are not run, with their calls of private functions.
cc -pthread -Wl,--gc-sections -o "build/released/$1/raftko_test" "$old/raftko_test.o" -Lbuild -lraftko

cd "$old"
export LD_LIBRARY_PATH=$top/build PYTHONDONTWRITEBYTECODE=1 PYTHONPATH=python:examples
tap_include "its C tests, not recompiled" tap_at_least 20 "$top/build/released/$1/raftko_test"
tap_include "its Python package" tests/library/python_test.py
PYTHONPATH=$top/tools/libraftko/python:examples
tap_include "its Python tests" tests/library/python_test.py
tap_check "its job queue" tests/library/jobs.py --test
PYTHONPATH=$top/tools/libraftko/python:$top/tests/library:$top/examples
tap_include "its notes.py" "$top/tests/released/notes_test.py"
tap_done

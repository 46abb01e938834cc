#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# symbols_test.sh - tests/lint/kernel-symbols.sh notices a new import of the module. TAP on stdout.
set -u
cd "$(dirname "$0")/../.." || exit 2
# shellcheck source=tests/harness/lib.sh
. tests/harness/lib.sh

importing() {
	gcc -w -std=gnu89 -fno-pic -c -o "$tmp/module.o" -x c - <<<"f() { kfree(); $1(); }" &&
		tests/lint/kernel-symbols.sh "$tmp/module.o"
}

accepts "symbols: listed imports" importing fput
rejects "symbols: a new import" 'imports fput_new:' importing fput_new
tap_done

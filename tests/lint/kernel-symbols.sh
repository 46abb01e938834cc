#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# kernel-symbols.sh MODULE - fails if the module imports a symbol that kernel-symbols.txt lacks. TAP on stdout.
#
# No test compiles against Ubuntu's or RHEL's kernel, so each new symbol must be looked up there.
set -eu -o pipefail
# shellcheck source=tests/tap.sh
. "$(dirname "$0")/../tap.sh"
list=$(dirname "$0")/kernel-symbols.txt

# The compiler chooses the register of an indirect call, and so the name of its thunk.
imports=$(nm -uj "${1:?which module?}" | grep -v '^__x86_indirect_thunk_')
new=$(grep -vxFf "$list" <<<"$imports" | xargs) || :
if [ -z "$new" ]; then
	tap_pass "the module imports only listed symbols of the kernel: $(wc -l <<<"$imports")"
else
	tap_fail "the module imports $new: see \"A symbol of the kernel\" in contributing.rst"
fi
tap_done

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# list.sh - prints the scenarios that both the simulator and the module run, one path a line.
# A new folder is included by default. Four folders need a runner of their own:
#
#   network   sends datagrams instead of messages     refused  must be rejected
#   released  needs the core of a released version    trouble  tests the recorded page
cd "$(dirname "$0")/../.." || exit 2
printf '%s\n' tests/scenarios/*/*.scn | grep -vE '^tests/scenarios/(network|refused|released|trouble)/'

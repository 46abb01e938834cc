#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# planned.sh same|password|connections ARGUMENT... - runs that test, and adds the TAP plan that it lacks.
set -eu
here=$(dirname "$0")
# shellcheck source=tests/tap.sh
. "$here/../tap.sh"
declare -A tests=([same]=$(grep -c '^"' "$here/same.json") [password]=20 [connections]=47)
# Given the path of etcd, password.py runs further tests against it.
[ $# -lt 3 ] || tests[password]=29
tap_at_least "${tests[$1]}" "$here/$1.py" "${@:2}"

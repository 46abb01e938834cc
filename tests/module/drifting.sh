# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# drifting.sh - runs progs/drifting.py on the nodes of the group g. Source it.

# shellcheck source=tests/module/drift.sh
. "$TOP/tests/module/drift.sh"
# shellcheck source=tests/module/machines.sh
. "$TOP/tests/module/machines.sh"

# replica I [OPTION...]: starts drifting.py on node I, with its output in $TMP/saidI.
replica() {
	use_python_package
	nsenter "--net=/run/netns/n$1" "$TOP/tests/module/progs/drifting.py" "${@:2}" 2>>"$TMP/said$1" &
	replicas[$1]=$!
	mark
}
replicas_up() { local i; for i in 1 2 3; do replica $i "$@"; done; }
replica_down() { kill -KILL "${replicas[$1]}"; wait "${replicas[$1]}" 2>/dev/null || :; }

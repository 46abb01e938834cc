# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# old_module.sh - raftctl on a module whose user has skipped 0.10. tests/tools/commands.sh has the
# modules that lack feature bits.
# machine: um

# on_version VERSION ARG...: runs raftctl on node 1, where sysfs names that version of the module.
on_version() {
	echo "$1" >"$TMP/version"
	ns 1 unshare -m sh -ec 'mount --bind "$0" /sys/module/raft/version; exec "$@"' \
		"$TMP/version" "$RAFT_TOOLS/raftctl" "${@:2}"
}

t_old_module_warns() {
	local version
	cluster g 1
	for version in 0.5 0.9+20270103.101500.g897be471; do
		succeeds_saying 'warning: .*older than 0.10.*install 0.10 first' on_version $version propose -g g x
	done
	for version in 0.10 0.10+20270104.120000.gc954911e 0.11 1.0 unknown; do
		is "$(errors on_version $version propose -g g x)" "" "the warnings for $version"
	done
}
t "raftctl works on a module of 0.5 to 0.9, and names the way on" t_old_module_warns 1

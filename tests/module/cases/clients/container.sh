# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# container.sh - clients in namespaces and without capabilities, as a container runtime starts them.
# machine: um

# contained I MINOR PROGRAM ARGS...: in the network of node I. MINOR is that of /dev/raft, or "none".
contained() {
	# shellcheck disable=SC2016
	ns "$1" unshare --mount --pid --fork --kill-child --mount-proc sh -ec '
		mount -t tmpfs none /dev
		[ "$0" = none ] || mknod -m 600 /dev/raft c 10 "$0"
		exec setpriv --bounding-set=-all --inh-caps=-all "$@"' "$2" "$RAFT_TOOLS/$3" "${@:4}"
}

t_container() {
	local minor command missing='module is loaded: .*--device /dev/raft' network="not the host's network"
	cluster g 1
	minor=$(cut -d: -f2 /sys/class/misc/raft/dev)
	contained 1 "$minor" raftctl propose 5
	is "$(contained 1 "$minor" raftctl tail --no-follow)" 5 "the log in a container"
	refused 1 CAP_SYS_ADMIN contained 1 "$minor" raftctl down g

	for command in status metrics; do refused 4 "$missing" contained 1 none raftctl $command; done
	refused 4 "$missing" contained 1 none raftctl up "$RAFT_DIR/g.conf" --node 1
	! grep modprobe "$TMP/err" || fail "up tries to load a loaded module"
	refused 4 stale contained 1 9999 raftctl status
	for command in example-total raft-etcd; do
		refused 1 "$missing" contained 1 none $command
		refused 1 stale contained 1 9999 $command
		refused 1 "$network.*groups$" contained 2 "$minor" $command
	done

	refused 0 "$network" contained 2 "$minor" raftctl status
	is "$(<"$TMP/out")" "no groups here" "the status in a private network"
	refused 4 "$network" contained 2 "$minor" raftctl propose -g g 5
	is "$("$RAFT_TOOLS/raftctl" status 2>&1)" "no groups here" "the status in the host's network"
	refused 4 'no such group' ctl 1 status typo
	! grep "$network" "$TMP/err" || fail "a namespace with a group is blamed"
}
t "a container needs the device and the group's network, and is told which is missing" t_container 2

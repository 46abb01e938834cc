#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# shell-guest.sh - runs in the guest of shell.sh: the three machines of the quick start with their
# group, then a shell on node 1 (or the command in SHELL_COMMAND).
set -eu
: "${LAB_GUEST:?run make shell instead}"
TOP=$(cd "$(dirname "$0")/../../.." && pwd) TMP=/lab
export TOP
# shellcheck source=tools/lab/netns.sh
. "$TOP/tools/lab/netns.sh"
# shellcheck source=tools/lab/cluster.sh
. "$TOP/tools/lab/cluster.sh"
rc=$TOP/tools/lab/demo/shell-rc.sh
# shellcheck source=tools/lab/demo/shell-rc.sh
. "$rc"

# machine_up I: a sleeping process holds the machine's namespaces, so that shells can enter them.
machine_up() {
	ip -n "n$1" -batch - <<<"addr flush dev eth0"$'\n'"addr add 192.0.2.$1/24 dev eth0"
	echo "192.0.2.$1 node$1" >>/etc/hosts
	# sysfs shows the groups of the network namespace that mounts it, and hides the mounts below it.
	on_machine "$1" "mount -t sysfs sysfs /sys
		mount -t tracefs tracefs /sys/kernel/tracing
		mount -t debugfs debugfs /sys/kernel/debug
		mount -t cgroup2 cgroup /sys/fs/cgroup
		unshare -u setsid -f sh -c 'hostname node$1; echo \$\$ >$TMP/node$1.pid; exec sleep infinity'"
	until_true test -s "$TMP/node$1.pid"
}

echo "creating a group on three nodes"
mount -t tmpfs tmpfs /lab
lab_net_up 3
raft_load
# These machines are network namespaces, whose groups get no devices. A link stands in for them.
mkdir /dev/raft-demo
ln -s ../raft /dev/raft-demo/log
for i in 1 2 3; do machine_up $i; done
{
	node 1 raftctl create demo --force >"$TMP/token" &&
		node 2 raftctl join demo node1 <"$TMP/token" &&
		node 3 raftctl join demo node1 <"$TMP/token"
} >"$TMP/setup" 2>&1 || { cat "$TMP/setup" >&2; exit 1; }

cat <<'EOF'

The group "demo" runs on node1, node2 and node3, and node1 leads. Try these commands, or paste the
lines of Documentation/quick-start.rst, with their prompts. ^D ends all three machines.

  echo hello >/dev/raft-demo/log          # propose a command, and wait for the commit
  node 2                                  # switch this shell to node2
  raftctl tail demo --no-follow           # the committed commands
  raftctl status demo                     # role, term and members; see also raftctl help
  raftctl record demo --file /mnt/out/run.html --time 30s &    # build/shell/run.html on your machine
  node 1 raftctl down demo --no-transfer  # run one command on node1: stop the leader
  raftctl read demo                       # wait for the election
  dmesg | grep leader                     # the winner
  node 1 raftctl up demo                  # node1 returns as a follower
  ls /sys/class/raft/demo /sys/kernel/tracing/events/raft
  wipe                                    # delete the group, to try raftctl create and join

EOF
# The guest's console does not learn the size of the user's terminal.
[ -z "${SHELL_SIZE:-}" ] || stty rows "${SHELL_SIZE% *}" cols "${SHELL_SIZE#* }"
[ -z "${SHELL_COMMAND:-}" ] || enter_node 1 bash -c ". ${rc@Q}; $SHELL_COMMAND"
node 1

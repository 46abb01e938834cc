#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# bench-hosts.sh - `make bench HOSTS=...` over ssh, on three virtual machines with a switch of their
# own. The first machine runs the tests. TAP on stdout.
set -u
cd "$(dirname "$0")/../../.." || exit 2

boot() {
	local n ko sshd
	set -e
	# shellcheck source=tools/lab/lib.sh
	. tools/lab/lib.sh
	# shellcheck source=tools/bench/etcd.sh
	. tools/bench/etcd.sh
	tools/dist/apt.sh install openssh-client >&2
	sshd=$(unpack sshd usr/sbin/sshd openssh-server libwrap0)
	make -s build/raftctl build/raft-bench
	ko=${KO:-$(tools/lab/module.sh stock)}
	dir=$(mktemp -d)
	trap 'jobs -p | xargs -r kill; wait; tools/lab/vde.sh stop "$dir/vde"; rm -r "$dir"' EXIT
	strip -g -o "$dir/raft.ko" "$ko"
	ssh-keygen -q -t ed25519 -N '' -f "$dir/key"
	tools/lab/vde.sh start "$dir/vde"
	for n in 3 2 1; do
		tools/lab/vm.sh -smp 1 -m 512 -t 600 --nic "vde:$dir/vde" tests/module/suites/bench-hosts.sh $n "$dir" "$sshd" &
	done
	wait $!
}

# serve N DIR SSHD: install raft.ko and start sshd on machine N. All machines share one ssh key.
serve() {
	ip addr add "10.77.0.$1/24" dev eth0
	ip link set eth0 up
	cp build/raftctl /usr/sbin
	mkdir -p /etc/modprobe.d /run/sshd /run/logs
	echo "install raft insmod $2/raft.ko" >/etc/modprobe.d/raft.conf
	echo 'sshd:*:990:65534::/run/sshd:/bin/false' >>/etc/passwd
	sed -i '1c root:*:0:0::/run/sshd:/bin/sh' /etc/passwd
	LD_LIBRARY_PATH=$3/usr/lib/x86_64-linux-gnu "$3/usr/sbin/sshd" -f /dev/null -h "$2/key" \
		-o "AuthorizedKeysFile=$2/key.pub" -o StrictModes=no -o "ListenAddress=10.77.0.$1"
	echo "10.77.0.* $(cat "$2/key.pub")" >/run/known_hosts
	printf '%s\n' "IdentityFile $2/key" 'UserKnownHostsFile /run/known_hosts' 'BatchMode yes' \
		'KexAlgorithms curve25519-sha256' >/run/ssh_config
}

[ -n "${LAB_GUEST:-}" ] || { boot; exit; }
serve "$@"
[ "$1" = 1 ] || exec sleep infinity
# shellcheck source=tests/harness/lib.sh
. tests/harness/lib.sh
# shellcheck source=tools/lab/wait.sh
. tools/lab/wait.sh
RAFT_PATIENCE=60
export HOSTS='10.77.0.1 10.77.0.2 10.77.0.3' SSH='ssh -F /run/ssh_config' DIR=/run/logs LOG_SIZE=16M SECONDS_EACH=1

state() {
	local host
	for host in $HOSTS; do
		$SSH -n "$host" "ls -d $DIR/* /sys/module/raft /sys/class/raft/* 2>&-; pgrep raft-bench; echo" || return
	done
}
is_clean() { state | diff "$tmp/before" -; }
killed() {
	tools/bench/bench.sh >"$tmp/out" &
	until_true grep -q 'round trip' "$tmp/out"
	kill -KILL $!
	until_true is_clean
}

modprobe raft
(umask 077; raftctl genkey >$DIR/own.key)
raftctl start own --keys $DIR/own.key --node 1 --peer 1=10.77.0.1:7000 --log $DIR/own.log --log-size 1M 2>/dev/null
accepts "bench: the machines answer" until_true state
state >"$tmp/before"
accepts "bench: make bench" make -s -o build/raft-bench bench
sed 's/^/# /' "$tmp/said"
says '^limit of disks and network.* [1-9][0-9]*$'
says '^commits, 8 clients.* [1-9][0-9]*$'
accepts "bench: groups, files, processes and modules are as before" is_clean
accepts "bench: the same after it is killed" killed
HOSTS='10.77.0.2 nobody@10.77.0.3' rejects "bench: a host refuses the login" 'nobody@.*no root shell' tools/bench/bench.sh
DIR="/it's missing" rejects "bench: a wrong directory" "/it's missing is not a directory" tools/bench/bench.sh
nft 'add table ip t; add chain ip t c { type filter hook input priority 0; }; add rule ip t c udp dport 7900 drop'
rejects "bench: a firewall" 'open UDP port 7900' tools/bench/bench.sh
accepts "bench: failed runs clean up, too" is_clean
accepts "bench: the other group still works" raftctl propose -g own hello
tap_done

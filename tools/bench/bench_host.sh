# shellcheck shell=sh
# SPDX-License-Identifier: GPL-2.0
# bench_host.sh - the start of bench.sh's root shell on each host, whose arguments are the words of
# $SSH_CONNECTION. It cleans up at the end of its input, even if bench.sh was killed.

PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin
address=$3 dir='' server='' loaded=''
umask 077

clean_up() {
	[ -z "$server" ] || kill "$server"
	[ -n "$dir" ] || return 0
	[ ! -e "/sys/class/raft/$group" ] || raftctl down "$group" --no-transfer
	cd / && rm -r "$dir"
	# The module stays busy for a moment, or for good if another group has started meanwhile.
	for _ in ${loaded:+1 2 3}; do
		rmmod raft 2>/dev/null && break
		sleep 1
	done
}
trap clean_up EXIT
trap exit INT TERM
trap '' HUP PIPE

fail() {
	echo "$*" >&2
	return 1
}

# prepare PARENT GROUP ARCHITECTURE: prints this host's address.
prepare() {
	group=$2
	[ "$(uname -m)" = "$3" ] || fail "run make bench on a machine of type $(uname -m)" || return
	command -v raftctl >/dev/null || fail "raftctl is missing: install raft.ko on this host" || return
	cd -- "$1" 2>/dev/null || fail "$1 is not a directory: set DIR" || return
	dir=$(mktemp -d "$PWD/raft-bench.XXXXXX") && cd "$dir" || return
	[ "$(stat -f -c %T .)" != tmpfs ] || echo "warning: $1 is in memory; set DIR to measure a disk" >&2
	[ -e /sys/module/raft ] || { modprobe raft && loaded=1; } || return
	echo "$address"
}

# unpack PROGRAM BASE64
unpack() {
	echo "$2" | base64 -d | gzip -d >"$1" && chmod +x "$1" || return
	"./$1" --help >/dev/null || fail "run make bench on this host if its libc is older, or set DIR if $dir is noexec"
}

# start NODE KEY CONFIGURATION_IN_BASE64
start() {
	echo "$2" >key
	{
		printf '[Group]\nKeys = %s/key\nLog = %s/log\n' "$dir" "$dir"
		echo "$3" | base64 -d
	} >"$group.conf"
	said=$(raftctl up "$dir/$group.conf" --node "$1" 2>&1) || fail "$said"
}

find_leader() { raftctl wait-leader "$group" --timeout 20s || fail "open $1, or set ADDRESSES"; }

echo_server() {
	./raft-bench udp-server "$1" >/dev/null &
	sleep 1
	kill -0 $! 2>/dev/null && server=$!
}

# link_mbits ADDRESS: the speed of the interface that leads there, if it has one.
link_mbits() {
	cat "/sys/class/net/$(ip -o route get "$1" | sed 's/.* dev \([^ ]*\).*/\1/')/speed" 2>/dev/null || :
}

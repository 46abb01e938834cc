# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154,SC2034 # the cases set and use these variables
# shared.sh - functions that several files of cases/ need. No such file sees another one.

# A call of another file's function must fail its test, even after a ! or before a ||.
command_not_found_handle() {
	echo "$1: command not found" | tee -a "$TMP/missing" >&2
	return 127
}

# --- Nodes of the group g --------------------------------------------------

# shows I FIELD VALUE: until it does.
shows_now() { local field; raft_read g "$1" "$2" 2>/dev/null && [ "$field" = "$3" ]; }
shows() { until_true shows_now "$@" || fail "node $1: $2 is $(raft_get g "$1" "$2"), not $3"; }
# at_least I FIELD N: the number in a field of node I.
at_least() { local field; raft_read g "$1" "$2" && [ "$field" -ge "$3" ]; }
node_failed() { shows_now "$1" failed disk; }
# node_lost I: it says that its log is gone. Not before it heard somebody.
node_lost() { ctl "$1" status g | grep -q '^  LOST'; }
is_damaged() { [ "$(raft_get g "$1" snapshot_damaged)" = yes ]; }
# snap I ARGS...: raftctl snapshot at node I.
snap() { local i=$1; shift; ctl "$i" snapshot g "$@"; }
klog_gets() { until_true klog_has "$1" || fail "the kernel log has nothing of /$1/"; }

# json CMD...: it works, and prints lines of JSON. Without CMD stdin is to have some.
json() {
	"${@:-cat}" >"$TMP/json"
	python3 -c 'import json, sys; lines = [json.loads(l) for l in sys.stdin]; assert lines, "nothing was printed"' <"$TMP/json"
}

# Without the dots that make them long.
short_log() { same_logs "$@"; sed -i 's/\.*$//' "$TMP/log"; }

# --- Groups of the initial network namespace, which have devices -----------

host_ctl() { "$RAFT_TOOLS/raftctl" "$@"; }

# host_up NAME...: each is a group of one node, unless it has a configuration already. They stop
# when the test ends.
host_up() {
	local name
	trap 'host_ctl down --all --no-transfer; ip address del 10.77.0.1/32 dev lo' EXIT
	ip address replace 10.77.0.1/32 dev lo || fail "no address in the host's network"
	for name; do
		[ -e "$RAFT_DIR/$name.conf" ] || raft_conf "$name" 1 -s 1M
		host_ctl up "$RAFT_DIR/$name.conf" --node 1
		until_true grep -qx leader "/sys/class/raft/$name/role"
	done
}
host_log() { host_ctl tail "$1" --no-follow | xargs; }

# --- Members ---------------------------------------------------------------

# blank NAME I [PORT [HOST]]: node I, in no configuration, listens and waits to be joined.
blank() {
	local name=$1 i=$2 port=${3:-7000} host=${4:-10.77.0.$2}
	mkdir -p "$RAFT_DIR/n$i"
	cat >"$RAFT_DIR/n$i/$name.conf" <<-CONF
		[Group]
		Node = $i
		Listen = $host:$port
		Log = $RAFT_DIR/%g.%n.log
		LogSize = 8M
		ElectionTimeout = $RAFT_ET
	CONF
	ctl "$i" up "$RAFT_DIR/n$i/$name.conf" 2>"$TMP/up.err" || fail "$(cat "$TMP/up.err")"
}

member() { local i=$1 verb=$2; shift 2; ctl "$i" member "$verb" -g g "$@"; }
where() { echo "$1=10.77.0.$1:7000"; }

# --- Links -----------------------------------------------------------------

pull() { local i; for i; do ip -n labbr link set "v$i" down; done; }
mend() { local i; for i; do ip -n labbr link set "v$i" up; done; }

# sniffs I: node I has a packet socket that is bound to all protocols.
sniffs() { ns "$1" grep -q ' 0003 ' /proc/net/packet; }

# copies_refused I: node I refuses a copy of each datagram that it gets in 20 seconds.
# Machine 4 sends the copies.
copies_refused() {
	local refused
	rm -f "$TMP/record"
	nsenter "--net=/run/netns/n$1" "$RAFT_TOOLS/module-outsider" record eth0 7000 "$TMP/record" >"$TMP/n" &
	sleep 20
	kill $!
	wait $!
	[ -s "$TMP/record" ] || fail "nothing was recorded"
	refused=$(raft_get g "$1" keys_refused)
	ns 4 "$RAFT_TOOLS/module-outsider" play "$TMP/record" "10.77.0.$1" 7000 >/dev/null
	until_true at_least "$1" keys_refused $((refused + $(<"$TMP/n"))) ||
		fail "node $1 refuses $(($(raft_get g "$1" keys_refused) - refused)) of $(<"$TMP/n") copies"
}

set_mtu() {
	local i
	for i in 1 2 3; do
		ip -n labbr link set "v$i" mtu "$1"
		ns $i ip link set eth0 mtu "$1"
	done
	ip -n labbr link set br0 mtu "$1"
}

# --- Large commands --------------------------------------------------------

LARGE=1048576
large() { local i=$1; shift; ns "$i" "$RAFT_TOOLS/module-large" "$@"; }

# all_there SIZE [PREFIX COUNT]...: at each node, each once, bytes as they were made.
all_there() {
	local size=$1 i
	shift
	: >"$TMP/want"
	while [ $# != 0 ]; do lines "$1" "$2" >>"$TMP/want"; shift 2; done
	sort -o "$TMP/want" "$TMP/want"
	raft_level g 1 2 3
	for i in 1 2 3; do
		large $i list g >"$TMP/have.$i" || fail "node $i: cannot be read"
		cmp "$TMP/have.1" "$TMP/have.$i" || fail "nodes 1 and $i differ"
		sed "s/ $size\$//" "$TMP/have.$i" | sort | diff "$TMP/want" - >&2 || fail "node $i has not what was proposed"
	done
}

# --- Programs that strain the device ---------------------------------------

# start_ready I COMMAND...: starts it at node I, as process $!, and waits until it says "ready".
start_ready() {
	: >"$TMP/ready"
	nsenter "--net=/run/netns/n$1" "${@:2}" 2>"$TMP/ready" &
	until_true grep -q . "$TMP/ready" && grep -qx ready "$TMP/ready" || fail "${*:2}: $(<"$TMP/ready")"
}
crowd() { start_ready "$1" "$RAFT_TOOLS/module-crowd" "${@:2}"; }

# narrow_cluster N: a group g with little room for proposals, and links that keep that room full.
narrow_cluster() {
	local i
	for ((i = 1; i <= $1; i++)); do ns $i tc qdisc add dev eth0 root netem delay 1ms rate 10mbit; done
	cluster g "$1" -s 32M MaxUncommitted=32K
}
# rivals LIMIT NODE:KIND:COUNT:BYTES...: no writer waits while more than LIMIT bytes commit.
rivals() {
	"$RAFT_TOOLS/module-rivals" "$@" >"$TMP/rivals" 2>&1 || fail "a writer starves: $(<"$TMP/rivals")"
	cat "$TMP/rivals" >>"$TMP/remarks"
}

# The KiB that kmalloc() and vmalloc() hold.
kernel_memory() { awk '/^(SUnreclaim|VmallocUsed)/ { sum += $2 } END { print sum }' /proc/meminfo; }

# --- Logs that are longer than their memory --------------------------------

WINDOW=64K			# Memory of the nodes
# Commands of some length, each one another: 1 KiB and more.
window_text() { seq -f "%.0f $1 $(printf '%01020d' 0)" "$2"; }
# window_cluster N: a group g of N nodes with little memory.
window_cluster() { cluster g "$1" -s 32M "Memory=$WINDOW" "MaxUncommitted=64K" "SnapshotAt=100"; }
# window_fill I PREFIX N: commands at node I, in order.
window_fill() { window_text "$2" "$3" | propose g "$1" -q; }
# window_read I [FROM]: all commands at node I, read by one reader.
window_read() { ctl "$1" tail -g g --no-follow --from "${2:-1}"; }

# window_is I PREFIX N: a reader from the first index gets these commands in order.
window_is() {
	window_read "$1" >"$TMP/read"
	window_text "$2" "$3" | cmp -s - "$TMP/read" || {
		window_text "$2" "$3" | diff - "$TMP/read" | cut -c 1-60 | head -n 6 >&2
		fail "node $1: a reader from index 1 gets $(wc -l <"$TMP/read") lines, not these $3"
	}
}

# window_moved I: most of the log has left.
window_moved() { [ "$(raft_get g "$1" window)" -gt $(($(raft_get g "$1" last) * 9 / 10)) ]; }

# --- Disks and clocks ------------------------------------------------------

the_disk() {
	local d
	for d in /dev/vda /dev/ubda; do [ ! -b $d ] || { echo $d; return; }; done
	# Simulated time would jump to the next timer while the host writes, so this disk is in memory.
	truncate -s 512M "$TMP/disk"
	losetup --find --show --nooverlap "$TMP/disk"
}

# part NAME OFFSET_MIB SIZE_MIB: a part of the disk of this boot, by device mapper.
part() {
	local dev
	dev=$(the_disk)
	modprobe dm_mod 2>/dev/null || :
	echo "0 $(($3 * 2048)) linear $dev $(($2 * 2048))" | dmsetup create "$1"
	dd if=/dev/zero of="/dev/mapper/$1" bs=1M count="$3" status=none oflag=direct
}

# The byte where a text first stands in a file.
offset_in() { grep -abo -m 1 -- "$1" "$2" | head -n 1 | cut -d: -f1; }
spoil() { printf '\377' | dd of="$1" bs=1 seek="$2" conv=notrunc status=none; }

# noted I LOG: a hard state says that all entries of node I are durable. So its log is at rest.
noted() {
	"$RAFT_TOOLS/raftdump" "$2" >"$TMP/noted" 2>&1 || :
	grep -q " durable $(raft_get g "$1" last)\$" "$TMP/noted"
}

# move_clock SECONDS: forwards or backwards.
move_clock() { date -s "@$(($(date +%s) + $1))" >/dev/null; }

# alone_with_lease: of three nodes only $leader runs, and its lease lasts for minutes.
alone_with_lease() {
	cluster g 3
	patient g
	until_true at_least "$leader" lease_left_ns 200000000000 || fail "no long lease"
	# shellcheck disable=SC2046
	raft_down g $(others 3 "$leader")
	ctl "$leader" read -g g --lease >/dev/null
}

# boot_behind: only node 3 runs, without its log, as a boot that the others will take for an old one.
boot_behind() {
	cluster g 3
	echo first | propose g 3 -q
	same_logs g 1 2 3
	raft_down g 3 2
	ctl 1 down g --no-transfer
	rm "$RAFT_DIR/g.3.log"
	move_clock -1000
	raft_up g 3
}

# --- The manual ------------------------------------------------------------

# example FILE SECTION N: the Nth example in that section of a document, for the lab's addresses.
example() {
	awk -v section="$2" -v n="$3" '
		$0 == section { there = NR }
		there && NR > there + 1 && /^[=-]+$/ { exit }
		there && /^    / { if (!inside) k++; inside = 1; if (k == n) print substr($0, 5); next }
		/./ { inside = 0 }' "$TOP/$1" | sed 's/192\.0\.2\./10.77.0./g' | grep . || fail "$1 has no example $3 in $2"
}

# --- The programs in examples/ ---------------------------------------------

counters=()

use_python_package() {
	export LD_LIBRARY_PATH=$RAFT_TOOLS PYTHONPATH=$TOP/tools/libraftko/python:$TOP/examples
}

# counter_at I: the program under test runs at node I; its process is ${counters[I]}.
counter_at() {
	nsenter "--net=/run/netns/n$1" "${program[@]}" 2>"$TMP/counter.$1" &
	counters[$1]=$!
}

# total I COMMAND: the result at node I.
total() { ctl "$1" propose --result -- "$2"; }
has_snapshot() { [ "$(raft_get demo "$1" snapshot)" -gt "$2" ]; }
# ones N: so many commands, each of which adds 1.
ones() { yes 1 | head -n "$1" | propose demo "$leader" -q --batch 8; }

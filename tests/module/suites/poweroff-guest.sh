#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# poweroff-guest.sh ROUND FSTYPE - runs in the guest of poweroff.sh. It starts three nodes on the disk,
# and checks their logs against all acknowledgments of earlier rounds. It then proposes on all nodes
# until the power fails, or exits if LAST is set.
#
# A stream is one writer that proposes one line at a time. After K acknowledgments, the log must
# have the stream's first K lines in order. It may also have the line in flight, but no others.
#
# Waits time out after RAFT_PATIENCE (cluster.sh), and proposals after the group's 30 s. Their sum
# stays far below this machine's time limit.
# machine: vm -m 768 -t 1200
set -eu
TMP=/run/t RAFT_DIR=/lab/raft
export TOP TMP
# shellcheck source=tests/module/lib.sh
. "$TOP/tests/module/lib.sh"
round=$1 type=$2
STREAMS=6

# Log the progress, so that poweroff.sh can report where this machine got stuck.
stage() { echo "stage: $*"; }

start() {
	mkdir -p "$TMP"
	stage mount
	modprobe "$type"
	mount -t "$type" /dev/vda /lab
	mkdir -p "$RAFT_DIR"
	stage network
	lab_net_up 3
	stage module
	raft_load
	[ -e "$RAFT_DIR/g.conf" ] || raft_conf g 3 -s 64M
	sync "$RAFT_DIR/g.conf" "$(raft_none_key)" "$RAFT_DIR"
	stage up
	raft_up g 1 2 3
	stage leader
	raft_wait_leader g 1 2 3 >/dev/null
	stage barrier
	echo "barrier-$round" | propose g 1 -q
	stage logs
	same_logs g 1 2 3
}

stream_check() { # stream_check ROUND STREAM
	local acks want=$TMP/want got=$TMP/got name=r$1-s$2
	# wc ignores a torn last line, so that line does not count as acknowledged.
	acks=$(wc -l <"$LAB_OUT/acks.$1.$2")
	grep "^$name-" "$TMP/log" >"$got" || :
	lines "$name" "$(wc -l <"$got")" >"$want"
	cmp -s "$want" "$got" || { diff "$want" "$got" | head -n 5 >&2; fail "$name: not its lines, in order, once each"; }
	[ "$(wc -l <"$got")" -ge "$acks" ] || fail "$name: $acks acknowledged, $(wc -l <"$got") there"
	[ "$(wc -l <"$got")" -le $((acks + 1)) ] || fail "$name: $acks acknowledged, $(wc -l <"$got") there"
	total=$((total + acks))
}

judge() {
	local r s
	total=0
	for ((r = 0; r < round; r++)); do
		for ((s = 1; s <= STREAMS; s++)); do stream_check $r $s; done
	done
	echo "$total acknowledged commands are there once, on all nodes" >"$LAB_OUT/good.$round"
}

start
stage judge
judge
[ -z "${LAST:-}" ] || { stage down; raft_down g 1 2 3; touch "$LAB_OUT/running.$round"; exit 0; }
stage streams
for ((s = 1; s <= STREAMS; s++)); do
	lines "r$round-s$s" 1000000 | propose g $((s % 3 + 1)) >"$LAB_OUT/acks.$round.$s" &
done
for ((s = 1; s <= STREAMS; s++)); do
	until_true test -s "$LAB_OUT/acks.$round.$s" || fail "stream $s: no acknowledgement in $RAFT_PATIENCE s"
done
touch "$LAB_OUT/running.$round"
wait

# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # operator.sh sets SCOPE
# watch.sh - clients that use the floating address and raft-etcd throughout a runbook. Source it.

# The watchers' pids by group, and the times at which each step began and ended, in ms since boot.
declare -A WATCHER=()
BEGAN=() ENDED=()

# note_time VARIABLE
note_time() {
	local up
	read -r up _ </proc/uptime
	printf -v "$1" %d $((10#${up/./}0))
}

watchers_start() {
	local put='{"key":"d2F0Y2g="}' request
	BEGAN=() ENDED=()
	"$WEB" watch "$FLOATING" 80 $'GET / HTTP/1.0\r\n\r\n' /run/netns/labbr >"$TMP/gaps.web" &
	WATCHER[web]=$!
	printf -v request 'POST /v3/kv/put HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: %d\r\n\r\n%s' ${#put} "$put"
	"$WEB" watch 127.0.0.1 2379 "$request" /run/netns/n? >"$TMP/gaps.store" &
	WATCHER[store]=$!
	sleep 0.3
}

# interruption SECONDS [FIRST LAST]: ends the watchers, and checks the page's promise. No gap may be
# longer than SECONDS. With steps, each gap must lie between FIRST and SECONDS after LAST instead.
interruption() {
	local group from to longest
	sleep 1
	kill "${WATCHER[@]}"
	all_succeed "${WATCHER[@]}"
	for group in "${SCOPE[@]}"; do
		longest=0
		while read -r from to; do
			longest=$((to - from > longest ? to - from : longest))
			# A gap begins at the last success, which can be just before the step.
			if [ $# = 1 ]; then ((to - from <= $1 * 1000)); else ((from + 500 >= BEGAN[$2] && to <= ENDED[$3] + $1 * 1000)); fi ||
				fail "$group was interrupted for $((to - from)) ms from $from, beyond the page's promise; $(declare -p BEGAN ENDED)"
		done <"$TMP/gaps.$group"
		remark "the longest gap of over 500 ms in $group: $longest ms"
	done
}

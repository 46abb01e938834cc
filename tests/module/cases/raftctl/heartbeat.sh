# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2119 # create needs no options
# heartbeat.sh - the heartbeat follows the election timeout, unless the operator has chosen one.
# machine: um

# shellcheck source=tests/module/machines.sh
. "$TOP/tests/module/machines.sh"

# sync_timers SETTING...: these replace the timers in the file of node 1.
sync_timers() {
	sed -i '/^ElectionTimeout\|^Heartbeat/d' "$TMP/node1/etc/g.conf"
	printf '%s\n' "$@" >>"$TMP/node1/etc/g.conf"
	on 1 sync g
}
beats_every() { is "$(raft_get g "$1" heartbeat_ms)" "$2" "the heartbeat of node $1"; }

t_heartbeat_follows() {
	local i
	create
	sync_timers ElectionTimeout=5s
	joins 2
	for i in 1 2; do
		ctl $i set g ElectionTimeout=500ms
		beats_every $i 50
	done
	sync_timers ElectionTimeout=1s Heartbeat=200ms
	sync_timers ElectionTimeout=2s
	ctl 1 set g ElectionTimeout=300ms
	beats_every 1 30
}
t "the heartbeat follows the timeout after a sync, a join, and the removal of its line" t_heartbeat_follows 2

t_heartbeat_chosen() {
	create
	sync_timers ElectionTimeout=5s Heartbeat=100ms
	beats_every 1 100
	joins 2
	beats_every 2 100
	sync_timers ElectionTimeout=5s
	sync_timers ElectionTimeout=20s Heartbeat=500ms
	beats_every 1 500
	# The status does not show that this heartbeat was chosen, so only the module can refuse.
	sync_timers ElectionTimeout=5s Heartbeat=500ms
	refused 1 'Heartbeat is set to 500ms' ctl 1 set g ElectionTimeout=300ms
}
t "a chosen heartbeat stays, even if it equals an earlier default" t_heartbeat_chosen 2

t_heartbeat_resize() {
	create
	sync_timers ElectionTimeout=5s
	on 1 resize g 2M
	ctl 1 set g ElectionTimeout=300ms
	beats_every 1 30
	ctl 1 set g Heartbeat=40ms
	on 1 resize g 3M
	ctl 1 set g ElectionTimeout=1s
	beats_every 1 40
}
t "after a resize, the heartbeat still follows the timeout, or stays as chosen" t_heartbeat_resize 1

t_heartbeat_showconf() {
	local shown=$TMP/shown.conf
	create
	on 1 showconf g >"$shown"
	grep -q '^# Heartbeat = ' "$shown"
	sed 's/^ElectionTimeout.*/ElectionTimeout = 5s/' "$shown" >"$TMP/node1/etc/g.conf"
	on 1 sync g
	beats_every 1 500
	ctl 1 set g Heartbeat=40ms
	on 1 showconf g | grep -x 'Heartbeat = 40ms'
}
t "showconf fixes the heartbeat only if it was chosen" t_heartbeat_showconf 1

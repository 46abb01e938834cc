# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# defaults.sh - a configuration that omits Keys or Bootstrap admits no stranger and no second history.
# machine: um

t_keys_required() {
	local conf=$RAFT_DIR/g.conf
	(umask 077; ctl 1 genkey >"$TMP/key")
	cluster g 1 -s 1M "Keys=$TMP/key"
	ctl 1 propose -q kept
	sed -i '/^Keys/d' "$conf"
	# These commands would change the keys of the running node, or restart it.
	refused 2 'Keys is not set' ctl 1 sync "$conf" --force
	refused 2 'Keys is not set' ctl 1 resize "$conf" 2M --force
	refused 2 'Keys is not set' ctl 1 renumber "$conf" 1=10.77.0.1:7001
	shows 1 role leader
	isnt "$(ctl 1 show g keys)" none "the keys"

	raft_down g 1
	refused 2 'g.conf: Keys is not set: add Keys = /etc/raft/g.key' ctl 1 up "$conf"
	refused 2 'Keys is not set: add --keys' ctl 1 start h --node 1 --peer 1=10.77.0.1:7000 --log "$TMP/h.log"
	[ ! -e "$TMP/h.log" ] || fail "a refused start has left a log"
	is "$(output ls "$RAFT_SYSFS/1/class/raft")" "" "the groups"

	sed -i "/^\[Group/a Keys = $TMP/key" "$conf"
	raft_up g 1
	ctl 1 read -g g >/dev/null
	is "$(raft_log g 1)" kept "the log"
}
t "without a Keys line, no node starts, and no running node stops or loses its key" t_keys_required 1

t_bootstrap_default() {
	cluster g 3 -s 1M
	lines old 3 | propose g "$leader" -q
	same_logs g 1 2 3
	raft_down g 1 2 3

	# Two old logs suffice, and a third node with a new log rejoins.
	raft_up g 1 2
	raft_wait_leader g 1 2 >/dev/null
	rm "$RAFT_DIR"/g.3.*
	raft_up g 3
	same_logs g 1 2 3
	once 3 old
	raft_down g 1 2 3

	rm "$RAFT_DIR"/g.[12].*
	raft_up g 1 2
	refused 3 UNKNOWN ctl 1 propose -g g --timeout 30s second
	is "$(raft_get g 1 leader) $(raft_get g 2 leader)" "0 0" "the leader of two reinstalled nodes"
}
t "two old logs of three elect a leader, but two new logs begin no second history" t_bootstrap_default

t_bootstrap_majority() {
	raft_conf g 3 -s 1M Bootstrap=majority
	raft_up g 1 2
	raft_wait_leader g 1 2 >/dev/null
	ctl 1 showconf g | grep -x 'Bootstrap = majority'
	ctl 1 resize "$RAFT_DIR/g.conf" 2M --force
	ctl 1 showconf g | grep -x 'Bootstrap = majority'
}
t "Bootstrap = majority begins a group without its last voter" t_bootstrap_majority 2

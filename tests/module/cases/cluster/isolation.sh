# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# isolation.sh - groups with different names or network namespaces are isolated from each other.
# machine: vm

t_ports() {
	cluster g 3
	cluster h 3
	lines gg 30 | propose g 1 -q &
	lines hh 30 | propose h 2 -q
	wait $!
	same_logs g 1 2 3
	once 30 gg
	is "$(wc -l <"$TMP/log")" 30 "commands of g"
	same_logs h 1 2 3
	once 30 hh
	is "$(wc -l <"$TMP/log")" 30 "commands of h"
	refused 4 'no group is named' ctl 1 propose one
	raft_down g 1 2 3
	lines more 5 | propose h 3 -q
	ctl 1 propose alone-now >/dev/null
	same_logs h 1 2 3
	once 5 more
	grep -qx alone-now "$TMP/log" || fail "the only group was not found without its name"
}
t "two groups share addresses and ports" t_ports

t_twelve() {
	local i pids=()
	for i in $(seq 12); do
		raft_conf "m$i" 3 -s 1M
		raft_up "m$i" 1 2 3
	done
	for i in $(seq 12); do
		raft_wait_leader "m$i" 1 2 3 >/dev/null
		lines "x$i" 5 | propose "m$i" $((i % 3 + 1)) -q &
		pids+=($!)
	done
	all_succeed "${pids[@]}"
	for i in $(seq 12); do
		same_logs "m$i" 1 2 3
		once 5 "x$i"
	done
	is "$(ctl 2 dump | grep -c ^group)" 12 "groups on node 2"
}
long "twelve groups on one endpoint" t_twelve

# Runs a second cluster with the same name, id, addresses and port on another bridge.
t_twins() {
	local i elsewhere
	cluster g 3
	for i in 1 2 3; do ip netns add "twin$i"; done
	ip netns add twinbr
	ip -n twinbr link add br0 type bridge mcast_snooping 0 forward_delay 0
	ip -n twinbr link set br0 addrgenmode none up
	for i in 1 2 3; do
		ip -n twinbr link add "v$i" type veth peer name eth0 netns "twin$i"
		ip -n twinbr link set "v$i" addrgenmode none master br0 up
		lab_node_up "$i" -n "twin$i"
	done
	for i in 1 2 3; do
		twin $i up "$RAFT_DIR/g.conf" --node $i --log "$RAFT_DIR/twin$i.log" 2>/dev/null
	done
	twin 1 wait-leader g --timeout 60s >/dev/null
	lines here 20 | propose g 1 -q
	for i in $(seq 20); do echo "there-$i"; done | twin 1 propose -g g -q -
	same_logs g 1 2 3
	once 20 here
	is "$(wc -l <"$TMP/log")" 20 "commands here"
	twin 1 tail -g g --no-follow >"$TMP/log"
	once 20 there
	is "$(wc -l <"$TMP/log")" 20 "commands there"
	refused 4 '' ip netns exec labbr "$RAFT_TOOLS/raftctl" propose -g g nobody
	elsewhere=$(ip netns exec labbr ls /sys/class/raft)
	is "$elsewhere" "" "groups that another namespace's sysfs shows"
	is "$(ip netns exec n1 ls /sys/class/raft)" g "groups in sysfs of node 1"
}
twin() {
	local i=$1
	shift
	nsenter "--net=/run/netns/twin$i" "$RAFT_TOOLS/raftctl" "$@"
}
t "the same cluster twice in two sets of namespaces" t_twins

dying() { sed -n 's/^nr_dying_descendants //p' /sys/fs/cgroup/cgroup.stat; }
none_dying() { [ "$(dying)" = 0 ]; }

# A socket pins its cgroup, even after the cgroup has been removed.
t_control_group() {
	local some=/sys/fs/cgroup/some
	[ "$LAB_GUEST" != um ] || skip "this kernel has no control groups of sockets"
	raft_conf g 3
	mkdir $some
	(echo "$BASHPID" >$some/cgroup.procs && raft_up g 1 2 3)
	until_true rmdir $some
	until_true none_dying || fail "the group's sockets are in the control group of raftctl up"
	raft_wait_leader g 1 2 3 >/dev/null
}
t "sockets are not in the control group of who starts the group" t_control_group

# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# renumber.sh - raftctl renumber gives nodes new addresses. The kernel keeps each new address as an
# override until the address is in the log.
# machine: um

# shellcheck source=tests/module/machines.sh
. "$TOP/tests/module/machines.sh"

RENUMBERED='1=10.88.0.1 2=10.88.0.2 3=10.88.0.3'

# readdress I ADDRESS...: replaces the IPv4 addresses of machine I.
readdress() { { echo 'addr flush dev eth0'; printf 'addr add %s/24 dev eth0\n' "${@:2}"; } | ip -4 -n "n$1" -batch -; }
new_subnet() { local i; for i; do readdress "$i" "10.88.0.$i"; done; }
# renumber 'ID=ADDRESS...' I...: runs raftctl renumber on each of these machines.
renumber() { local i; for i in "${@:2}"; do on_machine "$i" "set -f; exec raftctl renumber g $1" || return; done; }
# peer_files N: starts N nodes without a key, from one shared file that has no Node setting.
peer_files() {
	local i
	RAFT_LOG=/var/lib/raft/g.log raft_conf g "$1" -s 1M
	sed -i '1s/^/\xef\xbb\xbf/; s/^Address.*/& # rack 7/; s/$/\r/' "$RAFT_DIR/g.conf"
	for ((i = 1; i <= $1; i++)); do on_machine $i "cp $RAFT_DIR/g.conf /etc/raft; exec raftctl up g"; done
	ctl 1 propose before
	ctl "$1" read g
}
has_addresses() {
	status_has "$1" . && ! grep -q '^  MOV' "$TMP/page" &&
		[ "$(ctl "$1" member list g | cut -f3 | sed s/:7000// | xargs)" = "$2" ]
}
# addresses_logged 'ADDRESS...' I...: waits until each node I lists these member addresses, and
# checks that the node can commit a command.
addresses_logged() {
	local i
	for i in "${@:2}"; do
		until_true has_addresses "$i" "$1" || fail "expected $1: $(cat "$TMP/page")"
		ctl "$i" propose "from-$i"
	done
}

t_renumber_all() {
	three
	ctl 1 propose before
	stop 2 3
	new_subnet 1 2 3
	status_says 1 'MOVED +node 1, this one, is not at its address in the log, 10.77.0.1:7000'
	top_says 1 1 'MOVED'
	refused 1 'raftctl renumber' ctl 1 member address g 2=10.88.0.2:7000
	refused 1 'raftctl renumber g' boot 2
	sed -i s/10.77/10.88/ "$TMP/node3/etc/g.conf"
	succeeds_saying 'log has node 3 at 10.77.0.3:7000.*renumber g 3=10.88.0.3' on 3 checkconf g
	boot 3
	status_says 3 'is a copy of node 3, stop it'
	status_says 3 'raftctl renumber g 3=10.88.0.3:7000'
	renumber "$RENUMBERED" 1
	status_says 1 'MOVING +node 3 answers at 10.88.0.3:7000; no leader has logged that yet'
	stop 3
	stop 1
	boot 1
	status_says 1 'MOVING +node 2 has not been reached at 10.88.0.2:7000'
	on 2 up --boot --wait-address 20s g &
	renumber "$RENUMBERED" 2
	wait $!
	# Node 3 is down, so its new address is only a local override on nodes 1 and 2. They must
	# keep that override when they log their own addresses, compact their logs and reboot.
	for i in 1 2; do
		status_says $i '^  1 +10.88'
		status_says $i '^  2 +10.88'
		has_log $i before
	done
	for i in 1 2; do ctl $i snapshot g --empty; done
	stop 1 2
	boot 1 2
	status_says 1 '^  3 +10.77.0.3'
	renumber "$RENUMBERED" 3
	addresses_logged '10.88.0.1 10.88.0.2 10.88.0.3' 1 2 3
}
t "a created group gets a new subnet, with running and stopped nodes, and reboots" t_renumber_all

t_renumber_peer_files() {
	peer_files 3
	stop 1 2
	new_subnet 1 2 3
	refused 2 'raftctl renumber' boot 1
	refused 2 'no node would have an address of this machine' renumber 2=10.88.0.2 1
	refused 1 'are the ids mixed up' renumber '1=10.88.0.2 2=10.88.0.1' 1
	renumber "$RENUMBERED" 1
	is "$(grep -o '10\.[0-9.]*' "$TMP/node1/etc/g.conf" | xargs)" '10.88.0.1 10.77.0.2 10.88.0.3' "the file"
	renumber "$RENUMBERED" 2 3
	addresses_logged '10.88.0.1 10.88.0.2 10.88.0.3' 1 2 3
	sed s/10.77/10.88/ "$RAFT_DIR/g.conf" | cmp - "$TMP/node3/etc/g.conf"
	# After losing its log, node 1 knows only the leader's old address, from its [Peer] section.
	ctl 2 transfer g 2
	stop 1
	rm "$TMP"/node1/lib/g.{log,snap.?}
	on 1 up g
	addresses_logged '10.88.0.1 10.88.0.2 10.88.0.3' 1
	has_log 1 'before from-1 from-2 from-3 from-1'
}
t "a group with [Peer] sections and no key gets a new subnet" t_renumber_peer_files

t_renumber_swap() {
	peer_files 2
	stop 2
	readdress 1 10.77.0.2
	readdress 2 10.77.0.1
	refused 1 'nodes 1 and 2 would both be at' renumber 1=10.77.0.2 1
	renumber '1=10.77.0.2 2=10.77.0.1' 1 2
	addresses_logged '10.77.0.2 10.77.0.1' 1 2
	# Swap back. This time, the old addresses come from the log instead of the [Peer] sections.
	readdress 1 10.77.0.1
	readdress 2 10.77.0.2
	renumber '1=10.77.0.1 2=10.77.0.2' 1 2
	addresses_logged '10.77.0.1 10.77.0.2' 1 2
	stop 1 2
	boot 1 2
	has_log 2 'before from-1 from-2 from-1 from-2'
}
t "two nodes swap their addresses, and swap back" t_renumber_swap 2

t_renumber_port_family() {
	create
	renumber 1=10.77.0.1:7001 1
	addresses_logged 10.77.0.1:7001 1
	via=10.77.0.1:7001 joins 2 --address 10.77.0.2:7000
	refused 1 'node 2 still answers at 10.77.0.2:7000' renumber 2=10.77.0.2:7002 1
	succeeds_saying 'restart the programs' renumber 2=10.77.0.2:7002 2
	renumber 2=10.77.0.2:7002 1
	addresses_logged '10.77.0.1:7001 10.77.0.2:7002' 1 2
	# Move to IPv6 while both machines still have their IPv4 addresses.
	renumber 1=fd77::1 1
	renumber '1=fd77::1 2=fd77::2' 2 1
	addresses_logged '[fd77::1]:7001 [fd77::2]:7002' 1 2
	stop 1 2
	for i in 1 2; do ip -4 -n n$i addr flush dev eth0; done
	boot 1 2
	ctl 2 propose last
}
t "new ports, and a move to IPv6" t_renumber_port_family 2

t_renumber_wrong() {
	local index
	create
	joins 2
	joins 3 --learner
	index=$(raft_get g 1 config_index)
	refused 1 'knows no member 4' renumber 4=10.77.0.9 1
	refused 1 'does not have the address' renumber 1=10.77.0.9 1
	refused 2 loopback renumber 1=127.0.0.1 1
	# The operator mistypes an id, and so renumbers a stopped learner. A learner sends nothing
	# until it is contacted, so the leader must keep trying the old address.
	stop 3
	renumber 3=10.77.0.9 1
	sleep 5
	boot 3
	klog_gets 'node 3 answers at its old address, so its new address is discarded'
	addresses_logged '10.77.0.1 10.77.0.2 10.77.0.3' 1 3
	# The operator mistypes node 2's new address, and node 3 answers at the mistyped address.
	readdress 2 10.77.0.22
	readdress 3 10.77.0.3 10.77.0.23
	renumber 2=10.77.0.23 1
	renumber 2=10.77.0.22 2
	sleep 5
	status_says 1 'node 2 has not been reached at 10.77.0.23'
	is "$(raft_get g 1 config_index)" "$index" "the configuration"
	renumber 2=10.77.0.22 1 3
	addresses_logged '10.77.0.1 10.77.0.22 10.77.0.3' 1 2 3
	# The leader is renumbered to a local address that the other nodes cannot reach.
	ctl 1 transfer g 1
	readdress 1 10.77.0.1 172.17.0.1
	renumber 1=172.17.0.1 1
	sleep 5
	status_says 2 '^  1 +10.77.0.1:7000 +leader'
	renumber 1=10.77.0.1 1
	addresses_logged '10.77.0.1 10.77.0.22 10.77.0.3' 1
}
t "a wrong address is never logged, and a repetition corrects it" t_renumber_wrong

t_renumber_clone() {
	local original
	three
	ctl 3 snapshot g --empty
	cp -a "$TMP"/node{3,4}
	refused 1 'node 3 still answers at 10.77.0.3:7000' renumber 3=10.77.0.4 4
	cmp "$TMP"/node{3,4}/etc/g.conf
	sed -i s/10.77.0.3/10.77.0.4/ "$TMP/node4/etc/g.conf"
	refused 1 'node 3 still answers' renumber 3=10.77.0.4 4
	refused 4 . ctl 4 status g
	boot 4
	for i in 1 4; do refused 1 'node 3 still answers' renumber 3=10.77.0.4 $i; done
	# A firewall on the original node 3 drops raftctl's queries, but passes the module's
	# traffic. So only the kernel can notice that the original still runs.
	original=$(raft_get g 3 incarnation)
	ns 3 nft 'add table inet t; add chain inet t in { type filter hook input priority 0; }
		add rule inet t in udp sport != 7000 drop'
	renumber 3=10.77.0.4 1
	klog_gets 'node 3 answers at its old address'
	addresses_logged '10.77.0.1 10.77.0.2 10.77.0.3' 1 3
	is "$(raft_get g 3 incarnation)" "$original" "the original's incarnation"
	is "$(output raft_log g 4)" "" "the copy's log"
}
t "a copy does not take over from a node that still answers" t_renumber_clone 4

t_renumber_ended() {
	three
	readdress 3 10.77.0.3 10.77.0.33
	renumber 3=10.77.0.33 1 2 3
	addresses_logged '10.77.0.1 10.77.0.2 10.77.0.33' 1 2 3
	ctl 1 member address g 3=10.77.0.3:7000
	for i in 1 2; do ctl $i read g; ctl $i snapshot g --empty; done
	stop 1 2 3
	boot 1 2
	addresses_logged '10.77.0.1 10.77.0.2 10.77.0.3' 1 2
	# The kernel must also discard a pending new address (an override) if raftctl member changes
	# that node's address or removes the node.
	renumber 3=10.77.0.9 1
	ctl 1 member address g 3=10.77.0.8:7000
	ctl 1 member address g 3=10.77.0.3:7000
	addresses_logged '10.77.0.1 10.77.0.2 10.77.0.3' 1
	renumber 3=10.77.0.9 1
	ctl 1 member remove g 3
	ctl 1 member add-learner g 3=10.77.0.3:7000
	stop 1
	boot 1
	addresses_logged '10.77.0.1 10.77.0.2 10.77.0.3' 1
}
t "an override that has ended stays ended when the node moves back" t_renumber_ended

# Node 3 is renumbered but never moves, so it answers the leader's probes at its old address. A
# replayed copy of such an answer must not count again.
t_renumber_replayed() {
	three
	until_true ctl 1 transfer g 1
	stop 3
	renumber 3=10.77.0.9 1
	boot 3
	copies_refused 1
}
t "an answer to a probe that is sent again counts once" t_renumber_replayed 4

t_renumber_fails() {
	local file=$TMP/node1/lib/g.1.overrides
	create
	cp "$TMP/node1/etc/g.conf" "$TMP/before"
	echo text >"$file"
	refused 1 'the file is damaged' renumber 1=10.77.0.1:7001 1
	is "$(ctl 1 show g listen)" 10.77.0.1:7000 "the address after a failure"
	refused 1 'address overrides' on 1 backup g /var/lib/raft/g.1.overrides
	stop 1
	refused 1 'the file is damaged' renumber 1=10.77.0.1:7001 1
	refused 4 . ctl 1 status g
	cmp "$TMP/before" "$TMP/node1/etc/g.conf"
	is "$(<"$file")" text "the foreign file"
	# Fill the file system of the overrides file, so that the kernel cannot erase node 2's new
	# address from that file when node 2 is removed.
	mkdir -p /mnt/tstate
	mount -t tmpfs -o size=4k tmpfs /mnt/tstate
	rm "$file"
	boot 1
	ctl 1 propose up
	ctl 1 member add-learner g 2=10.77.0.2:7000
	STATE_DIRECTORY=/mnt/tstate renumber 2=10.77.0.9 1
	: >/mnt/tstate/g.1.overrides
	echo >/mnt/tstate/filler
	ctl 1 member remove g 2
	klog_gets 'cannot erase an address override'
}
t "a renumbering that fails leaves the node and its file as they were" t_renumber_fails 1

t_renumber_file_in_use() {
	create --force
	readdress 1 10.88.0.1
	ln "$TMP"/node1/lib/g.{snap.1,1.overrides}
	refused 1 busy renumber 1=10.88.0.1 1
	test ! -s "$TMP/node1/lib/g.snap.1"
	rm -f "$TMP/node1/lib/g.1.overrides"
	renumber 1=10.88.0.1 1
	addresses_logged 10.88.0.1 1
}
t "overrides are never written into an empty snapshot file" t_renumber_file_in_use 1

t_renumber_reinstalled() {
	three
	wipe 3
	readdress 3 10.77.0.33
	renumber 3=10.77.0.33 1 2
	refused 1 'add --replace' joins 3
	untouched 3
	joins 3 --replace 3
	members_are 3 "1 voter 2 voter 4 voter"
}
t "a machine that is reinstalled during a renumbering does not become a fourth voter" t_renumber_reinstalled

# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by causes_begin
# causes.sh - injects common faults on node 3. All tools must give the same, correct diagnosis.
# machine: um

# causes_begin [SETTING...]: starts nodes 1 and 2 of three, and waits for a leader.
causes_begin() {
	raft_conf g 3 -s 1M Bootstrap=majority "$@"
	raft_up g 1 2
	leader=$(raft_wait_leader g 1 2)
}
firewall() { ns "$1" nft "add table ip wall; add chain ip wall c { type filter hook $2 priority 0; policy drop; }"; }
firewall_off() { ns "$1" nft delete table ip wall; }
all_healthy() { [ "$(ctl "$1" metrics | grep ^raft_member_state | grep -o 'state="[^"]*' | sort -u)" = 'state="ok' ]; }
healed() {
	local i
	for i in 1 2 3; do until_true all_healthy $i || fail "after the repair: $(ctl $i top g)"; done
}

t_cause_firewall() {
	causes_begin
	raft_up g 3
	healed
	scrape "$leader"
	firewall 3 input
	lines x 3 | propose g "$leader" -q
	diagnosed "$leader" 3 'DEAF' 'is UDP port 7000 open there'
	status_has "$leader" 'voters   2 of 3 heard'
	alert_fires "$leader" RaftMemberUnreachable peer=3 state=deaf
	explains 3 'a firewall'
	ctl "$leader" record g --file "$TMP/return.html" --time 3s &
	sleep 1
	firewall_off 3
	all_succeed $!
	! grep 'state SLOW DISK' "$TMP/return.html" || fail "a node that returns is blamed for its disk"
	healed
	alert_ends "$leader" RaftMemberUnreachable
	firewall 3 output
	diagnosed 3 3 'MUTE' "may it send to UDP port 7000 of node $leader"
	! grep -E '^[0-9.]+ node . is .* last [0-9]{3}' "$TMP/run.html" || fail "a hint is recorded as an index"
	diagnosed "$leader" 3 'SILENT' 'down or unreachable'
	firewall_off 3
	healed
}
t "a firewall in either direction" t_cause_firewall

t_cause_no_leader() {
	raft_conf g 3 -s 1M
	firewall 3 input
	raft_up g 1 3
	explains 1 'DEAF +node 3'
	diagnosed 1 3 'DEAF' 'receives nothing from node 1'
	status_has 1 'voters   1 of 3 heard'
	raft_down g 3
	diagnosed 1 3 'SILENT' 'it is down'
}
t "a firewall before the first leader; the diagnosis ends with the node" t_cause_no_leader

# Node 2 has lost its log and cannot send, so it cannot verify that node 1's messages are recent.
# Its status must still report that node 1 has entries.
t_cause_survivor() {
	causes_begin
	raft_level g 1 2
	raft_down g 2
	rm "$RAFT_DIR"/g.2.*
	firewall 2 output
	raft_up g 2
	status_says 2 'WAITING  node 1 has entries'
}
t "a reinstalled node behind a firewall names the survivor" t_cause_survivor

t_cause_key() {
	umask 077
	ctl 1 genkey | tee "$TMP/key.1" >"$TMP/key.2"
	ctl 1 genkey >"$TMP/key.3"
	causes_begin "Keys=$TMP/key.%n"
	raft_up g 3
	explains 3 "OTHER KEY +node $leader"
	diagnosed "$leader" 3 'OTHER KEY' 'its key is [0-9a-f]{8}, ours is [0-9a-f]{8}'
	[ "$(klog_since "$count" | grep -c "it is node $leader, and uses key")" -le 2 ] || fail "the kernel log repeats itself"
	# The leader accepts node 3's key, but sends with one that node 3 lacks.
	cat "$TMP/key.3" >>"$TMP/key.$leader"
	ctl "$leader" sync "$RAFT_DIR/g.conf"
	sleep 5
	diagnosed "$leader" 3 'OTHER KEY' 'use the same key file'
	echo none >"$TMP/key.3"
	ctl 3 sync "$RAFT_DIR/g.conf" --force
	status_says "$leader" 'OTHER KEY +node 3: its key is none'
	status_says 3 "OTHER KEY +node $leader: .* ours is none"
	# Node 3 accepts the leader's key, but sends with one that the leader lacks.
	{ ctl 3 genkey; head -n 1 "$TMP/key.1"; } >"$TMP/key.3"
	ctl 3 sync "$RAFT_DIR/g.conf" --force
	sleep 5
	diagnosed 3 "$leader" 'OTHER KEY' 'use the same key file'
	cp "$TMP/key.1" "$TMP/key.3"
	ctl 3 sync "$RAFT_DIR/g.conf" --force
	healed
}
t "another key, half a rotation, and no key" t_cause_key

t_cause_address() {
	local says='it sends from 10.77.0.3:7000, but is configured as 10.77.0.33:7000'
	raft_conf g 3 -s 1M Bootstrap=majority
	raft_up g 3
	sed -i s/10.77.0.3:/10.77.0.33:/ "$RAFT_DIR/g.conf"
	raft_up g 1
	explains 1 "$says"
	raft_up g 2
	leader=$(raft_wait_leader g 1 2)
	diagnosed "$leader" 3 'OTHER ADDRESS' "$says"
	ctl "$leader" member address g 3=10.77.0.3:7000
	healed
	# Node 3 restarts and sends from an unexpected port. At first, the leader mistakes it for a
	# second machine with the same node id.
	raft_down g 3
	ns 3 nft 'add table ip wall; add chain ip wall c { type filter hook output priority 0; }; add rule ip wall c udp sport set 7001'
	ns 3 nft 'add chain ip wall d { type filter hook input priority 0; policy drop; }'
	raft_conf g 3 -s 1M
	raft_up g 3
	diagnosed "$leader" 3 'OTHER ADDRESS' 'it sends from 10.77.0.3:7001'
	# Once node 3 receives again, its source port must not count as a fault: NAT also changes
	# it.
	ns 3 nft delete chain ip wall d
	healed
}
t "a mistyped address, and another port" t_cause_address

t_cause_disk() {
	mkdir -p /mnt/tsmall
	mount -t tmpfs -o size=2M tmpfs /mnt/tsmall
	causes_begin RetainEntries=2
	ctl 3 up "$RAFT_DIR/g.conf" --node 3 --log /mnt/tsmall/log
	healed
	scrape "$leader"
	! cat /dev/zero >/mnt/tsmall/filler 2>/dev/null || fail "the file system does not fill up"
	yes "$(printf %030000d 0)" | head -n 60 | propose g "$leader" -q
	diagnosed "$leader" 3 'DISK FULL' 'no space left on device'
	diagnosed 3 3 'DISK FULL' 'no space left on device'
	! status_has 3 'makes room' || fail "status recommends a snapshot: $(cat "$TMP/page")"
	klog_gets 'no space left on device'
	alert_fires "$leader" RaftDiskFull peer=3
	rm /mnt/tsmall/filler
	healed
	alert_ends "$leader" RaftDiskFull
	raft_level g 1 2 3
}
t "a full file system" t_cause_disk

t_wait_paused() {
	raft_conf g 2
	raft_up g 1
	nsenter --net=/run/netns/n1 "$RAFT_TOOLS/raftctl" wait-leader g --timeout 100s &
	sleep 1
	kill -STOP $!
	sleep 10
	kill -CONT $!
	sleep 1
	raft_up g 2
	wait $! || fail "wait-leader has given up"
}
t "wait-leader keeps waiting after it was stopped and continued" t_wait_paused
